"""The terms, runs and locks of tenure.aio: each follows its claim, and cancels its work."""

import asyncio
import contextlib
import inspect
from typing import Any, TypeVar

import tenure
from tenure import Claim, NotHeld, _aio_grant, _now
from tenure._aio_executor import ExecutorCalls
from tenure._aio_fenced import fenced
from tenure._aio_sidecar import TICKS, query
from tenure._grant import MIN_POLL_INTERVAL, Grant, Request

_Value = TypeVar("_Value")


async def _perform(result: object) -> None:
    """A plain function has already run, and must not be recorded as failed."""
    tenure._check_ran(await result if inspect.isawaitable(result) else result)


class _Interruption:
    """Cancels the task that runs a `held` block, and recognizes that cancellation."""

    def __init__(self, task: asyncio.Task[Any] | None = None) -> None:
        task = task or asyncio.current_task()
        if not task:
            raise RuntimeError("tenure.aio must be used in a task")
        self.task = task
        self._earlier = task.cancelling()
        self._scheduled: asyncio.Handle | None = None
        self._delivered = False

    def schedule(self) -> None:
        """Not at once: a task that cancels itself could leave the block before it awaits."""
        self._scheduled = asyncio.get_running_loop().call_soon(self._deliver)

    def _deliver(self) -> None:
        self._delivered = self.task.cancel()

    def unschedule(self) -> None:
        if self._scheduled:
            self._scheduled.cancel()

    def withdraw(self) -> bool:
        """Whether this object cancelled the task, and nothing else did."""
        self.unschedule()
        delivered, self._delivered = self._delivered, False
        return delivered and self.task.uncancel() <= self._earlier


class Term:
    """From when this pod was found to hold the lease until it may hold it no more.
    A term that ended stays ended. The sidecar counts it as work until its grant is closed."""

    def __init__(self, grant: Grant, interruption: _Interruption | None) -> None:
        claim = grant.claim
        self.ended = asyncio.Event()  # set when the term ends, also by leaving
        self.holder = claim.holder  # a fence compares it when generations are equal
        self.lease = claim.lease  # the Lease's name; with slots, that of the slot
        self._fence_name = grant._fence_name or (claim.lease,)
        self._has_begun = False  # in the database of fenced()
        self._is_fake = isinstance(grant._address, tenure._FakeAddress)
        self._grant = grant
        self._refusals: set[int] = set()  # the statuses of its queries since its end
        self._claim = claim
        self._interruption = interruption
        self._calls = ExecutorCalls()
        self._why = ""
        self._expiry = self._expire_in(claim.seconds_left())
        self._follower = asyncio.create_task(self._follow())

    async def generation(self) -> int:
        """The fencing token for a write that begins now. Queries the sidecar each time.
        Raises NotHeld."""
        if not self.ended.is_set():
            claim = await query(self._grant)
            self._hear(claim)
            if not self.ended.is_set():
                return claim.generation()
        if self._interruption and self._interruption.task is asyncio.current_task():
            self._interruption.unschedule()  # it would interrupt the caller's rollback
        raise NotHeld(self._why)

    def fenced(self, connection: _Value) -> contextlib.AbstractAsyncContextManager[_Value]:
        """tenure.Term.fenced() for a connection of asyncpg or psycopg's AsyncConnection. After a
        cancellation the connection is idle, or closed if a statement did not stop."""
        return fenced(self, self.generation, connection)

    def _hear(self, claim: Claim, expires: bool = True) -> None:
        self._claim, why = tenure._continued(self._claim, claim, expires)
        if why:
            self._end(why)

    def _end(self, why: str) -> None:
        if not self.ended.is_set():
            self._why = why
            self.ended.set()
            self._expiry.cancel()
            if self._interruption:
                self._interruption.schedule()
            tenure._log_loss(self._subject(), why)

    def _subject(self) -> str:
        return f"the lease {self.lease}"

    def _expire_in(self, seconds: float, grace: bool = True) -> asyncio.TimerHandle:
        return asyncio.get_running_loop().call_later(seconds, self._check_expiry, grace)

    def _check_expiry(self, grace: bool) -> None:
        """A frozen sidecar must not delay the end. But if the loop was blocked when the
        response expired, the term has had no chance to ask, and gets one."""
        if left := self._claim.seconds_left():
            self._expiry = self._expire_in(left)
        elif grace and _now() > self._claim._until + tenure.STALLED:
            self._expiry = self._expire_in(tenure.ANSWER_WITHIN, grace=False)
        else:
            self._end(tenure._TOO_LATE)

    async def _leave(self) -> None:
        self._interruption = None
        self._end(tenure._LEFT)
        self._calls.close()
        self._follower.cancel()
        await asyncio.wait([self._follower])

    async def _poll(self) -> Claim:
        if not (pause := self._grant.pause(self._claim.seconds_left())):
            return await _aio_grant.poll(self._grant, self._claim)
        await asyncio.sleep(pause)
        return await self._query_in_turn()

    async def _query_in_turn(self) -> Claim:
        async with _aio_grant.turns_for(self._grant._address, "locks"):
            return await query(self._grant)

    def _hear_poll(self, claim: Claim) -> None:
        self._hear(claim)

    async def _follow(self) -> None:
        while not self.ended.is_set():
            began = _now()
            claim = await self._poll()
            if not claim._status and not claim.seconds_left():
                claim = await query(self._grant)
            self._hear_poll(claim)
            await asyncio.sleep(began + MIN_POLL_INTERVAL - _now())
        # Even a lost grant keeps other callers out, while queries show that its block lives.
        while not self._grant.is_disconnected():
            self._refusals.add((await self._query_in_turn())._status)
            await asyncio.sleep(self._grant.pause_after_end)


