"""Which shards this pod has, and whose work is to start or stop.

It sends no requests and runs no work: _shards and _aio_shards do."""

import operator
from collections.abc import Callable
from typing import Generic, NamedTuple, TypeVar

from . import (
    _GENERATION,
    _HOLDER,
    ANSWER_WITHIN,
    Claim,
    NotHeld,
    _continued,
    _FakeAddress,
    _log,
    _log_loss,
    _message,
    _now,
    _read,
    _Reminder,
    _Source,
)
from ._grant import _ID, MIN_POLL_INTERVAL, Grant, Response

FIRST_RESTART = 1.0  # seconds
LONGEST_RESTART = 30.0  # seconds; work that ran for so long starts over at FIRST_RESTART
POLL_BYTES_A_SECOND = 500_000  # each change sends the whole list again
RETURNS_WITHIN = 2.0  # seconds after a loss; work that takes longer is logged
QUERY_FOR = 10.0  # seconds; all shards may ask at once, and a delay must not cost a checkpoint
BETWEEN_QUERIES = 0.1  # seconds
LOST = "the shard was lost"


class Listed(NamedTuple):
    """A shard as /v1/shards lists it."""

    grant: str
    generation: int
    holder: str
    draining: bool


def _read_list(response: Response) -> dict[int, Listed] | None:
    """None if it is not understood."""
    shards = {}
    try:
        for one in response.field("shards"):
            number, grant, generation = one["shard"], one["grant"], one["generation"]
            holder, draining = one["holder"], one["draining"] is True
            if type(number) is not int or not _ID.fullmatch(grant):
                return None
            if not _GENERATION.fullmatch(generation) or not _HOLDER.fullmatch(holder):
                return None
            shards[number] = Listed(grant, int(generation), holder, draining)
    except (TypeError, KeyError):
        return None
    return shards


def shard_count(count: int) -> int:
    """Digits, as from an environment variable, are accepted too."""
    try:
        return int(count) if isinstance(count, str) else operator.index(count)
    except (TypeError, ValueError):
        raise TypeError(f"the count of shards must be an int, not {count!r}") from None


def poll_interval(response: Response) -> float:
    return MIN_POLL_INTERVAL + len(response.body) / POLL_BYTES_A_SECOND


class _ShardSource(_Source):
    """Unlike a term's, its claims stay valid while it drains."""

    _path = "/v1/grant"

    def __init__(self, address: str, grant: str) -> None:
        self._address = address
        self._query = f"?grant={grant}"

    def _parse_claim(self, status: int, document: bytes, asked: float) -> Claim:
        if status == 409:
            return Claim(why=LOST, status=status)
        return _read(status, document, asked, "holder")


class BaseShard:
    """One grant of a shard."""

    def __init__(self, grant: Grant, number: int, count: int, listed: Listed) -> None:
        self.number = number  # from 0 to count - 1
        self.count = count
        self.holder = listed.holder  # a fence compares it when generations are equal
        self._fence_name: tuple[str | int, ...] = grant.group, number, count
        self._has_begun = False  # in the database of fenced()
        self._is_fake = isinstance(grant._address, _FakeAddress)
        self._listed = listed
        self._worker = grant
        self._source = _ShardSource(grant._address, listed.grant)
        self._why = ""  # once it is lost
        self._active = False  # until its work has returned and its unlock was sent
        self._rounds = 0  # how often it became active
        self._restart_after = FIRST_RESTART
        self._overdue: _Reminder | None = None  # once it is lost

    def _stop(self) -> None:
        raise NotImplementedError

    def _lose(self, why: str) -> None:
        self._why = self._why or why
        self._overdue = self._overdue or _Reminder(RETURNS_WITHIN)
        self._stop()

    def _is_answered(self, claim: Claim, until: float) -> bool:
        return bool(self._why or claim._status or claim.seconds_left()) or _now() >= until

    def _generation_of(self, claim: Claim) -> int:
        if claim._status or claim._generation not in (0, self._listed.generation):
            is_news = not self._why
            self._lose(claim._why or LOST)
            if is_news:
                _log_loss(f"shard {self.number}", self._why)
        if self._why:
            raise NotHeld(self._why)
        return claim.generation()

    def _report(self, error: BaseException) -> None:
        """After a loss, errors such as a fence's rejection are expected."""
        if not self._why:
            _log.error("The work of shard %d failed", self.number, exc_info=error)

    def _result_message(self, code: int) -> tuple[bytes, float]:
        """For work that ended unasked or could not start."""
        target = f"/v1/result{self._source._query}&code={code}"
        return _message("POST", target), _now() + ANSWER_WITHIN

    def _back_off(self, began: float) -> float:
        """Seconds until work that began then, and has ended unasked, starts again."""
        if _now() - began >= LONGEST_RESTART:
            self._restart_after = FIRST_RESTART
        seconds = self._restart_after
        self._restart_after = min(2 * seconds, LONGEST_RESTART)
        return seconds


