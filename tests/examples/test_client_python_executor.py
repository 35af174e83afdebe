"""clients/python: asyncio work keeps its key until its cancelled executor calls have returned."""

import asyncio
import concurrent.futures
import contextlib
import datetime
import threading
import time

import pytest
import tenure
from lease_pause import pause
from pod import FAST
from tenure import aio
from tenure.testing import AsyncFakeRun
from tests.harness.lease_times import STEADY_DURATION
from tests.harness.waiting import GENEROUS, eventually

ENTRIES = {
    "schedule": lambda work: aio.schedule("a", "@every 1s", work),
    "once": lambda work: aio.once("1", work, key="a"),
    "lock": lambda work: inside(aio.lock("a"), work),
    "shards": lambda work: aio.shards(1, work),
}


async def inside(block, work):
    async with block as handle:
        await work(handle)


class Blocked:
    """A function that returns when the test lets it."""

    def __init__(self):
        self.began, self.finish = threading.Event(), threading.Event()

    def __call__(self, run=None):
        self.began.set()
        self.finish.wait(3 * GENEROUS)
        if run:
            run.complete()


@pytest.fixture
def blocked():
    yield (made := Blocked())
    made.finish.set()


@pytest.fixture
def is_taken(member, monkeypatch):
    """Whether the group has any lock or shard."""
    pod = member("one")
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", pod.control_socket)
    return lambda: any(
        each["kind"] in ("lock", "shard") for each in pod.get("/v1/locks").json()["locks"]
    )


async def until(condition):
    await asyncio.to_thread(eventually, condition, 2 * GENEROUS)


async def cancel_twice(task):
    """The first cancellation only drains shards."""
    for _ in range(2):
        task.cancel()
        await asyncio.sleep(0.5)


@pytest.mark.parametrize("entry", ENTRIES)
@pytest.mark.parametrize("own_pool", [False, pytest.param(True, marks=pytest.mark.thorough)])
def test_a_thread_keeps_the_key_and_a_coroutine_is_cancelled(is_taken, blocked, entry, own_pool):
    pool, sleeps = concurrent.futures.ThreadPoolExecutor(), []

    async def work(_):
        loop = asyncio.get_running_loop()
        sleeps.append(loop.create_task(asyncio.sleep(600)))
        call = loop.run_in_executor(pool, blocked) if own_pool else asyncio.to_thread(blocked)
        await asyncio.gather(sleeps[0], call)

    async def main():
        task = asyncio.create_task(ENTRIES[entry](work))
        await until(lambda: blocked.began.is_set() and is_taken())
        await cancel_twice(task)
        await until(sleeps[0].cancelled)
        was_kept = is_taken()
        blocked.finish.set()
        await until(lambda: task.cancelled() and not is_taken())
        return was_kept

    with pool:
        assert asyncio.run(main())


@pytest.mark.parametrize(("completes", "fails"), [(True, False), (False, False), (True, True)])
def test_a_thread_sees_the_end_and_can_complete_a_cancelled_run(is_taken, completes, fails):
    began = threading.Event()

    def work(run):
        began.set()
        eventually(run.ended.is_set)
        time.sleep(0.3)
        if completes:
            run.complete()
        if fails:
            raise OSError("the commit failed")

    async def main():
        task = asyncio.create_task(ENTRIES["once"](lambda run: asyncio.to_thread(work, run)))
        await until(began.is_set)
        task.cancel()
        await until(task.cancelled)

    asyncio.run(main())
    assert tenure.once("1", id, key="a") == (fails or not completes)


def test_neither_a_background_task_nor_a_queued_call_keeps_a_lock(is_taken, blocked):
    queued = threading.Event()

    async def main():
        asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
        async with aio.lock("a"):
            assert await asyncio.to_thread(int, "7", base=8) == 7
            with pytest.raises(ValueError, match="invalid literal"):
                await asyncio.to_thread(int, "x")
            background = asyncio.create_task(asyncio.to_thread(blocked))
            await asyncio.sleep(0)
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(asyncio.to_thread(queued.set), 0.1)
        async with aio.lock("a", GENEROUS):
            blocked.finish.set()
        await background

    asyncio.run(main())
    assert not queued.is_set()


@pytest.mark.thorough
def test_nested_locks_outlast_a_timeout_their_loop_and_a_lease_duration(is_taken, blocked, caplog):
    async def main(pool):
        async with aio.lock("a"), aio.lock("b"):
            call = asyncio.get_running_loop().run_in_executor(pool, blocked)
            await until(blocked.began.is_set)
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(call, 0.1)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        asyncio.run(main(pool))
        for key, timeout in ("a", STEADY_DURATION + 5), ("b", 0):
            with pytest.raises(tenure.Busy), tenure.lock(key, timeout):
                pass
        blocked.finish.set()
    eventually(lambda: not is_taken())
    assert "has not released the lock 'a'" in caplog.text


@pytest.mark.thorough
def test_a_thread_keeps_the_lease_of_a_cancelled_term(sockets, dev, blocked):
    async def main():
        term = aio.Reader(address=sockets["TENURE_SOCKET"]).held()
        task = asyncio.create_task(inside(term, lambda _: asyncio.to_thread(blocked)))
        await until(blocked.began.is_set)
        pause(dev, "test")
        with pytest.raises(aio.NotHeld):
            await asyncio.wait_for(task, GENEROUS)
        await asyncio.sleep(2)
        holder = dev.lease("job")["spec"].get("holderIdentity")
        blocked.finish.set()
        return holder

    assert asyncio.run(main())
    eventually(lambda: not dev.lease("job")["spec"].get("holderIdentity"))


