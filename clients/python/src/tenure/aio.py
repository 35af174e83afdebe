"""The client for asyncio. It never blocks the loop, and every wait for a grant can be cancelled.

    async with tenure.aio.held("billing") as term, term.fenced(connection):
        await bill(connection)  # one transaction, which the database refuses to a stale holder

A term belongs to the event loop that began it.
"""

import asyncio
import contextlib
import datetime
import functools
import inspect
import math
import weakref
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Coroutine
from typing import Any, ParamSpec, TypeVar

import tenure
from tenure import Claim, NotHeld, SetupError, _aio_grant, _now
from tenure._aio_executor import STILL_RUNNING, is_free
from tenure._aio_handles import (
    Handle,
    LockHandle,
    RunHandle,
    ScheduledRunHandle,
    ShardHandle,
    TermHandle,
)
from tenure._aio_job_loop import ScheduledRun, schedule
from tenure._aio_shards import Shard, shards
from tenure._aio_sidecar import Cues, query
from tenure._aio_terms import Lock, Run, Term, _Interruption, _perform
from tenure._grant import FAILED, Request
from tenure._grant_kinds import (
    Busy,
    LockRequest,
    TermRequest,
    check_lock,
    check_recorded,
    log_skipped,
    run_request,
    unfinished,
)
from tenure._schedule import Job, Schedule, named_after, taking_run

__all__ = [
    "Busy", "Claim", "Handle", "Lock", "LockHandle", "NotHeld", "Reader", "Run", "RunHandle",
    "ScheduledRun", "ScheduledRunHandle", "SetupError", "Shard", "ShardHandle", "Term",
    "TermHandle",
    "ask", "each_term", "held", "lock", "once", "once_per", "schedule", "shards", "watch",
]  # fmt: skip

_Value = TypeVar("_Value")
_Result = TypeVar("_Result")
_Work = TypeVar(
    "_Work", bound="Callable[[Run], Awaitable[object]] | Callable[[], Awaitable[object]]"
)
_Arguments = ParamSpec("_Arguments")


def _check_coroutine_function(work: Callable[..., object]) -> None:
    tenure._check_work(work, awaited=True)
    layers = work, inspect.unwrap(work), type(work).__call__
    if not any(inspect.iscoroutinefunction(layer) for layer in layers):
        raise TypeError("the work is a plain function: use tenure, not tenure.aio")


class _Block(contextlib.AbstractAsyncContextManager[_Value]):
    """A context manager. As a decorator, it refuses anything but a coroutine function."""

    def __init__(self, make: Callable[[], contextlib.AbstractAsyncContextManager[_Value]]) -> None:
        self._make = make
        self._context = make()
        self._is_used = False

    async def __aenter__(self) -> _Value:
        if self._is_used:
            raise RuntimeError(tenure._USED_TWICE)
        self._is_used = True
        return await self._context.__aenter__()

    async def __aexit__(self, *error: Any) -> bool | None:
        return await self._context.__aexit__(*error)

    def __call__(
        self, work: Callable[_Arguments, Awaitable[_Result]]
    ) -> Callable[_Arguments, Coroutine[Any, Any, _Result]]:
        _check_coroutine_function(work)

        @functools.wraps(work)
        async def guarded(*arguments: _Arguments.args, **options: _Arguments.kwargs) -> _Result:
            async with self._make():
                return await work(*arguments, **options)

        return guarded


@contextlib.asynccontextmanager
async def _block(term: Term, interruption: _Interruption) -> AsyncIterator[None]:
    """Turns the term's cancellation into NotHeld, and leaves the term."""
    term._calls.track()
    try:
        yield
    except asyncio.CancelledError:
        if interruption.withdraw():
            raise NotHeld(term._why) from None
        raise
    finally:
        interruption.withdraw()
        await term._leave()


