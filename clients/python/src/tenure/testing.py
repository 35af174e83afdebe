"""Test doubles for a sidecar, and for one attempt of schedule().

    with FakeSidecar.install():
        settle("anna")  # it takes a lock

    outcome = FakeRun(datetime(2026, 12, 27, 2, tzinfo=timezone.utc)).fire(bill)
    assert outcome.status == "succeeded"
"""

import asyncio
import contextlib
import datetime
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from tenure import _LEFT, NotHeld, _aio_fenced, _check_ran, _check_work, _fenced
from tenure._aio_executor import ExecutorCalls
from tenure._aio_job_loop import error_of, judge_task
from tenure._aio_terms import _Interruption
from tenure._fake_grants import NAME
from tenure._fake_sidecar import FakeSidecar
from tenure._job import Outcome, judge

__all__ = ["AsyncFakeRun", "FakeRun", "FakeSidecar", "Outcome"]

_LOST = "the lock was lost"


class _Fake:
    ended: threading.Event | asyncio.Event
    _is_fake = True
    _has_begun = False

    def __init__(
        self,
        scheduled_time: datetime.datetime,
        *,
        last_success: datetime.datetime | None = None,
        attempt: int = 1,
        key: str = "test",
        generation: int = 1,
    ) -> None:
        if any(time and time.utcoffset() is None for time in (scheduled_time, last_success)):
            raise ValueError("a run's times need a time zone: pass tzinfo=datetime.timezone.utc")
        self.scheduled_time = scheduled_time.astimezone(datetime.timezone.utc)
        self.last_success = last_success and last_success.astimezone(datetime.timezone.utc)
        self.id = self.scheduled_time.strftime("%Y-%m-%dT%H:%M:%SZ")
        self.attempt = attempt
        self.key = key
        self.holder = NAME
        self._fence_name: tuple[str | int, ...] = NAME, key
        self._generation = generation
        self._why = ""
        self._is_complete = False
        self._create_event()

    def _create_event(self) -> None:
        raise NotImplementedError

    def complete(self) -> None:
        self._is_complete = True

    @contextlib.contextmanager
    def _attempt(self) -> Iterator[None]:
        """As a real run, it has ended once its work has returned."""
        if self._why == _LEFT:  # it is fired again
            self._why, self._is_complete = "", False
            self._create_event()
        try:
            with FakeSidecar._share():
                yield
        finally:
            self._why = self._why or _LEFT
            self.ended.set()

    def _held_generation(self) -> int:
        if self._why:
            raise NotHeld(self._why)
        return self._generation


class FakeRun(_Fake):
    """A ScheduledRunHandle for one attempt."""

    ended: threading.Event

    def _create_event(self) -> None:
        self.ended = threading.Event()

    def generation(self) -> int:
        return self._held_generation()

    def fenced[Connection](
        self, connection: Connection
    ) -> contextlib.AbstractContextManager[Connection]:
        """The transaction of a FakeSidecar's handles. After lose(), it raises NotHeld."""
        return _fenced.fenced(self, self.generation, connection)

    def lose(self) -> None:
        """Loses the run, before fire() or during it."""
        self._why = _LOST
        self.ended.set()

    def fire(self, work: Callable[[Any], object]) -> Outcome:
        """Calls `work` with this run, and returns what schedule() would report. Unless a
        FakeSidecar is installed, it installs one meanwhile."""
        _check_work(work)
        with self._attempt():
            try:
                _check_ran(work(self))
            except (Exception, SystemExit) as error:
                return judge(error, self._why, self._is_complete)
            return judge(None, self._why, self._is_complete)


class AsyncFakeRun(_Fake):
    """FakeRun for tenure.aio."""

    ended: asyncio.Event
    _interruption: _Interruption | None = None

    def _create_event(self) -> None:
        self.ended = asyncio.Event()

    async def generation(self) -> int:
        if self._interruption and self._interruption.task is asyncio.current_task():
            self._interruption.unschedule()  # as in a real run
        return self._held_generation()

    def fenced[Connection](
        self, connection: Connection
    ) -> contextlib.AbstractAsyncContextManager[Connection]:
        return _aio_fenced.fenced(self, self.generation, connection)

    def lose(self) -> None:
        """Loses the run, which cancels the work unless fire() has `cancel=False`."""
        self._why = _LOST
        self.ended.set()
        if self._interruption:
            self._interruption.schedule()

    async def fire(
        self, work: Callable[[Any], Awaitable[object]], *, cancel: bool = True
    ) -> Outcome:
        _check_work(work, awaited=True)
        with self._attempt():
            return await self._fire(work, cancel)

    async def _fire(self, work: Callable[[Any], Awaitable[object]], cancel: bool) -> Outcome:
        calls = ExecutorCalls()
        task = asyncio.create_task(error_of(lambda: work(self), calls))
        self._interruption = _Interruption(task) if cancel else None
        if self._why:
            self.lose()
        try:
            await asyncio.wait([task])
        finally:
            task.cancel()
        calls.close()
        if calls.running():
            self.ended.set()
        if cancellation := await calls.wait(f"the job {self.key!r}"):
            raise cancellation
        return judge_task(task, calls, self._why, self._is_complete)
