"""This build continues the trials that each release stored, and shares them with the last one."""

import pytest
from rig import LEASE
from test_job_history import assert_kept
from tests.harness import releases
from tests.harness.process import BINARY
from tests.harness.waiting import eventually
from three_pods import PATIENCE
from trial_history import CRASHES, SERVES, TrialPod, listed

each_release = pytest.mark.parametrize("release", releases.WITH_TRIALS)
# The kinds of line in each recorded Lease.
LINES = {
    "proven": {"leader", "proven", "healthy"},
    "failed": {"leader", "proven", "healthy", "tried"},
    "unready": {"leader", "proven", "healthy", "tried", "unready"},
}


def restore(rig, release, state):
    stored = releases.record(release)["stored"]["trials"][state]
    rig.restore(stored["lease"])
    lines = rig.annotations()["tenure.dev/revisions"].splitlines()
    assert {line.split()[0] for line in lines} == LINES[state]
    return stored


@pytest.mark.quick
@each_release
@pytest.mark.parametrize("state", LINES)
def test_a_rollout_is_listed_as_the_release_listed_it(rig, release, state):
    stored = restore(rig, release, state)
    assert_kept(stored["listed"], listed(rig, BINARY))


@each_release
@pytest.mark.parametrize("state", LINES)
def test_a_pod_of_the_proven_revision_takes_over_without_a_trial(rig, release, state):
    restore(rig, release, state)
    before = int(rig.annotations()["tenure.dev/generation"])
    pod = TrialPod(rig, BINARY, "a", SERVES)
    generation = int(eventually(lambda: pod.command.stdout, PATIENCE))
    assert generation > before
    lines = rig.annotations()["tenure.dev/revisions"].splitlines()
    assert "proven a" in lines and f"leader {generation} a trial" not in lines
    pod.probe_until(f"leader {generation} a proven")


@pytest.mark.thorough
def test_a_good_revision_takes_over_from_the_other_build(rig, pair):
    first = TrialPod(rig, pair[0], "a", SERVES)
    first.probe_until("proven a")
    second = TrialPod(rig, pair[1], "b", SERVES)
    second.probe_until("proven b")
    assert int(second.command.stdout) > int(first.command.stdout)
    assert rig.dev.lease(LEASE)["spec"]["holderIdentity"] == second.sidecar.status()["identity"]


@pytest.mark.thorough
def test_a_crashing_revision_gives_way_to_the_other_build(rig, pair):
    first = TrialPod(rig, pair[0], "a", SERVES)
    first.probe_until("proven a")
    second = TrialPod(rig, pair[1], "b", CRASHES)
    eventually(lambda: len(first.command.stdout.split()) == 2, PATIENCE)
    for program in pair:
        failed = [{"revision": "b", "pod": second.sidecar.name}]
        assert_kept({"revision": "a", "state": "proven", "failed": failed}, listed(rig, program))