class Reader:
    """Queries one sidecar about one lease. The arguments are those of tenure.Reader."""

    def __init__(self, lease: str = "", address: str = "") -> None:
        self._sidecar = tenure.Reader(lease, address)

    def held(
        self, timeout: float | None = None, *, cancel: bool = True, release: bool = False
    ) -> _Block[Term]:
        """Waits until this pod holds the lease. Raises NotHeld after `timeout` seconds,
        and SetupError if the sidecar does not have this lease.

        If the term ends, the block is cancelled and `async with` raises NotHeld. With
        `cancel=False` the block goes on, and should watch `term.ended`. A handover or a
        pause ends the term, and waits until the block is left. Afterwards the pod keeps the
        lease for some seconds, unless `release` is true or the program cancelled the task."""
        tenure._check_type("release", release or False, int, "True or False")
        limit = tenure._limit(timeout)
        return _Block(lambda: self._held(limit, cancel, release))

    @contextlib.asynccontextmanager
    async def _held(self, limit: float, cancel: bool, release: bool) -> AsyncIterator[Term]:
        interruption = _Interruption()
        request = TermRequest(self._sidecar, limit)
        # A term is no mutex, so a thread keeps out only the task that started it.
        entrance = request.address, self._sidecar._query, weakref.ref(interruption.task)
        if not await is_free(entrance, request._deadline):
            raise NotHeld(f"not held within {limit:g} s: {STILL_RUNNING}")
        grant = await _aio_grant.acquire(request)
        assert grant
        term = Term(grant, interruption if cancel else None)
        code = None
        try:
            async with _block(term, interruption):
                yield term
        except (asyncio.CancelledError, GeneratorExit):
            release = True
            raise
        except BaseException as error:
            code = FAILED if tenure._is_failure(error) else None
            raise
        finally:
            term._calls.keep_out(entrance)
            await _aio_grant.leave(grant, term._calls, term._subject(), not release, code)

    async def each_term(self, work: Callable[[Term], Awaitable[object]]) -> None:
        """Waits for the lease, awaits `work`, and repeats until this task is cancelled.
        The end of a term cancels `work`.

        An exception from `work` ends the loop, unless it is NotHeld or the lease is no
        longer held. Raises SetupError if the sidecar does not have this lease."""
        tenure._check_work(work, awaited=True)
        began = -math.inf
        while True:
            await asyncio.sleep(max(0.0, began + tenure.BETWEEN_TERMS - _now()))
            with contextlib.suppress(NotHeld):
                async with self.held() as term:
                    began = _now()
                    try:
                        await _perform(work(term))
                    except NotHeld:
                        pass
                    except Exception:
                        await term.generation()  # after a loss, NotHeld replaces the error
                        raise

    async def ask(self) -> Claim:
        """The Claim of this moment."""
        return await query(self._sidecar, "")

    async def watch(self) -> AsyncGenerator[Claim, None]:
        """A Claim at once, then whenever something may have changed, without end."""
        async with contextlib.aclosing(Cues(self._sidecar)) as cues:
            while True:
                claim = await query(self._sidecar)
                yield claim
                await cues.wait(claim.seconds_left() if claim._generation else tenure.UNHEARD)


def held(
    lease: str = "", timeout: float | None = None, *, cancel: bool = True, release: bool = False
) -> _Block[Term]:
    """Reader(lease).held(timeout, cancel=cancel, release=release)"""
    return Reader(lease).held(timeout, cancel=cancel, release=release)


async def each_term(lease: str, work: Callable[[Term], Awaitable[object]]) -> None:
    """Reader(lease).each_term(work)"""
    await Reader(lease).each_term(work)


async def once(
    run_id: str,
    work: Callable[[Run], Awaitable[object]],
    *,
    key: str | None = None,
    lease: str = "",
    timeout: float | None = None,
    cancel: bool = True,
    lapse: bool = False,
    control_socket: str = "",
) -> bool:
    """tenure.once() for a coroutine function. The end of the term cancels `work`, unless
    `cancel` is False. Cancelled work is recorded as failed, unless it has called complete().
    Once the work has returned, a cancellation waits for the record."""
    tenure._check_work(work, awaited=True)
    request = run_request(run_id, key, lease, timeout, lapse, control_socket)
    return await _run(request, work, cancel)


