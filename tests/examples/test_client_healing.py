"""clients/: shards heal, mistakes fail loudly, and long waits and losses are logged.

The scenario programs log to stderr, and print "error: WHY" only for the client's setup
error or its error for a bad argument. In the mode `shards` they also obey:

    return NUMBER   the work of that shard returns without an error
    hang NUMBER     it prints "hung NUMBER" and ignores its stop signal
    free NUMBER     the hung work prints "freed NUMBER" and returns
"""

import json
import re
import signal
import socket
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import WITH_GRANTS, WITH_SHARDS, Writer, built, variants
from tests.harness.waiting import eventually

ALL = pytest.mark.parametrize("language", variants(*WITH_GRANTS, quick=["python"]))
SHARDS = pytest.mark.parametrize("language", variants(*WITH_SHARDS, quick=["python"]))
STEADY = {"times": ("--preset", "default")}


class Program(Writer):
    """A scenario program whose stderr is kept."""

    def __init__(self, command: list[str], folder: Path, log: Path) -> None:
        log.touch()
        self._log = log
        super().__init__(["sh", "-c", 'exec "$@" 2>>"$0"', str(log), *command], folder)

    def logged(self, *patterns: str) -> list[str]:
        """The lines of its log that match all patterns."""
        lines = self._log.read_text(encoding="utf-8").splitlines()
        return [line for line in lines if all(re.search(each, line) for each in patterns)]


Start = Callable[..., Program]


@pytest.fixture
def program(language: str, shared_folder: Path, tmp_path: Path, started: list[Any]) -> Start:
    """program(socket, mode, first command)"""
    command = built(language, shared_folder, "scenarios")

    def start(address: object, mode: str, *commands: str) -> Program:
        log = tmp_path / f"program-{len(started)}.log"
        started.append(made := Program([*command, str(address), mode], tmp_path, log))
        if mode in ("lock", "once", "shards"):
            assert made.hear() == "ready"
        for each in commands:
            made.tell(each)
        return made

    return start


def starts(worker: Writer, count: int) -> set[int]:
    """The next `count` shards that start."""
    return {int(re.split("[ /]", worker.hear_until("start", 120))[1]) for _ in range(count)}


def of_group(grant: str, **more: object) -> bytes:
    """A grant of a group, which names no lease."""
    told = json.loads(says.granted(grant=grant).partition(b"\r\n\r\n")[2])
    del told["lease"]
    return says.answer(200, json.dumps({**told, **more}, separators=(",", ":")).encode())


def give_shard(false: Any, grant: str) -> None:
    """Makes the false sidecar list shard 0, under that grant, for its worker."""
    shard = {"shard": 0, "grant": grant, "generation": "42", "holder": says.HOLDER}
    listed = of_group("w-1", shards=[{**shard, "draining": False}])
    false.routes[b"/v1/join"] = says.bound(of_group("w-1"))
    false.routes[b"/v1/grant"] = says.whole(of_group(grant))
    false.routes[b"/v1/shards"] = says.late(0.05, listed)
    false.routes[b"/v1/unlock"] = says.whole(says.answer(200, b'{"unlocked":true}'))
    # As a released sidecar.
    false.routes[b"/v1/result"] = says.whole(says.answer(404, b'no route "/v1/result"\n'))


def results(false: Any) -> list[str]:
    return [each.partition("?")[2] for each in false.targets if each.startswith("/v1/result")]


def until_closed(closed: threading.Event, reply: bytes) -> Callable[[socket.socket], None]:
    def act(connection: socket.socket) -> None:
        says.bound(reply)(connection)
        closed.set()

    return act


@SHARDS
def test_each_end_of_work_that_was_not_told_to_stop_is_reported(false: Any, program: Start) -> None:
    give_shard(false, "s-1")
    worker = program(false.address, "shards", "join 1")
    for command in ("fail 0", "return 0", "stop"):
        assert starts(worker, 1) == {0}
        worker.tell(command)
    worker.hear_until("stopped")
    assert results(false) == ["grant=s-1&code=1", "grant=s-1&code=0"]


