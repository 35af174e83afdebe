"""tenure.lock() for threads."""

import contextlib
import threading
from collections.abc import Iterator

from . import Claim, NotHeld, Term, _continued, _sleep
from ._grant_kinds import LockGrant, LockRequest
from ._granted_term import GrantedTerm, acquire, send
from ._turns import turns_for


class Lock(GrantedTerm):
    """A lock that this caller holds. It is a term of its own, without a lease."""

    _grant: LockGrant

    def __init__(self, grant: LockGrant, key: str, stop: threading.Event | None) -> None:
        self.key = key
        super().__init__(grant, stop)

    def _poll(self) -> Claim:
        grant = self._grant
        if not (pause := grant.pause(self._claim.seconds_left())):
            return super()._poll()
        if _sleep(pause, self._stop) if self._stop else self.ended.wait(pause):
            return Claim()
        with turns_for(grant._address, "locks").take(self._claim.seconds_left()) as admitted:
            return grant._ask(limit=self._claim._until) if admitted else Claim()

    def _confirm(self) -> None:
        """Raises NotHeld unless the lock has lasted until now. `stop` is no loss."""
        if self._grant.is_inherited():
            return
        why = "" if self._why == "this term was stopped" else self._why
        if why := why or _continued(self._claim, self._grant._ask())[1]:
            raise NotHeld(f"the lock ended during the block: {why}")

    def _leave(self) -> None:
        """Waits for the unlock, so that the next try finds the lock free."""
        with contextlib.closing(self._grant):
            Term._leave(self)
            if not self._grant.is_inherited():
                send(self._grant, *self._grant.unlock_message(None))


@contextlib.contextmanager
def lock(
    key: str,
    timeout: float | None = None,
    hold_at_least: float = 0,
    *,
    stop: threading.Event | None = None,
    control_socket: str = "",
) -> Iterator[Lock]:
    """Holds `key` against all other pods, processes and threads of the group, until the block
    is left and `hold_at_least` seconds have passed. It is not reentrant.

    Waits for `timeout` seconds: 0 tries once, and None has no limit. Then it raises Busy if
    another caller has the lock, or NotHeld if the sidecar could not find out. Setting `stop`
    ends the wait with NotHeld, or sets `ended`. Raises ValueError for a bad argument, a pod
    without a group, control socket or permission, or a sidecar that is too old.

    Leaving the block without an exception raises NotHeld if the lock was lost meanwhile."""
    grant = acquire(LockRequest(key, timeout, hold_at_least, control_socket), stop)
    assert isinstance(grant, LockGrant)
    locked = Lock(grant, key, stop)
    try:
        yield locked
        locked._confirm()
    finally:
        locked._leave()