async def _run(request: Request, work: Callable[[Run], Awaitable[object]], cancel: bool) -> bool:
    interruption = _Interruption()
    if not (grant := await _aio_grant.acquire(request)):
        log_skipped(request)
        return False
    with contextlib.closing(grant):
        term = Run(grant, request, interruption if cancel else None)
        cancellation = None
        try:
            await _perform_run(work, term, interruption)
        except asyncio.CancelledError as error:
            if not term._is_complete:
                raise
            cancellation = error
        except Exception:
            await _aio_grant.unlock(grant, FAILED)
            raise
        response, later = await _aio_grant.record(grant)
    if cancellation := cancellation or later:
        try:
            check_recorded(response)
        except NotHeld as why:  # it must not replace the cancellation
            tenure._log.warning("After its cancellation, %s: %s", request.subject, why)
        raise cancellation
    check_recorded(response)
    return True


def _has_returned(result: object) -> bool:
    """Whether the work is a task or future that succeeded before its caller could resume."""
    if not isinstance(result, asyncio.Future) or not result.done() or result.cancelled():
        return False
    return not result.exception()


async def _perform_run(
    work: Callable[[Run], Awaitable[object]], term: Run, interruption: _Interruption
) -> None:
    """Returns if the run is to be recorded."""
    async with _block(term, interruption):
        result = None
        try:
            await _perform(result := work(term))
        except asyncio.CancelledError:
            if _has_returned(result) and not term.ended.is_set():
                term.complete()
            await term._wait_for_calls()
            if error := term._calls.unseen_error():
                term._is_complete = False
                tenure._log.error("A cancelled call of %s failed", term._name, exc_info=error)
            if not (term._is_complete and interruption.withdraw()):
                raise
        except Exception:
            term._is_complete = False
            raise
        if term.ended.is_set() and not term._is_complete:
            raise unfinished(term._why)
        term.complete()  # leaving the block can be cancelled


def once_per(
    period: str | datetime.timedelta,
    *,
    key: str,
    time_zone: str | datetime.tzinfo | None = None,
    timeout: float | None = None,
    cancel: bool = True,
    lapse: bool = False,
    control_socket: str = "",
) -> Callable[[_Work], Job[_Work, Coroutine[Any, Any, bool]]]:
    """tenure.once_per() for a coroutine function. A call is tenure.aio.once()."""
    schedule = Schedule(period, key, time_zone, timeout, lapse, control_socket)

    def decorate(work: _Work) -> Job[_Work, Coroutine[Any, Any, bool]]:
        _check_coroutine_function(work)
        perform: Callable[[Run], Awaitable[object]] = taking_run(work)

        async def job() -> bool:
            request = schedule.request(work)
            if not (ran := await _run(request, perform, cancel)):
                schedule.warn_if_used_up(request)
            return ran

        return named_after(work, job)

    return decorate


def lock(
    key: str,
    timeout: float | None = None,
    hold_at_least: float = 0,
    *,
    cancel: bool = True,
    control_socket: str = "",
) -> _Block[Lock]:
    """tenure.lock() for tasks. If the lock is lost, the block is cancelled, unless `cancel`
    is False, and `async with` raises NotHeld."""
    check_lock(key, timeout, hold_at_least)
    return _Block(lambda: _hold(key, timeout, hold_at_least, cancel, control_socket))


@contextlib.asynccontextmanager
async def _hold(
    key: str, timeout: float | None, hold_at_least: float, cancel: bool, control_socket: str
) -> AsyncIterator[Lock]:
    interruption = _Interruption()
    request = LockRequest(key, timeout, hold_at_least, control_socket)
    entrance = request.address, key
    if not await is_free(entrance, request._deadline):
        raise Busy(f"{key!r} is busy in this process: {STILL_RUNNING}")
    grant = await _aio_grant.acquire(request)
    assert grant
    locked = Lock(grant, key, interruption if cancel else None)
    try:
        async with _block(locked, interruption):
            yield locked
            await locked._confirm()
    finally:  # with an unlock, so that the next try finds it free
        locked._calls.keep_out(entrance)
        await _aio_grant.leave(grant, locked._calls, locked._subject(), unlocks=True)


async def ask(lease: str = "") -> Claim:
    """Reader(lease).ask()"""
    return await Reader(lease).ask()


def watch(lease: str = "") -> AsyncGenerator[Claim, None]:
    """Reader(lease).watch()"""
    return Reader(lease).watch()
