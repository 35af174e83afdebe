"""The protocol of schedule(), for threads and asyncio. The sidecar makes every decision."""

import contextlib
import dataclasses
import datetime
import math
import os
import traceback
import urllib.parse
from collections.abc import Iterator
from typing import Any, Literal

from . import (
    ANSWER_WITHIN,
    FIRST_LOG,
    LARGEST_ANSWER,
    NotHeld,
    SetupError,
    _check_seconds,
    _check_type,
    _is_failure,
    _log,
    _message,
    _now,
    _parse,
    _raise_if_from_signal,
    _Reminder,
)
from ._fence import STALE, sqlstate
from ._grant import FAILED, Response, _is_switched_on, unlock_message
from ._grant_kinds import Busy, LockGrant, _check_key, _ControlRequest, check_recorded

INTERRUPTED = 143  # the code of a command that SIGTERM has ended
ASK_AGAIN_AFTER = 1.0  # seconds

Duration = str | float | datetime.timedelta
Status = Literal["succeeded", "failed", "interrupted"]

_scheduled: list[tuple[int, str, str | None]] = []  # the process, socket and key of each loop


@dataclasses.dataclass(frozen=True)
class Outcome:
    """How an attempt has ended."""

    status: Status
    error: BaseException | None = None  # what the work raised
    text: str = ""  # for the log; the sidecar gets only the type of `error`

    @property
    def code(self) -> int:
        return {"succeeded": 0, "failed": FAILED, "interrupted": INTERRUPTED}[self.status]


def _is_from_signal(error: BaseException) -> bool:
    try:
        _raise_if_from_signal(error)
    except BaseException:
        return True
    # A handler that has been replaced meanwhile still has its caller's frame as an argument.
    for frame, _ in traceback.walk_tb(error.__traceback__):
        for value in frame.f_locals.values():
            values = value if type(value) is tuple else (value,)
            if frame.f_back and any(one is frame.f_back for one in values):
                return True
    return False


def ends_program(error: BaseException | None) -> bool:
    """Whether the loop must pass this on. The work's own sys.exit() ends only its attempt."""
    if isinstance(error, SystemExit):
        return _is_from_signal(error)
    return isinstance(error, KeyboardInterrupt | GeneratorExit)


def _is_from_loss(error: BaseException) -> bool:
    """Whether a NotHeld has caused it. A busy key and the fence's refusal need not pass."""
    pending: list[BaseException | None] = [error]
    seen = set()
    while pending:
        if (each := pending.pop()) is None or id(each) in seen:
            continue
        seen.add(id(each))
        if not isinstance(each, NotHeld):
            pending += each.__cause__, each.__context__
            if isinstance(each, BaseExceptionGroup):
                pending += each.exceptions
        elif not isinstance(each, Busy) and sqlstate(each.__cause__) != STALE:
            return True
    return False


def judge(error: BaseException | None, why: str, is_complete: bool) -> Outcome:
    """`why` is the reason for which the work was told to stop, or ""."""
    if isinstance(error, SystemExit) and not _is_failure(error) and not ends_program(error):
        error = None  # a command-line function returns this way
    if (is_complete and (error is None or ends_program(error))) or (error is None and not why):
        return Outcome("succeeded", error)
    if error is None:
        return Outcome("interrupted", None, f"{why}; the work did not call complete()")
    text = "".join(traceback.format_exception_only(error)).strip()
    is_interrupted = why or ends_program(error) or _is_from_loss(error)
    return Outcome("interrupted" if is_interrupted else "failed", error, text)


def _parse_time(text: Any) -> datetime.datetime:
    parsed = datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S%z")
    return parsed.astimezone(datetime.timezone.utc)


class JobGrant(LockGrant):
    """One attempt at a firing."""

    run_id: str
    scheduled_time: datetime.datetime
    last_success: datetime.datetime | None
    attempt: int
    error: BaseException | None = None  # of the work; its text may have secrets

    def accept(self, response: Response, asked: float) -> bool:
        try:
            self.run_id, last = response.field("scheduledTime"), response.field("lastSuccess")
            self.scheduled_time = _parse_time(self.run_id)
            self.last_success = _parse_time(last) if last else None
            self.attempt = int(response.field("attempt"))
        except (TypeError, ValueError):
            return False
        return super().accept(response, asked)

    def withdrawal(self) -> tuple[bytes, float] | None:
        with contextlib.suppress(OSError):  # the response may have come just now
            self.connection.setblocking(False)
            self.received += self.connection.recv(LARGEST_ANSWER)
        with contextlib.suppress(ValueError):
            if self.accept(Response(*_parse(bytes(self.received))), _now()):
                return unlock_message(f"{self._query}&withdraw=1")
        return None

    def unlock_message(self, code: int | None) -> tuple[bytes, float]:
        if not code:
            return super().unlock_message(code)
        kind = "" if self.error is None else type(self.error).__name__
        target = f"/v1/unlock{self._query}&code={code}&error={urllib.parse.quote(kind, safe='')}"
        return _message("POST", target), _now() + 2 * ANSWER_WITHIN


