"""tenure.lock() for threads."""

import contextlib
import threading
from collections.abc import Iterator

from . import _STOPPED, NotHeld, Term, _Block, _check_stop, _continued
from ._grant_kinds import LockGrant, LockRequest, check_lock
from ._granted_term import acquire, send
from ._patient_term import PatientTerm


class Lock(PatientTerm):
    """A lock that this caller holds. It is a term of its own, without a lease."""

    _grant: LockGrant

    def __init__(self, grant: LockGrant, key: str, stop: threading.Event | None) -> None:
        self.key = key
        super().__init__(grant, stop)

    def _subject(self) -> str:
        return f"the lock {self.key!r}"

    def _confirm(self) -> None:
        """Raises NotHeld unless the lock has lasted until now. `stop` is no loss."""
        if self._grant.is_inherited():
            return
        why = "" if self._why == _STOPPED else self._why
        if why := why or _continued(self._claim, self._grant._ask())[1]:
            with self._lock:
                self._end(why)
            raise NotHeld(f"the lock ended during the block: {why}")

    def _leave(self) -> None:
        """Waits for the unlock, so that the next try finds the lock free."""
        with contextlib.closing(self._grant):
            Term._leave(self)
            if not self._grant.is_inherited():
                send(self._grant, *self._grant.unlock_message(None))


def lock(
    key: str,
    timeout: float | None = None,
    hold_at_least: float = 0,
    *,
    stop: threading.Event | None = None,
    control_socket: str = "",
) -> _Block[Lock]:
    """Holds `key` against all other pods, processes and threads of the group, until the block
    is left and `hold_at_least` seconds have passed. It is not reentrant.

    Waits for `timeout` seconds: 0 tries once, and None has no limit. Then it raises Busy if
    another caller has the lock, or NotHeld if the sidecar could not find out. Setting `stop`
    ends the wait with NotHeld, or sets `ended`. Raises SetupError for a pod without a group,
    control socket or permission.

    Leaving the block without an exception raises NotHeld if the lock was lost meanwhile."""
    check_lock(key, timeout, hold_at_least)
    _check_stop(stop)
    return _Block(lambda: _hold(key, timeout, hold_at_least, stop, control_socket))


@contextlib.contextmanager
def _hold(
    key: str,
    timeout: float | None,
    hold_at_least: float,
    stop: threading.Event | None,
    control_socket: str,
) -> Iterator[Lock]:
    grant = acquire(LockRequest(key, timeout, hold_at_least, control_socket), stop)
    assert isinstance(grant, LockGrant)
    locked = Lock(grant, key, stop)
    try:
        yield locked
        locked._confirm()
    finally:
        locked._leave()
