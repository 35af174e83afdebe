"""Judges the alerts of a night against the times at which work was missing.

Each job has a namespace of its own, so an alert's namespace names its job.
"""

import collections
import dataclasses
import itertools
import math
from collections.abc import Iterable

Span = tuple[float, float]
Alert = dict[str, str]
# Seconds until a change is in Prometheus: a reading, a scrape, an evaluation and a busy machine.
NEWS = 30 + 30 + 30 + 20
# The same with `for`. A vanished monitor's last sample lingers for as long as the first two take.
DELAY = NEWS + 180


def missed(done: list[float], since: float, period: float, grace: float) -> list[Span]:
    """When a schedule had a firing that was not done in time."""
    spans = []
    for last, following in zip([since, *done], [*done, math.inf], strict=True):
        limit = (last // period + 1) * period + grace
        if limit < following:
            spans.append((limit, following))
    return spans


def failed(done: list[float], failures: list[float]) -> list[Span]:
    """From each final failure that follows a success until the next success."""
    spans: dict[float, float] = {}
    for at in sorted(failures):
        spans.setdefault(min((one for one in done if one > at), default=math.inf), at)
    return [(begin, end) for end, begin in spans.items()]


def raised(firing: dict[float, list[Alert]]) -> collections.Counter[tuple[str, str]]:
    """By namespace and name, how often an alert has begun to fire."""
    return collections.Counter(
        (one.get("namespace", ""), one["alertname"])
        for before, alerts in itertools.pairwise([[], *firing.values()])
        for one in alerts
        if one not in before
    )


@dataclasses.dataclass
class Tally:
    counts: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    wrong: list[str] = dataclasses.field(default_factory=list)

    def add(self, verdict: str, what: object) -> None:
        self.counts[verdict] += 1
        if verdict.startswith("false"):
            self.wrong.append(f"{verdict}: {what}")

    def judge(
        self, name: str, fired: dict[float, bool], spans: list[Span], blind: Iterable[Span] = ()
    ) -> None:
        """`fired`: whether the alert `name` was firing at each time. `spans`: when it had a cause.
        The delay of a cause that began while the monitor was `blind` counts from its return."""
        kind = name.partition(" ")[0]
        for now, firing in fired.items():
            begin, end = max((one for one in spans if one[0] <= now), default=(0, -math.inf))
            seen = max([begin, *(back for gone, back in blind if gone - NEWS < begin < back)])
            if now >= end and firing:
                verdict = "resolving" if now < end + NEWS else f"false {kind}"
            elif now >= end:
                verdict = "right: quiet"
            elif firing:
                verdict = f"right: {kind}"
            elif now > seen + DELAY or any(fired[at] for at in fired if begin <= at < now):
                verdict = "false green"
            else:
                verdict = "within the delay"
            self.add(verdict, f"{name} at {now:.0f}, with causes {spans}")
