"""clients/: a lock that the program never got keeps no hold, and a loss is no success."""

import signal
import socket
import textwrap
from collections.abc import Callable
from typing import Any

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import CLIENTS, PYTHON, WITH_LOCKS, Writer, need, variants
from tests.harness.waiting import eventually

ALL = pytest.mark.parametrize("language", variants(*WITH_LOCKS, quick=["python"]))
ENDS_THE_HOLD = "/v1/unlock?grant=g-1&code=1"
Start = Callable[..., Writer]


@pytest.fixture
def caller(scenario: Start) -> Start:
    def start(control_socket: object) -> Writer:
        made = scenario(str(control_socket), "lock")
        assert made.hear() == "ready"
        return made

    return start


def grant_on_hang_up(connection: socket.socket) -> None:
    """The grant crosses the client's decision to give up."""
    connection.recv(1)
    connection.sendall(says.granted())


@ALL
def test_a_grant_that_expired_on_its_way_keeps_no_hold(false: Any, caller: Start) -> None:
    false.routes[b"/v1/lock"] = says.late(0.1, says.granted(left=20))
    false.act = says.whole(says.denied(409, "lost"))
    assert caller(false.address).say("lock a 0 60").startswith("not held")
    assert ENDS_THE_HOLD in false.targets


@ALL
def test_a_grant_that_is_about_to_expire_is_queried_before_the_work_begins(
    false: Any, caller: Start
) -> None:
    """A slow process would otherwise lose its lock before its first query is answered."""
    false.routes[b"/v1/lock"] = says.bound(says.granted(left=900))
    false.act = says.whole(says.denied(409, "lost"))
    assert caller(false.address).say("lock a 0 60").startswith("not held")
    assert ENDS_THE_HOLD in false.targets  # only a lock that the program never got ends its hold


@pytest.mark.thorough
@pytest.mark.parametrize("language", [each for each in WITH_LOCKS if each != "shell"])
def test_a_grant_that_crosses_the_timeout_keeps_no_hold(false: Any, caller: Start) -> None:
    false.routes[b"/v1/lock"] = grant_on_hang_up
    assert caller(false.address).say("lock a 0 60").startswith("not held")
    assert ENDS_THE_HOLD in false.targets


# Each program waits for a lock until SIGINT, and then prints "cancelled".
CANCELLED = {
    "interrupt": ("a.py", """
        import signal, tenure
        signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            with tenure.lock("a", hold_at_least=60):
                print("began")
        except KeyboardInterrupt:
            print("cancelled")
    """),
    "stop": ("a.py", """
        import signal, threading, tenure
        stop = threading.Event()
        signal.signal(signal.SIGINT, lambda *_: stop.set())
        try:
            with tenure.lock("a", hold_at_least=60, stop=stop):
                print("began")
        except tenure.NotHeld:
            print("cancelled")
    """),
    "asyncio": ("a.py", """
        import asyncio, signal
        from tenure import aio
        async def main():
            cancel = asyncio.current_task().cancel
            asyncio.get_running_loop().add_signal_handler(signal.SIGINT, cancel)
            try:
                async with aio.lock("a", hold_at_least=60):
                    print("began")
            except asyncio.CancelledError:
                print("cancelled")
        asyncio.run(main())
    """),
    "node": ("a.cjs", """
        const stop = new AbortController();
        process.on('SIGINT', () => stop.abort());
        require(process.env.NODE_CLIENT)
          .lock('a', () => console.log('began'), { holdAtLeastMs: 60000, signal: stop.signal })
          .catch(() => console.log('cancelled'));
    """),
}  # fmt: skip


@pytest.fixture
def program(tmp_path: Any, started: list[Any]) -> Start:
    def start(control_socket: object, name: str, text: str) -> Writer:
        command = [*PYTHON, "-u"] if name.endswith(".py") else ["node"]
        need(command[0], what=name)
        (tmp_path / name).write_text(textwrap.dedent(text), encoding="utf-8")
        environment = {
            "TENURE_CONTROL_SOCKET": str(control_socket),
            "NODE_CLIENT": str(CLIENTS / "node/index.cjs"),
        }
        started.append(made := Writer([*command, name], tmp_path, environment))
        return made

    return start


@pytest.mark.thorough
@pytest.mark.parametrize("way", CANCELLED)
def test_a_grant_that_crosses_a_cancellation_keeps_no_hold(
    false: Any, program: Start, way: str
) -> None:
    false.routes[b"/v1/lock"] = grant_on_hang_up
    waiter = program(false.address, *CANCELLED[way])
    eventually(lambda: false.targets)
    waiter.signal(signal.SIGINT)
    assert waiter.hear() == "cancelled"
    assert ENDS_THE_HOLD in false.targets


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["go", "java"])
def test_a_cancelled_context_or_thread_keeps_no_hold(false: Any, caller: Start) -> None:
    false.routes[b"/v1/lock"] = grant_on_hang_up
    waiter = caller(false.address)
    waiter.tell("cancel a")
    eventually(lambda: false.targets)
    assert waiter.say("now") == "cancelled"
    assert ENDS_THE_HOLD in false.targets


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["go"])
def test_a_deadline_on_a_busy_key_is_the_contexts_error(member: Any, caller: Start) -> None:
    pod = member("one")
    assert caller(pod.control_socket).say("lock a forever 0").startswith("locked")
    assert caller(pod.control_socket).say("deadline a") == "true true"


