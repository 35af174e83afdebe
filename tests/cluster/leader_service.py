"""The leader guide's workload and Service, or the same program without Tenure."""

import contextlib
import copy
import itertools
import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

import network
import yaml
from pods import Pod, Shop
from tests.harness import manual
from tests.harness.project import IMAGE
from tests.harness.waiting import eventually
from traffic import Traffic

NAME = "ledger"
ROLE = "tenure.dev/role"
Json = dict[str, Any]
Edit = Callable[[Json], None]  # of a pod template


def from_guide() -> dict[str, Json]:
    """The guide's objects, by their kind."""
    blocks = manual.blocks("docs/guides/deployments.md", "Add the sidecar")
    (text,) = (text for name, _, text in blocks if name == f"{NAME}.yaml")
    return {one["kind"]: one for one in yaml.safe_load_all(text)}


def plain() -> dict[str, Json]:
    objects = from_guide()
    objects["Deployment"]["spec"]["replicas"] = 1
    template = objects["Deployment"]["spec"]["template"]
    del template["metadata"]["annotations"], template["spec"]["schedulingGates"]
    template["spec"]["shareProcessNamespace"] = True  # as PID 1, httpd would ignore SIGTERM
    objects["Service"]["spec"]["selector"].pop(ROLE, None)
    return objects


def recreate() -> dict[str, Json]:
    objects = plain()
    objects["Deployment"]["spec"]["strategy"] = {"type": "Recreate"}
    return objects


def with_flag(flag: str) -> dict[str, Json]:
    objects = from_guide()
    notes = objects["Deployment"]["spec"]["template"]["metadata"]["annotations"]
    notes["tenure.dev/flags"] += f" {flag}"
    return objects


def stateful() -> dict[str, Json]:
    objects = from_guide()
    objects["StatefulSet"] = workload = objects.pop("Deployment")
    workload["kind"] = "StatefulSet"
    workload["spec"]["serviceName"] = NAME
    return objects


def parallel() -> dict[str, Json]:
    objects = stateful()
    objects["StatefulSet"]["spec"]["podManagementPolicy"] = "Parallel"
    return objects


def daemon_set() -> dict[str, Json]:
    objects = from_guide()
    objects["DaemonSet"] = workload = objects.pop("Deployment")
    workload["kind"] = "DaemonSet"
    del workload["spec"]["replicas"]
    return objects


def kind_of(objects: dict[str, Json]) -> str:
    (kind,) = objects.keys() & {"Deployment", "StatefulSet", "DaemonSet"}
    return kind


def unchanged(_: Json) -> None:
    pass


def is_ready(pod: Json) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class LeaderService(Shop):
    """Applies `objects` in a new namespace. Each pod has the labels `subject` and `release`."""

    def __init__(self, cluster: Any, name: str, objects: dict[str, Json]) -> None:
        super().__init__(cluster, name)
        self.kind = kind_of(objects)
        self.replicas: int = objects[self.kind]["spec"].get("replicas", len(cluster.nodes))
        self.guarded = "annotations" in objects[self.kind]["spec"]["template"]["metadata"]
        self._objects = objects
        self._releases = map(str, itertools.count())
        self.good_releases: list[tuple[str, Edit]] = []
        cluster.kubectl("create", "namespace", name)
        self.release()
        self.traffic = Traffic(self, NAME)

    @property
    def good(self) -> str:
        """The label of the last good release."""
        return self.good_releases[-1][0]

    def release(self, edit: Edit = unchanged) -> None:
        self.good_releases.append((next(self._releases), edit))
        self.undo()

    def release_broken(self, damage: Edit, **spec: Any) -> str:
        """Returns the release's label once it has a pod, which a StatefulSet delays until the
        others have been ready for minReadySeconds."""
        release = next(self._releases)
        self._apply(release, damage, **spec)
        eventually(lambda: self.labelled("pod", "release", release), 120, self.story, pause=0.5)
        return release

    def leader_changes(self) -> int:
        return int(self.get("lease", NAME)["spec"]["leaseTransitions"])

    def undo(self) -> None:
        self._apply(*self.good_releases[-1])

    def _apply(self, release: str, edit: Edit, **spec: Any) -> None:
        objects = copy.deepcopy(self._objects)
        objects[self.kind]["spec"] |= spec
        template = objects[self.kind]["spec"]["template"]
        template["metadata"]["labels"] |= {"subject": self.name, "release": release}
        edit(template)
        self.apply_objects(objects)

    def apply_objects(self, objects: dict[str, Json]) -> None:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects.values())})
        if self.guarded:
            command = [self.cluster.tenure, "inject", f"--image={IMAGE}", "-"]
            text = subprocess.check_output(command, input=text, text=True)
        self.kubectl("apply", "-f", "-", stdin=text)

    def documents(self) -> list[Json]:
        return list(self.labelled("pod", "subject", self.name))

    def good_pods(self) -> set[str]:
        """The ready pods of the last good release."""
        pods = self.labelled("pod", "release", self.good)
        return {pod["metadata"]["name"] for pod in pods if is_ready(pod)}

    def leader(self) -> Pod:
        """The pod that answers requests."""
        return Pod(self, eventually(self.traffic.request, 60, self.story))

    def settled(self) -> bool:
        """Whether only good pods exist, and one of them answers all requests."""
        good = self.good_pods()
        if not len(good) == len(self.documents()) == self.replicas:
            return False
        servers = self.traffic.servers()
        return len(servers) == 1 and servers <= good

    def settle(self) -> None:
        eventually(self.settled, 240, self.story, pause=0.5)

    def move(self, pod: Pod, node: Any) -> None:
        """Replaces the pod with one on that node."""
        others = [one.name for one in self.cluster.nodes if one is not node]
        self.kubectl("cordon", *others)
        try:
            self.kubectl("delete", "pod", pod.name)
            self.settle()
        finally:
            self.kubectl("uncordon", *others)

    def lead_from(self, node: Any) -> None:
        """Replaces leaders until one is on that node."""
        while (leader := self.leader()).node is not node:
            self.spread()
            self.move(leader, node if self.replicas == 1 else leader.node)
        self.spread()

    def spread(self) -> None:
        """Ensures a standby on another node than the leader's, which a drain may have undone."""
        leader = self.leader()
        standbys = [pod for pod in self.pods(NAME) if pod.name != leader.name]
        if standbys and all(pod.node is leader.node for pod in standbys):
            self.move(standbys[0], other_node(self.cluster, leader.node))


def other_node(cluster: Any, node: Any) -> Any:
    return next(one for one in cluster.nodes if one is not node)


@contextlib.contextmanager
def without_power(cluster: Any, node: Any) -> Iterator[None]:
    """Requests go through another node's kube-proxy from now on."""
    survivor = network.host(other_node(cluster, node).number)
    network.ip("route", "replace", network.SERVICES, "via", survivor)
    node.cut_power()
    try:
        yield
    finally:
        node.start()
        cluster.connect_nodes()
        node.wait_ready()
