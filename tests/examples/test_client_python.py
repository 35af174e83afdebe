"""clients/python across fork, in signal handlers, and under asyncio cancellation."""

import signal
import textwrap
import threading

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import PYTHON, Writer
from tests.harness.waiting import GENEROUS, eventually

IMPORTS = "import asyncio, os, signal, sys, threading, tenure\n"


@pytest.fixture
def program(false, tmp_path, started):
    def start(text):
        command = [*PYTHON, "-u", "-c", IMPORTS + textwrap.dedent(text)]
        started.append(made := Writer(command, tmp_path, {"TENURE_SOCKET": false.address}))
        return made

    return start


CHILD_WAITS = """
    with tenure.held() as term:
        ended = term.ended
        if os.fork() == 0:
            print("child", term.generation())
            ended.wait()
            print("child saw the end")
            input()
        input()
    signal.pause()
"""


def test_a_forked_child_sees_the_loss_of_the_lease(program, false):
    one = program(CHILD_WAITS)
    assert one.hear() == "child 42"
    false.act = says.whole(says.standby())
    assert one.hear() == "child saw the end"


def test_a_forked_child_stops_declaring_demand_when_the_parent_leaves(program, false):
    one = program(CHILD_WAITS)
    assert one.hear() == "child 42"
    assert one.say("leave") == "child saw the end"
    eventually(lambda: false.count("/v1/unlock"))
    assert one.is_silent(0.2)
    asked = false.asked
    assert one.is_silent(1.5) and false.asked == asked


def test_a_child_that_leaves_the_term_does_not_end_it_for_the_parent(program):
    one = program("""
        with tenure.held() as term:
            if os.fork() == 0:
                sys.exit()
            os.wait()
            print("parent", term.generation())
    """)
    assert one.hear() == "parent 42"


def test_children_forked_amid_calls_get_the_generation(program):
    one = program("""
        def ask_forever():
            while True:
                term.generation()

        with tenure.held() as term:
            for _ in range(3):
                threading.Thread(target=ask_forever, daemon=True).start()
            for _ in range(20):
                if os.fork() == 0:
                    os._exit(term.generation())
                print(os.waitstatus_to_exitcode(os.wait()[1]))
            os._exit(0)
    """)
    assert [one.hear() for _ in range(20)] == ["42"] * 20


def test_a_signal_handler_can_ask_during_a_request_of_its_own_thread(program, false):
    arrived = threading.Event()

    def stay_silent(connection):
        false.act = says.whole(says.held())
        arrived.set()
        says.silent(connection)

    false.act = stay_silent
    one = program("""
        signal.signal(signal.SIGUSR1, lambda *_: print("handler", tenure.ask().generation()))
        tenure.ask()
        signal.pause()
    """)
    assert arrived.wait(GENEROUS)
    one.signal(signal.SIGUSR1)
    assert one.hear() == "handler 42"


def test_many_watches_open_few_streams(program, false):
    one = program("""
        def follow():
            for _ in tenure.watch():
                pass

        for _ in range(10):
            threading.Thread(target=follow).start()
    """)
    eventually(lambda: false.open_streams() == 4)
    assert one.is_silent(1) and false.open_streams() == 4


@pytest.fixture
def coroutine(program):
    """Runs the body of a coroutine, then prints how many other tasks and threads remain."""

    def start(body):
        return program(
            "from tenure import aio\nasync def main():\n"
            + textwrap.indent(textwrap.dedent(body), "    ")
            + "\n    print('left', len(asyncio.all_tasks()) - 1, threading.active_count() - 1)"
            + "\n    signal.pause()\nasyncio.run(main())"
        )

    return start


def test_a_cancelled_wait_leaves_no_task_thread_or_connection(coroutine, false):
    closed = threading.Event()
    false.act = lambda connection: (says.silent(connection), closed.set())
    one = coroutine("""
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, asyncio.current_task().cancel)
        try:
            async with aio.held():
                print("began")
        except asyncio.CancelledError:
            print("cancelled")
    """)
    eventually(lambda: false.asked)
    one.signal(signal.SIGUSR1)
    assert [one.hear(), one.hear()] == ["cancelled", "left 0 0"]
    assert closed.wait(GENEROUS)


def test_the_loss_of_the_lease_cancels_the_block_and_raises_not_held(coroutine, false):
    one = coroutine("""
        try:
            async with aio.held():
                print("began")
                await asyncio.sleep(3600)
        except tenure.NotHeld as why:
            print(why, asyncio.current_task().cancelling())
    """)
    assert one.hear() == "began"
    false.act = says.whole(says.standby())
    assert [one.hear(), one.hear()] == ["the lease was lost 0", "left 0 0"]


def test_cleanup_after_not_held_is_not_cancelled(coroutine, false):
    one = coroutine("""
        try:
            async with aio.held() as term:
                try:
                    input("began\\n")
                    await term.generation()
                finally:
                    await asyncio.sleep(0.2)
                    print("rolled back")
        except tenure.NotHeld as why:
            print(why)
    """)
    assert one.hear() == "began"
    false.act = says.whole(says.standby())
    assert [one.say("go"), one.hear(), one.hear()] == [
        "rolled back", "the lease was lost", "left 0 0",
    ]  # fmt: skip


def test_a_cancellation_that_coincides_with_the_loss_is_not_swallowed(coroutine, false):
    one = coroutine("""
        try:
            async with aio.held():
                try:
                    print("began")
                    await asyncio.sleep(3600)
                finally:
                    asyncio.current_task().cancel()
                    await asyncio.sleep(0)
        except asyncio.CancelledError:
            print("cancelled")
    """)
    assert one.hear() == "began"
    false.act = says.whole(says.standby())
    assert one.hear() == "cancelled"


def test_cancelling_the_caller_that_sent_a_shared_request_does_not_fail_the_others(
    coroutine, false
):
    false.act = says.late(0.2, says.held())
    one = coroutine("""
        calls = [asyncio.create_task(aio.ask()) for _ in range(10)]
        await calls[0]
        await asyncio.sleep(0.05)
        calls[1].cancel()  # it has sent the request that the others wait for
        print({claim.generation() for claim in await asyncio.gather(*calls[2:])})
    """)
    assert [one.hear(), one.hear()] == ["{42}", "left 0 0"]


def test_a_task_that_resumes_late_does_not_get_an_expired_shared_answer(coroutine, false):
    false.act = says.whole(says.held(left=2000))
    one = coroutine("""
        async def ask_and_block(seconds):
            generation = (await aio.ask()).generation()
            threading.Event().wait(seconds)
            return generation

        print(await asyncio.gather(*map(ask_and_block, (0, 0, 2.1, 0))))
    """)
    assert one.hear() == "[42, 42, 42, 42]"
