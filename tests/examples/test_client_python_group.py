"""clients/python: locks and shards with `stop`, fork, cancellation and slow work."""

import json
import signal
import textwrap

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import PYTHON, Writer
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

PRELUDE = """
import asyncio, os, signal, sys, threading, time, tenure
from tenure import aio

def attempt(key):
    try:
        with tenure.lock(key, 0):
            print("free")
    except tenure.Busy:
        print("busy")
"""


@pytest.fixture
def program(tmp_path, started):
    def start(control_socket, text):
        command = [*PYTHON, "-u", "-c", PRELUDE + textwrap.dedent(text)]
        made = Writer(command, tmp_path, {"TENURE_CONTROL_SOCKET": control_socket})
        started.append(made)
        return made

    return start


def lines(writer, count):
    return [writer.hear() for _ in range(count)]


def test_a_lock_is_not_reentrant_and_outlasts_a_child_and_stop(member, program):
    one = program(member("one").control_socket, """
        stop = threading.Event()
        try:
            with tenure.lock("a b", stop=stop) as lock:
                attempt("a b")
                if os.fork() == 0:
                    print(lock.generation() > 0)
                    sys.exit()
                os.wait()
                stop.set()
                lock.ended.wait()
                attempt("a b")
                raise KeyError
        except KeyError:
            attempt("a b")
    """)  # fmt: skip
    assert lines(one, 4) == ["busy", "True", "busy", "free"]


def test_a_cancelled_task_that_a_shard_awaits_is_a_failure_of_the_shard(member, program):
    one = program(member("one").control_socket, """
        async def work(shard):
            print(await shard.generation())
            helper = asyncio.create_task(asyncio.sleep(60))
            helper.cancel()
            await helper
        asyncio.run(aio.shards(1, work))
    """)  # fmt: skip
    first, restarted = lines(one, 2)
    assert restarted == first


@pytest.mark.parametrize("handler", ["limit", "functools.partial(limit)", "Limit()"])
@pytest.mark.parametrize(
    "wait", ["tenure.lock('a').__enter__()", "tenure.once('1', print, key='a')"]
)
def test_a_signal_handlers_timeout_error_ends_the_wait(member, program, handler, wait):
    one = program(member("one").control_socket, f"""
        import functools
        def limit(*_):
            raise TimeoutError("time limit")
        class Limit:
            __call__ = limit
        signal.signal(signal.SIGALRM, {handler})
        with tenure.lock("a"):
            signal.setitimer(signal.ITIMER_REAL, 0.5)
            try:
                {wait}
            except TimeoutError as error:
                print(error)
        attempt("a")
    """)  # fmt: skip
    assert lines(one, 2) == ["time limit", "free"]


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_a_child_loses_the_lock_of_a_killed_or_frozen_parent(member, program, fault):
    # Only a freeze needs the response to expire.
    times = FAST if fault == signal.SIGSTOP else ("--lease-duration", "120s")
    pod = member("one", times=times)
    one = program(pod.control_socket, """
        with tenure.lock("a") as lock:
            if os.fork() == 0:
                print(lock.generation() > 0)
                lock.ended.wait()
                print("ended")
            signal.pause()
    """)  # fmt: skip
    assert one.hear() == "True"
    one.signal(fault)
    assert one.hear() == "ended"
    if fault == signal.SIGKILL:
        assert program(pod.control_socket, 'with tenure.lock("a"): print("free")').hear() == "free"


def test_a_lock_that_is_entered_twice_names_the_mistake(member, program):
    one = program(member("one").control_socket, """
        async def main():
            plain, awaited = tenure.lock("a"), aio.lock("b")
            for _ in range(2):
                try:
                    with plain:
                        print("held")
                except RuntimeError as error:
                    print("for each" in str(error))
                try:
                    async with awaited:
                        print("held")
                except RuntimeError as error:
                    print("for each" in str(error))
        asyncio.run(main())
    """)  # fmt: skip
    assert lines(one, 4) == ["held", "held", "True", "True"]


def test_a_log_handler_that_blocks_does_not_keep_lost_shards_running(member, program):
    pod = member("one")
    one = program(pod.control_socket, """
        import logging
        logging.getLogger("tenure").addFilter(lambda record: time.sleep(600))
        def work(shard):
            os.write(1, b"started\\n")
            shard.stopping.wait()
            os.write(1, b"stopped\\n")
        tenure.shards(2, work)
    """)  # fmt: skip
    assert lines(one, 2) == ["started"] * 2
    pod.kill()
    assert lines(one, 2) == ["stopped"] * 2


SLOW_QUERIES = {
    "threads": """
        def work(shard):
            print("started")
            sys.stdin.readline()
            print(shard.generation() > 0)
            shard.stopping.wait()
        tenure.shards(1, work)
    """,
    "asyncio": """
        async def work(shard):
            print("started")
            await asyncio.to_thread(sys.stdin.readline)
            print(await shard.generation() > 0)
            await shard.stopping.wait()
        asyncio.run(aio.shards(1, work))
    """,
}


