"""tenure.aio.shards()"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import TypeVar

from tenure import (
    BETWEEN_TERMS,
    CHECK_STOP_EVERY,
    REOPEN_AFTER,
    Claim,
    _check_work,
    _now,
    _raise_if_from_signal,
)
from tenure._aio_executor import ExecutorCalls
from tenure._aio_fenced import fenced
from tenure._aio_grant import acquire, send, turns_for, unlock
from tenure._aio_sidecar import query
from tenure._assignment import (
    BETWEEN_QUERIES,
    QUERY_FOR,
    Assignment,
    BaseShard,
    Listed,
    Running,
    poll_interval,
    shard_count,
)
from tenure._grant import FAILED, Grant, unlock_message
from tenure._grant_kinds import JoinRequest

_Value = TypeVar("_Value")


class Shard(BaseShard):
    """A shard that this pod holds."""

    def __init__(self, grant: Grant, number: int, count: int, listed: Listed) -> None:
        super().__init__(grant, number, count, listed)
        self.stopping = asyncio.Event()  # set when the shard drains or is lost
        self._cancels: asyncio.Task[None] | None = None  # on a loss

    async def generation(self) -> int:
        """The fencing token for a write that begins now, also while the shard drains.
        Queries the sidecar each time. Raises NotHeld."""
        async with turns_for(self._source._address, "shards"):
            until = _now() + QUERY_FOR
            while not self._is_answered(
                claim := Claim() if self._why else await query(self._source), until
            ):
                await asyncio.sleep(BETWEEN_QUERIES)
            return self._generation_of(claim)

    def fenced(self, connection: _Value) -> contextlib.AbstractAsyncContextManager[_Value]:
        """As Term.fenced(). It also works while the shard drains."""
        return fenced(self, self.generation, connection)

    def _stop(self) -> None:
        self.stopping.set()

    async def _pause(self, seconds: float) -> bool:
        """Returns whether it is stopping."""
        if not self.stopping.is_set():
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self.stopping.wait(), seconds)
        return self.stopping.is_set()

    def _lose(self, why: str) -> None:
        super()._lose(why)
        task, self._cancels = self._cancels, None
        # Work that learns of the loss from generation() may finish its rollback.
        if task and task is not asyncio.current_task():
            task.cancel()


class _Worker:
    """Runs the shards of one worker grant, each in a task."""

    def __init__(
        self,
        grant: Grant,
        count: int,
        work: Callable[[Shard], Awaitable[object]],
        cancel: bool,
        running: Running,
    ) -> None:
        self._grant = grant
        self._work = work
        self._cancel = cancel
        self._running = running
        self._assignment = Assignment(grant, count, Shard)
        self._keeper: asyncio.Task[None] | None = None  # once it has ended
        self.tasks: set[asyncio.Task[None]] = set()

    async def run(self) -> None:
        """Ends after a loss, or after a cancellation and the drain. Lost work may still be
        in `tasks`."""
        try:
            await self._follow()
        finally:
            await self._drain()

    async def _drain(self) -> None:
        try:
            self._assignment.leave()
            await unlock(self._grant)  # also admits the next join
            await self._follow()
        except BaseException:  # a second cancellation cuts the drain short
            for task in self.tasks:
                task.cancel()
            raise
        finally:
            self._assignment.lose("shards() has ended")
            self._keeper = asyncio.create_task(self._keep())
            self._close_if_idle()

    async def _keep(self) -> None:
        """Other pods stay out of lost shards for as long as their worker is queried."""
        while True:
            await asyncio.sleep(REOPEN_AFTER)
            await query(self._grant)

    def _close_if_idle(self) -> None:
        """A disconnect tells the sidecar that all work has stopped."""
        if self._keeper and not self.tasks:
            self._keeper.cancel()
            self._grant.close()

    async def _follow(self) -> None:
        while self._assignment.needs_polls():
            asked = _now()
            response = await send(self._grant, *self._grant.poll_message(self._assignment.claim))
            for shard in self._assignment.hear(response, asked):
                self._start(shard)
            self._running.log_overdue()
            await asyncio.sleep(asked + poll_interval(response) - _now())

    def _start(self, shard: Shard) -> None:
        def forget(task: asyncio.Task[None]) -> None:
            self.tasks.discard(task)
            shard._lose("the shard's task has ended")
            shard._active = False
            self._close_if_idle()

        task = asyncio.create_task(self._serve(shard), name=f"tenure-shard-{shard.number}")
        self.tasks.add(task)
        task.add_done_callback(forget)

    async def _serve(self, shard: Shard) -> None:
        shard._cancels = asyncio.current_task() if self._cancel else None
        try:
            while not shard.stopping.is_set():
                if self._running.enter(shard):
                    began = _now()
                    await self._send_result(shard, await self._perform(shard))
                    await shard._pause(shard._back_off(began))
                else:
                    await self._wait_for_earlier_work(shard)
        finally:
            shard._lose("the shard was unlocked")
            async with turns_for(self._grant._address, "unlocks"):
                # Else the worker's grant is about to be closed, which unlocks all.
                if not self._assignment.is_lost or self._running.has_any_of(self._grant):
                    await send(self._grant, *unlock_message(shard._source._query))

    async def _perform(self, shard: Shard) -> int:
        calls = ExecutorCalls()
        calls.track()
        try:
            await self._work(shard)
        except asyncio.CancelledError as error:
            # Unless this task was cancelled, the work has awaited one that was.
            if shard.stopping.is_set() or ((task := asyncio.current_task()) and task.cancelling()):
                shard._stop()  # a thread of the work may be waiting for that
                raise
            shard._report(error)
            return FAILED
        except (KeyboardInterrupt, GeneratorExit):
            shard._stop()
            raise
        except BaseException as error:  # SystemExit would end the loop, and so all shards
            if isinstance(error, SystemExit):
                _raise_if_from_signal(error)
            shard._report(error)
            return FAILED
        finally:
            cancellation = await calls.wait(f"shard {shard.number}")
            self._running.leave(shard)
            if cancellation:
                raise cancellation
        return 0

    async def _wait_for_earlier_work(self, shard: Shard) -> None:
        """Each back-off in which it does not return is a failure, so the shard moves."""
        until = _now() + shard._back_off(_now())
        while shard.number in self._running and not await shard._pause(CHECK_STOP_EVERY):
            if _now() >= until:
                await self._send_result(shard, FAILED)
                return

    async def _send_result(self, shard: Shard, code: int) -> None:
        if not shard.stopping.is_set():
            async with turns_for(self._grant._address, "results"):
                await send(self._grant, *shard._result_message(code))


async def _join(tasks: set[asyncio.Task[None]], running: Running) -> None:
    """Waits for all work to return. A cancellation is passed on to it."""
    try:
        while tasks:
            _, tasks = await asyncio.wait(tasks, timeout=BETWEEN_TERMS)
            running.log_overdue()
    finally:
        for task in tasks:
            task.cancel()
        if tasks:
            await asyncio.wait(tasks)


async def shards(
    count: int,
    work: Callable[[Shard], Awaitable[object]],
    *,
    cancel: bool = True,
    control_socket: str = "",
) -> None:
    """tenure.shards() with a task for each shard. Cancelling this task drains them all, and
    a second cancellation cancels their work.

    A drain only sets `shard.stopping`. A loss also cancels the work, unless `cancel` is False."""
    _check_work(work, awaited=True)
    count, running = shard_count(count), Running()
    workers: list[_Worker] = []  # the latest, and those with work that has not returned
    try:
        while True:
            grant = await acquire(JoinRequest(count, control_socket, bool(workers)))
            assert grant
            began = _now()
            workers = [worker for worker in workers if worker.tasks]
            workers.append(_Worker(grant, count, work, cancel, running))
            await workers[-1].run()
            await asyncio.sleep(began + BETWEEN_TERMS - _now())
    finally:
        await _join({task for worker in workers for task in worker.tasks}, running)
