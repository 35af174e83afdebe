"""The worker of Python's asyncio client; see programs.py. The shared work runs in a thread."""

import asyncio
import threading

import tenure
from tenure import aio
from work import Call, serve, stop


async def work(call: Call, grant: "aio.Term | aio.Shard") -> None:
    """Passes a cancellation on once the work has ended."""
    loop, cancelled = asyncio.get_running_loop(), threading.Event()
    shard = grant.number if call.subject == "shard" else None
    ended = grant.ended if shard is None else grant.stopping

    def generation() -> int:
        try:
            return asyncio.run_coroutine_threadsafe(grant.generation(), loop).result()
        except tenure.NotHeld:
            return 0

    def stopping() -> bool:
        return cancelled.is_set() or ended.is_set()

    complete = getattr(grant, "complete", None)
    thread = loop.run_in_executor(None, call.do, generation, stopping, complete, shard)
    try:
        await asyncio.shield(thread)
    except asyncio.CancelledError:
        cancelled.set()
        await thread
        raise


async def make(call: Call) -> str:
    if call.subject == "shard":
        await aio.shards(4, lambda shard: work(call, shard))
        return "ok"
    if call.subject in ("run", "keyed_run"):
        key = {"key": call.key} if call.subject == "keyed_run" else {}
        ran = await aio.once(call.work, lambda run: work(call, run), timeout=call.timeout, **key)
        return "ok" if ran else "done"
    if call.subject == "lease":
        holding = aio.held("job", timeout=call.timeout, release=True)
    else:
        holding = aio.lock(call.key, timeout=call.timeout, hold_at_least=call.hold)
    try:
        async with holding as grant:
            await work(call, grant)
    except tenure.Busy:
        return "busy"
    return "ok"


async def make_until_stopped(call: Call) -> str:
    task = asyncio.create_task(make(call))
    while not (task.done() or stop.is_set()):
        await asyncio.wait([task], timeout=0.05)
    task.cancel()
    try:
        return await task
    except asyncio.CancelledError:
        return "error cancelled"


serve(lambda call: asyncio.run(make_until_stopped(call)))
