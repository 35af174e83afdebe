"""Rules O1 to O6 of docs/development/protocol.md, as a pure function of a ledger.

    checker.py LEDGER
"""

import dataclasses
import itertools
import pathlib
import re
import sys
from collections.abc import Callable, Iterable, Iterator

from fairness import unfair
from history import RUNS, UNDER_A_LEASE, Attempt, Call, History
from rows import Row, parse
from stalls import CUT_OFF, GRANT_ENDING, SILENCING, hold_of, is_outlasted, stalls, subtract

Findings = Iterator[tuple[float, str]]  # when, and what

MINUTE = 60
VISIBLE_WITHIN = MINUTE + 8  # the scenario needs a moment to look
# Each is the most that a count may be. The small allowances cover races and thread pools.
LIMITS = {"records": 0, "quota": 4, "early_requests": 2, "threads": 8, "descriptors": 8}
PASSING_DENIAL = 30  # seconds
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


def _pairs(
    attempts: Iterable[Attempt], by: Callable[[Attempt], str]
) -> Iterator[tuple[Attempt, Attempt]]:
    """Attempts with the same value of `by`, the earlier one first."""
    ordered = sorted(attempts, key=lambda attempt: (by(attempt), attempt.start))
    for _, same in itertools.groupby(ordered, key=by):
        yield from itertools.combinations(same, 2)


def _exclude_each_other(one: Attempt, other: Attempt) -> bool:
    share_a_lease = one.call.subject in UNDER_A_LEASE and one.call.pod == other.call.pod
    return one.key == other.key and (one.work == other.work or not share_a_lease)


def _just_rolled_back(history: History, call: Call, moment: float) -> bool:
    """Whether the sidecar still has time to withdraw a grant that a rollback erased."""
    limit = history.setup.duration + history.setup.slack
    rollbacks = history.faults_of(call.pod, ["rollback"], call.asked, moment)
    return any(moment < rollback.start + limit for rollback in rollbacks)


def _unstoppable(history: History, stale: Attempt, newer: Attempt, write: float) -> bool:
    """Whether the contract leaves this late write to the fence."""
    setup, pod = history.setup, stale.call.pod
    if _just_rolled_back(history, stale.call, write):
        return True
    # A command does not query, so it can write between resuming and being killed.
    resumed = history.faults_of(pod, ("frozen", "pod_frozen"), write - setup.slack, write)
    return bool(setup.supervised and resumed and stale.generation < newer.generation)


def _within_hold(history: History, owner: Call, moment: float) -> bool:
    """A hold counts from the grant, which is never before the call."""
    erased = history.faults_of("*", ["rollback"], owner.asked, moment)
    # A command that is stopped leaves no hold, even if it exits with 0.
    stopped = history.setup.supervised and history.told_to_stop(owner)
    return owner.answer == "ok" and moment < owner.asked + owner.hold and not (erased or stopped)


def _is_kept(history: History, attempt: Attempt, moment: float) -> bool:
    """Whether this attempt is still inside its work, after faults that it must outlast."""
    call = attempt.call
    faults = history.faults_of(call.pod, GRANT_ENDING, attempt.start, moment)
    inside = moment < min(attempt.end, call.told) and not history.told_to_stop(call)
    return bool(faults) and inside and all(is_outlasted(history, call, one) for one in faults)


def exclusive(history: History) -> Findings:
    # Without a write, an attempt may have lost its grant before it noted its start.
    for first, second in _pairs((a for a in history.attempts if a.writes), lambda a: a.key):
        late = [
            write for write in first.writes
            if write > second.start and not _unstoppable(history, first, second, write)
        ]  # fmt: skip
        if late and _exclude_each_other(first, second):
            yield late[0], f"{first} worked {late[-1] - second.start:.1f} s into {second}"
        elif _is_kept(history, first, second.start) and _exclude_each_other(first, second):
            yield second.start, f"{second} started while {first} was still inside"
        if _within_hold(history, first.call, second.start):
            yield second.start, f"{second} started within the hold of {first}"
        if second.generation > first.generation:
            continue
        # A term or a shard can serve several attempts. A key is granted anew for each.
        same_holder = first.call.pod == second.call.pod and first.generation == second.generation
        same_grant = same_holder and first.call.subject in (*UNDER_A_LEASE, "shard")
        # A sidecar that joined after a rollback cannot know of it.
        unaware = any(
            rollback.start - history.setup.slack < second.call.member_since < rollback.end
            for rollback in history.faults_of("*", ["rollback"], first.call.asked, second.start)
        )
        if not same_grant and not unaware:
            yield second.start, f"the generation did not rise from {first} to {second}"


def _explains_busy(history: History, owner: Call, call: Call) -> bool:
    setup = history.setup
    spans = [hold for attempt in owner.attempts for hold in hold_of(history, attempt)]
    # Once the finalizer is gone, a waiting caller may have the record before it is told so.
    blocked = all(history.faults_of("*", ["finalizer"], at, at) for at in (call.asked, call.told))
    queued = owner.timeout > 0 and not blocked
    if owner.attempts or queued or owner.answer in ("killed", ""):
        lost = history.faults_of(owner.pod, GRANT_ENDING, owner.asked, owner.told) or any(
            attempt.result != "failed" for attempt in owner.attempts
        )
        lapses = owner.answer == "killed" or (owner.answer == "error" and lost)
        lapse = setup.duration if lapses else 0
        # A silent sidecar counts as live for half a lease duration.
        silences = [
            (fault.start + setup.duration / 2, fault.end)
            for fault in history.faults_of(owner.pod, SILENCING, owner.asked, owner.told)
        ]
        spans += subtract((owner.asked, owner.told + lapse), silences)
    if owner.answer != "busy" or queued:
        # An owner that was cut off keeps its record, and renews, until it can delete it.
        for fault in history.faults_of(owner.pod, CUT_OFF, owner.asked, owner.told + setup.slack):
            renews = fault.end if fault.kind in SILENCING else fault.start
            spans.append((max(renews, owner.asked), fault.end + setup.duration))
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
    if _just_rolled_back(history, call, attempt.end):
        return ""
    for other in history.attempts:
        during = attempt.start < other.start < attempt.end
        if during and other.writes and _exclude_each_other(attempt, other):
            return f"{other} started before its work ended"
    return ""