async def retrying(call):
    while True:
        with contextlib.suppress(aio.NotHeld, asyncio.TimeoutError):
            await call()
        await asyncio.sleep(0.1)


def reader(pod):
    return aio.Reader(address=str(pod.status_socket))


LOOPS = {
    "each_term": lambda pod, work: reader(pod).each_term(work),
    "held": lambda pod, work: inside(reader(pod).held(), work),
    "lock": lambda pod, work: inside(aio.lock("a", control_socket=pod.control_socket), work),
    "once": lambda pod, work: aio.once("1", work, key="a", control_socket=pod.control_socket),
    "schedule": lambda pod, work: aio.schedule(
        "a", "@every 1s", work, control_socket=pod.control_socket
    ),
    "shards": lambda pod, work: aio.shards(1, work, control_socket=pod.control_socket),
}


def assert_one_thread_at_a_time(entry, pods, blocked, disturb, timeout=None):
    """The first pod enters, and all keep trying to."""
    entered = []

    async def work(handle):
        entered.append(handle)
        await asyncio.wait_for(asyncio.to_thread(blocked), timeout)

    def start(pod):
        return asyncio.create_task(retrying(lambda: LOOPS[entry](pod, work)))

    async def main():
        tasks = [start(pods[0])]
        try:
            await until(blocked.began.is_set)
            tasks += map(start, pods[1:])
            await asyncio.to_thread(disturb)
            assert len(entered) == 1
            blocked.finish.set()
            await until(lambda: len(entered) > 1)
        finally:
            blocked.finish.set()
            await asyncio.gather(*map(cancel_twice, tasks))

    asyncio.run(main())


@pytest.mark.parametrize(
    "entry",
    [pytest.param(each, marks=pytest.mark.thorough) for each in LOOPS if each != "each_term"]
    + ["each_term"],
)
def test_no_pod_enters_beside_a_thread_after_an_outage(dev, member, blocked, entry):
    def outage():
        dev.fault("fail", status=503)
        time.sleep(5)
        dev.heal()
        time.sleep(8)

    first = member("one", "--absent-lease", "take", times=FAST)
    first.wait_for("held")
    assert_one_thread_at_a_time(entry, [first, member("two", times=FAST)], blocked, outage)


@pytest.mark.thorough
@pytest.mark.parametrize("entry", LOOPS)
def test_a_new_sidecar_admits_no_second_thread(member, blocked, entry):
    def restart():
        pod.kill()
        member("one", "--absent-lease", "take", times=FAST).wait_for("held")
        time.sleep(8)

    pod = member("one", "--absent-lease", "take", times=FAST)
    assert_one_thread_at_a_time(entry, [pod], blocked, restart)


@pytest.mark.parametrize("entry", ["each_term", "held"])
def test_the_next_term_waits_for_a_call_that_timed_out(member, blocked, entry):
    pod = member("one", "--absent-lease", "take")
    assert_one_thread_at_a_time(entry, [pod], blocked, lambda: time.sleep(2.5), timeout=0.2)


def test_a_thread_keeps_out_only_its_own_task_or_key_until_the_timeout(member, blocked):
    pod = member("one", "--absent-lease", "take")

    def lock(key, timeout):
        return aio.lock(key, timeout, control_socket=pod.control_socket)

    async def enter(block):
        async with block:
            pass

    async def main():
        with contextlib.suppress(asyncio.TimeoutError):
            async with reader(pod).held(), lock("a", GENEROUS):
                await asyncio.wait_for(asyncio.to_thread(blocked), 0.2)
        try:
            with pytest.raises(aio.NotHeld, match="still running"):
                await enter(reader(pod).held(0.2))
            with pytest.raises(aio.Busy, match="still running"):
                await asyncio.create_task(enter(lock("a", 0)))
            await asyncio.create_task(enter(reader(pod).held(GENEROUS)))
            await enter(lock("b", GENEROUS))
        finally:
            blocked.finish.set()

    asyncio.run(main())


@pytest.mark.thorough
def test_with_lapse_the_loop_goes_on_beside_a_hung_thread(is_taken, blocked):
    runs = []

    async def work(run):
        runs.append(run)
        if len(runs) == 1:
            await asyncio.to_thread(blocked)

    async def main():
        job = asyncio.create_task(aio.schedule("a", "@every 1s", work, max_runtime=3, lapse=True))
        await until(lambda: len(runs) > 1)
        blocked.finish.set()
        job.cancel()
        await until(job.cancelled)

    asyncio.run(main())
    assert runs[1].scheduled_time > runs[0].scheduled_time


@pytest.mark.parametrize(("fails", "status"), [(False, "succeeded"), (True, "interrupted")])
def test_a_fake_run_also_waits_for_the_thread(blocked, fails, status):
    def work(run):
        blocked(run)
        if fails:
            raise OSError("the commit failed")

    async def main():
        run = AsyncFakeRun(datetime.datetime.now(datetime.UTC))
        firing = asyncio.create_task(run.fire(lambda run: asyncio.to_thread(work, run)))
        await until(blocked.began.is_set)
        run.lose()
        await asyncio.sleep(0.1)
        blocked.finish.set()
        return await firing

    assert asyncio.run(main()).status == status