@pytest.mark.thorough
def test_no_cancelled_task_keeps_a_key(member: Any, program: Start) -> None:
    one = program(member("one", "--lock-rate", "0").control_socket, "a.py", """
        import asyncio
        from tenure import aio
        began = set()
        async def enter(key, timeout):
            async with aio.lock(key, timeout, hold_at_least=3600):
                began.add(key)
        async def main():
            for key in map(str, range(100)):
                task = asyncio.create_task(enter(key, None))
                await asyncio.sleep(int(key) % 25 * 0.0002)
                task.cancel()
                await asyncio.wait([task])
                if key not in began:
                    await enter(key, 20)
            print(len(began))
        asyncio.run(main())
    """)  # fmt: skip
    assert one.hear(120) == "100"


@pytest.mark.ci
@ALL
def test_the_hold_outlasts_a_process_that_dies_in_its_block(member: Any, caller: Start) -> None:
    pod = member("one")
    first, second = caller(pod.control_socket), caller(pod.control_socket)
    assert first.say("lock a forever 3600").startswith("locked")
    first.signal(signal.SIGKILL)
    assert second.say("lock a 1 0").startswith("busy")


@ALL
@pytest.mark.parametrize("last,left", [
    (says.whole(says.denied(409, "lost")), "not held"),
    (says.whole(b""), "left"),  # the last response is still valid
], ids=["lost", "unreachable"])  # fmt: skip
def test_leaving_reports_a_loss_but_not_a_missed_query(
    false: Any, caller: Start, last: Any, left: str
) -> None:
    valid = says.granted(left=says.HOUR_MS)
    false.routes[b"/v1/lock"], false.act = says.bound(valid), says.whole(valid)
    holder = caller(false.address)
    assert holder.say("lock a 0 60").startswith("locked")
    false.act = last
    holder.tell("leave")
    assert holder.hear_until(("left", "not held")).startswith(left)
    assert {each for each in false.targets if "unlock" in each} == {"/v1/unlock?grant=g-1"}


@pytest.mark.ci
@ALL
def test_an_unlocked_lock_is_queried_no_more(false: Any, caller: Start) -> None:
    holder = caller(false.address)
    false.routes[b"/v1/lock"] = says.bound(says.granted())
    assert holder.say("lock a 0 0").startswith("locked")
    assert holder.say("leave") == "left"
    assert holder.is_silent(0.5)  # a query may be on its way
    queries = false.count("/v1/grant")
    assert holder.is_silent(2) and false.count("/v1/grant") == queries


# Each program blocks its loop until it reads a line, and fails if that says so.
BLOCKED = {
    "asyncio": ("a.py", """
        import asyncio
        from tenure import aio
        async def main():
            async with aio.lock("a"):
                if input("began\\n") == "fail":
                    raise KeyError
        try:
            asyncio.run(main())
            print("done")
        except Exception as error:
            print(type(error).__name__)
    """),
    "node": ("a.cjs", """
        require(process.env.NODE_CLIENT).lock('a', () => {
          console.log('began');
          const line = require('node:child_process').execSync('head -1', { stdio: [0] });
          if (String(line) === 'fail\\n') throw { name: 'KeyError' };
        }).then(() => console.log('done'), (error) => console.log(error.name));
    """),
}  # fmt: skip


@pytest.mark.thorough
@pytest.mark.parametrize("way", BLOCKED)
@pytest.mark.parametrize("lost,end,outcome", [
    (True, "return", "NotHeld"), (True, "fail", "KeyError"), (False, "return", "done"),
])  # fmt: skip
def test_a_blocked_loop_learns_on_leaving_whether_it_kept_the_lock(
    false: Any, program: Start, way: str, lost: bool, end: str, outcome: str
) -> None:
    false.routes[b"/v1/lock"] = says.bound(says.granted(left=1500))
    false.act = says.whole(says.granted())
    holder = program(false.address, *BLOCKED[way])
    assert holder.hear() == "began"
    assert holder.is_silent(2)
    if lost:
        false.act = says.whole(says.denied(409, "lost"))
    assert holder.say(end) == outcome


@ALL
def test_an_absent_sidecar_is_named_once(caller: Start, tmp_path: Any) -> None:
    said = caller(tmp_path / "absent.sock").say("lock a 0 0")
    assert said.count("absent.sock") == 1


@pytest.mark.thorough
def test_python_refuses_a_timedelta(false: Any, program: Start) -> None:
    one = program(false.address, "a.py", """
        import datetime, tenure
        for name in "timeout", "hold_at_least":
            try:
                tenure.lock("a", **{name: datetime.timedelta(1)}).__enter__()
            except TypeError as error:
                print(error)
    """)  # fmt: skip
    assert one.hear() == "timeout must be a number of seconds, not timedelta"
    assert one.hear() == "hold_at_least must be a number of seconds, not timedelta"


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["java"])
def test_java_refuses_a_null_key(false: Any, caller: Start) -> None:
    assert caller(false.address).say("null").startswith("error: the key must be")