def truthful(history: History) -> Findings:
    calls = history.calls.values()
    for call in calls:
        if call.subject == "shard":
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
            owners = (other for other in calls if other is not call and other.key == call.key)
            if not any(_explains_busy(history, o, call) for o in owners):
                yield call.told, f"{call.name} was told busy, but {call.key} had no owner or hold"


def _may_be_unrecorded(history: History, attempt: Attempt) -> bool:
    """Whether the contract allows that this successful run has no record."""
    call = attempt.call
    if call.answer == "killed" or (attempt.result != "completed" and history.told_to_stop(call)):
        return True
    keeps_run = attempt.result == "completed" and (
        call.subject == "keyed_run" or not history.setup.supervised
    )
    for fault in history.faults_of(call.pod, GRANT_ENDING, attempt.start, call.told):
        outlasted = (fault.kind, fault.pod) == ("outage", "*") and fault.end < attempt.end
        stays = fault.kind == "frozen" and not history.setup.supervised
        if not (stays or (outlasted and keeps_run)):
            return True
    # A standby's request makes a renewal conflict. The holder must then read, or lose the lease.
    return call.subject == "run" and any(
        fault.end - fault.start > history.setup.duration
        for fault in history.faults_of(call.pod, ["throttled"], attempt.start, call.told)
    )


def _may_have_read_first(history: History, call: Call, repeat: Attempt) -> bool:
    """Whether the repeat may have taken the key and read the runs before `call` stored its own."""
    close = repeat.call.asked < call.told and repeat.start < call.told + history.setup.slack
    return close and any(
        fault.pod == call.pod and fault.end - fault.start > history.setup.duration
        for fault in history.faults_of(call.pod, SILENCING, call.asked, call.told)
    )


def once(history: History) -> Findings:
    runs = (attempt for attempt in history.attempts if attempt.call.subject in RUNS)
    for first, second in _pairs(runs, lambda attempt: attempt.work):
        call = first.call
        recorded = call.answer == "ok" and call.told < second.start
        checked = second.start if recorded else second.call.told
        rollbacks = history.faults_of("*", ["rollback"], call.asked, checked)
        if any(call.asked < rollback.start + history.setup.slack for rollback in rollbacks):
            continue
        raced = call.subject == "keyed_run" and _may_have_read_first(history, call, second)
        if recorded and not raced:
            yield second.start, f"{second} repeated {first}, which was recorded"
        elif call.answer == second.call.answer == "ok":
            yield second.start, f"{first} and {second} were both told success"
        elif first.succeeded and not _may_be_unrecorded(history, first):
            how = "had completed" if first.end <= second.start else "went on to complete"
            yield second.start, f"{second} repeated {first}, which {how}"


def _gave_up_at_denial(history: History, call: Call) -> bool:
    slack = history.setup.slack
    early = not call.attempts and call.told < call.asked + call.timeout - slack
    return early and any(
        call.asked + slack < denial.start and call.told < denial.start + PASSING_DENIAL
        for denial in history.faults_of(call.pod, ["forbidden"], call.told, call.told)
    )


def _stopped_by_silence(history: History) -> Findings:
    """A pod may hand over some shards meanwhile, but all of them only if shards fail."""
    if any(a.call.subject == "shard" and a.result == "failed" for a in history.attempts):
        return
    for fault in (one for one in history.faults if one.kind == "silence"):
        own = (attempt for attempt in history.attempts if attempt.call.pod == fault.pod)
        running = [attempt for attempt in own if attempt.start < fault.start < attempt.end]
        if running and all(a.result == "stopped" and a.end < fault.end for a in running):
            yield running[0].end, f"a short outage stopped {running[0]}"


def progress(history: History) -> Findings:
    patience = history.setup.patience
    for stall in stalls(history, excuse_causes=True):
        if stall.seconds > patience:
            yield stall.start, f"{stall.key} was wanted and idle for {stall.seconds:.0f} s"
    yield from unfair(history)
    yield from _stopped_by_silence(history)
    for call in history.calls.values():
        if call.kind != "healthy" or history.told_to_stop(call):
            continue
        if call.subject == "shard" and call.answer in ("ok", "error"):
            yield call.told, f"{call.name} gave up all its shards: {call.message}"
        elif call.answer == "error" and _gave_up_at_denial(history, call):
            yield call.told, f"{call.name} gave up waiting at a passing denial: {call.message}"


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
    return violations_of(History(rows))


def violations_of(history: History) -> list[Violation]:
    return [
        Violation(rule, time - history.first, text)
        for rule, judge in RULES.items()
        for time, text in judge(history)
    ]


if __name__ == "__main__":
    found = check(parse(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8")))
    print(*found, sep="\n")
    sys.exit(bool(found))
