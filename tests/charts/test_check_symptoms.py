"""`tenure check` finds refused or stuck pods, stalled rollouts and Services without endpoints."""

from typing import Any

import pytest
from cluster import PATHS, micro
from hazard_cases import HOLDER, READY, UNREADY, guarded, probed, service
from test_check import FAILED, admin, as_user, check, started  # noqa: F401
from test_hazards import inject
from tests.harness.control_plane import ApiError
from tests.harness.manifests import container, pod_template, workload
from tests.harness.waiting import eventually

LIMITS = {"limits": {"cpu": "500m"}}


@pytest.fixture
def team(admin):  # noqa: F811
    return admin


def deploy(team, *objects):
    team.apply(*inject(list(objects), team.folder)[0])


def set_status(team, name, **status):
    kind, name = name.split("/")
    (path,) = (path for known, path in PATHS.items() if known.lower() == kind)
    path = f"{path.format(team.namespace)}/{name}/status"
    team.server.request("PATCH", path, {"status": status}, patch="application/merge-patch+json")


def add_quota(team, used):
    """With the status that a controller would write."""
    hard = {"limits.cpu": "4"}
    quota = {"metadata": {"name": "compute"}, "spec": {"hard": hard}}
    team.apply({"apiVersion": "v1", "kind": "ResourceQuota", **quota})
    set_status(team, "resourcequota/compute", hard=hard, used={"limits.cpu": used})

    def in_force() -> bool:
        """Admission reads quotas from a cache."""
        path = PATHS["Pod"].format(team.namespace) + "?dryRun=All"
        try:
            team.server.request("POST", path, workload("Pod", pod_template({}), "unlimited"))
        except ApiError as error:
            return "must specify limits.cpu" in str(error)
        return False

    eventually(in_force, what="the quota is in force")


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
    assert "exceeded quota" in note["message"] and "describe" in note["remedy"]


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


def test_a_rollout_is_stalled_only_after_its_deadline(team):
    """Before that, nothing shows whether the new pod waits for the lease or is broken."""
    deploy(team, probed(UNREADY))
    set_status(team, "deployment/x", replicas=4, updatedReplicas=1)
    check(team, "--wait --strict")
    late = {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}
    set_status(team, "deployment/x", conditions=[late])
    (finding,) = check(team, code=FAILED)["workloads"]["findings"]
    assert "ProgressDeadlineExceeded" in team.run(finding["remedy"].partition("with: ")[2])


def test_a_probe_that_is_seen_to_pass_on_standbys_is_no_failure(team):
    deploy(team, probed())
    check(team, code=FAILED)
    set_status(team, "deployment/x", replicas=3, updatedReplicas=3, readyReplicas=3)
    check(team, "--wait --strict")


def test_a_service_reaches_standbys_only_if_they_are_seen_to_be_ready(team):
    deploy(team, probed(READY), service({"app": "x"}))
    set_status(team, "deployment/x", replicas=3, updatedReplicas=3, readyReplicas=1)
    check(team, "--wait --strict")
    set_status(team, "deployment/x", readyReplicas=2)
    (finding,) = check(team, code=FAILED)["workloads"]["findings"]
    assert finding["hazard"] == "ready-standbys"


def test_a_service_is_not_empty_while_its_pods_are_new(team):
    """tests/unit/check has the older pods, because a creation time cannot be set."""
    pod = guarded("Pod", {"flags": "--label-pod"})
    deploy(team, probed({**READY, "flags": "--label-pod"}, 1), service(HOLDER), pod)
    check(team, "--wait --strict")


def test_a_pod_that_exceeds_the_whole_quota_with_its_sidecar_fails(team):
    add_quota(team, "0")
    resources = {"limits": {"cpu": "4"}}
    deploy(team, guarded("CronJob", {"resources": "limits.cpu=100m"}, resources=resources))
    (finding,) = check(team, "--strict", FAILED)["workloads"]["findings"]
    assert "exceeded quota" in finding["message"]


def test_the_missing_pods_of_statefulsets_and_daemonsets_are_tried(team):
    room = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claims = {"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": room}]}
    mounts = [{"name": "data", "mountPath": "/data"}]
    deploy(team, guarded("StatefulSet", spec=claims, volumeMounts=mounts), guarded("DaemonSet"))
    set_status(team, "daemonset/x", desiredNumberScheduled=1)
    check(team, "--wait --strict")
    add_quota(team, "0")
    findings = check(team, code=FAILED)["workloads"]["findings"]
    assert ["must specify limits.cpu" in one["message"] for one in findings] == [True, True]


