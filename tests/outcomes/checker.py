"""Rules O1 to O6 of docs/concepts/outcomes.md, as a pure function of a ledger.

    checker.py LEDGER
"""

import dataclasses
import itertools
import pathlib
import re
import sys
from collections.abc import Iterable, Iterator

from history import RUNS, Attempt, Call, History
from rows import Row, parse
from stalls import BLOCKING, GRANT_ENDING, hold_of, stalls, subtract

Findings = Iterator[tuple[float, str]]  # when, and what

MINUTE = 60
VISIBLE_WITHIN = MINUTE + 8  # the scenario needs a moment to look
# Each is the most that a count may be. The small allowances cover races and thread pools.
LIMITS = {"records": 0, "quota": 4, "early_requests": 2, "threads": 8, "descriptors": 8}
SILENCING = ("pod_frozen", "outage")
# What an operator must find in a log line and in the CLI, for each cause of a stall.
CAUSES = {
    "quota": r"quota",
    "finalizer": r"finalizer|terminating|cannot be deleted",
    "failed": r"fail|exit",
    "unknown": r"\S",
}


@dataclasses.dataclass(frozen=True)
class Violation:
    rule: str
    seconds: float  # since the first row
    text: str

    def __str__(self) -> str:
        return f"{self.rule} at {self.seconds:.1f} s: {self.text}"


def _pairs(attempts: Iterable[Attempt]) -> Iterator[tuple[Attempt, Attempt]]:
    """Attempts at the same work, the earlier one first."""
    ordered = sorted(attempts, key=lambda attempt: (attempt.work, attempt.start))
    for _, same in itertools.groupby(ordered, key=lambda attempt: attempt.work):
        yield from itertools.combinations(same, 2)


def _unstoppable(history: History, stale: Attempt, newer: Attempt, write: float) -> bool:
    """Whether the contract leaves this late write to the fence."""
    setup, pod = history.setup, stale.call.pod
    for rollback in history.faults_of(pod, ["rollback"], stale.call.asked, write):
        if write < rollback.start + setup.duration + setup.slack:
            return True
    # A command does not query, so it can write between resuming and being killed.
    resumed = history.faults_of(pod, ("frozen", "pod_frozen"), write - setup.slack, write)
    return bool(setup.supervised and resumed and stale.generation < newer.generation)


def exclusive(history: History) -> Findings:
    # Without a write, an attempt may have lost its grant before it noted its start.
    for first, second in _pairs(attempt for attempt in history.attempts if attempt.writes):
        late = [
            write for write in first.writes
            if write > second.start and not _unstoppable(history, first, second, write)
        ]  # fmt: skip
        if late:
            yield late[0], f"{first} worked {late[-1] - second.start:.1f} s into {second}"
        same_holder = first.call.pod == second.call.pod and first.generation == second.generation
        # A sidecar that joined after a rollback cannot know of it.
        unaware = any(
            rollback.start - history.setup.slack < second.call.member_since < rollback.end
            for rollback in history.faults_of("*", ["rollback"], first.call.asked, second.start)
        )
        if second.generation <= first.generation and not same_holder and not unaware:
            yield second.start, f"the generation did not rise from {first} to {second}"


def _explains_busy(history: History, owner: Call, call: Call) -> bool:
    setup = history.setup
    spans = [hold for attempt in owner.attempts for hold in hold_of(history, attempt)]
    queued = owner.timeout > 0 and not history.faults_of("*", ["finalizer"], call.asked, call.asked)
    if owner.attempts or queued or owner.answer in ("killed", ""):
        lapse = setup.duration if owner.answer in ("killed", "error") else 0
        # A silent sidecar counts as live for half a lease duration.
        silences = [
            (fault.start + setup.duration / 2, fault.end)
            for fault in history.faults_of(owner.pod, SILENCING, owner.asked, owner.told)
        ]
        spans += subtract((owner.asked, owner.told + lapse), silences)
    return any(start <= call.told and call.asked <= end + setup.slack for start, end in spans)


def _false_success(history: History, call: Call) -> str:
    if not call.attempts:
        return "its work never started"
    attempt = call.attempts[-1]
    # A lock or a term may be left early. A run may be half done then.
    if not (attempt.succeeded or (attempt.result == "stopped" and call.subject not in RUNS)):
        return f"its work ended as {attempt.result or 'nothing'}"
    if call.subject == "lease" and not history.setup.supervised:
        return ""  # held() may return normally after a loss
    for other in history.attempts:
        during = other.work == attempt.work and attempt.start < other.start < attempt.end
        rollback = history.faults_of("*", ["rollback"], call.asked, attempt.end)
        if during and other.writes and not rollback:
            return f"{other} started before its work ended"
    return ""


