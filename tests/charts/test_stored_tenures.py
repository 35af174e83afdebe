"""Version 0.5.0 copied results to the status of Tenure resources, which must still open whole."""

import pathlib
from typing import Any

from tests.harness import releases
from tests.harness.control_plane import ControlPlane
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.job_pods import JobPod, overview
from tests.harness.waiting import eventually

TENURES = "/apis/tenure.dev/v1alpha1/namespaces/default/tenures"
MERGE = "application/merge-patch+json"
TIME = "2026-12-27T02:00:11Z"
RUNS = {"runs": [{"key": "", "lastSuccess": TIME, "lastFailure": TIME}]}
STORED = {
    "billing": RUNS | {"generation": 4_000_000_000, "state": "Released", "since": TIME},
    "unheld": RUNS,
    "shop.runs": RUNS | {"jobs": [{"key": "bill", "overdueAt": TIME}]},
}


def store(plane: ControlPlane) -> None:
    plane.kubectl("apply", "-f", releases.ROOT / "crds/tenures.yaml")
    plane.kubectl("wait", "--for=condition=Established", "crd/tenures.tenure.dev")
    for name, status in STORED.items():
        tenure = {"apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure", "metadata": {"name": name}}
        plane.request("POST", TENURES, tenure | {"spec": {"minGeneration": 7}})
        path = f"{TENURES}/{name}/status"
        assert plane.request("PATCH", path, {"status": status}, patch=MERGE)["status"] == status


@releases.skipped_without_history()
def test_stored_resources_open_and_both_releases_update_them(
    kubernetes: None, tmp_path: pathlib.Path, started: list[Any]  # noqa: F811
) -> None:
    with ControlPlane(audit_level="None") as plane:
        store(plane)
        for name, status in STORED.items():
            stored = plane.request("GET", f"{TENURES}/{name}")
            assert stored["status"] == status
            stored["spec"]["minGeneration"] += 1
            assert plane.request("PUT", f"{TENURES}/{name}", stored)["spec"] == {"minGeneration": 8}

        flags = f"--kubeconfig={plane.admin}", "--tenure-resource", "--absent-lease=take"
        for name, options in (("old", {"program": releases.program()}), ("new", {})):
            for lease in ("billing", "unheld"):
                pod = JobPod(
                    tmp_path, started, f"{name}-{lease}", *flags, f"--lease={lease}",
                    "--group=shop", **options,
                )  # fmt: skip
                # The stored generation ends a term that began before the sidecar had read it.
                floor = STORED[lease].get("generation", 0)
                eventually(lambda pod=pod, floor=floor: pod.sidecar.generation() > floor)
                for lock in ([], ["--lock=export"]):
                    once = "--once", f"--run-id={name}-{lease}", *lock
                    assert pod.exec("true", *once, **options).wait() == 0
                done = tmp_path / f"{name}-{lease}.done"
                schedule = pod.schedule("bill", "@every 1s", f"touch {done}", **options)
                eventually(done.exists)
                eventually(
                    lambda pod=f"{name}-{lease}_", path=f"{TENURES}/{lease}":
                    plane.request("GET", path)["status"].get("identity", "").startswith(pod)
                )  # fmt: skip
                for process in (schedule, pod.sidecar):
                    process.terminate()
                    process.wait()
                assert pod.sidecar.wait() == 0

        generation = plane.request("GET", f"{TENURES}/billing")["status"]["generation"]
        assert generation > STORED["billing"]["generation"]
        (job,) = plane.request("GET", f"{TENURES}/shop.runs")["status"]["jobs"]
        assert job["key"] == "bill"
        assert all(job["lastSuccess"] for job in overview(plane.admin, "-A").values())
