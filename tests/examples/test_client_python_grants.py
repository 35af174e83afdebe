"""clients/python with a real sidecar: grants across fork, `stop`, and cancellation."""

import signal
import textwrap

import false_sidecar as says
import pytest
from lease_pause import pause
from tests.harness.guarded_writers import PYTHON, Writer, call
from tests.harness.waiting import eventually

PRELUDE = """
import asyncio, os, signal, sys, threading, time, tenure
from tenure import aio

def attempt(call):
    try:
        print(call())
    except Exception as error:
        print(type(error).__name__)
"""


@pytest.fixture
def program(sockets, tmp_path, started):
    def start(text):
        command = [*PYTHON, "-u", "-c", PRELUDE + textwrap.dedent(text)]
        started.append(made := Writer(command, tmp_path, sockets))
        return made

    return start


def is_released(dev):
    return not dev.lease("job")["spec"]["holderIdentity"]


def test_a_child_that_leaves_does_not_unlock_the_grant_of_its_parent(program):
    one = program("""
        with tenure.held() as term:
            if os.fork() == 0:
                print("child", term.generation())
                sys.exit()
            os.wait()
            print("parent", term.generation())
    """)
    generation = one.hear().removeprefix("child ")
    assert one.hear() == f"parent {generation}"


@pytest.mark.parametrize("block", ["with tenure", "async with aio"])
@pytest.mark.parametrize(("status", "failed"), [(0, False), (1, True)])
def test_an_exit_with_an_error_is_a_failed_term(program, sockets, false, block, status, failed):
    false.routes[b"/v1/term"] = says.bound(says.granted())
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted())
    false.routes[b"/v1/unlock"] = says.whole(says.answer(200, b'{"unlocked":true}'))
    sockets["TENURE_SOCKET"] = false.address
    one = program(f"""
        async def main():
            {block}.held():
                sys.exit({status})
        asyncio.run(main())
    """)
    assert one.wait() == status
    (unlock,) = (each for each in false.targets if "/v1/unlock" in each)
    assert unlock.endswith("&code=1") == failed


def test_a_parent_that_leaves_unlocks_although_a_child_has_the_connection(program, dev):
    one = program("""
        with tenure.held() as term:
            if os.fork() == 0:
                term.ended.wait()
                attempt(term.generation)
                signal.pause()
        signal.pause()
    """)
    assert one.hear() == "NotHeld"
    pause(dev, "moving the database")
    eventually(lambda: is_released(dev))


@pytest.mark.thorough
def test_a_child_that_outlives_its_parent_has_the_term_while_the_pod_has_the_lease(program, dev):
    one = program("""
        with tenure.held() as term:
            if os.fork():
                os._exit(0)
            input("began\\n")
            print(term.generation() > 0)
            term.ended.wait()
            attempt(term.generation)
            signal.pause()
    """)
    assert one.hear() == "began" and one.wait() == 0
    assert one.is_silent(11)  # longer than the parent's last response is valid
    assert one.say("ask") == "True"
    pause(dev, "moving the database")
    assert one.hear() == "NotHeld"
    eventually(lambda: is_released(dev))


def test_an_idle_child_does_not_keep_the_lease_of_a_killed_parent(program, sidecar):
    one = program("""
        with tenure.held() as term:
            if os.fork():
                print("began")
            signal.pause()
    """)
    assert one.hear() == "began"
    standby = sidecar("standby", times=("--preset", "default"))
    command = [*PYTHON, "-Bc", "import tenure; tenure.held(timeout=30).__enter__()"]
    one.signal(signal.SIGKILL)
    call(*command, folder=".", environment={"TENURE_SOCKET": standby.status_socket})


def test_only_the_process_that_began_a_run_records_it(program):
    one = program("""
        parent = os.getpid()

        def work(term):
            if os.fork():
                os.wait()
                term.generation()
                raise RuntimeError

        attempt(lambda: tenure.once("a", work))
        if os.getpid() == parent:
            attempt(lambda: tenure.once("a", id))
    """)
    assert [one.hear() for _ in range(3)] == ["NotHeld", "RuntimeError", "True"]


def test_work_that_did_not_finish_is_not_recorded(program):
    one = program("""
        async def coroutine(term):
            pass

        async def cancelled():
            began = asyncio.Event()
            task = asyncio.create_task(aio.once("a", lambda _: began.set() or asyncio.sleep(3600)))
            await began.wait()
            task.cancel()
            await asyncio.wait([task])
            return task.cancelled(), len(asyncio.all_tasks())

        stop = threading.Event()
        attempt(lambda: tenure.once("a", lambda _: stop.set(), stop=stop))
        attempt(lambda: tenure.once("a", coroutine))
        attempt(lambda: asyncio.run(cancelled()))
        attempt(lambda: tenure.once("", id))
        attempt(lambda: tenure.once("a", id, lease="other"))
        attempt(lambda: tenure.once("a", id, lease="job"))
    """)
    assert [one.hear() for _ in range(6)] == [
        "NotHeld", "TypeError", "(True, 1)", "ValueError", "SetupError", "True",
    ]  # fmt: skip


def test_stop_ends_a_granted_term_and_a_wait_for_one(program, dev):
    one = program("""
        def hold():
            threading.Timer(0.2, (stop := threading.Event()).set).start()
            with tenure.held(stop=stop) as term:
                return term.ended.wait()

        with tenure.held(stop=(stop := threading.Event())) as term:
            stop.set()
            print(term.ended.wait())
        input()
        attempt(hold)
    """)
    assert one.hear() == "True"
    pause(dev, "moving the database")
    eventually(lambda: is_released(dev))
    assert one.say("wait") == "NotHeld"


@pytest.mark.thorough
def test_a_pause_cancels_an_asyncio_block_and_waits_for_its_cleanup(program, dev):
    one = program("""
        async def main():
            async with aio.held():
                try:
                    print("began")
                    await asyncio.sleep(3600)
                finally:
                    await asyncio.to_thread(input, "cleanup\\n")

        attempt(lambda: asyncio.run(main()))
        signal.pause()
    """)
    assert one.hear() == "began"
    pause(dev, "moving the database")
    assert one.hear() == "cleanup"
    assert one.is_silent(0.5) and not is_released(dev)
    assert one.say("done") == "NotHeld"
    eventually(lambda: is_released(dev))


@pytest.mark.thorough
def test_a_granted_term_survives_a_loop_that_is_blocked_for_longer_than_a_response_lasts(program):
    one = program("""
        async def main():
            async with aio.held() as term:
                await asyncio.sleep(0.1)
                time.sleep(12.5)
                await asyncio.sleep(1.5)
                return await term.generation() > 0

        attempt(lambda: asyncio.run(main()))
    """)
    assert one.hear(60) == "True"
