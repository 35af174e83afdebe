#!/usr/bin/env python3
"""Follows the README and four guides on the cluster of kubectl's current context.

It works in a new namespace, which it deletes at the end, and changes nothing else. It needs only
Python, bash and kubectl, because `tenure` runs from the image. The nodes must be able to pull
that image, busybox and curlimages/curl.
"""

import argparse
import concurrent.futures
import json
import pathlib
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from existing_cluster import ExistingCluster, Failed
from journey import ASKING, LEADER, SCHEDULE, SHARDS, Journey
from tests.harness import front_page
from tests.harness.project import IMAGE

ERRORS = Failed, AssertionError, subprocess.TimeoutExpired
# A last argument that names a file becomes the input, because the pod cannot read it.
TENURE = """tenure() {
  if [ -f "${!#}" ]; then tenure "${@:1:$#-1}" <"${!#}"; return; fi
  kubectl exec -i cli -c cli -- /shared/tenure "$@"
}
"""


def cli_pod(image: str) -> str:
    """A pod in which `tenure` and wget run as the namespace's administrator."""
    mounts = [{"name": "shared", "mountPath": "/shared"}]
    install = {"name": "install", "image": image, "args": ["install", "/shared"]}
    cli = {"name": "cli", "image": "busybox", "command": ["sleep", "3600"]}
    spec = {
        "serviceAccountName": "cli",
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": 1,
        "initContainers": [{**install, "volumeMounts": mounts}],
        "containers": [{**cli, "volumeMounts": mounts}],
        "volumes": [{"name": "shared", "emptyDir": {}}],
    }
    metadata = {"name": "cli"}
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


class ShortJourney(Journey):
    """The steps of the journey that need neither a database nor access to a node."""

    def __init__(self, cluster: ExistingCluster, name: str, image: str) -> None:
        super().__init__(cluster, cluster.shell, database=None, name=name)
        self._image = image
        self.profile += TENURE

    def in_namespace(self, text: str) -> str:
        return super().in_namespace(text).replace(IMAGE, self._image)

    def the_image_runs(self) -> None:
        # The guides' containers run as root.
        self.kubectl("label", "namespace", self.name, "pod-security.kubernetes.io/enforce=baseline")
        self.kubectl("create", "serviceaccount", "cli")
        account = f"--serviceaccount={self.name}:cli"
        self.kubectl("create", "rolebinding", "cli", "--clusterrole=admin", account)
        self.kubectl("create", "-f", "-", stdin=cli_pod(self._image))

        def runs() -> bool:
            status = self.get("pod", "cli")["status"]
            assert "ImagePullBackOff" not in json.dumps(status), (
                f"a node cannot pull {self._image} or busybox. Push the image to a registry "
                "that needs no pull secret, or load it into the nodes"
            )
            assert status["phase"] != "Failed", f"{self._image} is not Tenure's image for this node"
            return status["phase"] == "Running"

        self.until(runs)
        print(self.run("tenure version").splitlines()[0])

    def the_guides_apply(self) -> None:
        (self.folder("README.md") / front_page.MANIFEST_NAME).write_text(front_page.MANIFEST)
        steps = {
            ASKING: ("Annotate the CronJob", "Start two runs at once"),
            LEADER: ("Add the sidecar",),
            SCHEDULE: ("Run a script in three replicas",),
            SHARDS: ("Run a command for each shard",),
        }
        # Side by side, since each waits for a new Lease. A failure does not wait for the rest.
        pool = concurrent.futures.ThreadPoolExecutor(len(steps) + 1)
        pages = {page: pool.submit(self.follow, page, *to) for page, to in steps.items()}
        pages["README.md"] = pool.submit(self.run, front_page.INJECT + front_page.RUN_JOB)
        pool.shutdown(wait=False)
        self.output = {page: future.result() for page, future in pages.items()}
        self.kubectl("rollout", "status", "deployment", "--timeout=240s")

    def a_guarded_job_works_once(self) -> None:
        output = self.output["README.md"]
        assert len(re.findall(r"(?m)^billing under generation \d+$", output)) == 1, output

    def two_jobs_that_ask_do_not_overlap(self) -> None:
        self.assert_one_report_at_a_time()

    def a_schedule_runs_once(self) -> None:
        self._assert_schedule_runs_once()

    def all_shards_work(self) -> None:
        self.until(self._all_shards_work)

    def a_standby_replaces_a_deleted_leader(self) -> None:
        self._assert_new_leader_after("delete", "pod", self._serving_leader())

    def a_rollout_replaces_the_leader(self) -> None:
        self._assert_new_leader_after("rollout", "restart", "deployment/ledger")

    def the_check_finds_no_problem(self) -> None:
        self.run("tenure check")

    def _serving_leader(self) -> str:
        """Waits until the Service reaches the pod that the Lease names."""
        address = self.kubectl("get", "service/ledger", "-o=jsonpath={.spec.clusterIP}").stdout
        url = f"http://[{address}]:8080" if ":" in address else f"http://{address}:8080"

        def leader() -> str | None:
            wget = "exec", "cli", "-c", "cli", "--", "timeout", "3", "wget", "-qO-", url
            server = self.kubectl(*wget, check=False).stdout.strip()
            return server if server and server == self.leader("ledger") else None

        return self.until(leader)

    def _assert_new_leader_after(self, *command: str) -> None:
        def generation() -> int:
            lease = self.get("lease", "ledger")
            return int(lease["metadata"]["annotations"]["tenure.dev/generation"])

        old, before = self._serving_leader(), generation()
        self.kubectl(*command)
        self.kubectl("rollout", "status", "deployment/ledger", "--timeout=240s")
        self.until(lambda: self._serving_leader() != old)
        assert generation() > before, f"the generation did not rise above {before}"


