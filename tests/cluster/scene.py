"""The namespace in which one event of test_rollout_events.py happens."""

import contextlib
import subprocess
import time
from collections.abc import Callable
from typing import Any

from leader_service import Json
from tests.harness.waiting import eventually
from timeline import Timeline

# An event's figure, and whether it meets the target.
Result = tuple[str, bool]


class Scene(contextlib.ExitStack):
    """The event's workload creates the namespace, and the end of the `with` deletes it."""

    def __init__(self, cluster: Any, name: str, postgresql: str) -> None:
        super().__init__()
        self.cluster, self.name, self.postgresql = cluster, name, postgresql
        self.subject = "no workload"
        self.timeline = Timeline(cluster, name)
        self.callback(cluster.kubectl, "delete", "namespace", name, "--wait=false", check=False)
        self.enter_context(self.timeline.recording())

    def until(self, condition: Callable[[], Any], what: str, seconds: float = 120) -> Any:
        self.timeline.note("test", f"waits for: {what}")
        return eventually(condition, seconds, what, pause=1)

    def sleep_until(self, end: float) -> None:
        self.timeline.note("test", f"sleeps for {end - time.time():.0f} s")
        time.sleep(max(0, end - time.time()))

    def tenure(self, *words: str) -> subprocess.CompletedProcess[str]:
        access = f"--kubeconfig={self.cluster.admin}", f"--namespace={self.name}"
        command = [self.cluster.tenure, *words, *access]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def evidence(self) -> str:
        warnings = "--field-selector=type=Warning,reason!=MissingClusterDNS"
        kubectl = [
            self.cluster.kubectl("--namespace", self.name, *words, check=False)
            for words in (["get", "pods", "-o=wide"], ["get", "events", warnings])
        ]
        commands = [*kubectl, self.tenure("list"), self.tenure("locks")]
        return "\n".join([self.timeline.text(), *(one.stdout + one.stderr for one in commands)])


def is_available(workload: Json, replicas: int) -> bool:
    """Whether the workload has this many pods, all of them current and available."""
    status = workload.get("status", {})
    counts = "replicas", "updatedReplicas", "availableReplicas"
    if workload["kind"] == "DaemonSet":
        counts = "currentNumberScheduled", "updatedNumberScheduled", "numberAvailable"
    current = status.get("observedGeneration") == workload["metadata"]["generation"]
    return current and all(status.get(name) == replicas for name in counts)
