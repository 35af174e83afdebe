"""tenure.once() for threads."""

import mmap
import threading
from collections.abc import Callable

from . import _LEFT, _STOPPED, _TOO_LATE, _UNCONFIRMED, _check_ran, _is_failure
from ._grant import FAILED, Grant, Request
from ._grant_kinds import check_recorded, log_skipped, unfinished
from ._granted_term import acquire
from ._patient_term import PatientTerm


class _Ended(threading.Event):
    """Tells the parent when a forked child's work sees that the term has ended only in the child.
    A child that never looks cannot have stopped early, so it must not fail the run."""

    def __init__(self) -> None:
        super().__init__()
        self.seen_in_child = mmap.mmap(-1, 1)  # shared with forked children
        self.is_lost_in_child = False
        self.follower = 0  # the client's own thread in a child

    def is_set(self) -> bool:
        return self._note(super().is_set())

    def wait(self, timeout: float | None = None) -> bool:
        return self._note(super().wait(timeout))

    def _note(self, is_set: bool) -> bool:
        if is_set and self.is_lost_in_child and threading.get_ident() != self.follower:
            self.seen_in_child[0] = 1
        return is_set


class Run(PatientTerm):
    """The term of a run."""

    _event_type = _Ended
    ended: _Ended

    def __init__(self, grant: Grant, request: Request, stop: threading.Event | None) -> None:
        self.id = request.run_id
        self.key = request.run_key  # None under a lease
        self._name = request.subject
        self._is_complete = False
        super().__init__(grant, stop)

    def complete(self) -> None:
        """Declares that the work is done, so that its return is recorded even though it was told
        to stop, and so is sys.exit(0). Any other exception still fails the run. After a loss, it is
        recorded only if nobody else has had its key or lease."""
        self._is_complete = True

    def _subject(self) -> str:
        return self._name

    def _end(self, why: str) -> None:
        if self._grant.is_inherited() and why not in (_LEFT, _STOPPED):
            self.ended.is_lost_in_child = True
        super()._end(_UNCONFIRMED if why == _TOO_LATE else why)

    def _follow_creator(self, is_parent: bool) -> None:
        self.ended.follower = threading.get_ident()
        try:
            super()._follow_creator(is_parent)
        finally:
            self.ended.follower = 0  # a later thread can get the same id

    def _why_unfinished(self) -> str:
        """Why the work may have returned early; "" if nothing told it to."""
        if self._stop and self._stop.is_set():
            return _STOPPED
        if not self._why and self.ended.seen_in_child[0]:
            return "the term ended in a forked child, which could not confirm the run"
        return self._why


def run(request: Request, work: Callable[[Run], object], stop: threading.Event | None) -> bool:
    if not (grant := acquire(request, stop)):
        log_skipped(request)
        return False
    term = Run(grant, request, stop)
    try:
        _check_ran(work(term))
        if (why := term._why_unfinished()) and not term._is_complete:
            raise unfinished(why)
    except BaseException as error:
        exited_well = isinstance(error, SystemExit) and not _is_failure(error)
        if exited_well and term._is_complete:
            check_recorded(term._unlock(0))
        else:
            term._unlock(FAILED)
        raise
    check_recorded(term._unlock(0))
    return True
