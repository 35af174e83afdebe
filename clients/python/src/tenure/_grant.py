"""The protocol of grants, for every kind: acquire, follow and unlock.

A grant is something that one caller holds through the sidecar. This module builds the
requests and judges the responses; _granted_term and _aio_grant send them. A new kind of
grant is a subclass of Request.
"""

import contextlib
import dataclasses
import json
import math
import os
import re
import socket
from typing import Any

from . import (
    _DRAINING,
    _LENGTH,
    _NO_ANSWER,
    ANSWER_WITHIN,
    LARGEST_ANSWER,
    NEXT_LOG,
    REOPEN_AFTER,
    Claim,
    NotHeld,
    SetupError,
    _FakeAddress,
    _log_wait,
    _message,
    _now,
    _read,
    _reason,
    _Registry,
    _Reminder,
    _socket_for,
    _Source,
)

# Requests at once for a process's locks, or for its shards. So 1,000 locks fit into 1,024 file
# descriptors, and 1,000 shards that stop together do not make each other's queries time out.
MOST_QUERIES = 8
LONGEST_WAIT = 3600.0  # seconds in one request, unless the wait has no limit
LONGEST_POLL = 2.0  # seconds
MIN_POLL_INTERVAL = 0.02  # seconds
RECORDED_WITHIN = 31.0  # seconds; the sidecar responds after 30
MOST_BROKEN_REPORTS = 3
FAILED = 1  # the code of a run that failed, or of a lock whose block never began

_ID = re.compile(r"[a-z0-9-]{1,64}")


@dataclasses.dataclass(frozen=True)
class Response:
    """A response, or with status 0 the error that prevented one."""

    status: int = 0
    body: bytes = b""
    error: Exception | None = None

    def field(self, name: str) -> Any:
        """None if the body has no such field."""
        try:
            return json.loads(self.body)[name]
        except (ValueError, TypeError, KeyError, RecursionError):
            return None

    def why(self, address: str) -> str:
        if isinstance(self.error, TimeoutError):
            return _NO_ANSWER
        if self.error:
            return f"no sidecar answers at {address}: {self.error}"
        if (reason := self.field("reason")) in ("standby", "uncertain"):
            return f"{reason}{_reason(self.body)}".replace(f"{reason}: {reason}", reason, 1)
        return f"the sidecar answered {self.status}{_reason(self.body)}"


def is_complete(received: bytes | bytearray, largest: int) -> bool:
    """Whether to stop reading. A bound connection stays open after its response."""
    head, separator, body = received.partition(b"\r\n\r\n")
    length = _LENGTH.search(head)
    if separator and (not length or len(body) >= int(length[1])):
        return True
    return len(received) > largest


def unlock_message(query: str) -> tuple[bytes, float]:
    """The sidecar waits up to a second for the deletion of the record."""
    return _message("POST", f"/v1/unlock{query}"), _now() + 2 * ANSWER_WITHIN


def _is_switched_on(variable: str) -> bool:
    """Accepts the same values as the sidecar."""
    value = os.environ.get(variable, "")
    if value in ("true", "True", "TRUE", "1"):
        return True
    if value in ("false", "False", "FALSE", "0", ""):
        return False
    raise SetupError(f"{variable} is {value!r}: set it to true or false")


