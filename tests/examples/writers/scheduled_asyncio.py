"""scheduled.py for tenure.aio."""

import asyncio
import os
import signal

from scheduled import begin, expression, key, options
from tenure import aio


async def work(run):
    if (act := begin(run, await run.generation())) == "lock":
        try:
            async with aio.lock("inner", 0):
                pass
        except aio.NotHeld:
            raise RuntimeError("cannot bill") from None
    elif act != "ok":
        try:
            await asyncio.Event().wait()
        finally:
            print("told", flush=True)
            if act == "complete":
                run.complete()
            if act == "hang":
                await asyncio.Event().wait()
            if act == "write":
                await run.generation()


async def main():
    task = asyncio.create_task(aio.schedule(key, expression, work, **dict(options())))
    if second := os.environ.get("SECOND_KEY"):
        task = asyncio.gather(task, aio.schedule(second, expression, id))
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    try:
        await task
    except asyncio.CancelledError:
        print("stopped", flush=True)
    except aio.SetupError as error:
        print("setup:", error, flush=True)


asyncio.run(main())
