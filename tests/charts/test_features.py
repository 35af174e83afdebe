"""The chart installs what the cluster's version has, says so, and drops no setting silently."""

import functools
import re

import pytest
from cluster import objects_in
from conftest import HELM_MAJORS, get_helm
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.helm import CHART
from tests.harness.manifests import pod_template, workload
from tests.harness.waiting import eventually

IMAGE = "--set=sidecar.image.repository=registry.example.com/tenure"
BETA = "--api-versions=admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy"
WHERE = "tenure", CHART, "--namespace=tenure-system"


def reported(text):
    """Whether the injection, the refusal and the guard are said to be on."""
    lines = re.findall(r"^[# ]+(?:Sidecar inj|Refusal of|Lease guard).*?: (on|off)\b", text, re.M)
    return tuple(state == "on" for state in lines)


@pytest.mark.parametrize(
    ("version", "words", "mutating", "validating"),
    [
        ("1.29.4", [IMAGE], None, False),
        ("1.30.3-eks-a737599", [IMAGE], None, True),
        ("1.35.0", [IMAGE], None, True),
        ("1.34.3", [IMAGE, BETA], "v1beta1", True),
        ("1.36.0-gke.100", [IMAGE, BETA], "v1", True),
        ("1.37.2", [IMAGE], "v1", True),
        ("1.37.2", [], None, True),
        ("1.37.2", [IMAGE, "--set=injection.enabled=false"], None, True),
        ("1.37.2", [IMAGE, "--set=validation.enabled=false"], None, False),
    ],
)
def test_the_manifest_has_what_its_comment_says(each_helm, version, words, mutating, validating):
    text = each_helm("template", CHART, f"--kube-version={version}", *words)
    assert reported(text) == (bool(mutating), validating, validating)
    made = objects_in(text)
    versions = {one["apiVersion"] for one in made if one["kind"].startswith("Mutating")}
    assert versions == ({f"admissionregistration.k8s.io/{mutating}"} if mutating else set())
    names = {one["metadata"]["name"] for one in made if one["kind"].startswith("Validating")}
    assert names >= {"tenure-check", "tenure-guard"} if validating else not names


@pytest.mark.parametrize(
    ("version", "setting", "said"),
    [
        ("1.35", "injection.enabled=true", "needs Kubernetes 1.36"),
        ("1.35", "sidecar.settings.rideOut=2m", "sidecar.settings"),
        ("1.35", "sidecar.extraArgs={--events=false}", "sidecar.extraArgs"),
        ("1.29", "validation.enabled=true", "needs Kubernetes 1.30"),
        ("1.37", "validation.enabled=false,guard.enabled=true", "validation.enabled is false"),
        ("1.37", "validation.enabled=false,injection.enabled=true", "validation.enabled is false"),
    ],
)
def test_a_setting_that_cannot_work_fails_with_a_remedy_that_works(helm, version, setting, said):
    words = "template", CHART, IMAGE, f"--kube-version={version}", "--set", setting
    told = helm(*words, fails=True)
    assert said in told
    helm(*words, *re.search(r"--set \S+=false", told)[0].split())


def test_every_namespaced_object_names_its_namespace(helm, template, shop):
    made = template(helm, "--values", CHART / "ci/everything-values.yaml")
    made += [one for one in shop.values() if one["kind"].startswith(("Role", "Service"))]
    kinds = "Role", "RoleBinding", "ServiceAccount", "Pod", "ConfigMap"
    assert not [one for one in made if one["kind"] in kinds and "namespace" not in one["metadata"]]


def admission(plane):
    """What becomes of an annotated pod that has no sidecar."""
    pod = workload("Pod", pod_template({"lease": "billing"}))
    try:
        made = plane.request("POST", "/api/v1/namespaces/default/pods?dryRun=All", pod)
    except ApiError as error:
        return "refused" if "tenure inject" in str(error) else str(error)
    return "injected" if "initContainers" in made["spec"] else "unguarded"


@pytest.mark.parametrize("major", HELM_MAJORS)
def test_default_values_install_and_the_notes_are_true(own_plane, tmp_path, major):
    def becomes(outcome):
        now = functools.partial(admission, own_plane)
        eventually(lambda: now() == outcome, what=now)

    own_plane.kubectl("create", "serviceaccount", "default", check=False)
    helm = get_helm(major, tmp_path, own_plane.admin)
    validates, injects = binaries.minor() >= 30, binaries.injects()
    without = "refused" if validates else "unguarded"
    lease = "--set=leases[0].name=billing,leases[0].namespace=default"

    notes = helm("install", *WHERE, "--create-namespace")
    assert reported(notes) == (False, validates, validates)
    assert ("WARNING" in notes) != validates
    helm("upgrade", *WHERE, lease)
    becomes(without)

    notes = helm("upgrade", *WHERE, lease, IMAGE)
    assert reported(notes) == (injects, validates, validates)
    becomes("injected" if injects else without)
    if injects:
        assert "the injection that is installed" in helm("upgrade", *WHERE, lease, fails=True)
    helm("uninstall", "tenure", "--namespace=tenure-system")
    becomes("unguarded")
