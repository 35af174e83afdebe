"""The leader guide's manifest with a real daemon in it, and a record of what its clients saw."""

import contextlib
import copy
import itertools
import pathlib
import re
import threading
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any, NamedTuple

import leader_service
import psycopg2
from daemons import Daemon
from leader_service import NAME, Edit, Json, LeaderService
from pods import Pod, Shop
from scene import Scene, is_available
from traffic import Traffic

INTERVAL = 0.5  # between requests
UNREADY = "/tmp/unready"
KINDS = {
    "Deployment": leader_service.from_guide,
    "StatefulSet": leader_service.stateful,
    "Parallel": leader_service.parallel,
    "DaemonSet": leader_service.daemon_set,
}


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
        return Answer(time.time(), name[1], name[2]) if name else None

    def request(self) -> str | None:
        answer = self.answer()
        return answer.pod if answer else None


def app_of(template: Json) -> Json:
    app: Json = template["spec"]["containers"][0]
    return app


def running(script: str) -> Edit:
    """The container logs its start, and runs only this."""
    text = f"NAME=release.$RELEASE.$(hostname); echo release $RELEASE starts\n{script}"
    return lambda template: app_of(template).update(command=["sh", "-ec", text])


def starting_with(script: str) -> Edit:
    """The script runs between the logged start and the daemon."""

    def edit(template: Json) -> None:
        command = app_of(template)["command"]
        command[-1] = command[-1].replace("\n", f"\n{script}\n", 1)

    return edit


def with_hook(script: str) -> Edit:
    hook = {"preStop": {"exec": {"command": ["sh", "-ec", script]}}}
    return lambda template: app_of(template).update(lifecycle=hook)


def with_startup_probe(seconds: int, path: str = "") -> Edit:
    """It asks the liveness probe's path, or this one."""

    def edit(template: Json) -> None:
        check = app_of(template)["livenessProbe"]["httpGet"]
        app_of(template)["startupProbe"] = {
            "httpGet": check | {"path": path or check["path"]},
            "periodSeconds": 2, "timeoutSeconds": 3, "failureThreshold": seconds // 2,
        }  # fmt: skip

    return edit


def fetch(path: str) -> str:
    return f"wget -q -O - http://127.0.0.1:8080{path}"


def with_switch(template: Json) -> None:
    """The file UNREADY also fails the readiness probe."""
    probe = app_of(template)["readinessProbe"]
    script = f"test ! -e {UNREADY}; {fetch(probe.pop('httpGet')['path'])} >/dev/null"
    probe["exec"] = {"command": ["sh", "-ec", script]}


def manifest(daemon: Daemon, kind: str, server: str, database: str) -> dict[str, Json]:
    """The daemon replaces the guide's program. Two cores run the probes of many such workloads,
    so the liveness probe has a longer period."""
    objects = KINDS[kind]()
    template = objects[leader_service.kind_of(objects)]["spec"]["template"]
    app = app_of(template)
    url = urllib.parse.urlsplit(server)
    variables = {"HOST": url.hostname, "PORT": url.port, "USER": url.username, "DATABASE": database}
    label = {"fieldRef": {"fieldPath": "metadata.labels['release']"}}
    app["env"] = [{"name": f"PG{name}", "value": str(value)} for name, value in variables.items()]
    app["env"].append({"name": "RELEASE", "valueFrom": label})
    app["image"] = f"registry.example.com/{daemon.name}:1"
    running(f"{daemon.prepare}\nexec {daemon.command}")(template)
    app["readinessProbe"]["httpGet"]["path"] = daemon.ready
    app["livenessProbe"]["httpGet"]["path"] = daemon.live
    app["livenessProbe"]["periodSeconds"] = 30
    return objects