def test_the_dry_run_of_a_job_with_a_long_name_is_valid(team):
    own = {"manualSelector": True, "selector": {"matchLabels": {"app": "x"}}}
    deploy(team, guarded("Job", name="a" * 54 + "." + "b" * 20, spec=own))
    assert check(team, "--wait --strict")["workloads"]["notes"] == []


def deploy_with_pod(team, controller):
    pod = guarded("Pod")
    owner = {key: controller[key] for key in ("apiVersion", "kind")}
    pod["metadata"]["ownerReferences"] = [{**owner, "name": "x", "uid": "1", "controller": True}]
    deploy(team, controller, pod)


def unready_for(team, seconds, **status):
    unready = {"type": "Ready", "status": "False", "lastTransitionTime": micro(-seconds)}
    set_status(team, "pod/x", conditions=[unready], **status)


def test_a_job_whose_container_cannot_be_created_is_stuck(team):
    deploy_with_pod(team, guarded("Job"))
    app = {"name": "app", "state": {"waiting": {"reason": "ImagePullBackOff"}}}
    unready_for(team, 0, containerStatuses=[app])
    check(team, "--wait --strict")
    unready_for(team, 180)
    (finding,) = check(team, "--strict", FAILED)["workloads"]["findings"]
    assert finding["hazard"] == "stuck-pod" and "app is in ImagePullBackOff" in finding["message"]
    team.run_remedy(finding["remedy"])
    assert team.run("kubectl get jobs -o name") == ""


def test_the_rollout_of_a_statefulset_is_stalled_by_a_pod_that_stays_unready(team):
    deploy_with_pod(team, guarded("StatefulSet", spec={"replicas": 3}))
    set_status(team, "statefulset/x", replicas=3, updatedReplicas=1, readyReplicas=2)
    unready_for(team, 180)
    check(team, "--wait --strict")
    unready_for(team, 660)
    (finding,) = check(team, code=FAILED)["workloads"]["findings"]
    assert finding["hazard"] == "stalled-rollout"


Object = dict[str, Any]
RUNNING: Object = {"state": {"running": {}}}
STARTING = {"state": {"waiting": {"reason": "PodInitializing"}}}


def verdict(team: Any, code: int = 0) -> str:
    """The level, hazard and message of each finding and note."""
    workloads = check(team, "" if code else "--wait", code)["workloads"]
    said = workloads["findings"] + workloads["notes"]
    return "\n".join(f"{one['status']} {one['hazard']}: {one['message']}" for one in said)


def job_pod(name: str = "x", **spec: Any) -> Object:
    pod = guarded("Pod", name=name, pod={"restartPolicy": "OnFailure", **spec})
    pod["spec"]["containers"].append(container("proxy"))
    pod["metadata"]["labels"]["batch.kubernetes.io/job-name"] = "x"
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "x", "uid": "1", "controller": True}
    pod["metadata"]["ownerReferences"] = [owner]
    return pod


def states(**by_name: Object) -> list[Object]:
    return [{"name": name, **state} for name, state in by_name.items()]


def crashing(code: int, restarts: int = 3) -> Object:
    last = {"lastState": {"terminated": {"exitCode": code}}, "restartCount": restarts}
    return {"state": {"waiting": {"reason": "CrashLoopBackOff"}}, **last}


def unschedulable_for(team: Any, seconds: int) -> None:
    why = {"reason": "Unschedulable", "message": "no GPU", "lastTransitionTime": micro(-seconds)}
    set_status(team, "pod/x", conditions=[{"type": "PodScheduled", "status": "False", **why}])


def test_an_unschedulable_pod_is_a_warning_unless_another_one_works(team: Any) -> None:
    deploy(team, guarded("Job"), job_pod(), job_pod("y"))
    unschedulable_for(team, 180)
    assert verdict(team) == ""
    unschedulable_for(team, 660)
    assert verdict(team) == "warning stuck-pod: it is stuck, because it is unschedulable: no GPU"
    set_status(team, "pod/y", conditions=[{"type": "Ready", "status": "True"}])
    assert verdict(team).startswith("note stuck-pod")
    assert "delete" not in team.run("tenure check")


