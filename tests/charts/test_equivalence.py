"""`tenure inject`, the library chart and the admission policy produce equivalent pods."""

import json
import re

import pytest
import yaml
from pod_cases import CASES, CAUSES, REFUSED, TRIAL
from test_pod_shape import library, template_of  # noqa: F401
from tests.harness import binaries
from tests.harness.manifests import MARKER, container, workload
from tests.harness.process import run
from tests.harness.project import IMAGE
from trial_cases import TRIAL_CASES

FLAGS = [f"--image={IMAGE}", "--image-pull-secret=registry-login"]
ACCEPTS_GUESS = {"check.tenure.dev/accept": "guessed-container"}


def inject(template, folder):
    (folder / "pod.json").write_text(json.dumps(workload("Pod", template)) + json.dumps(MARKER))
    return run("inject", *FLAGS, "--rbac=none", folder / "pod.json")


def comparable(spec):
    """The order of variables, mounts and volumes has no meaning here. The test's chart
    sets `labelPod`, for which the filter has only the sidecar's flag. The library records
    `standby` in the installer, where the others have the annotation."""
    if isinstance(spec, list):
        return [
            comparable(item)
            for item in spec
            if item != {"name": "TENURE_LABEL_POD", "value": "true"}
        ]
    if not isinstance(spec, dict):
        return spec
    return {
        key: sorted(comparable(value), key=lambda item: item["name"])
        if key in ("env", "volumeMounts", "volumes")
        else comparable(value)
        for key, value in spec.items()
        if value != [{"name": "STANDBY", "value": "unready"}]
    }


def stored(cluster, metadata, spec):
    """The spec after admission, with the API server's defaults."""
    admitted = cluster.create(workload("Pod", {"metadata": metadata, "spec": spec}))["spec"]
    if binaries.minor() < 37 and list(spec.get("resources", {})) == ["limits"]:
        # These servers derive the pod's CPU request before the policy adds the sidecar.
        del admitted["resources"]["requests"]["cpu"]
    return comparable(admitted)


@pytest.mark.injection
@pytest.mark.parametrize("case", CASES | TRIAL_CASES)
def test_all_three_give_the_same_pod(cluster, library, tmp_path_factory, case):  # noqa: F811
    template = (CASES | TRIAL_CASES)[case]
    labels = {"labels": template["metadata"]["labels"]}  # the policy ignores such a pod
    expected = stored(cluster, template["metadata"], template["spec"])
    assert "tenure" in [one["name"] for one in expected["initContainers"]]
    assert stored(cluster, labels, library(template)) == expected
    done = inject(template, tmp_path_factory.mktemp("inject"))
    assert done.returncode == 0, done.stderr
    filtered = json.loads(done.stdout)
    assert stored(cluster, labels, filtered["spec"]) == expected
    assert stored(cluster, filtered["metadata"], filtered["spec"]) == expected, "injected twice"
    assert inject(filtered, tmp_path_factory.mktemp("inject")).stdout == json.dumps(filtered)


@pytest.mark.injection
@pytest.mark.parametrize(
    ("default", "notes", "first", "meant", "warning"),
    [
        ("missing", {"exec": "true"}, {}, {"exec": "first"}, "first, and main runs"),
        ("first", {"exec": "true", "control": "true"}, {}, {"control": "first"}, None),
        ("main", {"exec": "true"}, {"command": None}, {"exec": "main"}, "main, and first runs"),
        ("main", {"exec": "true"}, {}, {"exec": "main"}, "main, and first runs"),
        ("main", {"control": "true"}, {}, {"control": "main"}, None),
        ("main", {"group": "orders"}, {}, {"control": "main"}, None),
        ("missing", {"group": "orders"}, {}, {"control": "first"}, None),
    ],
)
def test_filter_and_policy_agree_on_what_true_means(
    cluster, tmp_path, default, notes, first, meant, warning
):
    template = template_of(notes, container("first", **first), container("main"))
    template["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = default
    said = inject(template, tmp_path).stderr
    if warning:
        for refusal in said, cluster.refused(workload("Deployment", template)):
            assert f"guards the container {warning}" in refusal
        template["metadata"]["annotations"] |= ACCEPTS_GUESS
    else:
        assert "guards" not in said + cluster.warnings(workload("Deployment", template))
    filtered = yaml.safe_load(inject(template, tmp_path).stdout)
    admitted = cluster.create(workload("Pod", template))
    written = admitted["metadata"]["annotations"]
    assert {key: written[f"tenure.dev/{key}"] for key in meant} == meant
    guessed = written.get("inject.tenure.dev/guessed-container")
    assert guessed == (meant["exec"] if warning else None)
    assert filtered["metadata"]["annotations"] == written
    assert stored(cluster, {}, filtered["spec"]) == comparable(admitted["spec"])


@pytest.mark.injection
@pytest.mark.parametrize("case", REFUSED)
def test_all_three_refuse_the_same_pod(cluster, library, tmp_path_factory, case):  # noqa: F811
    template = REFUSED[case]
    for said in (cluster.refused(workload("Pod", template)), library(template, fails=True)):
        assert "tenure" in said
        assert case not in CAUSES or CAUSES[case][1] in said
    done = inject(template, tmp_path_factory.mktemp("inject"))
    assert (done.returncode, done.stdout) == (65, "")


@pytest.mark.validation
def test_a_trial_is_refused_in_an_argo_rollout(cluster, tmp_path):
    template = template_of(TRIAL)
    rollout = workload("Deployment", template)
    rollout |= {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout"}
    (tmp_path / "rollout.json").write_text(json.dumps(rollout))
    done = run("inject", *FLAGS, "--pod-template=Rollout=spec.template", tmp_path / "rollout.json")
    assert done.returncode == 65
    template["metadata"]["labels"]["rollouts-pod-template-hash"] = "6c7"
    for said in done.stderr, cluster.refused(workload("Pod", template)):
        assert "only in the pods of a Deployment" in said


@pytest.mark.validation
def test_filter_and_policy_know_the_same_annotations(cluster, tmp_path):
    template = template_of({"unknown": "a"})
    messages = inject(template, tmp_path).stderr, cluster.refused(workload("Pod", template))
    filtered, admitted = (set(re.findall(r"tenure\.dev/([a-z-]+)", text)) for text in messages)
    assert "lease" in filtered and filtered == admitted