def _duration(name: str, value: Duration | None) -> str | None:
    if value is None or isinstance(value, str):
        return value
    seconds = value.total_seconds() if isinstance(value, datetime.timedelta) else value
    _check_seconds(name, seconds)
    return "none" if seconds == math.inf else f"{round(seconds * 1000)}ms"


def _count(name: str, value: int | None) -> str | None:
    _check_type(name, value, int | None, "an int")
    return None if value is None else str(value)


class JobRequest(_ControlRequest):
    """The arguments of schedule(). It serves the whole loop, and ends with a grant or raises."""

    grant_type = JobGrant
    needs_query = True  # until then it may lapse

    def __init__(
        self,
        key: str,
        expression: str,
        *,
        time_zone: str | datetime.tzinfo | None,
        start_deadline: Duration | None,
        retries: int | None,
        resumes: int | None,
        retry_pause: Duration | None,
        max_runtime: Duration | None,
        overdue_after: Duration | None,
        lapse: bool,
        control_socket: str,
    ) -> None:
        _check_key(key)
        _check_type("the schedule", expression, str)
        _check_type("time_zone", time_zone, str | datetime.tzinfo | None, "a name or a ZoneInfo")
        _check_type("lapse", lapse, bool, "True or False")
        fields = {
            "key": key,
            "schedule": expression,
            "timeZone": None if time_zone is None else str(time_zone),
            "startDeadline": _duration("start_deadline", start_deadline),
            "retries": _count("retries", retries),
            "resumes": _count("resumes", resumes),
            "retryPause": _duration("retry_pause", retry_pause),
            "maxRuntime": _duration("max_runtime", max_runtime),
            "overdueAfter": _duration("overdue_after", overdue_after),
        }
        self.is_disabled = _is_switched_on("TENURE_DISABLED")
        given = {name: value for name, value in fields.items() if value is not None}
        super().__init__("/v1/schedule", given, None, "-" if self.is_disabled else control_socket)
        self.run_key = key
        self.subject = f"the job {key!r}"
        self.lapse = "yes" if lapse else "unconfirmed"
        self._reminder = _Reminder(first=0)
        self._has_connected = False

    def message(self) -> tuple[bytes, float]:
        headers = f"Tenure-Lapse: {self.lapse}\r\n"
        return _message("POST", f"{self._target}bind=true", headers), math.inf

    def is_final(self, response: Response) -> bool:
        # A ValueError is a connection that ended without a response.
        self._has_connected |= isinstance(response.error, ValueError | ConnectionResetError | None)
        try:
            super().is_final(response)
        except SetupError as error:  # nobody may be waiting for this thread or task
            _log.error("Tenure cannot schedule %s: %s", self.subject, error)
            raise
        return False

    def _check_absence(self, error: Exception) -> None:
        """The sidecar may take any time to start, and one that was there will be restarted."""
        if not self._has_connected:
            self._check_reachable(error)

    def retry_after(self, refusal: Response, why: str = "") -> float:
        if self._reminder.take():
            why = why or refusal.why(self.address)
            _log.warning("Tenure cannot schedule %s now, and keeps trying: %s", self.subject, why)
        return ASK_AGAIN_AFTER

    def log_disabled(self) -> None:
        _log.warning(
            "TENURE_DISABLED is set, so %s will never run in this process: "
            "to run it, unset the variable and start a sidecar", self.subject,
        )  # fmt: skip

    @contextlib.contextmanager
    def registered(self) -> Iterator[None]:
        """Warns of a second loop for the key, which the sidecar would take for a replica."""
        entry = os.getpid(), self.address, self.run_key
        _scheduled.append(entry)
        try:
            if _scheduled.count(entry) > 1:
                _log.warning(
                    "This process already schedules %s, and each firing calls only one of the "
                    "functions: give each job its own key", self.subject,
                )  # fmt: skip
            yield
        finally:
            _scheduled.remove(entry)

    def begin(self, grant: JobGrant) -> None:
        self._has_connected = True
        self.run_id = grant.run_id

    def _name(self, grant: JobGrant) -> str:
        return f"Attempt {grant.attempt} of {self.subject} for {grant.run_id}"

    def log_hung(self, grant: JobGrant) -> None:
        advice = "it keeps the key; to free the key of a hung job, set max_runtime and lapse=True"
        if self.lapse == "yes":
            advice = "this process cannot run the job until it returns"
        _log.warning(
            "%s has not returned %.0f s after it was told to stop: %s",
            self._name(grant), FIRST_LOG, advice,
        )  # fmt: skip

    def log_outcome(self, grant: JobGrant, outcome: Outcome) -> None:
        if outcome.status == "failed":
            _log.error("%s failed: %s", self._name(grant), outcome.text, exc_info=outcome.error)
        elif outcome.status == "interrupted":
            _log.warning("%s did not complete: %s", self._name(grant), outcome.text)

    def log_record(self, grant: JobGrant, response: Response) -> None:
        """For the response to the report of a success."""
        try:
            check_recorded(response)
        except NotHeld as why:
            _log.warning("%s succeeded, but %s", self._name(grant), why)