@pytest.mark.parametrize("text", SLOW_QUERIES.values(), ids=SLOW_QUERIES)
def test_a_slow_response_does_not_cost_a_shard_its_generation(member, program, text):
    pod = member("one")
    one = program(pod.control_socket, text)
    assert one.hear() == "started"
    pod.freeze()
    one.tell("ask")
    assert one.is_silent(2.5)
    pod.thaw()
    assert one.hear() == "True"


def test_many_locks_do_not_hold_up_a_run(member, program):
    one = program(member("one", "--absent-lease=take", "--lock-rate=0").control_socket, """
        locks = [tenure.lock(str(key)) for key in range(70)]
        for each in locks:
            each.__enter__()
        print(tenure.once("a", id, timeout=15))
    """)  # fmt: skip
    assert one.hear(60) == "True"


def test_a_cancelled_run_that_has_completed_is_recorded(member, program):
    one = program(member("one").control_socket, """
        async def work(run):
            run.complete()
            asyncio.current_task().cancel()
            await asyncio.Event().wait()

        try:
            asyncio.run(aio.once("a", work, key="k"))
        except asyncio.CancelledError:
            print(tenure.once("a", id, key="k"))
    """)  # fmt: skip
    assert one.hear() == "False"


def test_cancelled_tasks_leave_neither_a_lock_nor_a_wait(member, program):
    one = program(member("one").control_socket, """
        async def hold(locked):
            async with aio.lock("a"):
                locked.set()
                await asyncio.Event().wait()

        async def main():
            locked = asyncio.Event()
            tasks = [asyncio.create_task(hold(locked)) for _ in range(3)]
            await locked.wait()
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
            async with aio.lock("a"):
                print(all(task.cancelled() for task in tasks))

        asyncio.run(main())
    """)  # fmt: skip
    assert one.hear() == "True"


@pytest.mark.ci
@pytest.mark.parametrize("call", ["lock", "shards"])
def test_a_loss_cancels_asyncio_work(member, program, call):
    pod = member("one")
    one = program(pod.control_socket, f"""
        async def work(_):
            try:
                print("working")
                await asyncio.Event().wait()
            finally:
                print("cancelled")

        async def lock():
            async with aio.lock("a") as locked:
                await work(locked)

        async def shards():
            await aio.shards(1, work)

        try:
            asyncio.run({call}())
        except tenure.NotHeld:
            pass
    """)  # fmt: skip
    assert one.hear() == "working"
    pod.popen.kill()
    assert one.hear() == "cancelled"


def test_a_second_cancellation_cuts_a_drain_short(member, program):
    one = program(member("one").control_socket, """
        async def main():
            async def work(shard):
                serving.cancel()
                await shard.stopping.wait()
                print(await shard.generation() > 0)
                serving.cancel()
                await asyncio.Event().wait()

            serving = asyncio.create_task(aio.shards(1, work))
            await asyncio.wait([serving])
            print(serving.cancelled(), len(asyncio.all_tasks()))

        asyncio.run(main())
    """)  # fmt: skip
    assert lines(one, 2) == ["True", "True 1"]


def listing(grant, generation):
    shard = {"shard": 0, "grant": grant, "generation": generation, "holder": "h", "draining": False}
    told = json.loads(says.granted().partition(b"\r\n\r\n")[2]) | {"shards": [shard]}
    return says.late(0.02, says.answer(200, json.dumps(told).encode()))


def test_a_new_grant_waits_for_the_old_work_and_a_bad_list_starts_none(false, program):
    false.routes[b"/v1/join"] = says.bound(says.granted())
    false.routes[b"/v1/shards"] = listing("old\r\n", "43")
    one = program(false.address, """
        def work(shard):
            print("start")
            shard.stopping.wait()
            print("stopping")
            input()

        tenure.shards(1, work)
    """)  # fmt: skip
    assert one.is_silent(0.5)
    false.routes[b"/v1/shards"] = listing("old", "43")
    assert one.hear() == "start"
    false.routes[b"/v1/shards"] = listing("new", "44")
    assert one.hear() == "stopping"
    assert one.is_silent(0.3)
    assert not any("unlock" in target for target in false.targets)
    assert one.say("return") == "start"
    eventually(lambda: "/v1/unlock?grant=old" in false.targets)


@pytest.mark.parametrize("look,outcome", [("False", "True"), ("run.ended.is_set()", "NotHeld")])
def test_a_stall_fails_a_run_only_if_its_child_saw_the_term_end(member, program, look, outcome):
    one = program(member("one").control_socket, f"""
        def work(run):
            if (child := os.fork()) == 0:
                run._outlive_creator()  # as its thread does when the parent's response expires
                os._exit({look})
            os.waitpid(child, 0)
        try:
            print(tenure.once("a", work, key="k"))
        except tenure.NotHeld:
            print("NotHeld")
    """)  # fmt: skip
    assert one.hear() == outcome


def test_an_exit_from_a_signal_handler_is_no_failure_of_an_asyncio_shard(member, program):
    one = program(member("one").control_socket, """
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
        async def work(shard):
            signal.raise_signal(signal.SIGTERM)
        asyncio.run(aio.shards(1, work))
    """)  # fmt: skip
    assert one.wait() == 7
