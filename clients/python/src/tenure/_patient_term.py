"""The term of a run or a lock, for threads."""

import threading

from . import ANSWER_WITHIN, STALLED, Claim, _now
from ._grant import MIN_POLL_INTERVAL, Grant
from ._granted_term import GrantedTerm, send
from ._turns import turns_for

MOST_TIMEOUTS = 3  # in a row, so that constant stalls do not hide a silent sidecar


class PatientTerm(GrantedTerm):
    """It outlasts a stall of this process, as its grant does."""

    def __init__(self, grant: Grant, stop: threading.Event | None) -> None:
        self._due = _now()  # when the follower's wait ends; waking late is a stall
        self._grace_until = 0.0
        self._timeouts = 0
        super().__init__(grant, stop)

    def _wake(self) -> float:
        """Returns the time. After a stall, the sidecar gets a second to confirm the grant."""
        now = _now()
        if now > self._due + STALLED and self._timeouts < MOST_TIMEOUTS:
            self._grace_until = now + ANSWER_WITHIN
        return now

    def _renew(self) -> None:
        grant, asked, until = self._grant, self._wake(), self._claim._until
        if (end := self._grace_until) > max(asked, until):
            wait, claim = 0.0, Claim()
            with turns_for(grant._address, "locks").take(end - asked) as admitted:
                if admitted:
                    response = send(grant, grant._message(grant._path), None, self._stop)
                    self._timeouts += isinstance(response.error, TimeoutError)
                    claim = grant.claim_of(response, asked)
        else:
            send_by = asked + grant.pause(self._claim.seconds_left()) + STALLED
            wait, claim = grant.poll_wait(self._claim), self._poll()
            end = asked if grant.asked_at > send_by else until  # a late query is a stall too
        if claim._generation:
            self._timeouts = 0
        self._due = asked + wait if claim._generation else end
        now = self._wake()
        self._due = now + MIN_POLL_INTERVAL
        self._hear(claim, expires=now >= max(until, claim._until, self._grace_until))