STEPS = (
    ShortJourney.the_image_runs,
    ShortJourney.the_guides_apply,
    ShortJourney.a_guarded_job_works_once,
    ShortJourney.two_jobs_that_ask_do_not_overlap,
    ShortJourney.a_schedule_runs_once,
    ShortJourney.all_shards_work,
    ShortJourney.a_standby_replaces_a_deleted_leader,
    ShortJourney.a_rollout_replaces_the_leader,
    ShortJourney.the_check_finds_no_problem,
)


def run_steps(journey: ShortJourney) -> int:
    """Stops at the first failure, and returns the number of steps that passed."""
    for passed, step in enumerate(STEPS):
        title = step.__name__.replace("_", " ")
        try:
            step(journey)
        except ERRORS as error:
            print(f"{journey.story()}\nFAILED: {title}: {error}", flush=True)
            return passed
        print(f"passed: {title}", flush=True)
    return len(STEPS)


def travel(cluster: ExistingCluster, image: str) -> int:
    name = f"tenure-journey-{secrets.token_hex(4)}"
    print(f"context {cluster.context}, namespace {name}", flush=True)
    # If the name is taken, that namespace must not be deleted.
    cluster.kubectl("create", "namespace", name, "--dry-run=server")
    try:
        return run_steps(ShortJourney(cluster, name, image))
    finally:
        cluster.stop_scripts()
        print(f"deleting the namespace {name}", flush=True)
        cluster.kubectl("delete", "namespace", name, "--ignore-not-found", "--timeout=300s")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("image", help=f"Tenure's image, such as {IMAGE}")
    image = parser.parse_args().image
    if not re.fullmatch(r"\w[\w.:/@-]*", image):
        parser.error(f"expected an image such as {IMAGE}, found '{image}'")
    if not shutil.which("kubectl"):
        parser.error("kubectl is not on PATH; install it")
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory() as folder:
            passed = travel(ExistingCluster(pathlib.Path(folder)), image)
    except ERRORS as error:
        print(f"FAILED: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    failed = int(passed < len(STEPS))
    print(f"{passed} passed, {failed} failed, {len(STEPS) - passed - failed} skipped")
    return failed


if __name__ == "__main__":
    sys.exit(main())
