"""Prints what locks, runs, terms and shards do, beside a sidecar or with `fake` as an argument."""

import asyncio
import contextlib
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import tenure
from tenure import aio
from tenure.testing import FakeSidecar

READER = tenure.Reader("billing")  # made before the fake is installed


def fail(_):
    raise KeyError


def say(step, *facts):
    print(step, *(str(fact).lower() for fact in facts))


def outcome(call):
    try:
        return call()
    except (tenure.NotHeld, tenure.SetupError, KeyError) as error:
        kinds = {tenure.Busy: "busy", tenure.NotHeld: "not-held", tenure.SetupError: "invalid"}
        return kinds.get(type(error), "failed")


class Threads:
    once = staticmethod(tenure.once)

    def take(self, key, *options, work=lambda _: "taken"):
        with tenure.lock(key, *options) as lock:
            return work(lock)

    def term(self, work):
        with READER.held() as term:
            return work(term)

    def generation(self, handle):
        return handle.generation()

    def ask(self):
        return READER.ask().generation()

    def shards(self):
        stop, seen = threading.Event(), set()

        def work(shard):
            seen.add(shard.number)
            if len(seen) == 3:
                stop.set()
            shard.stopping.wait()

        tenure.shards(3, work, stop=stop)
        return seen


class Tasks:
    """The same calls as tasks of one loop. Their work runs in threads, so that it can nest."""

    def __init__(self):
        self._loop = asyncio.new_event_loop()
        self._loop.set_default_executor(ThreadPoolExecutor(32))
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def _await(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result()

    async def _inside(self, block, work):
        async with block as handle:
            return await asyncio.to_thread(work, handle)

    def once(self, run_id, work, **options):
        return self._await(aio.once(run_id, lambda run: asyncio.to_thread(work, run), **options))

    def take(self, key, *options, work=lambda _: "taken"):
        return self._await(self._inside(aio.lock(key, *options), work))

    def term(self, work):
        return self._await(self._inside(aio.held("billing"), work))

    def generation(self, handle):
        return self._await(handle.generation())

    def ask(self):
        return self._await(aio.ask("billing")).generation()

    def shards(self):
        async def run():
            seen = set()

            async def work(shard):
                seen.add(shard.number)
                if len(seen) == 3:
                    task.cancel()
                await shard.stopping.wait()

            task = asyncio.create_task(aio.shards(3, work))
            await asyncio.wait([task])
            return seen

        return self._await(run())


def locks(client):
    count, generations = [0], []

    def add(lock):
        before = count[0]
        generations.append(client.generation(lock))
        time.sleep(0.01)
        count[0] = before + 1

    with ThreadPoolExecutor(8) as threads:
        list(threads.map(lambda _: client.take("count", work=add), range(8)))
    say("exclusion", count[0], generations == sorted(set(generations)))

    def nest(_):
        began = time.monotonic()
        waited = outcome(lambda: client.take('a "ü"', 0.3))
        say("timeout", waited, time.monotonic() - began > 0.25)
        say("nested", outcome(lambda: client.take('a "ü"', 0)), client.take("b", 0))
        say("run-of-locked-key", outcome(lambda: client.once("1", fail, key='a "ü"', timeout=0)))

    client.take('a "ü"', work=nest)
    left = client.take('a "ü"', 0, work=lambda lock: lock)
    say("left", outcome(lambda: client.generation(left)))
    client.take("hold", 0, 2)
    say("hold", outcome(lambda: client.take("hold", 0)), client.take("hold", 30))


def runs(client):
    for name, how in (("key", {"key": "mail"}), ("lease", {"lease": "billing"})):
        failed = outcome(lambda how=how: client.once("day:1", fail, **how))
        with ThreadPoolExecutor(4) as threads:
            calls = [threads.submit(client.once, "day:1", bool, **how) for _ in range(4)]
        say(f"once-by-{name}", failed, sum(call.result() for call in calls))
    say("other-runs", client.once("day:1", bool, key="other"), client.once("day:1", bool))
    say("bad-id", outcome(lambda: client.once("a b", bool, key="mail")))


def main():
    client = Tasks() if "asyncio" in sys.argv else Threads()
    with FakeSidecar.install() if "fake" in sys.argv else contextlib.nullcontext():
        locks(client)
        runs(client)
        shared = client.term(lambda one: client.term(client.generation) == client.generation(one))
        asked = client.term(lambda one: client.ask() == client.generation(one))
        say("terms", client.term(lambda term: term.lease), shared, asked)
        say("shards", *sorted(client.shards()))


main()
