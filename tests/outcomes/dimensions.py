"""The scenarios: their dimensions, their names, and the account of a run."""

import collections
import functools
import itertools
from collections.abc import Iterable
from typing import NamedTuple

SUPERVISORS = ("exec", "direct")
DIMENSIONS = {
    "entry": (*SUPERVISORS, "python", "asyncio", "node", "go", "java", "cpp", "shell", "http"),
    "subject": ("lease", "run", "keyed_run", "lock", "held_lock", "shard"),
    "pods": ("replicas", "ticks", "slow", "distant", "crowded", "broken", "mixed"),
    "work": ("succeeds", "fails", "panics", "hangs", "forks", "finishes"),
    "fault": (
        "none", "rollout", "process_killed", "container_killed", "sidecar_killed", "frozen",
        "pod_frozen", "outage", "slow_api", "throttled", "quota", "finalizer", "rollback",
        "forbidden", "dependency", "silence", "outage_in_work", "rollout_in_work",
    ),
    "records": ("fresh", "aged"),
    "timeouts": ("patient", "impatient"),
}  # fmt: skip


class Scenario(NamedTuple):
    entry: str
    subject: str
    pods: str
    work: str
    fault: str
    records: str = "fresh"
    timeouts: str = "patient"

    def __str__(self) -> str:
        return "-".join(value for value in self if value not in self._field_defaults.values())

    @property
    def pairs(self) -> set[tuple[str, str]]:
        return set(itertools.combinations(self, 2))

    @property
    def failing_shard(self) -> bool:
        return self.subject == "shard" and self.work in ("fails", "panics")

    @property
    def stalls(self) -> bool:
        """Whether work stays undone for over a minute, so that O6 applies."""
        return self.failing_shard or self.fault in ("quota", "finalizer")


# The pairs of values that no scenario has, and why.
IMPOSSIBLE = {
    ("shell", "shard"): "the shell client has no shards",
    ("direct", "sidecar_killed"): "--direct has no sidecar",
    ("direct", "pod_frozen"): "without a sidecar, this is the same as frozen",
    ("shard", "ticks"): "a shard's work does not end, so it has no ticks",
    ("shard", "impatient"): "a worker waits for shards without a timeout",
    ("slow_api", "impatient"): "the timeout would be shorter than one request",
    **{(entry, "panics"): "no library could catch it" for entry in ("shell", "http")},
    **{
        (subject, "crowded"): "only keys have unrelated work"
        for subject in ("lease", "run", "shard")
    },
    **{
        (subject, fault): "a lease creates and deletes no records"
        for subject in ("lease", "run")
        for fault in ("quota", "finalizer")
    },
}
NOT_COVERED = (
    "the ShedLock provider: tests/examples compares it with the JDBC provider",
    "O6's metric for --direct and for a new pod at each tick: no sidecar lives to be scraped",
    "O5 within the allowances of checker.LIMITS: races and thread pools cause as much",
    "O4's turns over several calls that time out: each wait is judged by itself",
    "O4 for a try, or a timeout below the hold, beside a broken pod's holds: both can starve",
    "how long a call takes to return after its work, unless another call waits meanwhile",
    "the rest of a scenario after its first violation",
)


def parse(name: str) -> Scenario:
    words = name.split("-")
    given = {key: word for key, values in DIMENSIONS.items() for word in words if word in values}
    values = Scenario._field_defaults | given
    if list(given.values()) != words or len(values) != len(DIMENSIONS):
        raise ValueError(
            f"{name} is no scenario; join one value of each with '-', "
            f"of which the last two are optional: {DIMENSIONS}"
        )
    scenario = Scenario(**values)
    for pair in scenario.pairs & IMPOSSIBLE.keys():
        raise ValueError(f"{name} cannot run: {IMPOSSIBLE[pair]}")
    return scenario


@functools.cache
def possible_pairs() -> frozenset[tuple[str, str]]:
    dimensions = itertools.combinations(DIMENSIONS.values(), 2)
    pairs = (pair for two in dimensions for pair in itertools.product(*two))
    return frozenset(pairs).difference(IMPOSSIBLE)


def pairs_of(scenarios: Iterable[Scenario]) -> set[tuple[str, str]]:
    return set().union(*(scenario.pairs for scenario in scenarios))


def account(ran: list[Scenario], skipped: dict[Scenario, str]) -> list[str]:
    """What a run covered, and what it did not and why."""
    covered, pairs = pairs_of(ran), possible_pairs()
    lines = [f"ran {len(ran)} scenarios, with {len(covered)} of {len(pairs)} pairs of values"]
    if unchosen := pairs - covered - pairs_of(list(skipped)):
        lines.append(f"not run: {len(unchosen)} pairs: not selected; `make verify` runs all")
    for reason, count in collections.Counter(skipped.values()).items():
        lines.append(f"not run: {count} scenarios: {reason}")
    for reason in dict.fromkeys(IMPOSSIBLE.values()):
        names = ", ".join("+".join(pair) for pair, why in IMPOSSIBLE.items() if why == reason)
        lines.append(f"not run: {names}: {reason}")
    return lines + [f"not judged: {what}" for what in NOT_COVERED]
