"""tenure.schedule() for threads."""

import datetime
import math
import threading
from collections.abc import Callable

from . import FIRST_LOG, NotHeld, _check_ran, _check_stop, _check_work, _sleep
from ._django import close_broken_connections
from ._granted_term import acquire
from ._job import Duration, JobGrant, JobRequest, ends_program, judge
from ._run import Run


class ScheduledRun(Run):
    """One attempt at a firing of a scheduled job."""

    def __init__(self, grant: JobGrant, request: JobRequest, stop: threading.Event | None) -> None:
        self.scheduled_time = grant.scheduled_time  # in UTC; `id` is the same in RFC 3339
        self.last_success = grant.last_success  # the scheduled time of the last success, or None
        self.attempt = grant.attempt  # from 1
        super().__init__(grant, request, stop)


def _attempt(
    request: JobRequest,
    grant: JobGrant,
    work: Callable[[ScheduledRun], object],
    stop: threading.Event | None,
) -> None:
    request.begin(grant)
    run, error = ScheduledRun(grant, request, stop), None
    returned = threading.Event()

    def warn_if_hung() -> None:
        run.ended.wait()
        if not returned.wait(FIRST_LOG):
            request.log_hung(grant)

    try:
        threading.Thread(target=warn_if_hung, name="tenure", daemon=True).start()
        close_broken_connections()
        _check_ran(work(run))
    except BaseException as raised:
        error = raised
    if grant.is_inherited():  # a forked child must not run a second loop
        run._leave()
        raise error or NotHeld("the work returned in a forked child: end the child with os._exit()")
    returned.set()
    outcome = judge(error, run._why_unfinished(), run._is_complete)
    grant.error = outcome.error
    response = run._unlock(outcome.code)
    request.log_outcome(grant, outcome)
    if outcome.status == "succeeded":
        request.log_record(grant, response)
    if error is not None and ends_program(error):
        raise error


def schedule(
    key: str,
    expression: str,
    work: Callable[[ScheduledRun], object],
    *,
    time_zone: str | datetime.tzinfo | None = None,
    start_deadline: Duration | None = None,
    retries: int | None = None,
    resumes: int | None = None,
    retry_pause: Duration | None = None,
    max_runtime: Duration | None = None,
    overdue_after: Duration | None = None,
    stop: threading.Event | None = None,
    lapse: bool = False,
    control_socket: str = "",
) -> None:
    """Calls `work` in one replica for each firing of the cron `expression`, until `stop` is set.

    End `work` with complete(). Its exceptions are logged and reported, and the loop goes on.
    A duration is a timedelta, a number of seconds or text such as "2h". Options that are None
    have the sidecar's defaults. Raises SetupError for a bad expression or option, or a pod
    without the control socket, the group or the permission."""
    _check_work(work)
    _check_stop(stop)
    request = JobRequest(
        key, expression, time_zone=time_zone, start_deadline=start_deadline, retries=retries,
        resumes=resumes, retry_pause=retry_pause, max_runtime=max_runtime,
        overdue_after=overdue_after, lapse=lapse, control_socket=control_socket,
    )  # fmt: skip
    if request.is_disabled:
        request.log_disabled()
        _sleep(math.inf, stop)
    with request.registered():
        while True:
            try:
                grant = acquire(request, stop)
            except NotHeld:  # only `stop` ends the wait
                return
            assert isinstance(grant, JobGrant)
            _attempt(request, grant, work, stop)
