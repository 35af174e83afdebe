"""`tenure exec --lock KEY --once`: a run that is recorded under a key."""

# ruff: noqa: F811

import pathlib
import signal
from collections.abc import Callable
from typing import Any

import pytest
from group_members import member, records  # noqa: F401
from tests.harness.dev_server import DevServer
from tests.harness.guarded import Wrapper, kill_both_guards, reap
from tests.harness.process import BINARY
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

USAGE, NOT_OBTAINED, FORBIDDEN, LOST, TERMINATED = 64, 75, 77, 79, 143
ONCE = ["--once", "--run-id", "day:7"]
LOCK = ["--lock", "billing"]
DONE = "tenure: run day:7 is recorded as done; nothing was run"
# It goes on until the test creates the file `go`.
UNTIL_GO = 'echo on; while [ ! -e "$HOME/go" ]; do sleep 0.05; done'

Member = Callable[..., Sidecar]
Start = Callable[..., Wrapper]


@pytest.fixture
def once(gated: Start) -> Start:
    def start(pod: Sidecar, script: str = "echo ran", *flags: str) -> Wrapper:
        return gated(pod, "sh", "-c", script, flags=[*LOCK, *ONCE, *flags])

    return start


@pytest.fixture(params=["lease", "key"])
def either(request: Any, gated: Start, member: Member) -> Start:
    """Starts a run under a lease, or under a key."""
    by_key = request.param == "key"
    pod = member("one") if by_key else request.getfixturevalue("holder")

    def start(script: str = "echo ran", *flags: str, **environment: str) -> Wrapper:
        given = [*(LOCK if by_key else []), *(["--once"] if environment else ONCE), *flags]
        return gated(pod, "sh", "-c", script, flags=given, environment=environment)

    start.pod = pod
    return start


def outcome(run: Wrapper) -> tuple[int, str]:
    return run.wait(60), run.stdout


def running(run: Wrapper) -> Wrapper:
    eventually(lambda: run.stdout, what=lambda: run.stderr)
    return run


@pytest.mark.quick
def test_a_failed_run_is_repeated_and_a_successful_one_is_not(either: Start) -> None:
    assert outcome(either("exit 3")) == (3, "")
    first = either("echo $TENURE_RUN_ID")
    assert (*outcome(first), first.said) == (0, "day:7\n", [])
    second = either()
    assert (*outcome(second), second.said) == (0, "", [DONE])


def test_exit_0_after_sigterm_is_not_recorded(either: Start) -> None:
    stopped = running(either("trap 'exit 0' TERM; echo on; sleep 600 & wait"))
    stopped.signal(signal.SIGTERM)
    assert stopped.wait() == TERMINATED
    assert "could not be recorded as done (it was told to stop by signal 15" in stopped.said[-1]
    assert outcome(either()) == (0, "ran\n")


def test_a_command_that_finishes_its_work_after_sigterm_can_say_so(either: Start) -> None:
    script = "trap 'exit 0' TERM; echo on; while :; do sleep 0.05; done"
    finishing = running(either(script, "--reload-signal", "TERM"))
    finishing.signal(signal.SIGTERM)
    assert finishing.wait() == 0
    assert outcome(either()) == (0, "")


@pytest.mark.parametrize("inner", [False, True])
def test_stopped_background_work_fails_the_run(either: Start, inner: bool) -> None:
    script, limit = "sleep 600 &", "--leftover-timeout=100ms"
    if inner:
        lock = "--lock inner" if either.pod.get("/v1/locks").status == 200 else ""
        socket = either.pod.control_socket
        script = f"{BINARY} exec --control-socket {socket} {lock} {limit} -- sh -c '{script}'"
    assert either(script, limit).wait() == TERMINATED
    assert outcome(either()) == (0, "ran\n")


def test_stopped_work_that_had_detached_is_recorded_with_a_warning(either: Start) -> None:
    job = either("setsid sleep 600 &")
    assert job.wait() == 0
    assert "warning: a stopped process may still have been working" in job.stderr
    assert outcome(either()) == (0, "")


def test_a_job_is_its_own_run(either: Start) -> None:
    script = "echo $TENURE_RUN_ID"
    assert outcome(either(script, JOB_NAME="load", JOB_UID="a")) == (0, "load:a\n")
    assert outcome(either(script, JOB_NAME="load", JOB_UID="a")) == (0, "")
    assert outcome(either(script, JOB_NAME="load", JOB_UID="b")) == (0, "load:b\n")


def test_an_ambiguous_id_runs_once_and_is_then_an_error(either: Start) -> None:
    assert outcome(either(TENURE_RUN_ID="day::eu")) == (0, "ran\n")
    again = either(TENURE_RUN_ID="day::eu")
    assert outcome(again) == (USAGE, "") and "is recorded, but" in again.stderr


