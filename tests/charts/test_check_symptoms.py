"""`tenure check` finds refused pods of Jobs, stalled rollouts and Services without endpoints."""

import json

import pytest
from hazard_cases import HOLDER, READY, UNREADY, guarded, probed, service
from test_check import FAILED, admin, as_user, check, started  # noqa: F401
from test_hazards import inject

LIMITS = {"limits": {"cpu": "500m"}}


@pytest.fixture
def team(admin):  # noqa: F811
    return admin


def deploy(team, *objects):
    team.apply(*inject(list(objects), team.folder)[0])


def set_status(team, name, **status):
    patch = json.dumps({"status": status})
    team.run(f"kubectl patch {name} --subresource=status --type=merge -p '{patch}'")


def add_quota(team, used):
    """With the status that a controller would write."""
    team.run("kubectl create quota compute --hard=limits.cpu=4")
    set_status(team, "quota/compute", hard={"limits.cpu": "4"}, used={"limits.cpu": used})


def test_a_cronjob_and_its_stuck_job_fail_until_the_remedy_is_followed(team):
    add_quota(team, "0")
    deploy(team, *(guarded(kind, resources=LIMITS) for kind in ("CronJob", "Job")))
    cronjob, job = check(team, code=FAILED)["workloads"]["findings"]
    for finding in (cronjob, job):
        assert "must specify limits.cpu for: tenure,tenure-install" in finding["message"]
        assert "tenure.dev/resources" in finding["remedy"]
    deploy(team, guarded("CronJob", {"resources": "limits.cpu=100m"}, resources=LIMITS))
    assert check(team, code=FAILED)["workloads"]["findings"] == [job]
    team.run(job["remedy"].rpartition(": ")[2])
    check(team, "--wait --strict")
    assert team.run("kubectl get pods -o name") == ""


def test_a_quota_that_is_used_up_is_only_a_note(team):
    add_quota(team, "4")
    deploy(team, guarded("CronJob", {"resources": "limits.cpu=100m"}, resources=LIMITS))
    (note,) = check(team, "--wait --strict")["workloads"]["notes"]
    assert "exceeded quota" in note["message"]


def test_a_job_that_is_suspended_or_has_a_pod_is_not_tried(team):
    add_quota(team, "0")
    deploy(team, guarded("Job", spec={"suspend": True}), guarded("Job", name="running"))
    set_status(team, "job/running", active=1, startTime="2026-01-01T00:00:00Z")
    check(team, "--wait --strict")


def test_a_user_without_the_further_permissions_gets_notes(team):
    deploy(team, guarded("CronJob"))
    readable = "pods,deployments,statefulsets,daemonsets,jobs,cronjobs,serviceaccounts"
    workloads = check(team, as_user(team, "viewer", "get,list", readable) + " --wait")["workloads"]
    assert workloads["status"] == "passed"
    said = " ".join(note["message"] for note in workloads["notes"]).lower()
    for part in ("services", "poddisruptionbudgets", "as a dry run"):
        assert part in said


def test_a_rollout_that_standbys_block_is_found_at_once(team):
    deploy(team, probed(UNREADY))
    set_status(team, "deployment/x", replicas=3, updatedReplicas=3, readyReplicas=1)
    check(team, "--wait --strict")
    set_status(team, "deployment/x", replicas=4, updatedReplicas=1)
    (finding,) = check(team, "--strict", FAILED)["workloads"]["findings"]
    assert finding["hazard"] == "stalled-rollout" and "holds the lease" in finding["message"]
    team.run(finding["remedy"].partition("with: ")[2])
    check(team, "--strict")


def test_another_rollout_is_stalled_after_its_deadline(team):
    deploy(team, probed(READY))
    set_status(team, "deployment/x", replicas=4, updatedReplicas=1)
    check(team, "--wait --strict")
    late = {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}
    set_status(team, "deployment/x", conditions=[late])
    (finding,) = check(team, "--strict", FAILED)["workloads"]["findings"]
    assert "ProgressDeadlineExceeded" in team.run(finding["remedy"].partition("with: ")[2])


def test_a_probe_that_is_seen_to_pass_on_standbys_is_no_failure(team):
    deploy(team, probed())
    check(team, "--strict", FAILED)
    set_status(team, "deployment/x", replicas=3, updatedReplicas=3, readyReplicas=3)
    check(team, "--wait --strict")


def test_a_service_is_not_empty_while_its_pods_are_new(team):
    """tests/unit/check has the older pods, because a creation time cannot be set."""
    pod = guarded("Pod", {"flags": "--label-pod"})
    deploy(team, probed({**READY, "flags": "--label-pod"}, 1), service(HOLDER), pod)
    check(team, "--wait --strict")
