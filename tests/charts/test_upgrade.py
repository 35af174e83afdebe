"""The chart's life in a cluster, with Helm 3 and 4."""

import os
import re
import subprocess

import pytest
from cluster import OTHER, PATHS, SHOP, Cluster, objects_in
from conftest import get_helm
from test_features import BETA
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.helm import CHART, ROOT, copy_with_library
from tests.harness.manifests import pod_template, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.validation
MAJORS = "4", pytest.param("3", marks=pytest.mark.thorough)
WHERE = ("tenure", "--namespace=tenure-system")
IMAGE = "--set=sidecar.image.repository=registry.example.com/tenure"
LEASE = f"--set=leases[0].name=night,leases[0].namespace={OTHER}"
PINNED = f"image.digest=sha256:{'0' * 64}"
# wait_for_policies needs this permission. It follows LEASE.
BILLING = f"--set=leases[1].name=billing,leases[1].namespace={SHOP}"
# For tests of the ownership of Roles and the CRD. Policies take most of an installation's time.
WITHOUT_POLICIES = (CHART, IMAGE, LEASE, "--set=validation.enabled=false")


@pytest.fixture
def cluster(empty_plane):
    """Without the chart."""
    empty_plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": "tenure-system"}})
    return Cluster(empty_plane)


def policies(cluster):
    kinds = ["validatingadmissionpolicies", *["mutatingadmissionpolicies"] * binaries.injects()]
    listed = cluster.plane.kubectl("get", ",".join(kinds), "-o=jsonpath={.items[*].metadata.name}")
    return set(listed.stdout.split())


def rights(cluster):
    path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{OTHER}/roles/tenure-night"
    return cluster.plane.request("GET", path)["rules"]


def gates(cluster, pod):
    """None while only some of the policies have ended."""
    try:
        return cluster.create(pod, OTHER)["spec"].get("schedulingGates")
    except ApiError:
        return None


@pytest.mark.parametrize("major", MAJORS)
def test_install_upgrade_rollback_uninstall_and_again(cluster, tmp_path, major):
    helm = get_helm(major, tmp_path, cluster.plane.admin)

    said = helm("install", *WHERE, CHART, IMAGE, LEASE, BILLING)
    assert "tenure.dev/lease: billing" in said and "kubectl get leases -A" in said
    cluster.wait_for_policies()
    assert "tenure-label-pod" not in policies(cluster)

    helm("upgrade", *WHERE, CHART, "--reuse-values", "--set=sidecar.labelPod=true")
    assert "tenure-label-pod" in policies(cluster)
    helm("rollback", *WHERE[:1], "1", *WHERE[1:])
    assert "tenure-label-pod" not in policies(cluster)

    helm("uninstall", *WHERE)
    assert not policies(cluster)
    assert rights(cluster), "a pod that still ends could not release its lease"
    # Nothing injects any more: what must not run twice waits, as it has the gate.
    gate = [{"name": "tenure.dev/inject"}]
    pod = workload("Pod", pod_template({"lease": "night"}, schedulingGates=gate))
    eventually(lambda: gates(cluster, pod) == gate, what="the injection has ended")

    # What stayed is taken over again.
    helm("install", *WHERE, CHART, IMAGE, LEASE)
    helm("uninstall", *WHERE)
    assert not policies(cluster)


@pytest.mark.thorough
def test_each_part_can_be_switched_and_switched_back(cluster, tmp_path):
    """Also where what was switched off stays in the cluster, as Roles and the resource
    Tenure do. Each upgrade switches one part back and the next one over, so neighbors in the
    list must not depend on each other."""
    helm = get_helm("4", tmp_path, cluster.plane.admin)
    helm("install", *WHERE, CHART, IMAGE, LEASE)
    before = helm("get", "manifest", *WHERE)
    usual = [CHART, IMAGE, LEASE, "--reset-values"]
    offline = ["--no-hooks", f"--kube-version=1.{binaries.minor()}"]
    offline += [BETA] * binaries.injects()
    for change in (
        "validation.enabled=false,injection.enabled=false", "dashboard.enabled=true",
        "leases=null", "guard.enabled=false", "namespaces={other}", "customResource.enabled=false",
        "flowSchema.enabled=true", "sidecar.labelPod=true", "leases[0].slots=3",
        *["injection.enabled=false"] * binaries.injects(),
    ):  # fmt: skip
        helm("upgrade", *WHERE, *usual, "--set", change)
        now = objects_in(helm("get", "manifest", *WHERE))
        assert now != objects_in(before), change
        fresh = helm("template", *WHERE, CHART, IMAGE, LEASE, *offline, "--set", change)
        assert now == objects_in(fresh), f"the change before {change} left a trace"
    helm("upgrade", *WHERE, *usual)
    assert helm("get", "manifest", *WHERE) == before


@pytest.mark.parametrize("major", MAJORS)
def test_another_release_takes_over_what_stayed(cluster, tmp_path, major):
    """As the chart's page says for the message that Helm gives."""
    helm = get_helm(major, tmp_path, cluster.plane.admin)
    helm("install", *WHERE, CHART, IMAGE, LEASE)
    helm("uninstall", *WHERE)
    other = ["install", "locks", "--namespace=other", *WITHOUT_POLICIES]
    told = helm(*other, fails=True)
    page = (CHART / "README.md").read_text()
    said = "exists and cannot be imported into the current release"
    assert said in told and said in page and "--take-ownership" in page
    helm(*other, "--take-ownership")
    helm("uninstall", "locks", "--namespace=other")
    helm("install", *WHERE, *WITHOUT_POLICIES, "--take-ownership")


