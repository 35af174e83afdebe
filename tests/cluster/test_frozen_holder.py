"""The failure that locks cannot survive, with real pods: the holder stands still past its
lease, another works, and the first one wakes up in the middle of a write."""

import itertools
import operator
import random
import time

import figures
import pytest
import redis
from pods import deployment, worker
from sight import answers_after
from soak import LONG, TRIALS
from tests.harness.waiting import eventually
from told import told

FAST = 3.0  # seconds: the lease duration of --preset=fast


@pytest.fixture
def in_redis(stores):
    """The same of Redis, from now on."""
    client = redis.Redis.from_url(stores["REDIS"])
    client.delete("taken", "unfenced")
    return lambda key: [int(generation) for generation in client.lrange(key, 0, -1)]


@pytest.fixture
def ledger(shop, stores, sql):
    template = worker(stores, notes={"flags": "--preset=fast"})
    with shop.running(deployment("ledger", template, replicas=2)) as app:
        yield app


def late(generations):
    """How many were taken after one of a later generation."""
    highest = itertools.accumulate(generations, max)
    return sum(map(operator.lt, generations, highest))


def taken(sql, store):
    """The generations of the writes to this table, in its own order."""
    rows = sql(
        "SELECT generation FROM tried WHERE store = %s AND taken ORDER BY number", store
    )
    return [generation for (generation,) in rows]


def first_lost(holders):
    """A sidecar tells ten Events in ten minutes, and its log has the rest."""
    return [(name, "LeaseLost") for name in holders[:1]]


def test_a_holder_that_wakes_up_is_told_no_and_refused(
    shop, ledger, sight, sql, in_redis
):
    woken, replaced = [], []
    for _ in range(TRIALS):
        holder = eventually(sight.holder, 40, "somebody holds")
        pod = ledger.pod(holder)
        pod.freeze()
        # Mostly past the lease, sometimes just before its end.
        time.sleep(random.uniform(FAST * 0.8, FAST * 2.5))
        woken.append((holder, pod.thaw()))
        time.sleep(1)
        replaced += [holder] * (sight.holder() != holder)
    eventually(sight.holder, 40, "somebody holds")
    wrong = []
    terms = sight.terms()
    for holder, at in woken:
        first = answers_after(sight.history()[holder], at)[0]
        others = [t for t in terms if t.name != holder and t.first < at < t.last]
        if others and first.usable:
            wrong.append(f"{holder} was told held: {first}")
    times = f"in {len(woken)} freezes"
    figures.note(figures.FROZEN, tenure=f"{len(wrong)} {times}")
    fenced = late(taken(sql, "fenced")), late(in_redis("taken"))
    refused = sql("SELECT count(*) FROM tried WHERE NOT taken")[0][0]
    figures.note(figures.STALE, tenure=f"{sum(fenced)}; refused: {refused}")
    lost = late(taken(sql, "unfenced"))
    figures.note(figures.UNFENCED, tenure=f"{lost} {times}")
    assert wrong == []
    assert fenced == (0, 0)
    told(shop, "ledger", eventually(sight.holder, 40), *first_lost(replaced))
    if LONG:
        # The same pauses did harm where nothing compares.
        assert lost > 0 and late(in_redis("unfenced")) > 0
        refusing = sql("SELECT DISTINCT store FROM tried WHERE NOT taken ORDER BY 1")
        assert refusing == [("fenced",), ("redis",)]
