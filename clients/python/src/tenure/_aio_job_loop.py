"""tenure.aio.schedule()"""

import asyncio
import contextlib
import datetime
from collections.abc import Awaitable, Callable
from typing import Any

from tenure import _STOPPED, FIRST_LOG, _aio_grant, _check_work
from tenure._aio_executor import ExecutorCalls
from tenure._aio_terms import Run, _Interruption, _perform
from tenure._job import Duration, JobGrant, JobRequest, Outcome, ends_program, judge


class ScheduledRun(Run):
    """One attempt at a firing of a scheduled job."""

    def __init__(
        self, grant: JobGrant, request: JobRequest, interruption: _Interruption | None
    ) -> None:
        self.scheduled_time = grant.scheduled_time  # in UTC; `id` is the same in RFC 3339
        self.last_success = grant.last_success  # the scheduled time of the last success, or None
        self.attempt = grant.attempt  # from 1
        super().__init__(grant, request, interruption)


async def error_of(call: Callable[[], object], calls: ExecutorCalls) -> BaseException | None:
    """In a task of its own, so that a cancellation inside the work cannot end the loop."""
    calls.track()
    try:
        await _perform(call())
    except BaseException as error:
        return error
    return None


def judge_task(
    task: asyncio.Task[BaseException | None], calls: ExecutorCalls, why: str, is_complete: bool
) -> Outcome:
    """judge() for a task of error_of(). Cancelled work is judged as if it had returned, unless
    the executor call that it awaited has failed."""
    error = asyncio.CancelledError() if task.cancelled() else task.result()
    if isinstance(error, asyncio.CancelledError) and (why or is_complete):
        error = calls.unseen_error()
    return judge(error, why, is_complete)


async def _wait(task: asyncio.Task[Any], run: ScheduledRun) -> asyncio.CancelledError | None:
    """Waits for the work. The first cancellation ends the run, and a second cancels the work."""
    cancellation = None
    while not task.done():
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError as error:
            if cancellation:
                task.cancel()
            cancellation = error
            run._end(_STOPPED)
    return cancellation


async def _warn_if_hung(request: JobRequest, grant: JobGrant, run: ScheduledRun) -> None:
    await run.ended.wait()
    await asyncio.sleep(FIRST_LOG)
    request.log_hung(grant)


async def _attempt(
    request: JobRequest,
    grant: JobGrant,
    work: Callable[[ScheduledRun], Awaitable[object]],
    cancel: bool,
) -> None:
    request.begin(grant)
    run = ScheduledRun(grant, request, None)
    task = asyncio.create_task(error_of(lambda: work(run), run._calls))
    run._interruption = _Interruption(task) if cancel else None
    warning = asyncio.create_task(_warn_if_hung(request, grant, run))
    cancellation = await _wait(task, run)
    why = run._why
    cancellation = await run._wait_for_calls() or cancellation
    warning.cancel()
    outcome = judge_task(task, run._calls, why, run._is_complete)
    request.log_outcome(grant, outcome)
    grant.error = outcome.error
    try:
        await run._leave()
    except asyncio.CancelledError as error:
        cancellation = error
    response, later = await _aio_grant.record(grant, outcome.code)
    if outcome.status == "succeeded":
        request.log_record(grant, response)
    if outcome.error is not None and ends_program(outcome.error):
        raise outcome.error
    if cancellation := cancellation or later:
        raise cancellation


async def schedule(
    key: str,
    expression: str,
    work: Callable[[ScheduledRun], Awaitable[object]],
    *,
    time_zone: str | datetime.tzinfo | None = None,
    start_deadline: Duration | None = None,
    retries: int | None = None,
    resumes: int | None = None,
    retry_pause: Duration | None = None,
    max_runtime: Duration | None = None,
    overdue_after: Duration | None = None,
    cancel: bool = True,
    lapse: bool = False,
    control_socket: str = "",
) -> None:
    """tenure.schedule() for a coroutine function, until this task is cancelled.

    That cancellation, or a loss, cancels `work` and waits for it. With `cancel=False` both only
    set `run.ended`, and a second cancellation cancels `work`."""
    _check_work(work, awaited=True)
    request = JobRequest(
        key, expression, time_zone=time_zone, start_deadline=start_deadline, retries=retries,
        resumes=resumes, retry_pause=retry_pause, max_runtime=max_runtime,
        overdue_after=overdue_after, lapse=lapse, control_socket=control_socket,
    )  # fmt: skip
    if request.is_disabled:
        request.log_disabled()
        await asyncio.Event().wait()
    with request.registered():
        while True:
            grant = await _aio_grant.acquire(request)
            assert isinstance(grant, JobGrant)
            with contextlib.closing(grant):
                await _attempt(request, grant, work, cancel)