@pytest.mark.parametrize("major", MAJORS)
def test_the_chart_is_installed_after_the_crd(cluster, tmp_path, major):
    cluster.plane.kubectl("apply", "-f", str(ROOT / "crds"))
    helm = get_helm(major, tmp_path, cluster.plane.admin)
    assert "cannot be imported" in helm("install", *WHERE, *WITHOUT_POLICIES, fails=True)
    page = (ROOT / "docs/reference/crd.md").read_text()
    for remedy in ("--set customResource.enabled=false", "--take-ownership"):
        assert f"`{remedy}`" in page
        helm("install", *WHERE, *WITHOUT_POLICIES, *remedy.split())
        helm("uninstall", *WHERE)


def test_the_guide_upgrades_a_chart_that_uses_the_library(cluster, tmp_path):
    helm = get_helm("4", tmp_path, cluster.plane.admin)
    chart = copy_with_library(ROOT / "tests/charts/shop", tmp_path)
    (chart / "values.yaml").unlink()
    helm("dependency", "update", chart)
    where = ("shop", "--namespace=library")
    image = "--set=tenure-lib.image.repository=example.com/tenure"
    helm("install", *where, chart, "--create-namespace", f"{image},tenure-lib.{PINNED}")
    guide = (ROOT / "docs/guides/upgrade.md").read_text()
    (flags,) = re.findall(r"`([^`\n]*tenure-lib.image.tag=NEW-TAG)`", guide)
    helm("upgrade", *where, chart, *flags.replace("NEW-TAG", "20270101").split())
    assert "example.com/tenure:20270101" in helm("get", "manifest", *where)
    helm("uninstall", *where)


def test_what_is_wrong_since_before_the_chart_can_be_deleted(cluster, tmp_path):
    thing = workload("Deployment", pod_template({"exce": "app"}), "old")
    thing["metadata"]["finalizers"] = ["example.com/mine"]
    cluster.create(thing, OTHER, keep=True)
    helm = get_helm("4", tmp_path, cluster.plane.admin)
    helm("install", *WHERE, CHART, IMAGE, LEASE, BILLING)
    cluster.wait_for_policies()
    run = cluster.plane.kubectl
    with pytest.raises(RuntimeError, match="there is no annotation"):
        run("-n", OTHER, "set", "env", "deployment/old", "A=b")
    run("-n", OTHER, "delete", "deployment", "old", "--wait=false")
    done = '{"metadata": {"finalizers": null}}'
    run("-n", OTHER, "patch", "deployment", "old", "--type=merge", "--patch", done)
    with pytest.raises(ApiError):
        cluster.plane.request("GET", f"{PATHS['Deployment'].format(OTHER)}/old")


def test_the_test_hook_is_a_pod_that_the_policies_take(cluster, tmp_path):
    """`helm test` itself needs a kubelet; here the API server reads what it makes."""
    helm = get_helm("4", tmp_path, cluster.plane.admin)
    helm("install", *WHERE, CHART, IMAGE, LEASE, BILLING)
    cluster.wait_for_policies()
    hooks = helm("get", "hooks", *WHERE)
    cluster.plane.kubectl("apply", "-n", OTHER, "-f", "-", stdin=hooks.replace(
        "namespace: \"tenure-system\"", f"namespace: \"{OTHER}\""
    ))  # fmt: skip
    path = f"/api/v1/namespaces/{OTHER}/pods/tenure-test"
    spec = cluster.plane.request("GET", path)["spec"]
    assert spec["initContainers"][0]["args"] == ["run", "--lease", "tenure-test"]
    # In this image /tenure is the program, so no folder can be mounted there.
    mounts = [one["mountPath"] for one in spec["containers"][0]["volumeMounts"]]
    assert "/run/tenure" in mounts and "/tenure" not in mounts


def test_the_commands_of_the_page_work_as_printed(cluster, tmp_path):
    helm = get_helm("4", tmp_path, cluster.plane.admin)
    helm("upgrade", "--install", *WHERE, CHART, IMAGE, LEASE)
    helm("uninstall", *WHERE)
    assert rights(cluster)

    programs = tmp_path / "bin"
    programs.mkdir()
    (programs / "kubectl").symlink_to(binaries.find("kubectl"))
    (programs / "helm").symlink_to(helm.program)
    environment = {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
        "KUBECONFIG": str(cluster.plane.admin),
    }
    page = (CHART / "README.md").read_text()
    blocks = re.findall(r"^```(\w*)\n(.*?)^```", page, re.M | re.S)
    commands = [text for language, text in blocks if not language]
    assert [one.split()[0] for one in commands] == ["helm", "kubectl"]
    for command in commands:
        subprocess.run(["bash", "-ec", command], cwd=ROOT, env=environment, check=True)
    assert "tenure-check" in policies(cluster)
    with pytest.raises(ApiError):
        rights(cluster)
