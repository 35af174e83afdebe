"""What once_per() checks and derives when a job is declared, for threads and asyncio."""

import datetime
import functools
import inspect
import os
import time
from collections.abc import Callable
from typing import Any, Protocol, TypeVar

from . import _check_seconds, _check_type, _log
from ._grant import Request
from ._grant_kinds import _check_key, run_request
from ._ticks import UNITS, parse_period, parse_zone, tick_id

SHORTEST_TIMEOUT = 60  # seconds, by default
# Seconds by which the replicas' calls for one firing may differ: half the period, within these.
LEAST_SPREAD, MOST_SPREAD = 5, 60

_Work = TypeVar("_Work", covariant=True)
_Result = TypeVar("_Result", covariant=True)


class Job(Protocol[_Work, _Result]):
    """A function that once_per() has decorated."""

    __name__: str

    @property
    def work(self) -> _Work:
        """The undecorated function, for unit tests."""

    def __call__(self) -> _Result: ...


class Schedule:
    """The arguments of once_per()."""

    def __init__(
        self,
        period: str | datetime.timedelta,
        key: str,
        time_zone: str | datetime.tzinfo | None,
        timeout: float | None,
        lapse: bool,
        control_socket: str,
    ) -> None:
        self._period = parse_period(period)
        if time_zone is None and self._period > UNITS["h"]:
            raise TypeError(
                "once_per() needs the scheduler's time_zone for a period above one hour. For a job "
                'that has run without one, "UTC" keeps its ticks, and another zone needs a new key'
            )
        self._zone = parse_zone("UTC" if time_zone is None else time_zone)
        _check_key(key)
        self._key = key
        self._timeout = max(self._period, SHORTEST_TIMEOUT) if timeout is None else timeout
        _check_seconds("timeout", self._timeout)
        _check_type("lapse", lapse, bool, "True or False")
        _check_type("control_socket", control_socket or "", (str, os.PathLike), "a path")
        self._lapse = lapse
        self._control_socket = control_socket
        self._warned = ""  # the last tick that was found used up

    def request(self, work: Callable[..., object]) -> Request:
        """For the current tick."""
        tick = tick_id(self._period, self._zone, time.time_ns() // 1_000_000)
        is_name = self._key == getattr(work, "__name__", None)  # which has no variable part
        return run_request(
            tick, self._key, "", self._timeout, self._lapse, self._control_socket, is_name
        )

    def warn_if_used_up(self, skipped: Request) -> None:
        key, tick = skipped.run_key, skipped.run_id
        spread = min(max(self._period / 2, LEAST_SPREAD), MOST_SPREAD)
        if skipped.done_before > spread and self._warned != tick:
            self._warned = tick
            _log.warning(
                "Skipped the job %r for %s, whose run ended %.0f s before this call: "
                "a late, manual or second call in the period used up this tick",
                key, tick, skipped.done_before,
            )  # fmt: skip


def _parameters(work: Callable[..., object]) -> list[inspect.Parameter]:
    """Of the wrapped function, if a decorator only passes its arguments on."""
    own = list(inspect.signature(work, follow_wrapped=False).parameters.values())
    if any(one.kind is one.VAR_POSITIONAL for one in own):
        return list(inspect.signature(work).parameters.values())
    return own


def taking_run(work: Callable[..., Any]) -> Callable[[object], Any]:
    """The work as once() calls it. Raises TypeError if it needs more than the run."""
    try:
        parameters = _parameters(work)
    except ValueError:  # some built-in functions have no signature
        return work
    first = parameters[0] if parameters else None
    if first and first.name in ("self", "cls"):
        raise TypeError("once_per() cannot decorate a method: decorate a function that calls it")
    # An optional parameter such as dry_run=False keeps its default.
    takes_run = (
        first is not None
        and first.kind not in (first.KEYWORD_ONLY, first.VAR_KEYWORD)
        and (first.default is first.empty or first.name == "run")
    )
    needed = [
        one.name for one in parameters[takes_run:]
        if one.default is one.empty and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)
    ]  # fmt: skip
    if needed:
        raise TypeError(
            f"the work gets only the run, but also needs {', '.join(needed)}. Arguments are not "
            "part of the key, so bind them with functools.partial and give each job its own key"
        )
    return work if takes_run else lambda _: work()


def named_after(work: Callable[..., object], job: Any) -> Any:
    """Schedulers and pickle find a job by its name. They also check the arguments of a call
    against __wrapped__, so the work is in another attribute."""
    functools.update_wrapper(job, work, ("__module__", "__name__", "__qualname__", "__doc__"), ())
    del job.__wrapped__
    job.work = work
    return job
