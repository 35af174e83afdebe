"""scenarios.py for tenure.aio. One more command: `busy MS` blocks the event loop during a
call, and `churn MS` does so in every iteration of the loop until the call returns."""

import asyncio
import contextlib
import signal
import sys
import time

from tenure import NotHeld, aio


def say(line):
    print(line, flush=True)


async def at_once(count, action):
    results = await asyncio.gather(*(action() for _ in range(count)), return_exceptions=True)
    errors = [result for result in results if isinstance(result, BaseException)]
    say(f"{count - len(errors)} ok" + (f", {errors[0]}" if errors else ""))


async def call(term, name):
    try:
        say(f"{name} {await term.generation()}")
    except NotHeld as why:
        say(f"{name} not held: {why}")


async def own_term():
    async with aio.Reader(address=address).held() as term:
        for _ in range(3):
            await term.generation()
            (await aio.Reader(address=address).ask()).generation()


async def obey(term, lines):
    say(f"began {term.lease}")
    calls = []
    async for line in lines:
        command, argument = line.decode().split()
        if command == "call":
            calls.append(asyncio.create_task(call(term, argument)))
        elif command in ("busy", "churn"):
            pending = asyncio.create_task(call(term, command))
            while not pending.done():
                await asyncio.sleep(0)
                time.sleep(int(argument) / 1000)
                if command == "busy":
                    await pending
        else:
            await at_once(int(argument), term.generation if command == "burst" else own_term)


async def stay_in(term, lines):
    async def report_end():
        await term.ended.wait()
        say("ended")

    reporter = asyncio.create_task(report_end())
    while (words := (await lines.readline()).decode().split()) and words[0] == "call":
        await call(term, words[1])
    reporter.cancel()


async def block(lines):
    async with aio.Reader(address=address).held(cancel=False, release=mode == "release") as term:
        say(f"began {term.lease} {await term.generation()}")
        await stay_in(term, lines)
    say("left")
    await lines.read()


async def set_option(_, name, value):
    options[name] = value == "yes" if name in ("lapse", "cancel") else value


async def report_once(run_id, work, **more):
    try:
        ran = await aio.once(run_id, work, control_socket=address, **options, **more)
        say(f"{'ran' if ran else 'skipped'} {run_id}")
    except (NotHeld, asyncio.CancelledError) as why:
        say(f"not held: {why}")
    except RuntimeError as error:
        say(f"failed: {error}")
    except ValueError as error:
        say(f"error: {error}")


async def run(lines, run_id, seconds=None):
    async def obey_once(term):
        say(f"running {run_id} {await term.generation()}")
        if (command := (await lines.readline()).strip()) == b"fail":
            raise RuntimeError("broken")
        if command == b"wait":
            await term.ended.wait()

    await report_once(run_id, obey_once, timeout=seconds and int(seconds))


async def stoppable(lines, run_id, end):
    async def outlast(term):
        say(f"running {run_id} {await term.generation()}")
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            if end != "complete":
                raise
            term.complete()

    task = asyncio.create_task(report_once(run_id, outlast))
    await lines.readline()
    task.cancel()
    await task


async def race(_, run_id, count):
    worked = []

    async def count_once(term):
        worked.append(await term.generation())
        await asyncio.sleep(0.02)

    calls = [
        aio.once(run_id, count_once, control_socket=address, **options) for _ in range(int(count))
    ]
    results = await asyncio.gather(*calls, return_exceptions=True)
    errors = [f", {result}" for result in results if isinstance(result, Exception)]
    counts = f"{len(worked)} worked, {results.count(True)} ran, {results.count(False)} skipped"
    say(counts + "".join(errors[:1]))


async def hold(lines, key, seconds, at_least):
    limit = None if seconds == "forever" else int(seconds)
    async with aio.lock(key, limit, int(at_least), cancel=False, control_socket=address) as lock:
        say(f"locked {lock.key} {await lock.generation()} {lock.holder}")
        await stay_in(lock, lines)
    say("left")


