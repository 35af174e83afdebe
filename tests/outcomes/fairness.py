"""The part of rule O4 about a pod that waits while other pods work."""

import itertools
from collections.abc import Iterator

from history import Attempt, Call, History
from stalls import BLOCKING, LONGEST_BACK_OFF, Interval, subtract, wanted

TURNS_AHEAD = 2  # each other pod may go first so often, however long its work takes


def _span(attempt: Attempt) -> Interval:
    """When the attempt's pod had the shard."""
    if attempt.result == "failed":
        return attempt.start, attempt.end + LONGEST_BACK_OFF
    return attempt.start, max([attempt.start, *attempt.writes[-1:], *attempt.hangs[-1:]])


def _long_waits(history: History, call: Call) -> Iterator[Interval]:
    excused = [(f.start, f.end) for f in history.faults_of("*", BLOCKING, call.asked, call.told)]
    excused += map(_span, call.attempts)
    for want in wanted(history, call, call.key):
        for start, end in subtract(want, excused):
            if end - start > history.setup.patience:
                yield start, end


def _overtaken(history: History, call: Call, wait: Interval) -> str:
    ahead = [a for a in history.attempts if a.key == call.key and wait[0] < a.start < wait[1]]
    if not ahead or wait[1] - ahead[0].start <= history.setup.patience:
        return ""  # the wait for the first holder was not unfair
    # A pod that arrived later has no claim to go first. Such pods count as one.
    earlier = {other.pod for other in history.calls.values() if other.asked <= wait[0]}
    pods = {a.call.pod if a.call.pod in earlier else "" for a in ahead}
    return f"behind {len(ahead)} grants" if len(ahead) > TURNS_AHEAD * len(pods) else ""


def _left_without_shard(history: History, wait: Interval) -> str:
    for other in history.calls.values():
        for two in itertools.combinations((a for a in other.attempts if a.writes), 2):
            starts, ends = zip(wait, *((a.start, a.writes[-1]) for a in two), strict=True)
            if min(ends) - max(starts) > history.setup.patience:
                return f"for a shard while {other.name} ran several"
    return ""


def unfair(history: History) -> Iterator[tuple[float, str]]:
    for call in history.calls.values():
        for start, end in _long_waits(history, call):
            if call.subject == "shard":
                how = _left_without_shard(history, (start, end))
            else:
                how = _overtaken(history, call, (start, end))
            if how:
                yield start, f"{call.name} waited {end - start:.0f} s {how}"
