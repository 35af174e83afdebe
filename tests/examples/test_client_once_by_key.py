"""clients/: once() by key, the ends of a run, and tries that give a true answer."""

import json
import re
import select
import signal
import socket
from collections.abc import Callable
from typing import Any

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import WITH_GRANTS, Writer, variants
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants(*WITH_GRANTS, quick=["python"]))

Start = Callable[..., Writer]
Act = Callable[[socket.socket], None]
RUN_ROUTES = pytest.mark.parametrize("route", ["/v1/term", "/v1/once"])
RECORDED = says.answer(200, b'{"unlocked":true,"recorded":true}')


@pytest.fixture
def worker(scenario: Start) -> Start:
    """Starts a program with options for its calls: worker(sidecar or socket, key="a")."""

    def start(pod: Any, mode: str = "once", **options: str) -> Writer:
        made = scenario(str(getattr(pod, "control_socket", pod)), mode)
        assert made.hear() == "ready"
        for name, value in options.items():
            made.tell(f"set {name} {value}")
        return made

    return start


def begin(program: Writer, run_id: str) -> None:
    assert program.say(f"run {run_id}").startswith(f"running {run_id} ")


def refusal(status: int, reason: str, error: str, **more: object) -> Act:
    told = {"error": error, "reason": reason, **more}
    return says.whole(says.answer(status, json.dumps(told, separators=(",", ":")).encode()))


def in_turn(*acts: Act) -> Act:
    """One act for each request. The last one repeats."""
    left = list(acts)
    return lambda connection: (left.pop(0) if len(left) > 1 else left[0])(connection)


def grant_runs(false: Any, route: str) -> dict[str, str]:
    """Makes the false sidecar grant and record runs. Returns the options that select `route`."""
    false.routes[route.encode()] = says.bound(says.granted())
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted())
    false.routes[b"/v1/unlock"] = says.whole(RECORDED)
    return {"key": "k"} if route == "/v1/once" else {}


def requests_to(false: Any, route: str) -> list[str]:
    return [each.decode() for each in false.requests if f" {route}?".encode() in each]


@pytest.mark.ci
def test_keys_run_in_any_pod_at_once_and_each_id_runs_once(member: Any, worker: Start) -> None:
    one, two = member("one"), member("two")
    export, mail = worker(one, key="export&x=1"), worker(two, key="mail")
    begin(export, "a")
    begin(mail, "a")
    waiter = worker(two, key="export&x=1")
    assert waiter.say("run b 0").startswith("not held")
    waiter.tell("run a")
    assert waiter.is_silent(0.3)
    assert export.say("return") == "ran a"
    assert waiter.hear() == "skipped a"
    assert mail.say("return") == "ran a"
    begin(waiter, "b")


def test_one_of_many_callers_of_a_key_runs(member: Any, worker: Start) -> None:
    workers = [worker(member(name), key="k") for name in ("one", "two")]
    for each in workers:
        each.tell("race a 3")
    assert sorted(each.hear(120) for each in workers) == [
        "0 worked, 0 ran, 3 skipped",
        "1 worked, 1 ran, 2 skipped",
    ]


@pytest.mark.thorough
@pytest.mark.parametrize("end", ["fail", "kill"])
def test_a_run_by_key_that_fails_is_run_by_the_next(member: Any, worker: Start, end: str) -> None:
    one, two = worker(member("one"), key="k"), worker(member("two"), key="k")
    begin(one, "a")
    if end == "fail":
        assert one.say("fail") == "failed: broken"
    else:
        one.tell("wait")
        one.signal(signal.SIGKILL)
    begin(two, "a")
    assert two.say("return") == "ran a"


def test_a_key_together_with_a_lease_is_an_error(false: Any, worker: Start) -> None:
    said = worker(false.address, key="k", lease="job").say("run a")
    assert said.startswith("error:") and "key" in said.lower() and "lease" in said.lower()
    assert not false.targets


