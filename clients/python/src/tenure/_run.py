"""tenure.once() for threads."""

import threading
from collections.abc import Callable

from . import _STOPPED, NotHeld, _check_ran
from ._grant import FAILED, Grant, Request
from ._grant_kinds import check_recorded
from ._granted_term import GrantedTerm, acquire


class Run(GrantedTerm):
    """The term of a run."""

    def __init__(self, grant: Grant, subject: str, stop: threading.Event | None) -> None:
        self._name = subject
        self._is_complete = False
        super().__init__(grant, stop)

    def complete(self) -> None:
        """Declares that the work is done, so that its return is recorded even though it was told
        to stop. An exception still fails the run, and a run that was lost is not recorded."""
        self._is_complete = True

    def _subject(self) -> str:
        return self._name


def run(request: Request, work: Callable[[Run], object], stop: threading.Event | None) -> bool:
    if not (grant := acquire(request, stop)):
        return False
    term = Run(grant, request.subject, stop)
    try:
        _check_ran(work(term))
        why = _STOPPED if stop and stop.is_set() else term._why
        if why and not term._is_complete:
            raise NotHeld(why)
    except BaseException:
        term._unlock(FAILED)
        raise
    check_recorded(term._unlock(0))
    return True
