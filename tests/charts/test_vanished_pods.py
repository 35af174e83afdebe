"""The last samples of a vanished sidecar neither raise an alert nor hide one."""

import pytest
from scrapes import WAYS, Scrapes
from test_monitoring import ALERTS

SIDECARS = 'alertname!="TenureMonitorDown"'
HELD, GENERATION = "tenure_lease_held", "tenure_lease_generation"


@pytest.fixture(params=WAYS, ids=str)
def scrapes(request):
    return Scrapes(*request.param)


def test_pods_that_hold_in_turn_raise_no_alert(scrapes, tmp_path):
    # Jobs of 30 s, of which each waits for its two predecessors.
    for number in range(2, 28):
        start = 30 * number
        labels = {"namespace": "queue", "lease": "work", "pod": f"job-{number}"}
        life = start - 60 + 15 * (number % 4), start + 30
        scrapes.add(HELD, lambda at, start=start: int(at >= start), *life, **labels)
        scrapes.add(GENERATION, lambda at: at // 30, *life, **labels)
    # Two lasting pods take turns, and each is scraped in its turn.
    for phase in (0, 30) if scrapes.interval == 60 else ():
        labels = {"namespace": "turns", "lease": "work", "pod": f"at-{phase}"}
        scrapes.add(HELD, 1, phase, **labels)
        scrapes.add(GENERATION, lambda at: at // 30, phase, **labels)
    # A leader is deleted. Its successor is scraped twice.
    leader = {"namespace": "leader", "lease": "work"}
    scrapes.add(HELD, 1, 0, 301, pod="old", **leader)
    for job in "a", "b":
        scrapes.add(HELD, lambda at: int(at > 300), 15, pod="new", job=job, **leader)
    scrapes.expect(tmp_path, ALERTS, [(SIDECARS, 0, 900, 0)])


def test_a_real_overlap_raises_the_alert(scrapes, tmp_path):
    lease = {"namespace": "shop", "lease": "work"}
    for pod, generation, life in ("old", 7, (0, 601)), ("new", 8, (315,)):
        scrapes.add(HELD, 1, *life, pod=pod, **lease)
        scrapes.add(GENERATION, generation, *life, pod=pod, **lease)
    two = 'alertname="TenureTwoHolders"'
    scrapes.expect(tmp_path, ALERTS, [(two, 0, 315, 0), (two, 465, 690, 1), (two, 735, 900, 0)])


# The gauges that raise each alert, with their healthy and their faulty value.
FRESH = {"tenure_group_view_fresh": (1, 1)}
GAUGES = {
    "TenureLeaseWithoutHolder": {"tenure_lease_holder_missing": (0, 1)},
    "TenureCannotTakeLease": {"tenure_acquisition_refused": (0, 1)},
    "TenureUncertain": {"tenure_authority_state": (0, 1)},
    "TenureRolloutStalled": {"tenure_rollout_stalled": (0, 1)},
    "TenureGroupUnavailable": {"tenure_group_member": (1, 0), **FRESH},
    "TenureShardsUnassigned": {"tenure_shards_free": (0, 4), **FRESH},
    "TenureShardsFailing": {"tenure_shards_failing": (0, 1)},
    "TenureGroupWithoutWorkers": {"tenure_group_workers": (1, 0), **FRESH},
    "TenureGroupNearlyFull": {"tenure_group_records": (0, 9000)},
    "TenureGenerationOffsetsDiffer": {"tenure_group_offset_disagrees": (0, 1)},
}


def test_a_fault_in_the_last_scrape_raises_no_alert_and_a_lasting_one_does(scrapes, tmp_path):
    spans = [('namespace="last"', 0, 900, 0)]
    for alert, gauges in GAUGES.items():
        for name, values in gauges.items():
            for namespace, end in ("last", 61), ("lasting", 0):
                labels = {"namespace": namespace, "pod": alert, "state": "uncertain"}
                labels |= {"lease": alert, "group": alert}
                scrapes.add(name, lambda at, values=values: values[at >= 60], 0, end, **labels)
        spans.append((f'alertname="{alert}",namespace="lasting"', 675, 900, 1))
    scrapes.expect(tmp_path, ALERTS, spans)


def test_an_alert_ends_two_minutes_after_its_pod(scrapes, tmp_path):
    for name in "tenure_shards_stalled", "tenure_locks_longest_wait_seconds":
        scrapes.add(name, 400, 0, 301, namespace="shop", group="orders", pod="a")
    scrapes.add("tenure_holder_unready", 1, 0, 301, namespace="shop", lease="work", pod="a")
    scrapes.expect(tmp_path, ALERTS, [(SIDECARS, 0, 300, 3), (SIDECARS, 420, 900, 0)])


def test_a_vanished_pod_hides_no_alert(scrapes, tmp_path):
    gone = {"namespace": "shop", "lease": "work", "group": "orders", "pod": "gone"}
    stays = gone | {"pod": "stays"}
    for name, value in (HELD, 1), ("tenure_group_workers", 1), ("tenure_group_view_fresh", 1):
        scrapes.add(name, value, 0, 301, **gone)
    scrapes.add("tenure_lease_holder_missing", lambda at: int(at >= 360), **stays)
    scrapes.add("tenure_group_workers", lambda at: int(at <= 300), **stays)
    scrapes.add("tenure_group_view_fresh", 1, **stays)
    for pod, generation, life in ("gone", 900, (0, 301)), ("stays", 12, (315,)):
        scrapes.add(HELD, 1, *life, namespace="restored", lease="work", pod=pod)
        scrapes.add(GENERATION, generation, *life, namespace="restored", lease="work", pod=pod)
    scrapes.expect(tmp_path, ALERTS, [
        ('alertname="TenureLeaseWithoutHolder"', 540, 900, 1),
        ('alertname="TenureGenerationWentBack"', 540, 900, 1),
        ('alertname="TenureGroupWithoutWorkers"', 720, 900, 1),
    ])  # fmt: skip


@pytest.mark.thorough
def test_counters_outlive_their_pod_and_a_failed_scrape_does_not_renew_them(tmp_path):
    scrapes = Scrapes(60, True, until=7800)
    for name in "tenure_group_generations_refused_total", "tenure_runs_repeated_total":
        scrapes.add(name, 1, 0, 1, namespace="brief", group="orders", pod="a")
        scrapes.add(name, lambda at: None if at == 3900 else 1, namespace="old", group="orders")
    spans = [('namespace="brief"', 0, 885, 2), ('namespace="old"', 3660, 7800, 0)]
    scrapes.expect(tmp_path, ALERTS, spans)
