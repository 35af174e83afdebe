"""Which scenarios run: the sample for CI, and a cover of all pairs of values."""

import functools
import random

from dimensions import DIMENSIONS, IMPOSSIBLE, Scenario, pairs_of, parse, possible_pairs

# Every value but `mixed`, which needs a build of the last release.
SAMPLE = [*map(parse, """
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
    exec-lease-slow-succeeds-none
    direct-lease-ticks-succeeds-process_killed-impatient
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
    go-keyed_run-distant-succeeds-none
    go-lease-distant-succeeds-none
    cpp-run-distant-succeeds-none
    cpp-lock-distant-succeeds-none
    go-held_lock-distant-succeeds-none
    cpp-shard-distant-succeeds-none
    cpp-run-replicas-finishes-rollout_in_work-aged
    go-shard-broken-succeeds-dependency
    go-shard-replicas-succeeds-dependency
    python-shard-replicas-succeeds-forbidden
    go-lock-replicas-succeeds-forbidden
    go-shard-replicas-panics-none
    go-keyed_run-replicas-succeeds-none-aged
    go-keyed_run-crowded-succeeds-none
    python-keyed_run-replicas-finishes-outage_in_work
    node-lock-replicas-hangs-outage_in_work
    java-run-replicas-finishes-outage_in_work
    go-shard-replicas-hangs-outage_in_work
    exec-lock-replicas-succeeds-silence
    """.split())]  # fmt: skip

_DIMENSION = {value: name for name, values in DIMENSIONS.items() for value in values}


def _extend(pair: tuple[str, str], missing: set[tuple[str, str]], rng: random.Random) -> Scenario:
    """A scenario with this pair that adds most missing pairs."""
    chosen = {_DIMENSION[value]: value for value in pair}

    def merit(value: str) -> tuple[bool, int, float]:
        pairs = {two for other in chosen.values() for two in ((value, other), (other, value))}
        return pairs.isdisjoint(IMPOSSIBLE), len(pairs & missing), rng.random()

    for name, values in DIMENSIONS.items():
        if name not in chosen:
            chosen[name] = max(values, key=merit)
    return Scenario(**chosen)


@functools.cache
def all_pairs() -> list[Scenario]:
    """The sample, and then a scenario for each missing pair."""

    def largest_dimensions_first(pair: tuple[str, str]) -> tuple[int, tuple[str, str]]:
        one, other = (len(DIMENSIONS[_DIMENSION[value]]) for value in pair)
        return -one * other, pair

    chosen, rng = list(SAMPLE), random.Random(0)
    missing = set(possible_pairs()) - pairs_of(chosen)
    for pair in sorted(missing, key=largest_dimensions_first):
        if pair in missing:
            chosen.append(scenario := _extend(pair, missing, rng))
            missing -= scenario.pairs
    return list(dict.fromkeys(chosen))
