"""Runs by key, runs under a lease and their attempts, as each release stored them."""

import json

import pytest
from group_interface import ask
from run_history import DONE, FAILED, FULL_LEASE, GAVE_UP, KEYS, MEMBER, NEVER_ENDED, listed, ran
from tests.harness import releases
from tests.harness.process import BINARY
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("release", releases.WITH_RUNS_BY_KEY)


@pytest.fixture
def history(rig, release):
    stored = releases.record(release)["stored"]["history"]
    for lease in stored["leases"]:
        rig.restore(lease)
    return {table: list(map(json.loads, stored[table])) for table in ("runs", "attempts")}


@pytest.mark.quick
def test_every_run_and_attempt_is_listed_as_the_release_listed_it(rig, history):
    assert len(history["runs"]) > len(DONE) and len(history["attempts"]) == 2 * len(KEYS)
    for table, rows in history.items():
        for expected, found in zip(rows, listed(rig, table), strict=True):
            assert expected.items() <= found.items()  # a later build may add fields


@pytest.mark.parametrize(
    "ticks",
    [[FULL_LEASE[0], FULL_LEASE[-1]], pytest.param(FULL_LEASE, marks=pytest.mark.thorough)],
    ids=["oldest and newest", "all"],
)
def test_only_the_runs_without_a_success_run_again(rig, history, ticks):
    earlier_pods = {attempt["pod"] for attempt in listed(rig, "attempts")}
    pod = rig.holder(*MEMBER)
    assert pod.name not in earlier_pods  # its results would settle that pod's attempts
    unfinished = [(key, run_id) for key in KEYS for run_id in (FAILED, NEVER_ENDED, GAVE_UP)]
    assert [run for run in DONE + ticks + unfinished if ran(pod, run)] == unfinished
    # This build has now rewritten their Leases.
    assert [run for run in DONE + unfinished if ran(pod, run)] == []
    pod.terminate()
    assert pod.wait() == 0
    remaining = [(one["id"], one["outcome"]) for one in listed(rig, "attempts")]
    assert remaining == [(NEVER_ENDED, "never ended")] * len(KEYS)


@pytest.mark.thorough
def test_each_build_skips_the_runs_by_key_of_the_other(rig, history, old):
    pods = [rig.member(program=program) for program in (old, BINARY)]
    eventually(lambda: all(ask(pod, "GET", "locks").json()["members"] == 2 for pod in pods))
    runs = [(key, f"new:{number}") for key in ("bill", "tick", "new") for number in range(4)]
    assert all(ran(pods[number % 2], run) for number, run in enumerate(runs))
    # This build has rewritten the full Lease, and must have left it readable for the other.
    runs += FULL_LEASE[10::50]
    assert [run for run in runs for pod in pods if ran(pod, run)] == []