class Grant(_Source):
    """A connection that requests a grant and then holds it. Closing it unlocks."""

    _path = "/v1/grant"
    subject = "lease"  # in messages
    poll_path = _path
    longest_poll = LONGEST_POLL
    most_polls = 64  # with more grants of its kind, none keeps a second connection open
    largest_response = LARGEST_ANSWER
    _broken_reports = 0
    ends_on_drain = True

    def __init__(self, address: str) -> None:
        self._address = address
        self._query = ""  # until it is granted
        self._creator = os.getpid()
        self.kept_by_children = _is_switched_on("TENURE_FORK_KEEPS_GRANT")
        self.group = ""  # unless it is a lease's
        self.claim = Claim()  # of the response that granted it
        self.connection = _socket_for(address)
        self.received = bytearray()  # on the connection; it outlasts a cancelled request
        self.asked_at = 0.0  # when a thread last got as far as sending a request
        self.pause_after_end = REOPEN_AFTER  # seconds between queries
        self.siblings = _open_grants.setdefault((address, type(self)), set())
        self.siblings.add(self)

    def accept(self, response: Response, asked: float) -> bool:
        """Whether the response to the request on this connection grants anything."""
        name = response.field("grant") if response.status == 200 else None
        if not isinstance(name, str) or not _ID.fullmatch(name):
            return False
        self._query = f"?grant={name}"
        self.group = response.field("group") or ""
        if key := response.field("key"):
            self._fence_name = self.group, key
        self.claim = self._parse_claim(response.status, response.body, asked)
        self.connection.setblocking(False)
        return True

    def expires_soon(self) -> bool:
        """Whether its first response leaves too little time for a query, as after a stall."""
        return self.claim.seconds_left() < ANSWER_WITHIN

    def hang_up(self) -> None:
        """Withdraws the request. A response that is on its way can still be read."""
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_WR)

    def withdrawal(self) -> tuple[bytes, float] | None:
        """The request that gives back a grant whose work never began, if closing does not."""
        return None

    def _parse_claim(self, status: int, document: bytes, asked: float) -> Claim:
        response = Response(status, document)
        if status == 409:
            return Claim(why=f"the {self.subject} was lost", status=status)
        if status == 200 and self.ends_on_drain and response.field("draining") is True:
            return Claim(why=_DRAINING, status=status)
        if type(waited := response.field("waitedMs")) is int and waited > 0:
            asked += min(waited, (_now() - asked) * 1000) / 1000
        return _read(status, document, asked, "holder")

    def _unreachable(self, error: Exception) -> Claim:
        if not self.is_inherited() and self.is_disconnected():
            return Claim(why="the sidecar has ended", status=503)
        return super()._unreachable(error)

    def claim_of(self, response: Response, asked: float) -> Claim:
        if response.error:
            return self._unreachable(response.error)
        return self._parse_claim(response.status, response.body, asked)

    def pause(self, seconds_left: float) -> float:
        """Seconds until its next query. 0 keeps a query open, which reports a loss at once."""
        pause = seconds_left / 3 if len(self.siblings) > self.most_polls else 0.0
        if isinstance(self._address, _FakeAddress):  # its responses last an hour
            pause = min(pause, self.longest_poll)
        self.pause_after_end = max(self.pause_after_end, pause)  # an ended grant must not add load
        return pause

    def poll_wait(self, known: Claim) -> float:
        return min(self.longest_poll, known.seconds_left() / 2)

    def poll_message(self, known: Claim) -> tuple[bytes, float]:
        """A query that waits for a change, and the deadline for its response."""
        wait = self.poll_wait(known)
        target = f"{self.poll_path}{self._query}&wait={int(wait * 1000)}ms"
        return _message("GET", target), min(_now() + wait + ANSWER_WITHIN, known._until)

    def unlock_message(self, code: int | None) -> tuple[bytes, float]:
        """The unlock, with the outcome if it is a run, and the deadline for its response."""
        if code is None:
            return unlock_message(self._query)
        seconds = ANSWER_WITHIN if code else RECORDED_WITHIN
        return _message("POST", f"/v1/unlock{self._query}&code={code}"), _now() + seconds

    def repeats_unlock(self, code: int | None, response: Response) -> bool:
        """A success is reported again while it is being recorded, or if the connection broke."""
        if code == 0 and not response.status and not isinstance(response.error, TimeoutError):
            self._broken_reports += 1
            return self._broken_reports < MOST_BROKEN_REPORTS
        return bool(response.field("recording"))

    def is_disconnected(self) -> bool:
        try:
            return not self.connection.recv(1, socket.MSG_PEEK | socket.MSG_DONTWAIT)
        except BlockingIOError:
            return False
        except OSError:
            return True

    def is_inherited(self) -> bool:
        return os.getpid() != self._creator

    def close(self) -> None:
        """Unlocks, even if a child has a copy of the connection; but never in the child."""
        if not self.is_inherited():
            with contextlib.suppress(OSError):
                self.connection.shutdown(socket.SHUT_RDWR)
        self.connection.close()
        self.siblings.discard(self)


class _Logged:
    """When the wait for a subject was last logged, by any caller of this process."""

    at = -math.inf


