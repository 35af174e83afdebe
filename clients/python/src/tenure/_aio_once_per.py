"""tenure.aio.once_per()"""

import datetime
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar

from tenure import aio  # it imports this module, so its names exist only later
from tenure._schedule import Job, Schedule, named_after, taking_run

_Work = TypeVar(
    "_Work", bound="Callable[[aio.Run], Awaitable[object]] | Callable[[], Awaitable[object]]"
)


def once_per(
    period: str | datetime.timedelta,
    *,
    key: str | None = None,
    time_zone: str | datetime.tzinfo | None = None,
    timeout: float | None = None,
    cancel: bool = True,
    control_socket: str = "",
) -> Callable[[_Work], Job[_Work, Coroutine[Any, Any, bool]]]:
    """tenure.once_per() for a coroutine function. A call is tenure.aio.once()."""
    schedule = Schedule(period, key, time_zone, timeout, control_socket)

    def decorate(work: _Work) -> Job[_Work, Coroutine[Any, Any, bool]]:
        aio._check_coroutine_function(work)
        perform: Callable[[aio.Run], Awaitable[object]] = taking_run(work)
        job_key = schedule.key_of(work)

        async def job() -> bool:
            return await aio.once(
                schedule.tick(), perform, key=job_key, timeout=schedule.timeout, cancel=cancel,
                control_socket=control_socket,
            )  # fmt: skip

        return named_after(work, job)

    return decorate
