"""A ledger's rows, gathered into calls, attempts and faults."""

import dataclasses
import math
from collections.abc import Iterable

from rows import Row

RUNS = ("run", "keyed_run")
UNDER_A_LEASE = ("lease", "run")
SHARDS = 4


@dataclasses.dataclass
class Setup:
    """Times are in seconds."""

    duration: float = 15  # of the lease
    patience: float = 60  # the bound on progress
    slack: float = 3  # for one request and the scheduling around it
    supervised: float = 0  # 1: the entry point is `exec`
    scraped: float = 1  # 0: no sidecar lives long enough to have its metrics read


@dataclasses.dataclass
class Call:
    name: str
    pod: str
    kind: str  # of the pod
    member_since: float  # when its sidecar started
    work: str
    subject: str
    key: str
    timeout: float
    hold: float
    asked: float
    told: float = math.inf
    answer: str = ""
    message: str = ""
    attempts: list["Attempt"] = dataclasses.field(default_factory=list, repr=False)

    @property
    def keys(self) -> list[str]:
        return [f"shard-{n}" for n in range(SHARDS)] if self.subject == "shard" else [self.key]


@dataclasses.dataclass
class Attempt:
    """One execution of the work."""

    call: Call
    work: str
    generation: int
    start: float
    writes: list[float] = dataclasses.field(default_factory=list)
    hangs: list[float] = dataclasses.field(default_factory=list)
    end: float = math.inf
    result: str = ""

    @property
    def key(self) -> str:
        """What excludes other work: the lease, the key or the shard."""
        return self.work if self.call.subject == "shard" else self.call.key

    @property
    def succeeded(self) -> bool:
        return self.result in ("ok", "completed")

    def __str__(self) -> str:
        return f"{self.work} in {self.call.name} (generation {self.generation})"


@dataclasses.dataclass
class Fault:
    kind: str
    pod: str
    start: float
    end: float = math.inf


class History:
    """Rows of one writer must arrive in their order. Other rows may be in any order."""

    def __init__(self, rows: Iterable[Row] = ()) -> None:
        self.setup = Setup()
        self.calls: dict[str, Call] = {}
        self.attempts: list[Attempt] = []
        self.faults: list[Fault] = []
        self.notes: list[Row] = []  # stop, count and shown
        self.first = math.inf
        self.last = -math.inf
        self._members: dict[str, Row] = {}
        self.extend(rows)

    def extend(self, rows: Iterable[Row]) -> None:
        for row in rows:
            self.first, self.last = min(self.first, row.time), max(self.last, row.time)
            self._add(row)

    def faults_of(self, pod: str, kinds: Iterable[str], start: float, end: float) -> list[Fault]:
        """The faults of these kinds that affected the pod at some time in the interval."""
        return [
            fault for fault in self.faults
            if fault.kind in kinds and fault.pod in (pod, "*")
            and fault.start <= end and fault.end >= start
        ]  # fmt: skip

    def told_to_stop(self, call: Call) -> bool:
        stops = self.noted("stop")
        return any(stop.who == call.pod and call.asked <= stop.time <= call.told for stop in stops)

    def noted(self, event: str) -> list[Row]:
        return [row for row in self.notes if row.event == event]

    def _add(self, row: Row) -> None:
        match row.event:
            case "setup":
                self.setup = dataclasses.replace(self.setup, **{row.name: float(row.value)})
            case "up":
                self._members[row.who] = row
            case "fault":
                self.faults.append(Fault(row.name, row.who, row.time))
            case "heal":
                for fault in self.faults:
                    if (fault.pod, fault.kind) == (row.who, row.name):
                        fault.end = min(fault.end, row.time)
            case "ask":
                pod = row.who.partition(".")[0]
                member = self._members[pod]
                subject, key, timeout, hold = row.value.split()
                self.calls[row.who] = Call(
                    row.who, pod, member.name, member.time, row.name, subject, key,
                    float(timeout), float(hold), row.time,
                )  # fmt: skip
            case "told":
                call = self.calls[row.who]
                if not call.answer:  # a worker can answer just before it is killed
                    call.told, call.answer, call.message = row.time, row.name, row.value
            case "start":
                attempt = Attempt(self.calls[row.who], row.name, int(row.value), row.time)
                attempt.call.attempts.append(attempt)
                self.attempts.append(attempt)
            case "write":
                self._attempt(row).writes.append(row.time)
            case "hang":
                self._attempt(row).hangs.append(row.time)
            case "end":
                attempt = self._attempt(row)
                attempt.end, attempt.result = row.time, row.value.split()[1]
            case "stop" | "count" | "shown":
                self.notes.append(row)
            case "clock":
                pass
            case _:
                raise ValueError(f"the ledger has an unknown event: {row}")

    def _attempt(self, row: Row) -> Attempt:
        wanted = row.name, int(row.value.split()[0])
        for attempt in reversed(self.calls[row.who].attempts):
            if (attempt.work, attempt.generation) == wanted:
                return attempt
        raise ValueError(f"the ledger has no start for {row}")