class DaemonService(LeaderService):
    """Returns once its first release is proven. `edits` apply to all its releases. It has a
    database of its own."""

    traffic: DaemonTraffic

    def __init__(
        self, scene: Scene, daemon: Daemon, *edits: Edit, kind: str = "Deployment",
        replicas: int = 1,
    ) -> None:  # fmt: skip
        self.scene, self.daemon, self.timeline = scene, daemon, scene.timeline
        self.until = scene.until
        self._database = scene.name.replace("-", "_")
        self._answers: list[Answer] = []
        scene.subject = f"{daemon.name}, {kind}"
        self.sql(f"CREATE DATABASE {self._database}", "postgres")
        self.sql(daemon.schema())
        objects = manifest(daemon, kind, scene.postgresql, self._database)
        spec = objects[leader_service.kind_of(objects)]["spec"]
        if kind != "DaemonSet":
            spec["replicas"] = replicas
        for edit in edits:
            edit(spec["template"])
        super().__init__(scene.cluster, scene.name, objects)
        self.traffic = DaemonTraffic(self, daemon)
        scene.enter_context(self._asked())
        self.finish()
        self.until(lambda: scene.tenure("list").stdout.endswith(" held\n"), "the first proof")

    def sql(self, text: str, database: str = "") -> list[Any]:
        connection = psycopg2.connect(self.scene.postgresql, dbname=database or self._database)
        with contextlib.closing(connection), connection.cursor() as cursor:
            connection.autocommit = True
            cursor.execute(text)
            return list(cursor) if cursor.description else []

    @contextlib.contextmanager
    def without_database(self) -> Iterator[None]:
        """Open connections stay, so that a running daemon goes on."""
        self.sql(f"ALTER DATABASE {self._database} ALLOW_CONNECTIONS false", "postgres")
        self.timeline.note("database", "away")
        try:
            yield
        finally:
            self.sql(f"ALTER DATABASE {self._database} ALLOW_CONNECTIONS true", "postgres")
            self.timeline.note("database", "back")

    def add_copy(self, name: str) -> None:
        """The Deployment under another name, which is also its release. It keeps the lease."""
        objects = copy.deepcopy(self._objects)
        for kind in "Deployment", "Service":
            objects[kind]["metadata"]["name"] = name
        spec = objects["Deployment"]["spec"]
        spec["selector"]["matchLabels"] = {"app": name}
        spec["template"]["metadata"]["labels"] = {"app": name, "release": name}
        objects["Service"]["spec"]["selector"]["app"] = name
        self.apply_objects(objects)

    def finish(self, seconds: float = 180) -> float:
        """Waits until the last good release has rolled out and serves, and returns that time."""
        kind = self.kind.lower()

        def finished() -> bool:
            return is_available(self.get(kind, NAME), self.replicas) and self.settled()

        self.until(finished, f"release {self.good} rolls out", seconds)
        return time.time()

    def starts(self, release: str) -> list[float]:
        return [line.at for line in self.timeline.lines(f"^release {release} starts$")]

    def start(self, release: str, number: int = 1, seconds: float = 120) -> float:
        """Waits for that start of the release's command."""
        what = f"start {number} of release {release}"
        return float(self.until(lambda: self.starts(release)[number - 1 :], what, seconds)[0])

    def answers(self, since: float) -> list[Answer]:
        return [one for one in self._answers if one.at > since]

    def served_by(self, release: str, since: float, seconds: float = 120) -> Answer:
        """Waits for that release's first answer after `since`."""

        def first() -> Answer | None:
            return next((one for one in self.answers(since) if one.release == release), None)

        found: Answer = self.until(first, f"release {release} serves", seconds)
        return found

    def longest_gap(self, since: float) -> float:
        """Between two answers, up to now."""
        times = [since, *(one.at for one in self.answers(since)), time.time()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    @contextlib.contextmanager
    def _asked(self) -> Iterator[None]:
        stop = threading.Event()

        def ask() -> None:
            while not stop.wait(INTERVAL):
                if answer := self.traffic.answer():
                    self._answers.append(answer)
                self.timeline.note("service", f"{answer.pod if answer else 'nobody'} answers")

        thread = threading.Thread(target=ask, daemon=True)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


def file_in(pod: Pod, path: str) -> pathlib.Path:
    """A file of the daemon's container. Its oldest process is `tenure exec`, which stays."""
    return pathlib.Path(f"/proc/{min(pod.processes('app'))}/root{path}")


def run_in(pod: Pod, script: str) -> str:
    words = "exec", pod.name, "-c", "app", "--", "sh", "-c", script
    return str(pod.shop.kubectl(*words, check=False).stdout)