@pytest.mark.thorough
def test_a_key_needs_a_group_and_a_sidecar_with_the_route(
    sockets: dict[str, str], false: Any, worker: Start
) -> None:
    said = worker(sockets["TENURE_CONTROL_SOCKET"], key="k").say("run a")
    assert re.match("error: .*tenure.dev/group", said)
    false.routes[b"/v1/once"] = says.whole(says.answer(404, b'no route "/v1/once"\n'))
    assert re.match("error: .*404", worker(false.address, key="k").say("run a"))


@pytest.mark.ci
@pytest.mark.parametrize("options", [{}, {"key": "k"}], ids=["lease", "key"])
def test_stopped_work_is_recorded_only_if_it_calls_complete(
    member: Any, worker: Start, options: dict[str, str]
) -> None:
    pod = member("one", "--absent-lease", "take")
    for end, outcome in (("return", "not held"), ("complete", "ran a")):
        one = worker(pod, **options)
        assert one.say(f"stoppable a {end}").startswith("running a ")
        assert one.say("stop").startswith(outcome)
    assert worker(pod, **options).say("run a") == "skipped a"


@pytest.mark.thorough
def test_the_programs_stop_cancels_a_wait(member: Any, worker: Start) -> None:
    pod = member("one")
    one, two = worker(pod, key="k"), worker(pod, key="k")
    begin(one, "a")
    two.tell("stoppable a complete")
    assert two.is_silent(0.5)
    assert two.say("stop").startswith("not held")
    assert one.say("fail") == "failed: broken"
    begin(one, "a")


@RUN_ROUTES
def test_complete_does_not_hide_a_loss(false: Any, worker: Start, route: str) -> None:
    one = worker(false.address, **grant_runs(false, route))
    assert one.say("stoppable a complete") == "running a 42"
    for path in (b"/v1/grant", b"/v1/unlock"):
        false.routes[path] = says.whole(says.denied(409, "lost"))
    assert one.say("stop").startswith("not held")


@pytest.mark.ci
@pytest.mark.parametrize("completes", [True, False])
def test_a_lost_run_by_key_stays_connected_and_succeeds_only_by_complete(
    false: Any, worker: Start, language: str, completes: bool
) -> None:
    bound: list[socket.socket] = []
    was_closed: list[bool] = []

    def grant(connection: socket.socket) -> None:
        bound.append(connection)
        says.bound(says.granted())(connection)

    def unlock(connection: socket.socket) -> None:
        closed = bound[0].fileno() < 0 or bool(select.select(bound, [], [], 0)[0])
        connection.sendall(RECORDED)
        was_closed.append(closed)

    one = worker(false.address, **grant_runs(false, "/v1/once"))
    false.routes |= {b"/v1/once": grant, b"/v1/unlock": unlock}
    assert one.say("stoppable a complete" if completes else "run a") == "running a 42"
    if not completes:
        one.tell("wait")
    false.routes[b"/v1/grant"] = says.whole(says.denied(409, "lost"))
    eventually(lambda: was_closed)
    # Some programs print the outcome only at a stop. In asyncio that cancels the call, and could
    # overtake the response.
    if completes and language != "asyncio":
        one.tell("stop")
    assert re.match("ran a" if completes else "not held: .*[cC]omplete", one.hear())
    eventually(lambda: bound[0].fileno() < 0)
    report, *later = requests_to(false, "/v1/unlock")
    assert ("&code=0 " in report) == completes
    assert not was_closed[0]
    # After a loss, the shell's background process also unlocks when the run's subshell has exited.
    assert [each for each in later if language != "shell" or "&code=" in each] == []


@RUN_ROUTES
def test_a_repeat_is_reported(false: Any, worker: Start, language: str, route: str) -> None:
    one = worker(false.address, **grant_runs(false, route))
    false.routes[b"/v1/unlock"] = refusal(409, "repeated", "pod-b completed it too")
    begin(one, "a")
    said = one.say("return")
    assert re.match("not held: .*repeated", said)
    assert "pod-b" in said or language == "shell"  # which logs it


