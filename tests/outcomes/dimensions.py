"""The scenarios: their dimensions, the sample that CI runs, and a cover of all pairs of values."""

import collections
import functools
import itertools
import random
from typing import NamedTuple

SUPERVISORS = ("exec", "direct")
DIMENSIONS = {
    "entry": (*SUPERVISORS, "python", "asyncio", "node", "go", "java", "cpp", "shell", "http"),
    "subject": ("lease", "run", "keyed_run", "lock", "held_lock", "shard"),
    "pods": ("replicas", "ticks", "slow", "broken", "mixed"),
    "work": ("succeeds", "fails", "hangs", "forks", "finishes"),
    "fault": (
        "none", "rollout", "process_killed", "container_killed", "sidecar_killed", "frozen",
        "pod_frozen", "outage", "slow_api", "throttled", "quota", "finalizer", "rollback",
    ),
}  # fmt: skip


class Scenario(NamedTuple):
    entry: str
    subject: str
    pods: str
    work: str
    fault: str

    def __str__(self) -> str:
        return "-".join(self)

    @property
    def pairs(self) -> set[tuple[str, str]]:
        return set(itertools.combinations(self, 2))

    @property
    def stalls(self) -> bool:
        """Whether work stays undone for over a minute, so that O6 applies."""
        failing_shard = (self.subject, self.work) == ("shard", "fails")
        return failing_shard or self.fault in ("quota", "finalizer")

    @property
    def released_holder_stalls(self) -> bool:
        return (self.pods, self.fault) == ("mixed", "slow_api") and self.subject in ("lease", "run")


# The pairs of values that no scenario has, and why.
IMPOSSIBLE = {
    ("shell", "shard"): "the shell client has no shards",
    ("direct", "sidecar_killed"): "--direct has no sidecar",
    ("direct", "pod_frozen"): "without a sidecar, this is the same as frozen",
    ("shard", "ticks"): "a shard's work does not end, so it has no ticks",
    ("keyed_run", "mixed"): "the released sidecar has no runs by key",
    ("mixed", "rollback"): "the released sidecar keeps its grants after a rollback",
    ("mixed", "throttled"): "the released sidecar cuts Retry-After short",
    **{
        (subject, fault): "a lease creates and deletes no records"
        for subject in ("lease", "run")
        for fault in ("quota", "finalizer")
    },
}
NOT_COVERED = (
    "a lease with a released sidecar on a slow server: it leaves no gap for a request",
    "the ShedLock provider: tests/examples compares it with the JDBC provider",
    "O6's metric for --direct and for a new pod at each tick: no sidecar lives to be scraped",
    "O2, O4 and O5 for the calls of a released sidecar: it has the faults that they describe",
)


def parse(name: str) -> Scenario:
    values = name.split("-")
    known = zip(values, DIMENSIONS.values(), strict=False)
    if len(values) != len(DIMENSIONS) or any(value not in allowed for value, allowed in known):
        raise ValueError(f"{name} is no scenario; join one value of each with '-': {DIMENSIONS}")
    scenario = Scenario(*values)
    for pair in scenario.pairs & IMPOSSIBLE.keys():
        raise ValueError(f"{name} cannot run: {IMPOSSIBLE[pair]}")
    return scenario


# Every value but `mixed`, which needs a build of the last release.
SAMPLE = [
    parse(name) for name in """
    exec-shard-replicas-fails-none
    python-lock-replicas-succeeds-finalizer
    go-lock-replicas-succeeds-quota
    python-lock-replicas-succeeds-rollback
    exec-shard-replicas-succeeds-slow_api
    python-held_lock-ticks-succeeds-none
    direct-held_lock-ticks-succeeds-container_killed
    exec-held_lock-replicas-forks-container_killed
    exec-keyed_run-ticks-fails-sidecar_killed
    exec-lease-broken-forks-process_killed
    exec-run-replicas-hangs-pod_frozen
    exec-lock-slow-succeeds-none
    asyncio-shard-replicas-hangs-outage
    python-lock-replicas-forks-process_killed
    python-keyed_run-replicas-finishes-rollout
    node-run-replicas-succeeds-outage
    node-lease-replicas-succeeds-frozen
    go-shard-broken-succeeds-rollout
    go-run-replicas-finishes-rollout
    java-keyed_run-replicas-hangs-sidecar_killed
    cpp-held_lock-replicas-fails-frozen
    shell-keyed_run-replicas-succeeds-none
    http-lock-replicas-succeeds-throttled
    http-lock-replicas-succeeds-none
    """.split()
]  # fmt: skip


@functools.cache
def possible() -> list[Scenario]:
    scenarios = itertools.starmap(Scenario, itertools.product(*DIMENSIONS.values()))
    return [scenario for scenario in scenarios if not scenario.pairs & IMPOSSIBLE.keys()]


def pairs_of(scenarios: list[Scenario]) -> set[tuple[str, str]]:
    return set().union(*(scenario.pairs for scenario in scenarios))


def all_pairs() -> list[Scenario]:
    """The sample, and then scenarios that each add as many missing pairs as any can."""
    chosen = list(SAMPLE)
    missing = pairs_of(possible()) - pairs_of(chosen)
    shuffled = random.Random(0).sample(possible(), len(possible()))
    candidates = {one: one.pairs for one in shuffled if not one.released_holder_stalls}
    while missing:
        best = max(candidates, key=lambda scenario: len(candidates[scenario] & missing))
        chosen.append(best)
        missing -= best.pairs
    return chosen


def account(ran: list[Scenario], skipped: dict[Scenario, str]) -> list[str]:
    """What a run covered, and what it did not and why."""
    covered, pairs = pairs_of(ran), pairs_of(possible())
    lines = [
        f"ran {len(ran)} of {len(possible())} scenarios, "
        f"with {len(covered)} of {len(pairs)} pairs of values"
    ]
    if unchosen := pairs - covered - pairs_of(list(skipped)):
        lines.append(f"not run: {len(unchosen)} pairs: not selected; `make soak` runs all")
    for reason, count in collections.Counter(skipped.values()).items():
        lines.append(f"not run: {count} scenarios: {reason}")
    for reason in dict.fromkeys(IMPOSSIBLE.values()):
        names = ", ".join("+".join(pair) for pair, why in IMPOSSIBLE.items() if why == reason)
        lines.append(f"not run: {names}: {reason}")
    return lines + [f"not judged: {what}" for what in NOT_COVERED]
