"""The SQL of a fenced transaction, and what its errors mean.

It talks to no database: _fenced and _aio_fenced do."""

import enum
from typing import Protocol

from . import NotHeld, SetupError, _log

# Beginning a term can take seconds. With a snapshot, it would fail if a concurrent call was first.
BEFORE_BEGIN = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "SET LOCAL statement_timeout = 0"
# Has a row only in a transaction that has passed the fence. It precedes COMMIT, which silently
# rolls back an aborted transaction, and has an unknown outcome in a terminated session.
IS_INTACT = "SELECT 1 AS intact WHERE current_setting('tenure.term', true) <> ''"
# Under a fake, a savepoint stands for both the pass and that check: the same mistakes end it.
SAVEPOINT = "SAVEPOINT tenure"
RELEASE, UNDO = f"RELEASE {SAVEPOINT}", f"ROLLBACK TO {SAVEPOINT}"
ENDED_EARLY = (
    "the block of fenced() ended its transaction, so earlier statements may be committed, and "
    "later ones did not pass the fence: leave commit and rollback to fenced()"
)

STALE, NOT_BEGUN, TERMINATED, ABORTED = "FE001", "FE003", "57P01", "25P02"
GUARD_LOST = "FE006"
NOT_INSTALLED = "FE005", GUARD_LOST, "3F000", "42883"  # the last two: no such schema or function
NO_SAVEPOINT = "25P01", "3B001"  # the first: no transaction either
MOST_CAUSES = 8


class Fenceable(Protocol):
    holder: str
    _fence_name: tuple[str | int, ...]  # (lease), (group, key) or (group, shard, count)
    _has_begun: bool
    _is_fake: bool  # a FakeRun, or from a FakeSidecar
    _why: str  # once it has ended


class Step(enum.Enum):
    OPEN = enum.auto()
    BLOCK = enum.auto()
    CHECK = enum.auto()
    COMMIT = enum.auto()


_FUNCTIONS = {  # by the length of the name
    1: ("begin_term", "pass"),
    2: ("begin_lock", "pass_lock"),
    3: ("begin_shard", "pass_shard"),
}
Statement = tuple[str, tuple[str | int, ...]]


class Fence:
    """The fence as one handle calls it. With `numbered`, parameters are $1 and not %s."""

    def __init__(self, handle: Fenceable, numbered: bool = False) -> None:
        self._name, self._holder, self._numbered = handle._fence_name, handle.holder, numbered
        self._is_fake = handle._is_fake
        self._begin, self._pass = _FUNCTIONS[len(self._name)]

    def _call(self, function: str, generation: int) -> Statement:
        arguments = (*self._name, generation, self._holder)
        marks = (f"${n + 1}" if self._numbered else "%s" for n in range(len(arguments)))
        return f"SELECT tenure.{function}({', '.join(marks)})", arguments

    def to_begin(self, generation: int) -> list[Statement]:
        return [*((sql, ()) for sql in BEFORE_BEGIN), self._call(self._begin, generation)]

    def to_pass(self, generation: int) -> Statement:
        return (SAVEPOINT, ()) if self._is_fake else self._call(self._pass, generation)

    def explain(self, error: BaseException, step: Step) -> None:
        """Raises the client's own error in place of the driver's, if it has one."""
        state = sqlstate(error)
        if state == STALE:
            why = f"the fence refused the transaction: {_summary(error)}"
            _log.warning("%s", why)  # each_term ignores NotHeld, and the sidecar may see no loss
            raise NotHeld(why) from error
        if step is Step.OPEN and state in NOT_INSTALLED:
            flag = "--lease" if len(self._name) == 1 else "--group"
            table = " --table TABLE" if state == GUARD_LOST else ""
            raise SetupError(
                f"this database lacks the fence: {_summary(error)}; install it with "
                f"`tenure fence postgres {flag} {self._name[0]}{table} | psql`"
            ) from error
        if step is Step.CHECK and (state in NO_SAVEPOINT or "no such savepoint" in str(error)):
            raise RuntimeError(ENDED_EARLY) from error  # SQLite has no code for it
        if step is Step.CHECK and state == ABORTED:
            raise RuntimeError(
                "the block of fenced() caught an SQL error, so its transaction was rolled back: "
                "let the error leave the block, or put that statement in a savepoint"
            ) from error


def sqlstate(error: BaseException | None) -> str:
    """Also of the driver's error that Django or SQLAlchemy has wrapped."""
    for _ in range(MOST_CAUSES):
        if not isinstance(error, Exception) or isinstance(error, NotHeld):
            break
        if state := getattr(error, "sqlstate", None) or getattr(error, "pgcode", None):
            return str(state)
        error = error.__cause__
    return ""


def _summary(error: BaseException) -> str:
    return str(error).partition("\n")[0]


def may_be_takeover(error: BaseException, step: Step, is_closed: bool) -> bool:
    """Whether a successor may have terminated the session, and nothing was committed."""
    if step is Step.COMMIT or not isinstance(error, Exception) or isinstance(error, NotHeld):
        return False
    return is_closed or sqlstate(error) == TERMINATED


def taken_over(loss: NotHeld) -> NotHeld:
    return NotHeld(f"{loss}, and the database session of its transaction has ended")
