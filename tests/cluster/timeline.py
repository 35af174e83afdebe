"""What happened in one namespace: the changes of its Leases and pods, and the logs of all its
containers, also of deleted ones. Times are those of `time.time`, as in the logs."""

import contextlib
import datetime
import http.client
import json
import os
import pathlib
import re
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from leader_service import ROLE, Json, is_ready
from pods import APIS
from tests.harness.certificates import client_context

# Annotations that change with each renewal, and fields that most log lines repeat.
VOLATILE = "tenure.dev/write", "tenure.dev/activity", "tenure.dev/wanted"
REPEATED = r'"(ts|level|namespace|lease|holderIdentity)":"[^"]*",?'
HEARTBEAT = "works on "  # begins the lines that are too many to show


class Line(NamedTuple):
    at: float
    pod: str
    container: str
    text: str


def holder_of(lease: Json) -> str:
    return str(lease["spec"].get("holderIdentity", "").partition("_")[0])


def app_status(pod: Json) -> Json:
    """Empty before the pod has a node."""
    return next(iter(pod["status"].get("containerStatuses", [])), {})


def _lease_text(lease: Json) -> str:
    notes = lease["metadata"].get("annotations", {})
    shown = [
        f"{key.removeprefix('tenure.dev/')}: {', '.join(value.splitlines())}"
        for key, value in notes.items()
        if key not in VOLATILE
    ]
    return "; ".join([f"{holder_of(lease) or 'nobody'} holds", *shown])


def _pod_text(pod: Json) -> str:
    labels, status = pod["metadata"]["labels"], app_status(pod)
    states = [one.get("reason", name) for name, one in status.get("state", {}).items()]
    return ", ".join([
        f"release {labels['release']}", labels.get(ROLE, "no role"), *states,
        f"{status.get('restartCount', 0)} restarts", "ready" if is_ready(pod) else "unready",
        *(["terminating"] if "deletionTimestamp" in pod["metadata"] else []),
    ])  # fmt: skip


class Timeline:
    """It uses watches, because many tests that poll would load the API server."""

    def __init__(self, cluster: Any, namespace: str) -> None:
        self._cluster, self._namespace = cluster, namespace
        self._began = time.time()
        self._logs = pathlib.Path(tempfile.mkdtemp(dir=cluster.folder))
        self._versions: dict[str, list[tuple[float, Json]]] = {"pod": [], "lease": []}
        self._states: dict[str, str] = {}
        self._notes: list[tuple[float, str]] = []

    @contextlib.contextmanager
    def recording(self) -> Iterator[None]:
        with self._watching("lease", _lease_text), self._watching("pod", _pod_text):
            yield

    def note(self, subject: str, state: str) -> None:
        """Only a change of the subject's state is kept."""
        if self._states.get(subject) != state:
            self._states[subject] = state
            self._notes.append((time.time(), f"{subject}: {state}"))

    def times(self, kind: str, condition: Callable[[Json], Any], since: float = 0) -> list[float]:
        """When a version of a pod or Lease appeared that meets the condition."""
        return [at for at, one in self._versions[kind] if at > since and condition(one)]

    def lines(self, pattern: str = "") -> list[Line]:
        """The lines of all logs that match, in their order."""
        self._keep_logs()
        found = []
        for log in self._logs.iterdir():
            _, pod, _, container, _ = log.name.split("_")
            for line in log.read_text(errors="replace").split("\n")[:-1]:
                stamp, _, _, text = line.split(" ", 3)
                if re.search(pattern, text):
                    at = datetime.datetime.fromisoformat(stamp).timestamp()
                    found.append(Line(at, pod, container, text))
        return sorted(found)

    def text(self) -> str:
        logged = [
            (one.at, f"    {one.pod} {one.container}| {re.sub(REPEATED, '', one.text)}")
            for one in self.lines(f"^(?!{HEARTBEAT})")
        ]
        every = sorted([*self._notes, *logged])
        return "".join(f"{at - self._began:6.1f} {text}\n" for at, text in every)

    def _keep_logs(self) -> None:
        """A hard link keeps a log after the kubelet has deleted it."""
        for node in self._cluster.nodes:
            for log in node.folder.glob(f"pods/{self._namespace}_*/*/*.log"):
                with contextlib.suppress(FileExistsError, FileNotFoundError):
                    os.link(log, self._logs / "_".join(log.parts[-3:]))

    @contextlib.contextmanager
    def _watching(self, kind: str, describe: Callable[[Json], str]) -> Iterator[None]:
        cluster = self._cluster
        admin = cluster.pki / "admin.crt", cluster.pki / "admin.key"
        context = client_context(cluster.ca_bundle.read_text(), admin)
        server = http.client.HTTPSConnection(cluster.host, cluster.port, context=context)
        # Without a version, the watch fails unless the server's cache catches up with etcd.
        path = f"/{APIS[kind]}/namespaces/{self._namespace}/{kind}s?watch=1&resourceVersion=0"
        server.request("GET", path)
        connection, events = server.sock, server.getresponse()

        def read() -> None:
            with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
                for event in map(json.loads, events):
                    thing = event["object"]
                    assert event["type"] != "ERROR", thing
                    self._versions[kind].append((time.time(), thing))
                    state = "deleted" if event["type"] == "DELETED" else describe(thing)
                    self.note(f"{kind} {thing['metadata']['name']}", state)
                    if kind == "pod":
                        self._keep_logs()

        thread = threading.Thread(target=read, daemon=True)
        thread.start()
        try:
            yield
            assert thread.is_alive(), f"the watch of the {kind}s ended early"
        finally:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
            thread.join()
            server.close()