async def contend(_, key, count):
    inside, crowds, generations = [], [], []

    async def enter():
        async with aio.lock(key, control_socket=address) as lock:
            inside.append(lock)
            crowds.append(len(inside))
            generations.append(await lock.generation())
            await asyncio.sleep(0.01)
            inside.remove(lock)

    await asyncio.gather(*(enter() for _ in range(int(count))))
    rise = "rise" if generations == sorted(set(generations)) else "do not rise"
    say(f"{len(generations)} locked, at most {max(crowds)} at once, generations {rise}")


async def many(lines, count):
    async with contextlib.AsyncExitStack() as stack:
        locks = [
            await stack.enter_async_context(aio.lock(f"many-{index}", control_socket=address))
            for index in range(int(count))
        ]
        say(f"holding {len(locks)}")
        while (await lines.readline()).strip() == b"check":
            say(f"{sum([await each.generation() > 0 for each in locks])} valid")
    say("left")


async def serve_locks(lines):
    say("ready")
    while words := (await lines.readline()).decode().split():
        try:
            await {"lock": hold, "race": contend, "many": many}[words[0]](lines, *words[1:])
        except aio.Busy as busy:
            say(f"busy: {busy.holder}")
        except NotHeld as why:
            say(f"not held: {why}")
        except ValueError as error:
            say(f"error: {error}")


async def serve_shards(lines):
    serving, orders = asyncio.current_task(), {}

    async def obey_commands():
        while len(words := (await lines.readline()).decode().split()) == 2:
            orders[int(words[1])] = words[0]
        serving.cancel()

    async def run_shard(shard):
        say(f"start {shard.number}/{shard.count} {await shard.generation()} {shard.holder}")
        while not shard.stopping.is_set():
            if (order := orders.pop(shard.number, None)) == "fail":
                raise RuntimeError("broken")
            if order == "panic":
                sys.exit(3)
            if order == "hang":
                say(f"hung {shard.number}")
                while orders.pop(shard.number, None) != "free":
                    await asyncio.sleep(0.05)
                say(f"freed {shard.number}")
            if order:
                return
            await asyncio.sleep(0.2)
        await asyncio.sleep(0.2)
        try:
            say(f"checkpoint {shard.number} {await shard.generation()}")
        except NotHeld:
            say(f"lost {shard.number}")

    say("ready")
    count = int((await lines.readline()).split()[1])
    commands = asyncio.create_task(obey_commands())
    try:
        await aio.shards(count, run_shard, cancel=False, control_socket=address)
    except asyncio.CancelledError:
        say("stopped")
    except (NotHeld, ValueError) as error:
        say(f"error: {error}")
    commands.cancel()


async def main():
    loop, lines = asyncio.get_running_loop(), asyncio.StreamReader()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)

    async def work(term):
        say(f"began {term.lease} {await term.generation()}")
        while (command := (await lines.readline()).strip()) == b"check":
            await term.generation()
            say("held")
        if command == b"fail":
            raise RuntimeError("broken")
        if command == b"wait":
            await asyncio.Event().wait()  # until it is cancelled

    modes = {"block": block, "release": block, "lock": serve_locks, "shards": serve_shards}
    if serve := modes.get(mode):
        return await serve(lines)
    if mode == "once":
        say("ready")
        commands = {"run": run, "race": race, "set": set_option, "stoppable": stoppable}
        while words := (await lines.readline()).decode().split():
            await commands[words[0]](lines, *words[1:])
        return None
    if mode == "term":
        async with aio.Reader(address=address).held(cancel=False) as term:
            return await obey(term, lines)
    loop.add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    try:
        await aio.Reader(address=address).each_term(work)
    except asyncio.CancelledError:
        say("stopped")
    except (RuntimeError, ValueError) as error:
        say(f"failed: {error}")


address, mode = sys.argv[1:]
options = {}
asyncio.run(main())
