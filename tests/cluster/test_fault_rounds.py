"""Scheduled jobs and shards go through TENURE_ROUNDS rounds of random faults. Only their ledger
is judged: no work is missed, repeated or overlapping, except as the manual allows."""

# ruff: noqa: F811

import json
import math
import time

import figures
import pytest
from ledger_pods import (  # noqa: F401
    LEASE_DURATION,
    PATIENCE,
    SIDECAR_LOST,
    Faults,
    ledger_pod,
    namespaces,
    work,
)
from pods import Pod, deployment
from soak import ROUNDS
from tests.harness.full_runs import full_runs
from tests.harness.manifests import workload
from tests.harness.waiting import boot_now, eventually
from work_ledger import both_counts, missed, overlaps, repeated, stale_summary, unexcused

pytestmark = pytest.mark.thorough
GROUP = {"group": "ledger"}
HOLD = 30  # seconds
SHARDS = 64


@pytest.fixture(scope="module", autouse=True)
def full_records(namespaces):
    lease = json.dumps(full_runs("report", "ledger"))
    namespaces["group"].kubectl("create", "-f", "-", stdin=lease)


def play_tick(shop, work, faults, tick, flags):
    """Two Jobs get the same tick, together or in turn. The one that works is hit by a fault."""
    template = ledger_pod(work, GROUP, flags, TICK=tick)
    jobs = [workload("Job", template, f"tick-{tick}-{copy}") for copy in "ab"]
    together = faults.random.random() < 0.5

    def until(condition):
        return eventually(condition, PATIENCE, lambda: f"tick {tick}\n{shop.story()}", pause=0.2)

    def complete(job):
        until(lambda: shop.get("job", job["metadata"]["name"])["status"].get("completionTime"))

    def starts():
        return [row for row in work.rows() if (row.event, row.subject) == ("start", tick)]

    shop.apply(*(jobs if together else jobs[:1]))
    fault = faults.hit(Pod(shop, until(starts)[0].pod))
    if fault in SIDECAR_LOST:
        time.sleep(LEASE_DURATION)  # a command that has lost its lock must not complete
    work.finish(tick)
    complete(jobs[0])
    if not together:
        shop.apply(jobs[1])
    complete(jobs[1])
    shop.delete("job", "--all")
    return fault


def test_short_lived_pods_do_each_tick_once_under_a_hold(namespaces, work):
    faults, ticks, held = Faults(), range(ROUNDS), []
    flags = f"--lock=report --hold-at-least={HOLD}s --skip-if-held"
    for tick in ticks:
        if play_tick(namespaces["group"], work, faults, tick, flags) in SIDECAR_LOST:
            held.append(tick)
        last_start = max(row.time for row in work.rows() if row.event == "start")
        time.sleep(max(0, last_start + HOLD + 1 - boot_now()))

    rows = work.rows()
    stale = overlaps(rows, one_lock=True)
    wrong = {
        "missed": missed(rows, ticks, held),
        "repeated": repeated(rows, HOLD),
        "overlapping": unexcused(stale, faults.freezes),
    }
    figures.note(
        figures.ROUNDS_TICKS,
        tenure=f"{ROUNDS} rounds; "
        f"missed runs: {both_counts(missed(rows, ticks, []), wrong['missed'])}; "
        f"repeated runs: {both_counts(repeated(rows, math.inf), wrong['repeated'])}; "
        f"{stale_summary(stale, faults.freezes)}",
    )
    assert not any(wrong.values()), wrong


def test_runs_by_key_do_each_tick_once(namespaces, work):
    shop, faults, ticks = namespaces["group"], Faults(), range(ROUNDS)

    def flags(tick):
        return f"--lock=report --once --run-id=tick-{tick}"

    for tick in ticks:
        play_tick(shop, work, faults, tick, flags(tick))
    # By now the first tick has only a digest.
    shop.apply(workload("Job", ledger_pod(work, GROUP, flags(0), TICK=0), "again"))
    eventually(lambda: shop.get("job", "again")["status"].get("completionTime"), PATIENCE, pause=1)

    rows = work.rows()
    stale = overlaps(rows, one_lock=True)
    lost, twice = missed(rows, ticks, []), repeated(rows, math.inf)
    figures.note(
        figures.ROUNDS_RUNS,
        tenure=f"{ROUNDS} rounds; missed runs: {len(lost)}; repeated runs: {len(twice)}; "
        f"{stale_summary(stale, faults.freezes)}",
    )
    assert (lost, twice, unexcused(stale, faults.freezes)) == ([], [], [])


def test_all_shards_are_worked_on_beside_a_broken_pod(namespaces, work):
    shop, faults = namespaces["group"], Faults()
    notes, flags = {**GROUP, "flags": "--rebalance-delay=5s"}, f"--shards={SHARDS}"
    healthy = deployment("healthy", ledger_pod(work, notes, flags), replicas=3)
    broken = deployment("broken", ledger_pod(work, notes, flags, BROKEN=127), replicas=1)

    def heal():
        """Waits until every shard has made progress within the same 3 s."""

        def idle():
            return sorted(set(range(SHARDS)) - set(work.working(boot_now() - 3)))

        eventually(lambda: not idle(), PATIENCE, lambda: f"idle: {idle()}\n{shop.story()}", 0.5)

    def targets():
        return [pod for pod in shop.pods("healthy") + shop.pods("broken") if all_running(pod)]

    shop.apply(healthy, broken)
    eventually(lambda: any(row.event == "fail" for row in work.rows()), PATIENCE, shop.story, 0.5)
    heal()
    for _ in range(ROUNDS):
        faults.hit(faults.random.choice(eventually(targets, PATIENCE, shop.story, 0.5)))
        time.sleep(LEASE_DURATION)  # a lost sidecar's commands work on for up to this long
        heal()

    stale = overlaps(work.rows())
    figures.note(
        figures.ROUNDS_SHARDS,
        tenure=f"{ROUNDS} rounds; all shards resumed after each; "
        f"{stale_summary(stale, faults.freezes)}",
    )
    assert unexcused(stale, faults.freezes) == []


def all_running(pod):
    return all("running" in pod.container(name).get("state", {}) for name in ("tenure", "app"))