@SHARDS
@pytest.mark.ci
def test_a_panic_is_a_failure_of_its_shard(false: Any, program: Start, language: str) -> None:
    give_shard(false, "s-1")
    worker = program(false.address, "shards", "join 1")
    panics = ("panic 0", "exit 0") if language == "go" else ("panic 0",)
    for command in (*panics, "stop"):
        assert starts(worker, 1) == {0}
        worker.tell(command)
    worker.hear_until("stopped")
    assert results(false) == ["grant=s-1&code=1"] * len(panics)
    assert len(worker.logged("shard 0 failed")) == len(panics)
    if language not in ("node", "cpp"):  # where such a value has no stack
        assert len(worker.logged(r"(?i)scenarios\S*\.(py|java|go)")) >= len(panics)


@SHARDS
@pytest.mark.thorough
def test_only_a_first_join_ends_at_a_denial(false: Any, program: Start) -> None:
    denial = says.whole(says.denied(503, "forbidden"))
    false.routes[b"/v1/join"] = denial
    assert re.match("error: .*forbidden", program(false.address, "shards", "join 1").hear())

    give_shard(false, "s-1")
    worker = program(false.address, "shards", "join 1")
    assert starts(worker, 1) == {0}
    false.routes[b"/v1/join"] = denial
    false.routes[b"/v1/shards"] = says.whole(says.denied(409, "lost"))
    assert worker.hear() == "lost 0"
    eventually(lambda: worker.logged("(?i)waiting for", "forbidden"))
    give_shard(false, "s-2")
    assert starts(worker, 1) == {0}


@pytest.mark.ci
@SHARDS
def test_a_shard_whose_earlier_work_hangs_reports_failures_and_starts_after_it(
    false: Any, program: Start
) -> None:
    give_shard(false, "s-1")
    worker = program(false.address, "shards", "join 1")
    assert starts(worker, 1) == {0}
    assert worker.say("hang 0") == "hung 0"
    give_shard(false, "s-2")
    eventually(lambda: len(results(false)) >= 2)
    assert set(results(false)) == {"grant=s-2&code=1"}
    assert "/v1/unlock?grant=s-1" not in false.targets
    assert worker.say("free 0") == "freed 0"
    assert starts(worker, 1) == {0}


@SHARDS
@pytest.mark.thorough
def test_a_lost_worker_stays_connected_until_its_work_returns(false: Any, program: Start) -> None:
    """A disconnect tells the sidecar that the work of all shards has stopped."""
    closed = threading.Event()
    give_shard(false, "s-1")
    false.routes[b"/v1/join"] = until_closed(closed, of_group("w-1"))
    worker = program(false.address, "shards", "join 1")
    assert starts(worker, 1) == {0}
    assert worker.say("hang 0") == "hung 0"
    false.routes[b"/v1/join"] = says.silent
    false.routes[b"/v1/shards"] = says.whole(says.denied(409, "lost"))
    eventually(lambda: sum(each.startswith("/v1/join") for each in false.targets) == 2)
    assert "/v1/unlock?grant=w-1" in false.targets  # lets the next join in
    assert not closed.is_set()
    assert worker.say("free 0") == "freed 0"
    eventually(closed.is_set)


@SHARDS
@pytest.mark.thorough
@pytest.mark.parametrize("fault", ["killed sidecar", "frozen sidecar", "API outage"])
def test_a_hung_shard_holds_up_no_other(member: Any, dev: Any, program: Start, fault: str) -> None:
    pod = member("one", times=FAST)
    worker = program(pod.control_socket, "shards", "join 3")
    assert starts(worker, 3) == {0, 1, 2}
    assert worker.say("hang 1") == "hung 1"
    if fault == "API outage":
        dev.fault("fail", status=503)
    else:
        pod.signal(signal.SIGKILL if fault == "killed sidecar" else signal.SIGSTOP)
    assert {worker.hear(), worker.hear()} == {"lost 0", "lost 2"}
    if fault == "killed sidecar":
        member("one", times=FAST)
    elif fault == "frozen sidecar":
        pod.signal(signal.SIGCONT)
    else:
        dev.heal()
    assert starts(worker, 2) == {0, 2}
    eventually(lambda: worker.logged(r"shard 1\b", "not returned"))
    assert worker.logged("lost")
    worker.tell("free 1")
    worker.hear_until("freed 1")
    assert not [line for line in worker.heard[5:] if line.startswith("start 1/")]
    assert worker.hear_until("start 1/", 120)