def test_of_many_starts_in_two_pods_one_runs(member: Member, once: Start, dev: DevServer) -> None:
    runs = [once(pod) for pod in [member("one"), member("two")] * 4]
    assert sorted(outcome(run) for run in runs) == [(0, "")] * 7 + [(0, "ran\n")]
    eventually(lambda: not records(dev, "lock") and not records(dev, "wait"))


def test_other_keys_run_meanwhile_and_have_their_own_ids(
    member: Member, once: Start, gated: Start
) -> None:
    one, two = member("one", fast=True), member("two", fast=True)
    running(once(one, UNTIL_GO))
    for key in "mail", "é &run=x":
        assert outcome(gated(two, "echo", "ran", flags=["--lock", key, *ONCE])) == (0, "ran\n")
    assert outcome(once(two, "echo ran", "--timeout", "0")) == (NOT_OBTAINED, "")
    skipped = once(two, "echo ran", "--skip-if-held")
    assert outcome(skipped) == (0, "") and "skipped" in skipped.said[-1]


@pytest.mark.parametrize("both_guards", [False, True])
def test_a_killed_run_is_repeated(member: Member, once: Start, both_guards: bool) -> None:
    killed = running(once(member("one", fast=True), UNTIL_GO))
    if both_guards:
        kill_both_guards(killed)
    else:
        watchdog = killed.watchdog()
        killed.process.kill()
        reap(watchdog)
    assert outcome(once(member("two", fast=True))) == (0, "ran\n")


def test_a_run_that_lost_its_lock_is_not_recorded(
    member: Member, once: Start, dev: DevServer
) -> None:
    one = member("one")
    lost = running(once(one, "trap 'exit 0' TERM; echo on; sleep 600 & wait"))
    dev.delete(*records(dev, "lock"))
    assert lost.wait() == LOST
    assert outcome(once(one)) == (0, "ran\n")


def test_a_run_is_recorded_while_its_sidecar_shuts_down(
    member: Member, once: Start, tmp_path: pathlib.Path
) -> None:
    one = member("one")
    first = running(once(one, UNTIL_GO))
    one.terminate()
    (tmp_path / "go").touch()
    assert (first.wait(), first.said, one.wait()) == (0, [], 0)
    assert outcome(once(member("two"))) == (0, "")


@pytest.mark.parametrize(
    ("end", "cause"),
    [
        ("signal", "a stop signal ended the wait"),
        ("sidecar", "control.sock"),
        pytest.param("time", "500", marks=pytest.mark.thorough),
    ],
)
def test_a_run_that_cannot_be_recorded_exits_with_79(
    member: Member, once: Start, dev: DevServer, tmp_path: pathlib.Path, end: str, cause: str
) -> None:
    one = member("one")
    run = running(once(one, UNTIL_GO))
    dev.fault("fail", match={"verb": "update", "name": records(dev, "runs")[0]}, status=500)
    (tmp_path / "go").touch()
    eventually(dev.strikes)
    if end == "signal":
        run.signal(signal.SIGTERM)
    elif end == "sidecar":
        one.kill()
    assert run.wait(120) == LOST
    assert "run day:7 could not be recorded as done" in run.said[-1] and cause in run.said[-1]
    dev.heal()


def test_a_repeat_is_reported(
    member: Member, once: Start, dev: DevServer, tmp_path: pathlib.Path
) -> None:
    one, two = member("one"), member("two")
    first = running(once(one, UNTIL_GO))
    dev.fault("fail", match={"verb": "update", "name": records(dev, "runs")[0]}, status=500)
    (tmp_path / "go").touch()
    eventually(dev.strikes)
    one.freeze()
    dev.heal()
    dev.delete(*records(dev, "lock"))
    assert outcome(once(two)) == (0, "ran\n")
    one.thaw()
    assert first.wait() == 0
    assert first.said[-1].startswith("tenure: warning: run day:7 ran twice: two ")


def test_nothing_runs_if_the_record_cannot_be_written(
    member: Member, once: Start, dev: DevServer
) -> None:
    for number in range(16):
        dev.fault("fail", match={"verb": "create", "name": f"shop.runs.{number}"}, status=403)
    assert outcome(once(member("one"), "echo ran", "--timeout", "0")) == (FORBIDDEN, "")


def test_direct_leaves_only_the_record(process: Callable[..., Any], dev: DevServer) -> None:
    direct = ["exec", "--direct", "--kubeconfig", dev.kubeconfig, "--group", "shop"]
    for name, output, said in ("first", "ran\n", []), ("second", "", [DONE]):
        run = process(name, *direct, *LOCK, *ONCE, "--", "echo", "ran")
        assert (run.wait(), run.stdout, run.said) == (0, output, said)
        assert records(dev) == records(dev, "runs") != []