class _PatientTerm(Term):
    """The term of a run or a lock. It outlasts a blocked loop, as its grant does."""

    def _hear_poll(self, claim: Claim) -> None:
        """A blocked loop can make a response old or break a request, but causes no timeout."""
        self._hear(claim, expires=claim._why == tenure._NO_ANSWER)

    def _expire_in(self, seconds: float, grace: bool = True) -> asyncio.TimerHandle:
        return self._tick_in(max(0.0, seconds - tenure.ANSWER_WITHIN), 0)

    def _tick_in(self, seconds: float, owed: int) -> asyncio.TimerHandle:
        return asyncio.get_running_loop().call_later(seconds, self._tick, _now() + seconds, owed)

    def _tick(self, due: float, owed: int) -> None:
        """After each block, however often, the sidecar gets a second of ticks to confirm it."""
        left, tick = self._claim.seconds_left(), tenure.ANSWER_WITHIN / TICKS
        owed = TICKS if _now() > due + tenure.STALLED else owed - 1
        if left > tenure.ANSWER_WITHIN + tick:
            self._expiry = self._expire_in(left)
        elif left or owed > 0:
            self._expiry = self._tick_in(tick if owed > 0 else min(tick, left), owed)
        else:
            self._end(tenure._TOO_LATE)


class Run(_PatientTerm):
    """The term of a run."""

    def __init__(self, grant: Grant, request: Request, interruption: _Interruption | None) -> None:
        self.id = request.run_id
        self.key = request.run_key  # None under a lease
        self._name = request.subject
        self._may_lapse = request.lapse == "yes"
        self._is_complete = False
        super().__init__(grant, interruption)

    def complete(self) -> None:
        """Declares that the work is done, so that it is recorded even though it was told to stop
        or is cancelled. An exception still fails the run. After a loss, it is recorded only if
        nobody else has had its key or lease."""
        self._is_complete = True

    def _subject(self) -> str:
        return self._name

    async def _wait_for_calls(self) -> asyncio.CancelledError | None:
        """Ends the term, and waits for the executor calls, which may still call complete()."""
        if self._interruption:
            self._interruption.unschedule()
        self._interruption = None
        self._end(tenure._LEFT)
        return await self._calls.wait(self._name, self._has_lapsed)

    def _has_lapsed(self) -> bool:
        """As after the maximum runtime. A run that an outage has ended is still kept."""
        is_lost = 409 in self._refusals and 503 not in self._refusals
        return self._may_lapse and (is_lost or self._grant.is_disconnected())

    async def _leave(self) -> None:
        cancellation = await self._wait_for_calls()
        await super()._leave()
        if cancellation:
            raise cancellation

    def _end(self, why: str) -> None:
        super()._end(tenure._UNCONFIRMED if why == tenure._TOO_LATE else why)


class Lock(_PatientTerm):
    """A lock that this caller holds. It is a term of its own, without a lease."""

    def __init__(self, grant: Grant, key: str, interruption: _Interruption | None) -> None:
        self.key = key
        super().__init__(grant, interruption)

    def _subject(self) -> str:
        return f"the lock {self.key!r}"

    async def _confirm(self) -> None:
        """Raises NotHeld unless the lock has lasted until now."""
        if not self.ended.is_set():
            self._hear(await query(self._grant))
        if self.ended.is_set() and not self._grant.is_inherited():
            raise NotHeld(f"the lock ended during the block: {self._why}")