def test_a_pod_that_a_queue_holds_back_is_not_stuck(team: Any) -> None:
    deploy(team, job_pod(schedulingGates=[{"name": "kueue.x-k8s.io/admission"}]))
    unschedulable_for(team, 660)
    assert verdict(team) == ""


def test_a_failed_trial_is_read_from_the_lease(team: Any) -> None:
    pod = guarded("Pod", {"lease": "shop"})
    pod["metadata"]["labels"]["pod-template-hash"] = "new"
    deploy(team, pod)
    for revisions in ("", "proven old\ntried new x", "proven new"):
        metadata = {
            "name": "shop",
            "labels": {"tenure.dev/guarded": "true"},
            "annotations": {"tenure.dev/revisions": revisions},
        }
        team.apply({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata})
        failed = "tried" in revisions
        assert ("failed failed-trial" in verdict(team, FAILED * failed)) == failed, revisions
    team.run("kubectl annotate --overwrite lease shop tenure.dev/revisions='tried new x'")
    (finding,) = check(team, code=FAILED)["workloads"]["findings"]
    assert "roll back or deploy a fix, then delete" in finding["remedy"]
    team.run(finding["remedy"].rpartition(": ")[2])
    assert verdict(team) == ""


def test_a_crash_loop_is_a_warning_if_it_stops_the_work(team: Any) -> None:
    deploy(team, guarded("Job"), job_pod())
    ended = {"state": {"terminated": {"exitCode": 1}}, "restartCount": 3}
    for app, proxy, expected in (
        (crashing(1), RUNNING, "warning stuck-pod"),
        (ended, RUNNING, "warning stuck-pod"),
        (RUNNING, crashing(1), "note stuck-pod"),
        (crashing(1) | RUNNING, RUNNING, ""),
        (crashing(1, restarts=1), RUNNING, ""),
        (crashing(0), RUNNING, ""),
        (crashing(75), RUNNING, ""),
    ):
        unready_for(team, 0, containerStatuses=states(app=app, proxy=proxy))
        assert verdict(team).partition(":")[0] == expected, (app, proxy)


def test_a_pod_that_lacks_a_volume_is_stuck(team: Any) -> None:
    deploy(team, job_pod(volumes=[{"name": "key", "secret": {"secretName": "absent"}}]))
    apps = states(app=STARTING, proxy=STARTING)
    unready_for(team, 660, containerStatuses=apps, initContainerStatuses=states(tenure=STARTING))
    assert verdict(team).startswith("warning stuck-pod: it is stuck, because no container")
    unready_for(team, 660, initContainerStatuses=states(tenure=RUNNING))
    assert verdict(team) == ""


def test_a_container_that_outlives_a_jobs_command_is_noted(team: Any) -> None:
    deploy(team, job_pod())
    done = {"state": {"terminated": {"exitCode": 0}}}
    unready_for(team, 660, containerStatuses=states(app=done, proxy=RUNNING))
    said = verdict(team)
    assert said.startswith("note stuck-pod") and "proxy keeps the Job running" in said


def test_a_failed_job_is_noted_until_a_later_one_succeeds(team: Any) -> None:
    deploy(team, guarded("CronJob"))
    for name in "ab":
        team.run(f"kubectl create job {name} --from=cronjob/x")
    set_status(team, "job/a", failed=3, startTime=micro())
    assert verdict(team) == "note failed-job: its pods have failed so far"
    failed = [{"type": one, "status": "True"} for one in ("FailureTarget", "Failed")]
    set_status(team, "job/a", conditions=failed)
    assert verdict(team) == "note failed-job: its last finished Job failed"
    set_status(team, "cronjob/x", lastSuccessfulTime=micro(5))
    assert verdict(team) == ""


def test_a_first_rollout_is_stalled_until_a_pod_is_ready_or_it_is_changed(team: Any) -> None:
    deploy(team, probed(READY))
    late = {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}
    counts = {"replicas": 3, "updatedReplicas": 3, "observedGeneration": 1}
    set_status(team, "deployment/x", conditions=[late], **counts)
    assert verdict(team, FAILED).startswith("failed stalled-rollout")
    set_status(team, "deployment/x", readyReplicas=1)
    assert verdict(team) == ""
    set_status(team, "deployment/x", updatedReplicas=1)
    team.run("kubectl set image deployment/x app=registry.example.com/app:2")
    assert verdict(team) == ""


def test_a_file_is_referred_to_inject(team: Any) -> None:
    assert "tenure inject --image IMAGE FILE" in team.run("tenure check app.yaml", 64)
