"""clients/shedlock: a Spring Boot application gets the guarantees of the JDBC provider.

Two pods run shedlock/spring through the same faults with either provider, and one checker
judges what their tasks did.
"""

import contextlib
import itertools
import math
import os
import re
import shutil
import signal
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from pod import FAST
from tests.harness import store_server
from tests.harness.guarded_writers import CLIENTS, WRITERS, Writer, call, need
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

# In seconds.
AT_MOST = 30
AT_LEAST = 4
FAULT = 8  # more than two lease durations
START_LAG = 2  # from taking a lock to the task's first row, on a busy machine
PATIENCE = AT_MOST + 60

JAVA = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"
REACTOR = """<project><modelVersion>4.0.0</modelVersion>
<groupId>com.example</groupId><artifactId>all</artifactId><version>1</version>
<packaging>pom</packaging><modules>
<module>java</module><module>shedlock</module><module>spring</module></modules></project>"""
LOCK_TABLE = """CREATE TABLE shedlock (
    name text PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by text)"""


@dataclass
class Run:
    pod: str
    slow: bool
    begin: float
    end: float = math.inf


def runs_of(ledger: str, task: str) -> list[Run]:
    runs: list[Run] = []
    for at, pod, event in re.findall(rf"^(\d+) (\S+) {task} (.*)\n", ledger, re.MULTILINE):
        if event.startswith("begin"):
            runs.append(Run(pod, event == "begin slow", int(at) / 1000))
        elif own := [run for run in runs if run.pod == pod and run.end == math.inf]:
            own[-1].end = int(at) / 1000
    return runs


def breaches(ledger: str) -> list[str]:
    """Of ShedLock's promises."""
    found = [
        f"overlap: {later} began during {earlier}"
        for task in ("report", "tick")
        for earlier, later in itertools.combinations(runs_of(ledger, task), 2)
        if later.begin < min(earlier.end, earlier.begin + AT_MOST - START_LAG)
    ]
    found += [
        f"too soon: {later} after {earlier}"
        for earlier, later in itertools.pairwise(runs_of(ledger, "tick"))
        if later.begin - earlier.begin < AT_LEAST - START_LAG
    ]
    if (count := len(runs_of(ledger, "monthly"))) != 1:
        found.append(f"the monthly task ran {count} times")
    return found


@pytest.fixture(scope="module")
def class_path(tmp_path_factory: pytest.TempPathFactory) -> str:
    """As Maven resolves it from the poms of the client, the provider and the application."""
    need("javac", "mvn", what="the Spring application")
    folder = tmp_path_factory.mktemp("spring")
    for module in (CLIENTS / "java", CLIENTS / "shedlock", WRITERS.parent / "shedlock/spring"):
        shutil.copytree(module, folder / module.name, ignore=shutil.ignore_patterns("target"))
    (folder / "pom.xml").write_text(REACTOR, encoding="utf-8")
    version = re.findall("<version>(.*)</", (CLIENTS / "java/pom.xml").read_text("utf-8"))[0]
    user_cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    cache = os.environ.get("TENURE_CACHE") or f"{user_cache}/tenure"
    call(
        "mvn", "-q", "-B", f"-Dmaven.repo.local={cache}/maven", f"-Dtenure.version={version}",
        "compile", "dependency:build-classpath", "-Dmdep.outputFile=class-path",
        folder=folder, environment={"MAVEN_OPTS": " ".join(JAVA)}, seconds=900,
    )  # fmt: skip
    return f"{folder}/spring/target/classes:{(folder / 'spring/class-path').read_text('utf-8')}"


@pytest.fixture(scope="module")
def server() -> Iterator[Any]:
    store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"], "clients")
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as running:
        yield running


def psql(url: str, *statements: str) -> None:
    words = [word for statement in statements for word in ("-c", statement)]
    call("psql", "-Xq", "-v", "ON_ERROR_STOP=1", url, *words, folder="/")