@SHARDS
@pytest.mark.ci
def test_a_failing_shard_moves_to_another_pod(member: Any, program: Start) -> None:
    broken = program(member("one").control_socket, "shards", "join 1")
    assert starts(broken, 1) == {0}
    healthy = program(member("two").control_socket, "shards", "join 1")
    for _ in range(3):
        assert broken.say("fail 0").startswith("start 0/")
    broken.tell("fail 0")
    assert starts(healthy, 1) == {0}


@ALL
def test_a_negative_hold_fails_before_any_request(false: Any, program: Start) -> None:
    assert program(false.address, "lock").say("lock a 0 -1").startswith("error:")
    assert not false.targets


@ALL
def test_a_crashed_sidecar_is_not_blamed_on_the_annotation(member: Any, program: Start) -> None:
    pod = member("one")
    pod.popen.kill()
    pod.popen.wait()
    said = program(pod.control_socket, "lock").say("lock a 0 0")
    assert said.startswith("not held") and str(pod.control_socket) in said
    assert "tenure.dev/control" not in said


@ALL
@pytest.mark.thorough
def test_a_wait_for_the_lease_names_its_holder(sidecar: Any, program: Start) -> None:
    holder = sidecar("pod-a", "--absent-lease", "take", **STEADY)
    assert program(holder.status_socket, "block").hear().startswith("began")
    standby = sidecar("pod-b", **STEADY)
    standby.wait_for("standby")
    term = program(standby.status_socket, "block")
    run = program(standby.control_socket, "once", "run a")
    said = program(standby.control_socket, "once").say("run b 1")
    assert re.match("not held: .*pod-a", said) and "key" in said.lower()  # the remedy
    for each in (term, run):
        eventually(lambda each=each: each.logged("(?i)wait", "pod-a"))
        assert len(each.logged("(?i)wait")) == 1


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["python", "asyncio", "shell", "cpp"])
def test_a_wait_at_the_limit_names_it(false: Any, program: Start) -> None:
    false.routes[b"/v1/term"] = says.late(0.05, says.denied(503, "limit"))
    term = program(false.address, "block")
    assert "limit" in eventually(lambda: term.logged("(?i)wait"))[0]


@ALL
@pytest.mark.thorough
def test_a_wait_for_a_lock_names_its_holder(member: Any, program: Start) -> None:
    holder = program(member("pod-a").control_socket, "lock")
    assert holder.say("lock export forever 0").startswith("locked")
    waiter = program(member("pod-b").control_socket, "lock", "lock export forever 0")
    eventually(lambda: waiter.logged("(?i)wait", "export", "pod-a"))
    assert holder.say("leave") == "left"
    assert waiter.hear().startswith("locked")
    assert not holder.logged("(?i)wait|lost")


@SHARDS
@pytest.mark.thorough
def test_a_wait_to_join_names_its_cause(member: Any, program: Start) -> None:
    pod = member("one")
    assert starts(program(pod.control_socket, "shards", "join 1"), 1) == {0}
    second = program(pod.control_socket, "shards", "join 1")
    eventually(lambda: second.logged("(?i)wait", "already has a worker"))


@ALL
@pytest.mark.parametrize("mode,commands", [
    ("block", []), ("lock", ["lock a 0 0"]), ("once", ["run a"]),
], ids=["term", "lock", "run"])  # fmt: skip
def test_a_loss_is_logged_once(false: Any, program: Start, mode: str, commands: list[str]) -> None:
    false.routes[b"/v1/term"] = false.routes[b"/v1/lock"] = says.bound(says.granted())
    false.act = says.late(0.05, says.granted())
    one = program(false.address, mode, *commands)
    assert one.hear().startswith(("began", "locked", "running"))
    assert not one.logged("lost")
    false.act = says.whole(says.denied(409, "lost"))
    eventually(lambda: one.logged("lost"))
    one.is_silent(1)
    assert len(one.logged("lost")) == 1


@ALL
@pytest.mark.thorough
def test_a_handover_is_not_logged_as_a_loss(false: Any, program: Start) -> None:
    false.routes[b"/v1/term"] = says.bound(says.granted())
    false.act = says.late(0.05, says.granted())
    one = program(false.address, "block")
    assert one.hear() == "began job 42"
    false.act = says.late(0.05, says.granted(draining=True))
    assert one.hear() == "ended"
    assert one.say("leave") == "left"
    assert not one.logged("lost")