def truthful(history: History) -> Findings:
    calls = history.calls.values()
    for call in calls:
        if call.kind == "released" or call.subject == "shard":
            continue
        if call.answer == "ok" and (why := _false_success(history, call)):
            yield call.told, f"{call.name} was told success, but {why}"
        if call.answer in ("done", "repeated") and not any(
            attempt.work == call.work and attempt.succeeded and attempt.end < call.told
            for attempt in history.attempts
            if attempt.call is not call
        ):
            yield call.told, f"{call.name} was told {call.answer}, but nobody had completed the run"
        if call.answer == "busy":
            # A live owner that could not reach the API server still has records to delete.
            since = call.asked - history.setup.duration - history.setup.slack
            delayed = history.faults_of("*", ("throttled", "rollback"), since, call.told) or any(
                fault.kind in SILENCING and since <= fault.end <= call.told
                for fault in history.faults
                if fault.pod != "*"
            )
            owners = (other for other in calls if other is not call and other.key == call.key)
            if not delayed and not any(_explains_busy(history, o, call) for o in owners):
                yield call.told, f"{call.name} was told busy, but {call.key} had no owner or hold"


def once(history: History) -> Findings:
    for first, second in _pairs(a for a in history.attempts if a.call.subject in RUNS):
        call = first.call
        if history.faults_of("*", ["rollback"], call.asked, second.call.told):
            continue
        if call.answer == second.call.answer == "ok":
            if "released" not in (call.kind, second.call.kind):
                yield second.start, f"{first} and {second} were both told success"
                continue
        if not first.succeeded or first.end > second.start:
            continue
        interrupted = call.answer == "killed" or history.faults_of(
            call.pod, (*GRANT_ENDING, *BLOCKING), first.start, call.told
        )
        told_to_stop = first.result != "completed" and any(
            stop.who == call.pod and stop.time < call.told for stop in history.noted("stop")
        )
        recorded = call.answer == "ok" and call.told < second.call.asked
        if recorded or not (interrupted or told_to_stop):
            yield second.start, f"{second} repeated {first}, which had completed"


def progress(history: History) -> Findings:
    patience = history.setup.patience
    for stall in stalls(history, excuse_causes=True):
        if stall.seconds > patience:
            yield stall.start, f"{stall.key} was wanted and idle for {stall.seconds:.0f} s"
    faults = [(f.start, f.end) for f in history.faults if f.kind != "slow_api"]
    for call in history.calls.values():
        if call.kind != "healthy" or call.subject != "lock":
            continue
        served = min(call.told, history.last, *(attempt.start for attempt in call.attempts))
        for start, end in subtract((call.asked, served), faults):
            ahead = [a for a in history.attempts if a.key == call.key and start < a.start < end]
            # The queue lets each other pod go first twice.
            if end - start > patience and len(ahead) > 2 * len({a.call.pod for a in ahead}):
                yield start, f"{call.name} waited {end - start:.0f} s behind {len(ahead)} grants"
    for call in history.calls.values():
        stopped = any(stop.who == call.pod for stop in history.noted("stop"))
        if call.subject == "shard" and call.answer in ("ok", "error") and not stopped:
            if call.kind == "healthy":
                yield call.told, f"{call.name} gave up all its shards: {call.message}"


def clean(history: History) -> Findings:
    for row in history.noted("count"):
        number, _, detail = row.value.partition(" ")
        if int(number) > LIMITS[row.name]:
            yield row.time, f"{row.who} accumulated {row.name}: {number} {detail}".strip()


def visible(history: History) -> Findings:
    for stall in stalls(history, excuse_causes=False):
        if stall.seconds <= VISIBLE_WITHIN:
            continue
        causes = [fault.kind for fault in history.faults_of("*", CAUSES, stall.start, stall.end)]
        causes += [a.result for a in history.attempts if a.key == stall.key and a.result in CAUSES]
        cause = (*causes, "unknown")[0]
        patterns = {"log": CAUSES[cause], "cli": CAUSES[cause]}
        if history.setup.scraped:
            patterns["metric"] = r"\S"
        for place, pattern in patterns.items():
            if not any(
                row.name == place and stall.start < row.time < stall.start + VISIBLE_WITHIN
                and re.search(pattern, row.value, re.IGNORECASE)
                for row in history.noted("shown")
            ):  # fmt: skip
                yield stall.start, f"no {place} showed why {stall.key} stalled (cause: {cause})"


RULES = {"O1": exclusive, "O2": truthful, "O3": once, "O4": progress, "O5": clean, "O6": visible}


def check(rows: Iterable[Row]) -> list[Violation]:
    history = History(rows)
    return [
        Violation(rule, time - history.first, text)
        for rule, judge in RULES.items()
        for time, text in judge(history)
    ]


if __name__ == "__main__":
    found = check(parse(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8")))
    print(*found, sep="\n")
    sys.exit(bool(found))