class Deployment:
    """Pods of the application, each with a sidecar. Both stores run with either provider."""

    def __init__(self, request: pytest.FixtureRequest, provider: str) -> None:
        self._class_path, self._server, self._dev, self._member, self._started, self._folder = map(
            request.getfixturevalue,
            ("class_path", "server", "dev", "member", "started", "tmp_path"),
        )
        url = self._server.url
        psql(url, "DROP DATABASE IF EXISTS locks WITH (FORCE)", "CREATE DATABASE locks")
        psql(url.removesuffix("postgres") + "locks", LOCK_TABLE)
        jdbc = f"jdbc:postgresql://127.0.0.1:{self._server.port}/locks?user=postgres"
        self._provider = jdbc if provider == "jdbc" else provider
        self._sidecars: dict[str, Any] = {}
        self._applications: dict[str, Writer] = {}
        self._names = (f"pod{number}" for number in itertools.count())
        (self._folder / "ledger").touch()
        self.add_pod()
        self.add_pod()

    def add_pod(self) -> None:
        pod = next(self._names)
        self._sidecars[pod] = self._member(pod, times=FAST)
        settings = {
            "pod": pod, "provider": self._provider, "at-most": f"{AT_MOST}s",
            "at-least": f"{AT_LEAST}s", "spring.task.scheduling.pool.size": 3,
            "logging.file.name": f"{pod}.log", "logging.threshold.console": "off",
        }  # fmt: skip
        command = ["java", *JAVA, "-cp", self._class_path, "scheduler.Application"]
        command += [f"--{name}={value}" for name, value in settings.items()]
        environment = {"TENURE_CONTROL_SOCKET": self._sidecars[pod].control_socket}
        self._applications[pod] = Writer(command, self._folder, environment)
        self._started.append(self._applications[pod])
        self._applications[pod].hear_until("ready", 300)

    def ledger(self) -> str:
        return (self._folder / "ledger").read_text(encoding="utf-8")

    def await_run(self, task: str, wanted: Callable[[Run], bool]) -> Run:
        return eventually(
            lambda: next(filter(wanted, runs_of(self.ledger(), task)), None),
            PATIENCE,
            f"a run of {task}; the logs are in {self._folder}",
            pause=0.1,
        )

    @contextlib.contextmanager
    def during_a_task(self) -> Iterator[str]:
        """Gives the pod whose task is running. Afterwards, the tasks must run again."""
        since = time.time()
        (self._folder / "busy").touch()
        yield self.await_run("report", lambda run: run.slow and run.begin >= since - 0.001).pod
        time.sleep(FAULT)  # for a takeover that the fault has made possible
        (self._folder / "busy").unlink()
        healed = time.time()
        for task in ("report", "tick"):
            self.await_run(task, lambda run: healed < run.begin and run.end < math.inf)

    def freeze_application(self, pod: str) -> None:
        self._applications[pod].signal(signal.SIGSTOP)
        time.sleep(FAULT)
        self._applications[pod].signal(signal.SIGCONT)

    def freeze_pod(self, pod: str) -> None:
        self._sidecars[pod].freeze()
        self.freeze_application(pod)
        self._sidecars[pod].thaw()

    def interrupt_stores(self, _pod: str) -> None:
        self._dev.fault("fail", status=503)
        psql(self._server.url, "ALTER DATABASE locks ALLOW_CONNECTIONS false")
        time.sleep(FAULT)
        psql(self._server.url, "ALTER DATABASE locks ALLOW_CONNECTIONS true")
        self._dev.heal()

    def restart_sidecar(self, pod: str) -> None:
        self._sidecars[pod].kill()
        self._sidecars[pod] = self._member(pod, times=FAST)

    def kill_pod(self, pod: str) -> None:
        # The sidecar first. If it saw the application die, it would free the locks.
        self._sidecars[pod].kill()
        self._applications[pod].signal(signal.SIGKILL)


FAULTS = (
    Deployment.freeze_application, Deployment.freeze_pod, Deployment.interrupt_stores,
    Deployment.restart_sidecar, Deployment.kill_pod,
)  # fmt: skip


@pytest.mark.parametrize("provider", ["jdbc", "tenure"])
def test_tasks_keep_their_limits_through_faults(
    request: pytest.FixtureRequest, provider: str
) -> None:
    deployment = Deployment(request, provider)
    deployment.await_run("monthly", lambda run: run.end < math.inf)
    for fault in FAULTS:
        with deployment.during_a_task() as pod:
            fault(deployment, pod)
        assert not breaches(deployment.ledger()), fault.__name__


def test_the_checker_finds_the_overlap_that_fast_failover_allows(
    request: pytest.FixtureRequest,
) -> None:
    deployment = Deployment(request, "fast-failover")
    with deployment.during_a_task() as pod:
        deployment.freeze_application(pod)
    assert any(each.startswith("overlap") for each in breaches(deployment.ledger()))
