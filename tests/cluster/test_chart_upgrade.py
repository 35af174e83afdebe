"""The upgrade guide's command, from the charts and the image of the last release: running pods and
stored objects are kept. Pods get their sidecar from tenure-lib, and from 1.36 by injection."""

import json
import re

import pytest
from conftest import ROOT
from pods import Shop, deployment
from tests.harness import binaries
from tests.harness.helm import LIBRARY
from tests.harness.manifests import container, pod_template
from tests.harness.project import VERSION
from tests.harness.releases import LAST_VERSION
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
TENURE = "tenure --namespace tenure-system"
OLD, NEW = "registry.example.com/earlier", "registry.example.com/tenure"
PATIENCE = 180
APP = container(image="busybox", command=["sh", "-c", "trap exit TERM; sleep 9999 & wait"])
TEMPLATE = """
{{- define "app.pod" }}POD{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: library}
spec:
  replicas: 2
  selector: {matchLabels: {app: library}}
  template:
    metadata: {labels: {app: library}}
    spec:
      {{- include "tenure.pod" (dict "chart" . "pod" "app.pod" "lease" "library" "exec" "app") | nindent 6 }}
---
{{ include "tenure.rights" (dict "chart" . "lease" "library") }}
""".replace("POD", json.dumps({"containers": [APP]}))  # noqa: E501


@pytest.fixture
def team(cluster, installed, shell, tmp_path):
    """A namespace in a cluster without the chart, which is installed again afterwards."""
    values = tmp_path / "values.yaml"
    shell(f"helm get values {TENURE} -o yaml > {values}; helm uninstall {TENURE}")
    shell("kubectl create namespace upgraded")
    cluster.wait_for_account("upgraded")
    shop = Shop(cluster, "upgraded")
    yield shop
    shop.delete("deployment", "--all")
    shell(f"helm upgrade --install {TENURE} charts/tenure --values {values}; tenure check --wait")


def deploy_library(shell, folder, library, repository):
    for name in ("charts", "templates"):
        (folder / name).mkdir(parents=True)
    (folder / "charts/tenure-lib").symlink_to(library)
    (folder / "Chart.yaml").write_text("apiVersion: v2\nname: app\nversion: 1.0.0\n")
    (folder / "templates/app.yaml").write_text(TEMPLATE)
    image = f"--set tenure-lib.image.repository={repository}"
    shell(f"helm upgrade --install app {folder} --namespace upgraded {image}")


def install_earlier(shell, team, chart):
    """Returns the names of the Deployments, which are those of their leases."""
    lease = f"leases[0].name=injected,leases[0].namespace={team.name}"
    shell(f"helm install {TENURE} {chart} --set 'sidecar.image.repository={OLD},{lease}'")
    if binaries.minor() < 36:
        return ["library"]
    shell(f"tenure check --wait --namespace {team.name}")
    team.apply(deployment("injected", pod_template({"lease": "injected", "exec": "app"}, APP), 2))
    return ["library", "injected"]


def stored(team, name):
    """Everything about a workload that the chart's upgrade must leave alone."""
    lease = team.get("lease", name)
    path = f"/apis/tenure.dev/v1alpha1/namespaces/{team.name}/tenures/{name}"
    resource = team.cluster.request("GET", path)
    pods = [pod.document for pod in team.pods(name)]
    kinds = "containerStatuses", "initContainerStatuses"
    return {
        "lease": lease["metadata"]["uid"],
        "holder": lease["spec"].get("holderIdentity"),
        "generation": int(lease["metadata"]["annotations"]["tenure.dev/generation"]),
        "resource": (resource["metadata"]["uid"], resource.get("spec")),
        "containers": {
            one.get("containerID") for p in pods for k in kinds for one in p["status"][k]
        },
        "images": {one["image"] for pod in pods for one in pod["spec"]["initContainers"]},
    }


def wait_for_renewal(team, name):
    def renewed():
        said = team.kubectl("get", "lease", name, "-o=jsonpath={.spec.renewTime}", check=False)
        return said.stdout

    before = eventually(renewed, PATIENCE, team.story, pause=0.5)
    eventually(lambda: renewed() != before, PATIENCE, team.story, pause=0.5)


def test_pods_and_stored_objects_survive_the_upgrade(last_release, team, shell, tmp_path):
    chart = last_release / "charts/tenure"
    names = install_earlier(shell, team, chart)
    once = f"exec --direct -n {team.name} --lease nightly --absent-lease=take --once --run-id n:1"
    assert "BILLED" in shell(f"{last_release}/build/release/tenure {once} -- echo BILLED")
    shell("kubectl wait --for=condition=Established crd/tenures.tenure.dev")
    deploy_library(shell, tmp_path / "old", chart / "charts/tenure-lib", OLD)
    for name in names:
        team.rolled_out(name, PATIENCE)
        wait_for_renewal(team, name)
        resource = {"apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure"}
        resource |= {"metadata": {"name": name}, "spec": {"minGeneration": 1}}
        team.kubectl("apply", "--server-side", "-f-", stdin=json.dumps(resource))
    before = {name: stored(team, name) for name in names}
    image = f"{OLD}:{LAST_VERSION}"
    assert all(one["holder"] and one["images"] == {image} for one in before.values())

    guide = (ROOT / "docs/guides/upgrade.md").read_text(encoding="utf-8")
    command = re.search(r"helm upgrade tenure (?:.*\\\n)*.*", guide)[0].replace("NEW-TAG", VERSION)
    shell(f"{command} --set sidecar.image.repository={NEW}")
    shell(f"tenure check --wait --namespace {team.name}")
    for name in names:
        wait_for_renewal(team, name)
    assert {name: stored(team, name) for name in names} == before
    assert "BILLED" not in shell(f"tenure {once} -- echo BILLED")

    deploy_library(shell, tmp_path / "new", LIBRARY, NEW)
    if "injected" in names:
        team.kubectl("rollout", "restart", "deployment/injected")
    for name in names:
        team.rolled_out(name, PATIENCE)

        def taken_over(name=name):
            holder = team.holder(name)
            return holder and holder.name in [pod.name for pod in team.pods(name)]

        eventually(taken_over, PATIENCE, team.story, pause=0.5)
        after = stored(team, name)
        assert after["images"] == {f"{NEW}:{VERSION}"}
        assert after["generation"] > before[name]["generation"]
        assert all(after[key] == before[name][key] for key in ("lease", "resource"))
