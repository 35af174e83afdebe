"""`tenure runs -A` for what deleted CronJobs have left. tests/charts has it under the guard."""

# ruff: noqa: F811

from typing import Any

import pytest
from listed_cluster import NOW, Cluster, at, cluster, pod_of  # noqa: F401
from tests.harness.job_pods import overview, runs
from tests.harness.job_records import job_lease
from tests.harness.manifests import pod_template, workload

LAST = "gone-29980920"  # the Job of 02:00


def held(lease: Any, pod: str, hour: float = NOW) -> None:
    lease["spec"] = {"holderIdentity": pod, "renewTime": at(hour), "leaseDurationSeconds": 15}


def retire(cluster: Cluster, name: str = "gone") -> None:
    """Does what the printed command says."""
    *start, lease, annotation = cluster.shown("removeCommand")[name].split()
    flags = f"--kubeconfig={cluster.kubeconfig} -n shop"
    assert " ".join(start) == f"kubectl {flags} annotate --overwrite lease"
    found = (one["metadata"] for one in cluster.items["leases"])
    (notes,) = (one["annotations"] for one in found if one["name"] == lease)
    notes.update([annotation.split("=")])


@pytest.mark.parametrize("code", [0, 3])
@pytest.mark.parametrize("by_key", [False, True])
@pytest.mark.parametrize("by_hand", [[], [("tonight", 5, 0)], [("tonight", 5, 3)]])
def test_it_fails_the_check_until_it_is_retired(
    cluster: Cluster, code: int, by_key: bool, by_hand: list
) -> None:
    ended = *by_hand, (LAST, 2.1, code), ("gone-29979480", -21.9, 0)
    if by_key:
        cluster.key_runs("report", *ended)
    else:
        cluster.lease(*ended)
    assert cluster.shown("kind", "state", "problem") == {"gone": "cronjob abandoned True"}
    command = cluster.shown("removeCommand")["gone"]
    assert f"{command}\n" in runs(cluster.kubeconfig, "-A", "--check", code=1, COLUMNS="60").stdout
    choice = ["--group=shop", "--lock=report"] if by_key else ["--lease=shared"]
    assert command in runs(cluster.kubeconfig, "-nshop", "--check", *choice, code=1).stderr
    retire(cluster)
    assert cluster.shown("state") == {}


@pytest.mark.parametrize("length", [4, *range(45, 53)])
@pytest.mark.parametrize("index", ["", "0", "12"])
@pytest.mark.parametrize("custom_id", ["", "day:2027-01-02"])
def test_the_name_is_found_however_kubernetes_has_cut_it(
    cluster: Cluster, length: int, index: str, custom_id: str
) -> None:
    name = "-2".rjust(length, "n")
    job = f"{name}-29980920"
    cluster.lease(runs=f"{custom_id or job} {at(2.1)} {pod_of(job, index)} 0")
    assert cluster.shown("state") == {name: "abandoned"}


def test_without_once_the_last_holders_of_its_slots_show_it(cluster: Cluster) -> None:
    for slot in "01":
        lease = cluster.lease(name=f"work-{slot}", write=f"{pod_of(LAST, slot)}_uid_1:2")
        held(lease, "", 2 + int(slot))
    assert cluster.shown("state") == {"gone": "abandoned"}
    retire(cluster)
    assert cluster.shown("state") == {}


def test_a_second_deletion_is_noticed_and_a_later_job_keeps_its_row(cluster: Cluster) -> None:
    notes = cluster.lease((LAST, 2.1, 3))["metadata"]["annotations"]
    retire(cluster)
    notes["tenure.dev/runs"] += f"\nimport {at(3)} import-x7k2p 3"
    assert cluster.shown("state") == {"shared": "failing"}
    notes["tenure.dev/runs"] += f"\ngone-29981040 {at(4.1)} gone-29981040-x7k2p 0"
    assert cluster.shown("state") == {"gone": "abandoned"}


@pytest.mark.parametrize(
    "job", ["migrate", "migrate-20270105", "migrate-27010212", "migrate-2701020200", "build-7",
            "m" * 56 + "-20270105", "web-6d5f7c9b8"],
)  # fmt: skip
def test_a_one_off_job_is_not_abandoned(cluster: Cluster, job: str) -> None:
    cluster.lease((job, 2.1, 0))
    assert cluster.shown("state", "removeCommand") == {"shared": "succeeded"}


def test_a_one_off_job_on_the_same_lease_has_a_row_of_its_own(cluster: Cluster) -> None:
    cluster.one_off("hook", "Complete")
    cluster.lease(("hook", 3, 0), (LAST, 2.1, 3))
    assert cluster.shown("state") == {"gone": "abandoned", "shared": "succeeded"}
    retire(cluster)
    assert cluster.shown("state") == {"shared": "succeeded"}


@pytest.mark.parametrize(
    ("pod", "hour"), [("agent-x7k2p", NOW), ("web-6d5f7c9b8-x7k2p", 5), ("db-0", 5)]
)
def test_a_lease_that_a_service_has_taken_over_is_no_problem(
    cluster: Cluster, pod: str, hour: float
) -> None:
    held(cluster.lease((LAST, 2.1, 3)), pod, hour)
    assert cluster.shown("state") == {}


def test_a_key_that_a_schedule_has_taken_over_is_no_problem(cluster: Cluster) -> None:
    cluster.key_runs("report", (LAST, 2.1, 3))
    cluster.add("leases", {}, **job_lease("report", 2**31)["metadata"])
    assert cluster.shown("kind", "state") == {"report": "schedule new"}


def test_a_renamed_cronjob_continues_its_history(cluster: Cluster) -> None:
    cluster.cronjob("renamed", 0, 0)
    cluster.items["cronjobs"][0] |= {"status": {}}
    cluster.items["cronjobs"][0]["metadata"]["creationTimestamp"] = at(5)
    cluster.lease((LAST, 2.1, 0))
    assert cluster.shown("state", "lastSuccess") == {"renamed": f"ok {at(2.1)}"}


@pytest.mark.parametrize("other", ["stays", "gone-too"])
def test_a_cronjob_that_shared_the_lease_does_not_inherit_the_result(
    cluster: Cluster, other: str
) -> None:
    cluster.cronjob(other, 2, 2.1)
    cluster.lease((LAST, 2.2, 3), (f"{other}-29980920", 2.1, 0))
    assert cluster.shown("state") == {"gone": "abandoned", other: "ok"}
    retire(cluster)
    assert cluster.shown("state") == {other: "ok"}


def test_a_cronjob_that_exists_is_not_abandoned(cluster: Cluster) -> None:
    cluster.lease(("visitor-29980920", 3, 0), ("plain-29980920", 2.1, 0))
    cluster.add("cronjobs", workload("CronJob", pod_template({})), name="plain")
    pod = pod_template({"lease": "shared", "exec": "app", "flags": "--namespace=shop"})
    cluster.add("cronjobs", workload("CronJob", pod), name="visitor", namespace="other")
    assert overview(cluster.kubeconfig, "-A")["shared"]["recent"][1:]
    assert "abandoned" not in cluster.shown("state").values()


@pytest.mark.parametrize("resource", ["cronjobs", "jobs"])
def test_nothing_is_abandoned_while_a_list_is_forbidden(cluster: Cluster, resource: str) -> None:
    cluster.forbidden = resource
    cluster.lease((LAST, 2.1, 0))
    shown = overview(cluster.kubeconfig, "-nshop", code=77)
    assert [(name, job["state"]) for name, job in shown.items()] == [("shared", "succeeded")]
