"""Releases of the shard guide's workers. The docstring of each event is its target."""

import collections
import itertools
import json
import subprocess
import time

import yaml
from leader_service import Json, is_ready
from pods import Shop
from scene import Result, Scene, is_available
from tests.harness import manual
from tests.harness.project import IMAGE
from timeline import HEARTBEAT

NAME = "workers"
GRACE = 30  # Kubernetes' default
WORK = f'touch /tmp/up; while echo "{HEARTBEAT}$TENURE_SHARD/$TENURE_SHARDS"; do sleep 1; done'
GOOD = f"trap exit TERM; {WORK}"
LINGERING = f"trap 'while sleep 1; do :; done' TERM; {WORK}"
TASK = GRACE + 15
FINISHING = f"trap 'echo task begun; sleep {TASK}; echo task finished; exit' TERM; {WORK}"


class Workers(Shop):
    """Returns once its first release has rolled out, and has equal shares."""

    def __init__(
        self, scene: Scene, script: str, replicas: int, shards: int, **container: Json
    ) -> None:
        super().__init__(scene.cluster, scene.name)
        self.scene, self.replicas, self.shards = scene, replicas, shards
        self._container = container
        self._releases = map(str, itertools.count())
        scene.subject = f"{replicas} replicas, {shards} shards"
        scene.cluster.kubectl("create", "namespace", scene.name)
        self.release(script)
        self.finish()
        scene.until(self.balanced, "equal shares")

    def release(self, script: str) -> float:
        """Returns the time at which it was applied."""
        blocks = manual.blocks("docs/guides/shards.md", "Run a command for each shard")
        (text,) = (text for name, _, text in blocks if name == f"{NAME}.yaml")
        objects = {one["kind"]: one for one in yaml.safe_load_all(text)}
        objects["Deployment"]["spec"]["replicas"] = self.replicas
        template = objects["Deployment"]["spec"]["template"]
        template["metadata"]["labels"]["release"] = next(self._releases)
        template["metadata"]["annotations"]["tenure.dev/exec-flags"] = f"--shards={self.shards}"
        template["spec"]["containers"][0] |= {"command": ["sh", "-c", script], **self._container}
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects.values())})
        command = [self.cluster.tenure, "inject", f"--image={IMAGE}", "-"]
        injected = subprocess.check_output(command, input=text, text=True)
        self.kubectl("apply", "-f", "-", stdin=injected)
        return time.time()

    def finish(self) -> float:
        """Returns the time at which `kubectl rollout status` would. Then waits until only the
        new pods are left, and work on all shards."""
        until = self.scene.until
        until(lambda: is_available(self.get("deployment", NAME), self.replicas), "a rollout", 180)
        finished = time.time()
        until(lambda: len(self.labelled("pod", "app", NAME)) == self.replicas, "the old pods end")
        until(lambda: self.all_work_in(self.names()), "all shards work")
        return finished

    def names(self) -> set[str]:
        return {pod.name for pod in self.pods(NAME)}

    def owners(self) -> dict[str, str]:
        """The pod of each shard that has worked in the last seconds."""
        lines = self.scene.timeline.lines(f"^{HEARTBEAT}.*/{self.shards}$")
        return {line.text: line.pod for line in lines if line.at > time.time() - 2.5}

    def all_work_in(self, pods: set[str]) -> bool:
        owners = self.owners()
        return len(owners) == self.shards and set(owners.values()) <= pods

    def balanced(self) -> bool:
        shares = collections.Counter(self.owners().values())
        counts = [shares[name] for name in self.names()]
        return sum(counts) == self.shards and max(counts) - min(counts) <= 1

    def longest_idle(self, since: float) -> float:
        """Between two heartbeats of a shard, which are a second apart while it works."""
        times = collections.defaultdict(lambda: [since])
        for line in self.scene.timeline.lines(f"^{HEARTBEAT}"):
            if line.at > since:
                times[line.text].append(line.at)
        return max(b - a for one in times.values() for a, b in itertools.pairwise(one))


def lingering_workers(scene: Scene) -> Result:
    """no shard idles for more than 40 s, and the rollout finishes"""
    workers = Workers(scene, LINGERING, replicas=1, shards=4)
    began = workers.release(LINGERING)
    finished = workers.finish() - began
    idle = workers.longest_idle(began)
    return f"longest idle time {idle:.1f} s, finished after {finished:.0f} s", idle <= GRACE + 10


def crash_with_as_many_shards_as_replicas(scene: Scene) -> Result:
    """stalls, and the old pods work on all shards"""
    workers = Workers(scene, GOOD, replicas=2, shards=2)
    old = workers.names()
    began = workers.release("echo crashes; exit 1")
    scene.sleep_until(began + 75)
    assert old <= workers.names(), f"{len(old & workers.names())} of 2 old pods remain"
    assert scene.timeline.lines("^crashes$"), "the release got no shard"
    scene.until(lambda: workers.all_work_in(old), "the old pods work on all shards", 60)
    ready = {pod.name for pod in workers.pods(NAME) if is_ready(pod.document)}
    figure = (
        f"{len(old & ready)} old and {len(ready - old)} new pods ready after "
        f"{time.time() - began:.0f} s, longest idle time {workers.longest_idle(began):.1f} s"
    )
    return figure, ready == old


def change_of_count(scene: Scene) -> Result:
    """finishes, with a readiness probe"""
    probe = {"exec": {"command": ["test", "-e", "/tmp/up"]}}
    workers = Workers(scene, GOOD, replicas=2, shards=4, readinessProbe=probe)
    workers.shards = 6
    began = workers.release(GOOD)
    finished = workers.finish() - began
    last_old = scene.timeline.lines(f"^{HEARTBEAT}.*/4$")[-1].at
    pause = scene.timeline.lines(f"^{HEARTBEAT}.*/6$")[0].at - last_old
    return f"finished after {finished:.0f} s, {pause:.1f} s between the counts", pause > 0


def healthy_shard_rollout(scene: Scene) -> Result:
    """75 s"""
    workers = Workers(scene, GOOD, replicas=3, shards=8)
    began = workers.release(GOOD)
    finished = workers.finish() - began
    idle = workers.longest_idle(began)
    return f"{finished:.0f} s, longest idle time {idle:.1f} s", finished <= 75


def scale_up_during_a_task(scene: Scene) -> Result:
    """a task that outlasts the grace period finishes"""
    workers = Workers(scene, FINISHING, replicas=1, shards=2)
    workers.kubectl("scale", f"deployment/{NAME}", "--replicas=2")
    (begun,) = scene.until(lambda: scene.timeline.lines("^task begun$"), "a shard drains")
    scene.until(workers.balanced, "the shard moves")
    ends = scene.timeline.lines("^task finished$")
    return f"finished after {ends[0].at - begun.at:.0f} s" if ends else "killed", bool(ends)
