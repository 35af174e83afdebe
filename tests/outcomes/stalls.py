"""The times during which work was wanted and not done. Rules O4 and O6 judge their length."""

import dataclasses
import math
from collections.abc import Iterable, Iterator

from history import RUNS, Attempt, Call, Fault, History

Interval = tuple[float, float]

KILLS = ("process_killed", "container_killed")
# The pod's sidecar cannot renew during these.
SILENCING = ("pod_frozen", "outage", "forbidden")
# These last longer than a lease duration, or end a grant in another way.
GRANT_ENDING = (*KILLS, *SILENCING, "sidecar_killed", "frozen", "rollback")
# The pod's sidecar cannot change its records during these.
CUT_OFF = (*SILENCING, "throttled", "rollback")
# No pod can start work during these.
BLOCKING = ("outage", "forbidden", "throttled", "quota", "finalizer", "rollback")
LONGEST_BACK_OFF = 30  # seconds, before a failed shard is restarted


@dataclasses.dataclass(frozen=True)
class Stall:
    key: str
    start: float
    end: float
    unresolved: bool  # nothing has ended it, although the last want may have

    @property
    def seconds(self) -> float:
        return self.end - self.start


def subtract(interval: Interval, holes: Iterable[Interval]) -> Iterator[Interval]:
    start, end = interval
    for hole_start, hole_end in sorted(holes):
        if start < min(hole_start, end):
            yield start, min(hole_start, end)
        start = max(start, hole_end)
    if start < end:
        yield start, end


def hold_of(history: History, attempt: Attempt) -> list[Interval]:
    """The time for which the contract keeps the key after this attempt, if it does."""
    call = attempt.call
    if not call.hold:
        return []
    # Only a live sidecar can end a hold.
    cut_off = history.faults_of(call.pod, ("sidecar_killed", *CUT_OFF), attempt.start, call.told)
    ends_early = history.setup.supervised and call.answer not in ("ok", "") and not cut_off
    return [] if ends_early else [(attempt.start, attempt.start + call.hold)]


def outlasts_a_freeze(subject: str, supervised: float) -> bool:
    """Whether the work of a frozen application stays taken. A command dies at its deadline."""
    return subject in (*RUNS, "lock") and not supervised


def is_outlasted(history: History, call: Call, fault: Fault) -> bool:
    """Whether the work stays taken through this fault, until its caller leaves."""
    if fault.kind == "frozen":
        return outlasts_a_freeze(call.subject, history.setup.supervised)
    return (fault.kind, fault.pod) == ("outage", "*") and not history.setup.supervised


def occupied(history: History, attempt: Attempt) -> list[Interval]:
    """When this attempt was doing its work, or rightly kept others from it."""
    call = attempt.call
    if attempt.result == "failed":
        return hold_of(history, attempt)
    faults = history.faults_of(call.pod, GRANT_ENDING, attempt.start, min(attempt.end, call.told))
    silent = [f for f in faults if is_outlasted(history, call, f)]
    lost = min((f.start for f in faults if f not in silent), default=math.inf)
    moments = [attempt.start, *attempt.writes, *(t for t in attempt.hangs if t < lost)]
    kept = [(fault.start, fault.end) for fault in silent if fault.kind == "frozen"]
    return [(t, t) for t in moments] + kept + hold_of(history, attempt)


def wanted(history: History, call: Call, key: str) -> Iterator[Interval]:
    """When this call was one of a healthy pod, in which the key's earlier work did not hang."""
    if call.kind == "healthy":
        own = [(f.start, f.end) for f in history.faults if f.pod == call.pod]
        own += [(a.start, a.hangs[-1]) for a in call.attempts if a.hangs and a.key == key]
        # A job has what it wanted once it starts. A worker wants its shards until it ends.
        served = [] if call.subject == "shard" else [attempt.start for attempt in call.attempts]
        yield from subtract((call.asked, min(call.told, history.last, *served)), own)


def _skips(calls: list[Call]) -> Iterator[Interval]:
    """The answer `done` is progress, unless a different run is waiting."""
    for call in calls:
        if call.answer == "done" and not any(
            other.asked < call.told < other.told and other.work != call.work for other in calls
        ):
            yield call.told, call.told


def stalls(history: History, excuse_causes: bool) -> Iterator[Stall]:
    """With `excuse_causes`, a stall ends at a blocking fault or at a shard's failure.
    A job's failure always ends it, because its caller is told."""
    for key in sorted({key for call in history.calls.values() for key in call.keys}):
        calls = [call for call in history.calls.values() if key in call.keys]
        attempts = [attempt for attempt in history.attempts if attempt.key == key]
        breaks = list(_skips(calls))
        for attempt in attempts:
            if attempt.call.kind != "broken":
                breaks += occupied(history, attempt)
            if attempt.result == "failed" and attempt.call.kind != "broken":
                if attempt.call.subject != "shard":
                    breaks.append((attempt.start, attempt.end))
                elif excuse_causes:
                    breaks.append((attempt.start, attempt.end + LONGEST_BACK_OFF))
        if excuse_causes:
            blocking = history.faults_of("*", BLOCKING, history.first, history.last)
            breaks += [(fault.start, fault.end) for fault in blocking]
        wants = [want for call in calls for want in wanted(history, call, key)]
        for start, end in subtract((history.first, history.last), breaks):
            inside = [(max(a, start), min(b, end)) for a, b in wants if a < end and b > start]
            if inside:
                first, last = min(a for a, _ in inside), max(b for _, b in inside)
                yield Stall(key, first, last, end == history.last)
