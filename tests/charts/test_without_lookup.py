"""Both charts as Argo CD installs them: `helm template`, then server-side apply."""

import json
import pathlib
from typing import Any

import pytest
from cluster import OTHER, SHOP, Cluster
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.helm import CHART, copy_with_library
from tests.harness.manifests import pod_template, workload
from tests.harness.waiting import eventually

HERE = pathlib.Path(__file__).resolve().parent
VALUES = {
    "sidecar": {"image": {"repository": "registry.example.com/tenure"}},
    "leases": [
        {"name": "ledger", "namespace": OTHER, "serviceAccount": "billing", "slots": 2},
        {"name": "audit", "namespace": OTHER},
    ],
    "groups": [{"name": "orders", "namespace": OTHER, "serviceAccount": "billing"}],
    "namespaces": [SHOP],
}


def apply(plane: Any, manifests: str, manager: str, *words: str) -> None:
    words = ("--server-side", "--force-conflicts", f"--field-manager={manager}", *words)
    plane.kubectl("apply", *words, "-f", "-", stdin=manifests)


@pytest.fixture(scope="module")
def synced(own_plane: Any, helm: Any, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    made = Cluster(own_plane)
    values = tmp_path_factory.mktemp("values") / "values.yaml"
    values.write_text(json.dumps(VALUES))
    served = own_plane.kubectl("api-versions").stdout.split()
    injects = [f"{one}/MutatingAdmissionPolicy" for one in served if one.endswith("/v1beta1")]
    manifests = helm(
        *("template", "tenure", CHART, "--skip-tests", f"--values={values}"),
        f"--kube-version=1.{binaries.minor()}",
        *(f"--api-versions={one}" for one in served + injects),
    )
    apply(own_plane, manifests, "gitops")
    made.wait_for_policies()
    return made


def refusal(cluster: Cluster, notes: dict[str, str], account: str = "billing") -> str:
    """Why the pod is refused, or ""."""
    # A container that holds the lease itself passes on clusters without injection, too.
    template = pod_template(notes, serviceAccountName=account)
    template["spec"]["containers"][0]["command"] = ["/tenure/tenure", "exec", "--direct"]
    try:
        cluster.create(workload("Pod", template), OTHER)
    except ApiError as error:
        return str(error.body["message"])
    return ""


@pytest.mark.validation
def test_the_chart_grants_what_its_values_list_and_refuses_the_rest(synced: Cluster) -> None:
    eventually(lambda: "denies it the Lease audit," in refusal(synced, {"lease": "audit"}))
    eventually(lambda: "denies it the group books." in refusal(synced, {"group": "books"}))
    slots = {"lease": "ledger", "group": "orders", "flags": "--slots 2"}
    assert refusal(synced, slots) == ""
    assert "the Lease ledger-2," in refusal(synced, {**slots, "flags": "--slots=3"})
    assert refusal(synced, {"lease": "audit"}, "default") == ""
    assert f"in the namespace {SHOP}," in refusal(synced, {"lease": "a", "flags": f"-n{SHOP}"})

    template = pod_template({"lease": "audit"}, serviceAccountName="billing")
    template["spec"]["containers"][0]["command"] = ["/tenure/tenure", "exec", "--direct"]
    assert "tenure-group-scope denies" in synced.warnings(workload("Deployment", template), OTHER)


def test_the_library_leaves_the_token_of_an_existing_account(
    synced: Cluster, helm: Any, tmp_path: pathlib.Path
) -> None:
    account = {
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {"name": "billing", "namespace": SHOP, "annotations": {"role": "books"}},
        "automountServiceAccountToken": True,
    }
    apply(synced.plane, json.dumps(account), "team")
    chart = copy_with_library(HERE / "shop", tmp_path)
    helm("dependency", "update", chart)
    narrow = helm("template", "shop", chart, "-n", SHOP, "--set=tenure-lib.labelPod=false")
    apply(synced.plane, narrow, "gitops", "-n", SHOP)

    found = synced.plane.request("GET", f"/api/v1/namespaces/{SHOP}/serviceaccounts/billing")
    assert found["automountServiceAccountToken"] is True
    assert found["metadata"]["annotations"]["role"] == "books"
    synced.plane.kubectl("get", "-n", SHOP, "deployment/shop", "role/shop:tenure-billing:billing")


def test_the_library_turns_off_the_token_of_its_own_account(
    synced: Cluster, helm: Any, tmp_path: pathlib.Path
) -> None:
    chart = copy_with_library(HERE / "shop", tmp_path)
    helm("dependency", "update", chart)
    for arguments in ("", "", '"createServiceAccount" true'):
        (chart / "templates/workloads.yaml").write_text(
            f'{{{{ include "tenure.rights" (dict "chart" . "lease" "a" {arguments}) }}}}'
        )
        helm("upgrade", "--install", "own", chart, "-n", SHOP, "--kubeconfig", synced.plane.admin)
        found = synced.plane.request("GET", f"/api/v1/namespaces/{SHOP}/serviceaccounts/own")
        assert found["automountServiceAccountToken"] is False
    assert "automountServiceAccountToken: false" in helm("template", "own", chart)