class Request:
    """One caller's attempts to get a grant from `target` at the socket `address`."""

    grant_type = Grant
    verdict_within = 0.0  # seconds that the sidecar may take, however short the wait
    has_hold = False  # the key stays busy after the connection is closed
    needs_query = False  # before the work begins
    lapse = "yes"  # the header Tenure-Lapse
    subject = "the lease"  # in messages
    more_headers = ""
    run_id = ""
    run_key: str | None = None
    done_before = 0.0  # seconds from the end of a run that is done to the start of this call
    inspection = ""  # a target whose response shows what the request is waiting for

    def __init__(self, address: str, target: str, timeout: float) -> None:
        self.address = address
        self._target = target + ("&" if "?" in target else "?")
        self._timeout = timeout
        self._began = self._attempted = _now()
        self._deadline = self._began + timeout
        self._reminder = _Reminder()
        self._logged = _logged.get((address, target), _Logged)

    def is_final(self, response: Response) -> bool:
        """Whether this refusal ends the wait without a grant. It may raise instead."""
        raise NotImplementedError

    def obstacle(self, inspected: Response) -> str:
        """What a 200 response to `inspection` says about this wait."""
        raise NotImplementedError

    def remedy(self, refusal: Response) -> str:
        """What to do about a timeout."""
        return "`tenure status` has the details"

    def _wait_until(self) -> float:
        return self._deadline

    def message(self) -> tuple[bytes, float]:
        """The next attempt, and the deadline for its response."""
        self._attempted = _now()
        if (until := self._wait_until()) == math.inf:
            wait, deadline = "forever", math.inf
        else:
            seconds = max(0.0, min(until - _now(), LONGEST_WAIT))
            wait = f"{math.ceil(seconds * 1000)}ms"
            deadline = _now() + max(seconds, self.verdict_within) + ANSWER_WITHIN
        target = f"{self._target}wait={wait}&bind=true"
        headers = f"Tenure-Lapse: {self.lapse}\r\n{self.more_headers}"
        return _message("POST", target, headers), deadline

    def inspect_at(self) -> float:
        """When to find out why an attempt is still open. Ending the attempt to read the
        cause in its refusal would lose its place in the queue. A new attempt may yet be
        refused at once, with a better cause."""
        if not self.inspection:
            return math.inf
        return max(self._reminder.due, self._attempted + ANSWER_WITHIN)

    def take_log(self) -> bool:
        """Whether to log the wait. Of many callers with the same request, one does."""
        if not self._reminder.take() or _now() < self._logged.at + NEXT_LOG - ANSWER_WITHIN:
            return False
        self._logged.at = _now()
        return True

    def inspection_message(self) -> tuple[bytes, float]:
        return _message("GET", self.inspection), _now() + ANSWER_WITHIN

    def log_inspected(self, inspected: Response) -> None:
        why = self.obstacle(inspected) if inspected.status == 200 else inspected.why(self.address)
        _log_wait(self.subject, self._reminder.began, why)

    def _has_time(self, refusal: Response) -> bool:
        """A try lasts until the sidecar has proved a silent owner dead."""
        return _now() < self._deadline or (
            self._timeout <= 0 and refusal.status == 503 and refusal.field("proofMs") is not None
        )

    def retry_after(self, refusal: Response, why: str = "") -> float:
        """Seconds until the next attempt. Raises NotHeld if the time is up."""
        why = why or refusal.why(self.address)
        if not self._has_time(refusal):
            remedy = f"; {self.remedy(refusal)}" if refusal.status == 409 else ""
            raise NotHeld(f"not held within {self._timeout:g} s: {why}{remedy}")
        if self.take_log():
            _log_wait(self.subject, self._reminder.began, why)
        left = self._deadline - _now()
        return min(left, REOPEN_AFTER) if left > 0 else REOPEN_AFTER


_open_grants: dict[tuple[str, type], set[Grant]] = {}  # by address and kind, waiting or granted
_logged = _Registry[_Logged]()


def _after_fork() -> None:
    """With a copy of a connection, a child would hide its parent's death from the sidecar."""
    for grants in _open_grants.values():
        for grant in list(grants):
            if not (grant.kept_by_children and grant._query):
                grant.close()
    _open_grants.clear()
    _logged.reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
