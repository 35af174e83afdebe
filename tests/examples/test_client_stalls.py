"""clients/: a run or a lock outlasts a stall, but not a sidecar that is silent or refuses."""

import signal
import textwrap
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import (
    CLIENTS,
    PYTHON,
    WITH_GRANTS,
    WITH_SHARDS,
    Writer,
    need,
    variants,
)

Start = Callable[..., Writer]
# The shell does not tell why a run has ended.
EXPLAINING = pytest.mark.parametrize("language", variants(*WITH_SHARDS, quick=["python"]))
STALL = 4  # seconds; longer than the lease duration of FAST
SHORT = says.granted(left=1500)
UNCONFIRMED = "the sidecar did not confirm the run"


def begin(scenario: Start, address: object, run_id: str, key: str = "") -> Writer:
    made = scenario(str(address), "once")
    assert made.hear() == "ready"
    if key:
        made.tell(f"set key {key}")
    assert made.say(f"run {run_id}").startswith(f"running {run_id} ")
    return made


def stall(seconds: float, *programs: Writer) -> None:
    for each in programs:
        each.signal_group(signal.SIGSTOP)
    time.sleep(seconds)
    for each in programs:
        each.signal_group(signal.SIGCONT)


def grant_runs(false: Any) -> None:
    false.routes[b"/v1/term"] = false.routes[b"/v1/once"] = says.bound(SHORT)
    false.routes[b"/v1/grant"] = says.late(0.05, SHORT)
    false.routes[b"/v1/unlock"] = says.whole(says.answer(200, b'{"recorded":true}'))


def is_recorded(false: Any) -> bool:
    return any(target.endswith("&code=0") for target in false.targets)


@pytest.mark.ci
@pytest.mark.parametrize("language", WITH_GRANTS)
def test_a_run_that_was_frozen_is_recorded(member: Any, scenario: Start) -> None:
    pod = member("one", "--absent-lease", "take", times=FAST)
    runs = [begin(scenario, pod.control_socket, "a", key) for key in ("", "k")]
    stall(STALL, *runs)
    time.sleep(1.5)  # beyond the second that the sidecar gets
    for each in runs:
        assert each.say("return") == "ran a"
        assert each.say("run a") == "skipped a"


@EXPLAINING
@pytest.mark.parametrize("fault", ["silent", "lost"])
def test_a_frozen_run_ends_unless_the_sidecar_confirms_it(
    false: Any, scenario: Start, fault: str
) -> None:
    grant_runs(false)
    runs = [begin(scenario, false.address, "a", key) for key in ("", "k")]
    for each in runs:
        each.tell("wait")
        each.signal_group(signal.SIGSTOP)
    lost = says.whole(says.denied(409, "lost"))
    false.routes[b"/v1/grant"] = says.silent if fault == "silent" else lost
    stall(2, *runs)
    for each in runs:
        said = each.hear()
        assert said.startswith("not held")
        assert (UNCONFIRMED if fault == "silent" else "lost") in said
    assert not is_recorded(false)


@EXPLAINING
def test_a_stall_in_every_request_does_not_hide_a_silent_sidecar(
    false: Any, scenario: Start
) -> None:
    grant_runs(false)
    run = begin(scenario, false.address, "a")
    run.tell("wait")

    def stall_and_stay_silent(connection: Any) -> None:
        stall(1.6, run)
        says.silent(connection)

    false.routes[b"/v1/grant"] = stall_and_stay_silent
    assert UNCONFIRMED in run.hear()
    assert not is_recorded(false)


PRELUDE = """
import asyncio, ctypes, os, sys, time, tenure
from tenure import aio

def hold_gil(ms):
    ctypes.PyDLL(None).usleep(ms * 1000)

def report(call):
    try:
        print(call())
    except tenure.NotHeld as why:
        print("not held:", why)
"""
# Each blocks COUNT times for MS milliseconds, or until its term ends, with PAUSE between.
BLOCKERS = {
    "python": """
        def work(run):
            print("running")
            for _ in range(COUNT):
                if run.ended.is_set():
                    return
                hold_gil(MS)
                time.sleep(PAUSE / 1000)
            time.sleep(0.3)
            run.generation()
        report(lambda: tenure.once("a", work, key=os.environ["KEY"] or None))
    """,
    "asyncio": """
        async def work(run):
            print("running")
            for _ in range(COUNT):
                time.sleep(MS / 1000)
                await asyncio.sleep(PAUSE / 1000)
            await asyncio.sleep(0.3)
            await run.generation()
        report(lambda: asyncio.run(aio.once("a", work, key=os.environ["KEY"] or None)))
    """,
    "node": """
        const timers = require('timers/promises');
        require(process.env.CLIENT).once('a', async (run) => {
          console.log('running');
          for (let i = 0; i < COUNT; i++) {
            if (run.signal.aborted) return;
            Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, MS);
            await (PAUSE ? timers.setTimeout(PAUSE) : timers.setImmediate());
          }
          await timers.setTimeout(300);
          await run.generation();
        }, { key: process.env.KEY || undefined })
          .then((ran) => (ran ? 'True' : 'False'), (why) => `not held: ${why}`)
          .then(console.log);
    """,
}
BLOCKING = pytest.mark.parametrize("client", variants(*BLOCKERS, quick=[]))


