"""Judges the ledger of a scheduled job. The subject of a row is its firing, in seconds since 1970.

A case is allowed only if a recorded fault explains it. All times are on the ledger's clock."""

import collections
import dataclasses
import math
from collections.abc import Iterable, Iterator, Sequence

from work_ledger import RESUME_TO_KILL, Row, overlaps

LEASE_DURATION = 15  # seconds; the default
# A silent member is removed after its lease duration, 1% for drift, and one renewal period.
TAKEOVER = LEASE_DURATION * 1.01 + 2
RESTART = 1.5  # seconds from a free lock to the next attempt, on a busy machine
NEXT_ROW = 1.5  # seconds from a row to the attempt's next one, or to its stored result
API_OUTAGE = "API outage"
# These keep the lock of the pod that they hit.
SILENCING = "frozen", "cut off", "sidecar killed"
NOT_ALLOWED = "NOT ALLOWED"


@dataclasses.dataclass(frozen=True)
class Fault:
    kind: str
    pods: frozenset[str]
    began: float
    ended: float


@dataclasses.dataclass(frozen=True)
class Version:
    """`@every` with this period, from when its first pod could start until its last was gone."""

    period: int
    since: float
    until: float


@dataclasses.dataclass(frozen=True)
class Attempt:
    firing: int
    pod: str
    began: float
    last_row: float
    completed: bool


@dataclasses.dataclass(frozen=True)
class Case:
    problem: str  # missed, repeated, resumed, overlapping, undeclared or reordered
    firing: int
    cause: str  # a kind of fault, "edit" or NOT_ALLOWED


def attempts_in(rows: Iterable[Row]) -> list[Attempt]:
    """In the order of their generations."""
    grouped = collections.defaultdict(list)
    for row in rows:
        grouped[row.generation, row.pod, row.subject].append(row)
    return [
        Attempt(firing, pod, own[0].time, own[-1].time, own[-1].event == "end")
        for (_, pod, firing), own in sorted(grouped.items())
    ]


def hits(fault: Fault, attempt: Attempt) -> bool:
    """Whether the fault may have stopped the attempt, or kept its result from being stored."""
    return (
        attempt.pod in fault.pods
        and fault.began <= attempt.last_row + NEXT_ROW
        and attempt.began <= fault.ended
    )


def free_at(fault: Fault, attempt: Attempt) -> float:
    """When the lock of an attempt that the fault hit is free at the latest."""
    if fault.kind == "frozen":
        return min(fault.ended, fault.began + TAKEOVER)
    if fault.kind in SILENCING:
        return fault.began + TAKEOVER
    return max(fault.began, attempt.last_row)


def first(causes: Iterable[str]) -> str:
    return next(iter(causes), NOT_ALLOWED)


class Judge:
    def __init__(
        self,
        rows: Sequence[Row],
        versions: Sequence[Version],
        faults: Sequence[Fault],
        epoch: float = 0,
    ) -> None:
        """`epoch`: the seconds since 1970 at which the ledger's clock showed 0."""
        self._rows = rows
        self._versions = versions
        self._faults = faults
        self._epoch = epoch
        self._attempts = attempts_in(rows)
        self.completed = {one.firing for one in self._attempts if one.completed}
        self.declared = sorted({firing for one in versions for firing in self._firings(one)})

    def cases(self, until: float) -> list[Case]:
        """Firings are expected from the first attempt to `until`."""
        start = self._attempts[0].firing if self._attempts else 0
        missed = [
            Case("missed", firing, first(self._causes_of_miss(firing, successor)))
            for firing, successor in zip(self.declared, self.declared[1:], strict=False)
            if start <= firing <= until + self._epoch and firing not in self.completed
        ]
        return [*missed, *self._further_attempts(), *self._overlaps(), *self._wrong_firings()]

    def _firings(self, version: Version) -> range:
        since = math.ceil((version.since + self._epoch) / version.period) * version.period
        return range(since, math.floor(version.until + self._epoch) + 1, version.period)

    def _causes_of_miss(self, firing: int, successor: int) -> Iterator[str]:
        # While two schedules are deployed, a firing of one may stand for that of the other.
        due = firing - self._epoch
        both = [one.period for one in self._versions if one.since <= due <= one.until]
        if len(both) > 1 and any(abs(firing - done) < max(both) for done in self.completed):
            yield "edit"
        # Otherwise it is missed only if no attempt could begin before its successor was due.
        replaced = successor - self._epoch
        for fault in self._faults:
            if replaced < fault.began:
                continue
            if fault.kind == API_OUTAGE:
                # Members that were cut off wait once more before they remove a holder.
                if replaced <= fault.ended + TAKEOVER + RESTART:
                    yield fault.kind
            elif any(
                hits(fault, one)
                and (one.firing == firing or (fault.kind in SILENCING and one.firing < firing))
                and replaced <= free_at(fault, one) + RESTART
                for one in self._attempts
            ):
                yield fault.kind

    def _further_attempts(self) -> Iterator[Case]:
        previous: dict[int, Attempt] = {}
        for attempt in self._attempts:
            if before := previous.get(attempt.firing):
                cause = first(fault.kind for fault in self._faults if hits(fault, before))
                yield Case("repeated" if before.completed else "resumed", attempt.firing, cause)
            previous[attempt.firing] = attempt

    def _overlaps(self) -> Iterator[Case]:
        """One for each stale attempt and cause. A pod that thaws can write before it stops."""
        found = {}
        for row in overlaps(self._rows, one_lock=True):
            cause = first(
                fault.kind
                for fault in self._faults
                if fault.kind == "frozen"
                and row.pod in fault.pods
                # The row's time may have been read just before the freeze.
                and fault.began - NEXT_ROW <= row.time <= fault.ended + RESUME_TO_KILL
            )
            found[row.generation, cause] = Case("overlapping", row.subject, cause)
        yield from found.values()

    def _wrong_firings(self) -> Iterator[Case]:
        newest = 0
        for attempt in self._attempts:
            # The ledger's clock counts hundredths of a second.
            early = attempt.began + self._epoch < attempt.firing - 0.05
            if early or attempt.firing not in self.declared:
                yield Case("undeclared", attempt.firing, NOT_ALLOWED)
            if attempt.firing < newest:
                yield Case("reordered", attempt.firing, NOT_ALLOWED)
            newest = max(newest, attempt.firing)


def summary(cases: Sequence[Case]) -> str:
    """Such as "missed: 3 (frozen 2, edit 1); repeated: 0; ..."."""
    parts = []
    always = "missed", "repeated", "overlapping", "resumed"
    for problem in dict.fromkeys([*always, *(one.problem for one in cases)]):
        causes = collections.Counter(one.cause for one in cases if one.problem == problem)
        detail = ", ".join(f"{cause} {count}" for cause, count in causes.most_common())
        parts.append(f"{problem}: {causes.total()}" + (f" ({detail})" if detail else ""))
    return "; ".join(parts)
