"""Which accounts `sidecar.labelPod` reaches. test_guard.py checks what it lets them change."""

import pytest
from cluster import OTHER, PATHS, SHOP
from tests.harness.control_plane import ApiError
from tests.harness.manifests import container, pod_template, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.validation
MERGE = "application/merge-patch+json"


def token_of(cluster, account):
    accounts = f"/api/v1/namespaces/{SHOP}/serviceaccounts"
    cluster.post(accounts, {"metadata": {"name": account}})
    return cluster.post(f"{accounts}/{account}/token", {"spec": {}})["status"]["token"]


def annotate(cluster, token):
    """Why a request that annotates a pod is refused, or ""."""
    path = f"{PATHS['Pod'].format(SHOP)}/bystander"
    change = {"metadata": {"annotations": {"a": "b"}}}
    try:
        cluster.plane.request("PATCH", path, change, patch=MERGE, token=token)
    except ApiError as error:
        return error.body["message"]
    return ""


def test_only_an_account_with_a_wider_permission_may_patch_other_pods(cluster):
    cluster.create(workload("Pod", pod_template({}), "bystander"), keep=True)
    tool, operator, idle = (token_of(cluster, name) for name in ("tool", "operator", "idle"))
    for words in (
        f"role annotate --verb=patch,update --resource=pods -n {SHOP}",
        f"rolebinding annotate --role=annotate --serviceaccount={SHOP}:tool -n {SHOP}",
        "clusterrole annotate --verb=patch --resource=pods",
        f"clusterrolebinding annotate --clusterrole=annotate --serviceaccount={SHOP}:operator",
    ):
        cluster.plane.kubectl("create", *words.split())
    eventually(lambda: annotate(cluster, tool) == annotate(cluster, operator) == "")
    assert "allow it to update pods" in annotate(cluster, idle)


@pytest.mark.injection
def test_a_workload_whose_account_cannot_label_gets_a_warning(cluster):
    template = pod_template({"lease": "billing"}, serviceAccountName="stranger")
    deployment = workload("Deployment", template)
    assert "stranger may not patch pods" in cluster.warnings(deployment, OTHER)
    assert "may not patch pods" not in cluster.warnings(deployment, SHOP)


@pytest.mark.injection
def test_a_workload_that_has_its_own_sidecar_gets_no_warning(cluster):
    sidecar = container() | {"name": "tenure", "restartPolicy": "Always"}
    template = pod_template(
        {"lease": "billing"}, serviceAccountName="stranger", initContainers=[sidecar]
    )
    assert "may not patch pods" not in cluster.warnings(workload("Deployment", template), OTHER)