@RUN_ROUTES
@pytest.mark.parametrize("options,header", [({}, "unconfirmed"), ({"lapse": "yes"}, "yes")])
def test_a_run_lapses_only_if_the_program_asks(
    false: Any, worker: Start, language: str, route: str, options: dict[str, str], header: str
) -> None:
    if language == "shell" and options:
        pytest.skip("the shell has no option lapse")
    one = worker(false.address, **grant_runs(false, route), **options)
    begin(one, "a")
    assert one.say("return") == "ran a"
    (request,) = requests_to(false, route)
    assert re.findall(r"(?i)tenure-lapse: (\w+)", request) == [header]
    # The shell waits for a lease in a series of short requests.
    repeats = ["Wait"] if (language, route) == ("shell", "/v1/term") else []
    assert re.findall(r"(?i)tenure-(\w+):", request) == ["Lapse", *repeats]


@RUN_ROUTES
def test_work_does_not_start_under_a_grant_that_its_first_query_finds_lost(
    false: Any, worker: Start, route: str
) -> None:
    one = worker(false.address, **grant_runs(false, route))
    false.routes[route.encode()] = in_turn(says.bound(says.granted()), refusal(409, "done", "done"))
    false.routes[b"/v1/grant"] = says.whole(says.denied(409, "lost"))
    assert one.say("run a") == "skipped a"


@pytest.mark.thorough
def test_a_frozen_run_stays_unless_it_may_lapse(member: Any, worker: Start, language: str) -> None:
    if language == "shell":
        pytest.skip("the shell has no option lapse")
    pod = member("one", times=FAST)
    stays, lapses = worker(pod, key="stays"), worker(pod, key="lapses", lapse="yes")
    for each in (stays, lapses):
        begin(each, "a")
        each.signal_group(signal.SIGSTOP)
    begin(worker(pod, key="lapses"), "a")
    assert worker(pod, key="stays").say("run a 1").startswith("not held")
    for each in (stays, lapses):
        each.signal_group(signal.SIGCONT)
    assert lapses.say("return").startswith("not held")


PROVING = refusal(503, "uncertain", "pod-b is silent", proofMs=100)
TRIES = pytest.mark.parametrize(
    "mode,route,command,granted",
    [("lock", "/v1/lock", "lock k {} 0", "locked k"), ("once", "/v1/once", "run a {}", "running")],
    ids=["lock", "once"],
)


@TRIES
def test_a_try_is_repeated_until_the_proof_is_complete(
    false: Any, worker: Start, mode: str, route: str, command: str, granted: str
) -> None:
    options = grant_runs(false, route)
    false.routes[route.encode()] = in_turn(PROVING, PROVING, says.bound(says.granted()))
    assert worker(false.address, mode, **options).say(command.format(0)).startswith(granted)
    assert len(requests_to(false, route)) == 3


@TRIES
def test_an_unfinished_proof_and_a_full_quota_are_neither_busy_nor_setup_errors(
    false: Any, worker: Start, mode: str, route: str, command: str, granted: str
) -> None:
    one = worker(false.address, mode, **grant_runs(false, route))
    full = refusal(503, "uncertain", "exceeded quota: leases")
    false.routes[route.encode()] = full
    assert re.match("not held: .*exceeded quota", one.say(command.format(0)))
    assert len(requests_to(false, route)) == 1
    false.routes[route.encode()] = PROVING
    assert re.match("not held: .*pod-b is silent", one.say(command.format(1)))
    false.routes[route.encode()] = in_turn(full, says.bound(says.granted()))
    assert one.say(command.format(60)).startswith(granted)


@pytest.mark.thorough
def test_a_try_gets_the_key_of_a_pod_that_died(member: Any, worker: Start) -> None:
    dead = member("one", times=FAST)
    assert worker(dead, "lock").say("lock k forever 0").startswith("locked")
    dead.popen.kill()
    two = worker(member("two", times=FAST), "lock")
    eventually(lambda: not two.say("lock k 0 0", 60).startswith("busy"))
    assert two.heard[-1].startswith("locked")


@pytest.mark.thorough
def test_a_hold_may_last_366_days(member: Any, worker: Start) -> None:
    one, day = worker(member("one"), "lock"), 86_400
    assert one.say(f"lock k 0 {367 * day}").startswith("error:")
    assert one.say(f"lock k 0 {366 * day}").startswith("locked")
    assert one.say("leave") == "left"
    assert one.say("lock k 0 0").startswith("busy")
