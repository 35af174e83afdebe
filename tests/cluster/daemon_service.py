"""The leader guide's manifest with a real daemon in it, and a record of what its clients saw."""

import contextlib
import itertools
import pathlib
import re
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import leader_service
import psycopg2
from daemons import Daemon
from leader_service import NAME, Edit, Json, LeaderService
from pods import Pod, Shop
from tests.harness.waiting import eventually
from traffic import Traffic

INTERVAL = 0.25  # between requests
PATIENCE = 240  # seconds


class Answer(NamedTuple):
    at: float
    release: str
    pod: str


class DaemonTraffic(Traffic):
    def __init__(self, shop: Shop, daemon: Daemon) -> None:
        super().__init__(shop, NAME)
        self._daemon = daemon

    def answer(self) -> Answer | None:
        body = self.get(self._daemon.name_path, dict(self._daemon.headers))
        name = re.search(r"release\.(\d+)\.([\w-]+)", body or "")
        return Answer(time.monotonic(), name[1], name[2]) if name else None

    def request(self) -> str | None:
        answer = self.answer()
        return answer.pod if answer else None


def app_of(template: Json) -> Json:
    app: Json = template["spec"]["containers"][0]
    return app


def command(script: str) -> list[str]:
    return ["sh", "-ec", f"NAME=release.$RELEASE.$(hostname)\n{script}"]


def manifest(daemon: Daemon, kind: str, server: str, database: str) -> dict[str, Json]:
    """The daemon replaces the guide's program. Two cores cannot run the probes of eight such
    workloads, so each has two replicas, and a longer period for its liveness probe."""
    objects = leader_service.stateful() if kind == "StatefulSet" else leader_service.from_guide()
    app = app_of(objects[kind]["spec"]["template"])
    url = urllib.parse.urlsplit(server)
    variables = {"HOST": url.hostname, "PORT": url.port, "USER": url.username, "DATABASE": database}
    label = {"fieldRef": {"fieldPath": "metadata.labels['release']"}}
    app["env"] = [{"name": f"PG{name}", "value": str(value)} for name, value in variables.items()]
    app["env"].append({"name": "RELEASE", "valueFrom": label})
    app["image"] = f"registry.example.com/{daemon.name}:1"
    app["command"] = command(f"{daemon.prepare}\nexec {daemon.command}")
    app["readinessProbe"]["httpGet"]["path"] = daemon.ready
    app["livenessProbe"]["httpGet"]["path"] = daemon.live
    app["livenessProbe"]["periodSeconds"] = 20
    objects[kind]["spec"]["replicas"] = 2
    return objects


class DaemonService(LeaderService):
    """It has a database of its own on the PostgreSQL at the URL `server`."""

    traffic: DaemonTraffic

    def __init__(
        self, cluster: Any, name: str, daemon: Daemon, kind: str, server: str, edit: Edit
    ) -> None:
        self.daemon, self._server = daemon, server
        self._database = name.replace("-", "_")
        self.sql(f"CREATE DATABASE {self._database}", "postgres")
        self.sql(daemon.schema())
        super().__init__(cluster, name, manifest(daemon, kind, server, self._database), edit)
        self.traffic = DaemonTraffic(self, daemon)
        self._answers: list[Answer] = []
        self._changes: list[tuple[float, str]] = []

    def sql(self, text: str, database: str = "") -> list[Any]:
        connection = psycopg2.connect(self._server, dbname=database or self._database)
        with contextlib.closing(connection), connection.cursor() as cursor:
            connection.autocommit = True
            cursor.execute(text)
            return list(cursor) if cursor.description else []

    @contextlib.contextmanager
    def without_database(self) -> Iterator[None]:
        """Open connections stay, so that a running daemon goes on."""
        self.sql(f"ALTER DATABASE {self._database} ALLOW_CONNECTIONS false", "postgres")
        try:
            yield
        finally:
            self.sql(f"ALTER DATABASE {self._database} ALLOW_CONNECTIONS true", "postgres")

    @contextlib.contextmanager
    def watched(self) -> Iterator[None]:
        stop = threading.Event()

        def watch() -> None:
            for tick in itertools.count():
                if stop.wait(INTERVAL):
                    return
                if answer := self.traffic.answer():
                    self._answers.append(answer)
                if tick % 4 == 0:
                    self._note(f"{answer.pod if answer else 'nobody'} serves; {self._lease()}")

        thread = threading.Thread(target=watch, daemon=True)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def _lease(self) -> str:
        lease = self.cluster.find(f"{self._path('lease')}/{NAME}")
        if not lease:
            return "no Lease"
        revisions = lease["metadata"].get("annotations", {}).get("tenure.dev/revisions", "")
        holder = lease["spec"].get("holderIdentity", "").partition("_")[0]
        return f"{holder or 'nobody'} holds; {', '.join(revisions.splitlines())}"

    def _note(self, state: str) -> None:
        if not self._changes or self._changes[-1][1] != state:
            self._changes.append((time.monotonic(), state))

    def history(self, since: float) -> str:
        """The changes of the serving pod and of the Lease, to the second."""
        return "".join(f"{at - since:5.0f} {state}\n" for at, state in self._changes if at > since)

    def story(self) -> str:
        return str(self.kubectl("get", "pods", "-L", "release", check=False).stdout)

    def until(self, condition: Callable[[], Any], what: str, pause: float = 0.5) -> Any:
        return eventually(condition, PATIENCE, what, pause)

    def served_by(self, release: str, since: float) -> Answer:
        """Waits for that release's first answer after `since`."""

        def first() -> Answer | None:
            return next((a for a in self._answers if a.at > since and a.release == release), None)

        found: Answer = self.until(first, f"release {release} serves")
        return found

    def longest_gap(self, since: float) -> float:
        """Between two answers, up to now."""
        times = [since, *(one.at for one in self._answers if one.at > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def tenure_list(self) -> subprocess.CompletedProcess[str]:
        words = ["list", f"--kubeconfig={self.cluster.admin}", f"--namespace={self.name}"]
        return subprocess.run(
            [self.cluster.tenure, *words], capture_output=True, text=True, check=True
        )


def file_in(pod: Pod, path: str) -> pathlib.Path:
    """A file of the daemon's container. Its oldest process is `tenure exec`, which stays."""
    return pathlib.Path(f"/proc/{min(pod.processes('app'))}/root{path}")