@pytest.fixture
def program(tmp_path: Path, started: list[Any]) -> Start:
    def start(address: object, text: str, client: str = "python", key: str = "") -> Writer:
        command = [*PYTHON, "-u", "-c", PRELUDE + textwrap.dedent(text)]
        if client == "node":
            need("node", what="the client for node")
            command = ["node", "-e", text]
        names = {"TENURE_CONTROL_SOCKET": str(address), "CLIENT": str(CLIENTS / "node"), "KEY": key}
        started.append(made := Writer(command, tmp_path, names))
        return made

    return start


def blocker(client: str, count: int, ms: int, pause_ms: int) -> str:
    text = BLOCKERS[client].replace("COUNT", str(count)).replace("MS", str(ms))
    return text.replace("PAUSE", str(pause_ms))


@BLOCKING
def test_a_run_that_blocks_repeatedly_is_recorded(member: Any, program: Start, client: str) -> None:
    address = member("one", "--absent-lease", "take", times=FAST).control_socket
    runs = [
        program(address, blocker(client, 3, STALL * 1000, pause_ms), client, key)
        for key, pause_ms in (("", 1), ("k0", 0), ("k1", 1))
    ]
    assert [(each.hear(), each.hear(60)) for each in runs] == [("running", "True")] * 3


# Each blocks twice for MS milliseconds: during a query, and just before it leaves the lock.
LOCK_BLOCKERS = {
    "python": """
        with tenure.lock("k") as lock:
            hold_gil(MS)
            lock.generation()
            hold_gil(MS)
        print("left")
    """,
    "asyncio": """
        async def main():
            async with aio.lock("k") as lock:
                query = asyncio.create_task(lock.generation())
                await asyncio.sleep(0)
                time.sleep(MS / 1000)
                await query
                await asyncio.sleep(1.5)
                time.sleep(MS / 1000)
            print("left")
        asyncio.run(main())
    """,
    "node": """
        const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, MS);
        require(process.env.CLIENT).lock('k', async (lock) => {
          await Promise.all([lock.generation(), block()]);
          await require('timers/promises').setTimeout(1500);
          block();
        }).then(() => console.log('left'));
    """,
}


@pytest.mark.ci
@pytest.mark.parametrize("client", LOCK_BLOCKERS)
def test_a_lock_outlasts_a_blocked_program(member: Any, program: Start, client: str) -> None:
    text = LOCK_BLOCKERS[client].replace("MS", str(STALL * 1000))
    assert program(member("one", times=FAST).control_socket, text, client).hear() == "left"


@BLOCKING
def test_constant_blocking_does_not_hide_a_silent_sidecar(
    false: Any, program: Start, client: str
) -> None:
    grant_runs(false)
    text = blocker(client, 10**6, 250, 0)
    runs = [program(false.address, text, client, key) for key in ("", "k")]
    assert [each.hear() for each in runs] == ["running"] * 2
    false.routes[b"/v1/grant"] = says.silent
    assert all(UNCONFIRMED in each.hear(60) for each in runs)
    assert not is_recorded(false)


def test_a_run_outlasts_a_stall_that_ends_just_after_its_expiry(false: Any, program: Start) -> None:
    grant_runs(false)
    text = """
        def work(run):
            stalls = [0.02]
            def stall_once(event, _):
                if event == "socket.connect" and stalls:
                    time.sleep(run._claim.seconds_left() + stalls.pop())
            sys.addaudithook(stall_once)
            run.ended.wait(3)
            assert not stalls
        report(lambda: tenure.once("a", work))
    """
    assert program(false.address, text).hear() == "True"


def test_a_run_whose_forked_child_saw_the_end_is_not_recorded(false: Any, program: Start) -> None:
    grant_runs(false)
    text = """
        def work(run):
            if not (child := os.fork()):
                run.ended.wait()
                os._exit(0)
            ctypes.PyDLL(None).waitpid(child, None, 0)
        report(lambda: tenure.once("a", work))
    """
    assert program(false.address, text).hear().startswith("not held")
    assert not is_recorded(false)


def test_a_cancellation_after_the_work_has_returned_keeps_the_record(
    member: Any, program: Start
) -> None:
    text = """
        async def cancel(ticks, times, everything, as_task):
            run_id, returned = f"r{ticks}-{times}-{everything}-{as_task}", asyncio.Event()
            async def work(run):
                returned.set()
            start = (lambda run: asyncio.create_task(work(run))) if as_task else work
            task = asyncio.create_task(aio.once(run_id, start, key="k"))
            await returned.wait()
            for _ in range(ticks):
                await asyncio.sleep(0)
            was_cancelled = not task.done()
            for _ in range(times):
                others = asyncio.all_tasks() - {asyncio.current_task()}
                for each in others if everything else [task]:
                    each.cancel()
                await asyncio.sleep(0)
            await asyncio.wait([task])
            if task.cancelled() != was_cancelled or await aio.once(run_id, work, key="k"):
                print("wrong", run_id)

        for ticks in range(8):
            for how in ((1, False, False), (3, False, False), (1, True, False), (1, False, True)):
                asyncio.run(cancel(ticks, *how))
        print("done")
    """
    assert program(member("one").control_socket, text).hear(60) == "done"
