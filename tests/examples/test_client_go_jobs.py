"""clients/go: OncePer."""

import datetime
import shutil
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import false_sidecar as says
import pytest
from go_programs import PROGRAMS, build, go
from tests.harness.guarded_writers import CLIENTS, Writer

pytestmark = pytest.mark.thorough

Start = Callable[..., Writer]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> str:
    return build("jobs", tmp_path_factory.mktemp("go"))


@pytest.fixture
def replica(program: str, tmp_path: Path, started: list[Any]) -> Start:
    def start(pod: Any, *arguments: str) -> Writer:
        environment = {"TENURE_CONTROL_SOCKET": pod.control_socket}
        started.append(made := Writer([program, *arguments], tmp_path, environment))
        return made

    return start


@pytest.mark.ci
def test_tick_ids_wrong_declarations_and_the_limit_of_terms(tmp_path: Path) -> None:
    copy = shutil.copytree(CLIENTS / "go", tmp_path / "client")
    shutil.copy(PROGRAMS / "job_test.go.txt", copy / "job_test.go")
    shutil.copy(PROGRAMS.parent / "ticks.json", copy)
    # The process's own zone must have no effect.
    said = go("test", "-vet=off", "-v", ".", folder=copy, TZ="Pacific/Auckland")
    assert said.count("--- PASS") == 5, said


def test_a_replica_takes_over_a_failed_tick_and_then_all_skip_it(
    member: Any, replica: Start
) -> None:
    pod = member("one")
    first, second, hasty = replica(pod), replica(member("two")), replica(pod, "-1s")
    running = first.say("run")
    _, key, tick = running.split()
    age = datetime.datetime.now(datetime.UTC).date() - datetime.date.fromisoformat(tick)
    assert key == "bill" and -1 <= age.days <= 366
    second.tell("do")
    assert hasty.say("do").startswith("ran false busy true")

    assert first.say("fail") == 'tenure: job "bill" failed: no paper'
    assert first.hear() == "returned"
    assert second.hear_until("running") == running
    assert second.say("succeed") == "ran true busy false error <nil>"
    assert first.say("do") == "ran false busy false error <nil>"
    assert hasty.say("run") == "returned"
    assert hasty.say("debug").endswith(
        f'level=DEBUG msg="tenure: skipped a run that is recorded as done" run={tick} key=bill'
    )


def test_a_stopped_job_runs_nothing_and_logs_nothing(member: Any, replica: Start) -> None:
    stopped = replica(member("one"))
    assert stopped.say("stop") == "returned"
    assert stopped.say("do").startswith("running bill")


def test_a_job_warns_once_of_a_tick_that_was_used_up(false: Any, replica: Start) -> None:
    pod, skipped = SimpleNamespace(control_socket=false.address), "ran false busy false error <nil>"
    false.routes[b"/v1/once"] = says.whole(says.done(60_000))
    job = replica(pod)
    assert job.say("do") == replica(pod, "0", "lapse").say("do") == skipped
    assert [b"Tenure-Lapse: yes" in request for request in false.requests] == [False, True]
    false.routes[b"/v1/once"] = says.whole(says.done(600_000))
    assert job.say("do").endswith("used up this tick")
    assert job.hear() == job.say("do") == skipped
