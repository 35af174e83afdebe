"""The README's own commands and manifest, as they are printed, on each route: the CronJob is
taken, and its pod has the sidecar. tests/cluster runs that pod."""

import json

import pytest
from administrator import Administrator
from tests.harness import binaries
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.front_page import INJECT, INSTALL, MANIFEST, MANIFEST_NAME
from tests.harness.manifests import workload


@pytest.fixture
def reader(tmp_path, own_plane, started, helm):  # noqa: F811
    made = Administrator(tmp_path, started, own_plane, helm)
    made.run("kubectl create serviceaccount default || :")  # no controller runs here
    (made.folder / MANIFEST_NAME).write_text(MANIFEST)
    yield made
    made.run("kubectl delete cronjob billing")


def assert_guarded(reader):
    cronjob = json.loads(reader.run("kubectl get cronjob billing -o json"))
    pod = workload("Pod", cronjob["spec"]["jobTemplate"]["spec"]["template"])
    spec = reader.server.request("POST", "/api/v1/namespaces/default/pods?dryRun=All", pod)["spec"]
    assert "schedulingGates" not in spec
    assert [one["name"] for one in spec["initContainers"]] == ["tenure", "tenure-install"]
    command = spec["containers"][0]["command"]
    assert command[:2] == ["/tenure/tenure", "exec"] and command.count("exec") == 1
    reader.run("tenure check")


def test_tenure_inject_needs_no_chart(reader):
    reader.run(INJECT)
    assert_guarded(reader)


def test_with_the_chart_the_pod_gets_one_sidecar_on_either_route(reader):
    reader.run(INSTALL)
    if binaries.injects():
        assert "tenure" not in reader.run("kubectl apply -f billing.yaml").lower()
        assert_guarded(reader)
    elif binaries.minor() >= 30:
        assert "tenure inject" in reader.run("kubectl apply -f billing.yaml", code=1)
    reader.run(INJECT)
    assert_guarded(reader)
