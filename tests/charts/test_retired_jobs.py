"""Deleted jobs on a real API server, and the commands that remove them under the chart's guard."""

import pathlib
import tempfile
import time
from typing import Any

import pytest
from job_kubelet import Kubelet
from test_restore import Plane
from tests.harness.control_plane import ApiError
from tests.harness.dev_server import LEASES
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.job_pods import JobPod, overview, runs
from tests.harness.job_records import job_lease
from tests.harness.manifests import pod_template, workload
from tests.harness.process import run
from tests.harness.waiting import eventually
from tests.harness.workload import ACCOUNT, Workload


def remove(plane: Any, job: Any) -> None:
    program, *words = job["removeCommand"].split()
    if program == "kubectl":
        plane.kubectl(*words)
    else:
        assert program == "tenure" and run(*words).returncode == 0


@pytest.mark.validation
def test_the_printed_commands_pass_the_guard_and_repeat_no_run(
    cluster: Any, tmp_path: pathlib.Path, started: list[Any]  # noqa: F811
) -> None:
    plane, leases = cluster.plane, LEASES.format("retired")
    cluster.post("/api/v1/namespaces", {"metadata": {"name": "retired"}})
    cluster.post(leases, job_lease("old", time.time() - 86_400))
    where = f"--kubeconfig={plane.admin}", "--namespace=retired", "--absent-lease=take"
    cronjobs = {
        "leased": ("--lease=leased", "--once", "--run-id=first"),
        "keyed": ("--group=shop", "--lock=report", "--once", "--run-id=first"),
        "killed": ("--lease=killed",),
    }

    def work(name: str, job: str) -> JobPod:
        subject, *flags = cronjobs[name]
        pod = JobPod(tmp_path, started, f"{job}-x7k2p", *where, subject)
        assert pod.exec(f"echo {name} >> {tmp_path}/ledger", *flags).wait() == 0
        return pod

    for name in cronjobs:
        pod = work(name, f"{name}-{int(time.time() // 60)}")
        (pod.sidecar.kill if name == "killed" else pod.sidecar.terminate)()
        pod.sidecar.wait()
    # A dead holder stays on the Lease, where the guard protects its claim.
    lapsed = {"metadata": {"annotations": {"tenure.dev/unguard": "yes"}}}
    path, merge = f"{leases}/killed", "application/merge-patch+json"
    plane.request("PATCH", path, lapsed, patch=merge)
    lapsed["metadata"]["annotations"]["tenure.dev/unguard"] = "no"
    plane.request("PATCH", path, lapsed | {"spec": {"leaseDurationSeconds": 1}}, patch=merge)
    eventually(lambda: "killed" in overview(plane.admin, "-nretired"), pause=0.5)

    jobs = overview(plane.admin, "-nretired", "--check", code=1)
    states = {name: job["state"] for name, job in jobs.items()}
    assert states == {"old": "overdue", **dict.fromkeys(cronjobs, "abandoned")}
    with pytest.raises(ApiError, match="tenure-guard"):
        plane.request("DELETE", f"{leases}/leased")
    before = plane.lease("retired", "leased")["metadata"]["annotations"]
    for job in jobs.values():
        remove(plane, job)
    assert overview(plane.admin, "-nretired") == {}
    assert before.items() < plane.lease("retired", "leased")["metadata"]["annotations"].items()
    for name in ("leased", "keyed"):
        work(name, f"again-{name}")
    assert (tmp_path / "ledger").read_text().split() == list(cronjobs)
    assert overview(plane.admin, "-nretired") == {}


@pytest.mark.thorough
def test_the_pods_of_the_real_controllers_name_their_deleted_cronjob(kubernetes: None) -> None:
    indexed = {"completionMode": "Indexed", "completions": 2, "parallelism": 1}
    styles = {
        "once": ("--once", {}),
        "custom": ("--once --run-id=day", {}),
        "indexed": ("--once", indexed),
        "asks": ("", {}),
    }
    names = {style: style.ljust(52, "x") for style in styles}
    # The path of a socket has room for a long pod name only in a short folder.
    with Plane(audit_level="None") as plane, tempfile.TemporaryDirectory(dir="/tmp") as folder:
        plane.start_controllers()
        for style, (flags, job) in styles.items():
            Workload(plane, style, [], [])
            notes = {"lease": "work"} | ({"exec": "app", "exec-flags": flags} if flags else {})
            pod = pod_template(notes, serviceAccountName=ACCOUNT)
            made = workload("CronJob", pod, names[style])
            made["spec"]["schedule"] = "* * * * *"
            made["spec"]["jobTemplate"]["spec"] |= job
            plane.request("POST", f"/apis/batch/v1/namespaces/{style}/cronjobs", made)

        def shown(field: str) -> dict[str, Any]:
            return {name: job[field] for name, job in overview(plane.admin, "-A").items()}

        kubelet = Kubelet(pathlib.Path(folder), plane, lambda _: "true")
        try:
            eventually(lambda: all(shown("lastSuccess").values()), 180, pause=1)
            for style, name in names.items():
                plane.request("DELETE", f"/apis/batch/v1/namespaces/{style}/cronjobs/{name}")
        finally:
            kubelet.stop()
        assert not kubelet.errors
        assert shown("state") == dict.fromkeys(names.values(), "abandoned")
        for job in overview(plane.admin, "-A").values():
            remove(plane, job)
        assert "no job" in runs(plane.admin, "-A").stderr