class Running:
    """The shards whose work has not returned, of all worker grants of one call of shards()."""

    def __init__(self) -> None:
        self._shards: dict[int, BaseShard] = {}

    def __contains__(self, number: int) -> bool:
        return number in self._shards

    def enter(self, shard: BaseShard) -> bool:
        """False while the work of an earlier grant of this shard runs."""
        return self._shards.setdefault(shard.number, shard) is shard

    def leave(self, shard: BaseShard) -> None:
        del self._shards[shard.number]

    def has_any_of(self, worker: Grant) -> bool:
        return any(shard._worker is worker for shard in self._shards.copy().values())

    def log_overdue(self) -> None:
        for shard in self._shards.copy().values():
            if shard._overdue and shard._overdue.take():
                _log.warning(
                    "The work of shard %d has not returned %.0f s after its loss; "
                    "this process cannot run that shard until it does",
                    shard.number,
                    _now() - shard._overdue.began,
                )


_Shard = TypeVar("_Shard", bound=BaseShard)


class Assignment(Generic[_Shard]):
    """The shards of one worker grant."""

    def __init__(
        self, grant: Grant, count: int, make: Callable[[Grant, int, int, Listed], _Shard]
    ) -> None:
        self.claim = grant.claim
        self.is_leaving = False
        self.is_lost = False
        self._grant = grant
        self._count = count
        self._make = make
        self._shards: dict[int, _Shard] = {}

    def needs_polls(self) -> bool:
        """A drain does not wait for a second unlock, which may fail for ever."""
        draining = (shard._active and shard._rounds == 1 for shard in self._shards.values())
        return not self.is_lost and (not self.is_leaving or any(draining))

    def leave(self) -> None:
        self.is_leaving = True
        for shard in self._shards.values():
            shard._stop()

    def lose(self, why: str) -> None:
        self.is_lost = True
        for shard in self._shards.values():
            shard._lose(why)

    def hear(self, response: Response, asked: float) -> list[_Shard]:
        """Takes the response to a poll. For each shard in the result, the caller runs the
        work until the shard stops, unlocks it, and clears its `_active`."""
        claim = self._grant.claim_of(response, asked)
        listed = _read_list(response) if claim.seconds_left() else None
        if listed is None and not claim._status:
            claim = Claim()
        self.claim, why = _continued(self.claim, claim)
        if why:
            is_news = any(not shard._why for shard in self._shards.values())
            self.lose(why)  # first, because logging can block
            if is_news:
                _log_loss("all shards of this process", why)
        return [] if why or listed is None else self._reconcile(listed)

    def _reconcile(self, listed: dict[int, Listed]) -> list[_Shard]:
        lost = []
        for number, shard in list(self._shards.items()):
            if number not in listed or listed[number].grant != shard._listed.grant:
                lost += [] if shard._why else [str(number)]
                shard._lose(LOST)
                del self._shards[number]
        if lost:
            _log_loss(f"shard {', '.join(lost)}", "the sidecar has withdrawn it")
        due = []
        for number, one in listed.items():
            if number not in self._shards:
                self._shards[number] = self._make(self._grant, number, self._count, one)
            shard = self._shards[number]
            if one.draining or self.is_leaving:
                shard._stop()
            if not shard._active:  # it is new, or it has stopped and its unlock failed
                shard._active = True
                shard._rounds += 1
                due.append(shard)
        return due
