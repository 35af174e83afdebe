"""clients/java: oncePer runs each tick once. The programs run without the module java.sql."""

import datetime
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import false_sidecar as says
import pytest
from java_programs import JAVA, PROGRAMS, compiled
from tests.harness.guarded_writers import Writer, call

pytestmark = pytest.mark.thorough

Start = Callable[..., Writer]
JOB = "P366D bill"  # a test does not straddle two of these ticks


@pytest.fixture(scope="module")
def java(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    folder = tmp_path_factory.mktemp("jobs")
    class_path = compiled(folder, PROGRAMS / "Jobs.java", PROGRAMS / "TickIds.java")
    # The process's own time zone and locale must not matter.
    elsewhere = "-Duser.timezone=Asia/Kathmandu", "-Duser.language=ar", "-Duser.country=EG"
    return [*JAVA, *elsewhere, "--limit-modules", "java.base", "-cp", class_path]


@pytest.fixture
def jobs(java: list[str], tmp_path: Path, started: list[Any]) -> Start:
    def start(control_socket: str, **environment: str) -> Writer:
        environment["TENURE_CONTROL_SOCKET"] = control_socket
        started.append(made := Writer([*java, "Jobs"], tmp_path, environment))
        made.hear_until("ready", 300)
        return made

    return start


@pytest.mark.ci
def test_the_ids_equal_those_of_the_other_clients(java: list[str], tmp_path: Path) -> None:
    cases = json.loads((PROGRAMS.parent / "ticks.json").read_bytes())
    words = [f"{case['period']},{case['zone'] or 'UTC'},{case['now']}" for case in cases]
    ids = call(*java, "dev.tenure.TickIds", *words, folder=tmp_path).split()
    assert ids == [case["id"] for case in cases]


def test_a_replica_waits_takes_over_a_failed_tick_and_then_all_skip(
    member: Any, jobs: Start
) -> None:
    first, second = (jobs(member(name).control_socket) for name in ("one", "two"))
    running = first.say(f"tick {JOB}")
    assert running.startswith("running bill 20")
    assert second.say(f"try {JOB}").startswith("Busy")
    second.tell(f"tick {JOB}")
    assert second.is_silent(1)
    assert first.say("fail") == "IOException: the job failed"
    assert second.hear() == running
    assert second.say("succeed") == "true"
    assert [each.say(f"tick {JOB}") for each in (first, second)] == ["false", "false"]
    assert first.say("tick P366D mail") == running.replace("bill", "mail")


def test_a_skipped_tick_is_in_the_debug_log(
    java: list[str], member: Any, tmp_path: Path, started: list[Any]
) -> None:
    debug = [java[0], "-Djdk.system.logger.level=DEBUG", *java[1:], "Jobs"]
    command = ["sh", "-c", 'exec "$@" 2>&1', "sh", *debug]
    socket = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    started.append(job := Writer(command, tmp_path, socket))
    job.hear_until("ready", 300)
    tick = job.say(f"tick {JOB}").split()[-1]
    assert job.say("succeed") == "true"
    job.tell(f"tick {JOB}")
    assert job.hear_until("DEBUG") == (
        f"DEBUG: skipped the run {tick} of the key 'bill': it is recorded as done"
    )


def test_a_job_warns_once_of_a_tick_that_was_used_up(
    java: list[str], false: Any, tmp_path: Path, started: list[Any]
) -> None:
    command = ["sh", "-c", 'exec "$@" 2>&1', "sh", *java, "Jobs"]
    started.append(job := Writer(command, tmp_path, {"TENURE_CONTROL_SOCKET": false.address}))
    job.hear_until("ready", 300)
    for ended_ago_ms, warnings in ((60_000, 0), (600_000, 1), (600_000, 1)):
        false.routes[b"/v1/once"] = says.whole(says.done(ended_ago_ms))
        job.tell(f"tick {JOB}")
        job.hear_until("false")
        assert sum(line.endswith("used up this tick") for line in job.heard) == warnings


def request(false: Any, program: Writer, command: str) -> dict[str, str]:
    false.routes[b"/v1/once"] = says.whole(says.denied(409, "done"))
    assert program.say(command) == "false"
    return {name: value for name, (value,) in parse_qs(urlsplit(false.targets[-1]).query).items()}


def test_the_timeout_is_the_period_or_a_minute(false: Any, jobs: Start) -> None:
    program = jobs(false.address)
    for period, seconds in (("PT1S", 60), ("PT1H", 3600)):
        wait_ms = int(request(false, program, f"no-zone {period} bill")["wait"].removesuffix("ms"))
        assert seconds / 2 < wait_ms / 1000 <= seconds


def test_the_zone_is_the_given_one(false: Any, jobs: Start) -> None:
    program = jobs(false.address)

    def tick(hours_ahead: int) -> str:
        time = datetime.datetime.now(datetime.UTC)
        time += datetime.timedelta(hours=hours_ahead, seconds=30)
        return f"{time:%Y-%m-%d}T{time.hour // 2 * 2:02}:00:00"

    for command, hours in (("tick PT2H bill", 0), ("zone PT2H bill Asia/Tokyo", 9)):
        before = tick(hours)
        assert request(false, program, command)["run"] in (before, tick(hours))


def test_a_bad_job_fails_before_any_request(false: Any, jobs: Start) -> None:
    program = jobs(false.address)
    for period in ("PT0S", "PT-1H", "PT0.5S", "PT1.5S", "P366DT1S"):
        error = program.say(f"no-zone {period} bill")
        assert error.startswith("IllegalArgumentException: the period must be whole seconds")
        assert "Duration.ofHours(1)" in error
    for command, error in {
        "tick PT1H ": "IllegalArgumentException: the key must be",
        "key PT1H bill mail": "IllegalArgumentException: the job has two keys",
        "no-zone PT1H1S bill": "IllegalArgumentException: oncePer() needs the scheduler's ZoneId",
        "null-zone PT1H bill": "NullPointerException: zone",
        "null-work PT1H bill": "NullPointerException: work",
    }.items():
        assert program.say(command).startswith(error)
    assert not false.targets


def test_the_other_handles_work_without_java_sql(member: Any, jobs: Start) -> None:
    pod = member("one", "--absent-lease", "take")
    program = jobs(pod.control_socket, TENURE_SOCKET=pod.status_socket)
    assert program.say("others", 60) == (
        "java.sql=false term=job lock=export run=day:1, shard=0 drained"
    )
