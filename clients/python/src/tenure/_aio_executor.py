"""Tracks the executor calls of asyncio work, so that their key is kept until they return.

Cancelling `await asyncio.to_thread(f)` discards the only handle on `f`, which goes on. asyncio has
no hook for that, so the loop's run_in_executor() is wrapped. Outside tracked work, the wrapper
passes each call on unchanged.
"""

import asyncio
import concurrent.futures
import contextvars
import functools
import os
import weakref
from collections.abc import Callable, Hashable
from typing import Any

from tenure import CHECK_STOP_EVERY, _log, _now, _Reminder

STILL_RUNNING = "a cancelled call of to_thread() or run_in_executor() is still running"


class ExecutorCalls:
    """The calls of one term, lock, run or shard. Only running() may be used from other threads."""

    def __init__(self) -> None:
        self._is_closed = False
        # Each unfinished call, and the future through which the work awaits it.
        self._calls: dict[concurrent.futures.Future[Any], asyncio.Future[Any]] = {}
        self._last_failure: tuple[asyncio.Future[Any], BaseException] | None = None

    def track(self) -> None:
        """Covers this task, and the tasks that it creates from now on."""
        loop: Any = asyncio.get_running_loop()
        if hasattr(loop, "__dict__") and not hasattr(loop, "_tenure_tracks_calls"):
            loop._tenure_tracks_calls = True
            loop.run_in_executor = functools.partial(_run_in_executor, loop, loop.run_in_executor)
        _tracked.set((*_open_trackers(), self))

    def close(self) -> None:
        """Keeps only calls whose `await` was cancelled. Any other belongs to a background task,
        which may be meant to outlive the work."""
        self._is_closed = True
        for call, awaited in self._calls.copy().items():
            if awaited.cancelled():
                call.cancel()  # if it is still queued
            else:
                self._forget(call)

    def keep_out(self, entrance: Hashable) -> None:
        """Makes is_free(entrance) wait for the calls that outlast their block."""
        if self.running():
            _left[entrance] = self

    def running(self) -> bool:
        return bool(self._calls)

    def unseen_error(self) -> BaseException | None:
        """The exception of the last call that failed, if its `await` was cancelled."""
        failure = self._last_failure
        return failure[1] if failure and failure[0].cancelled() else None

    async def wait(
        self, subject: str, give_up: Callable[[], bool] = lambda: False
    ) -> asyncio.CancelledError | None:
        """Closes, and waits for the calls. A cancellation is returned for the caller to raise."""
        self.close()
        cancellation, reminder = None, _Reminder()
        while self.running() and not give_up():
            log_running(subject, reminder)
            try:
                await asyncio.sleep(CHECK_STOP_EVERY)
            except asyncio.CancelledError as error:
                cancellation = error
        return cancellation

    def _add(self, call: concurrent.futures.Future[Any], awaited: asyncio.Future[Any]) -> None:
        self._calls[call] = awaited
        call.add_done_callback(functools.partial(self._on_done, awaited))

    def _on_done(self, awaited: asyncio.Future[Any], call: concurrent.futures.Future[Any]) -> None:
        if not call.cancelled() and (error := call.exception()) is not None:
            self._last_failure = awaited, error
        self._forget(call)

    def _forget(self, call: concurrent.futures.Future[Any]) -> None:
        self._calls.pop(call, None)


_tracked = contextvars.ContextVar[tuple[ExecutorCalls, ...]]("tenure_executor_calls", default=())


# The calls of blocks that were left. A running call keeps its entry alive.
_left = weakref.WeakValueDictionary[Hashable, ExecutorCalls]()
os.register_at_fork(after_in_child=_left.clear)


async def is_free(entrance: Hashable, deadline: float) -> bool:
    """Waits for the calls of the previous block. The sidecar cannot keep the next one out,
    because a pod's terms are shared, and a lost lock can be granted again."""
    while (calls := _left.get(entrance)) and calls.running():
        if _now() >= deadline:
            return False
        await asyncio.sleep(min(CHECK_STOP_EVERY, deadline - _now()))
    return True


def _open_trackers() -> list[ExecutorCalls]:
    return [tracker for tracker in _tracked.get() if not tracker._is_closed]


def log_running(subject: str, reminder: _Reminder) -> None:
    if reminder.take():
        _log.warning(
            "Tenure has not released %s after %.0f s: %s",
            subject, _now() - reminder.began, STILL_RUNNING,
        )  # fmt: skip


def _run_in_executor(
    loop: asyncio.AbstractEventLoop,
    original: Callable[..., asyncio.Future[Any]],
    executor: concurrent.futures.Executor | None,
    func: Callable[..., Any],
    *args: Any,
) -> asyncio.Future[Any]:
    if not (trackers := _open_trackers()):
        return original(executor, func, *args)
    if executor is not None:
        call = executor.submit(func, *args)
        awaited = asyncio.wrap_future(call, loop=loop)
    else:  # the default executor is private, so a second future mirrors its state
        call = concurrent.futures.Future()
        awaited = original(None, _mirrored, call, func, *args)
        awaited.add_done_callback(lambda _: call.cancel())
    for tracker in trackers:
        tracker._add(call, awaited)
    return awaited


def _mirrored(call: concurrent.futures.Future[None], func: Callable[..., Any], *args: Any) -> Any:
    if not call.set_running_or_notify_cancel():
        return None
    try:
        result = func(*args)
    except BaseException as error:
        call.set_exception(error)
        raise
    call.set_result(None)
    return result
