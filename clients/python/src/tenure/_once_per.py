"""tenure.once_per() for threads."""

import datetime
import threading
from collections.abc import Callable
from typing import TypeVar

from . import _check_stop, _check_work
from ._django import close_broken_connections
from ._run import Run, run
from ._schedule import Job, Schedule, named_after, taking_run

_Work = TypeVar("_Work", bound=Callable[[Run], object] | Callable[[], object])


def once_per(
    period: str | datetime.timedelta,
    *,
    key: str,
    time_zone: str | datetime.tzinfo | None = None,
    timeout: float | None = None,
    stop: threading.Event | None = None,
    lapse: bool = False,
    control_socket: str = "",
) -> Callable[[_Work], Job[_Work, bool]]:
    """Decorates work that a scheduler calls in every replica, so that it runs once in each
    `period`, such as "15m" or "1d". The work takes the run, or no argument.

    A call is once() with the current tick as its id, and `key` names the job in the whole
    group. It waits for another replica's attempt, by default for the period and at least a minute.
    Periods above an hour follow the wall clock of `time_zone`, and require it."""
    schedule = Schedule(period, key, time_zone, timeout, lapse, control_socket)
    _check_stop(stop)

    def decorate(work: _Work) -> Job[_Work, bool]:
        _check_work(work)
        perform = taking_run(work)

        def job() -> bool:
            request = schedule.request(work)
            close_broken_connections()
            if not (ran := run(request, perform, stop)):
                schedule.warn_if_used_up(request)
            return ran

        return named_after(work, job)

    return decorate
