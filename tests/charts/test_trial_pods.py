"""Which pods get trials and ready standbys from `tenure inject`, and with which variables.
test_equivalence.py shows that the charts give the same pods."""

import json

import pytest
import yaml
from test_equivalence import FLAGS, inject
from test_pod_shape import TCP, library  # noqa: F401
from tests.harness.manifests import MARKER, workload
from tests.harness.process import run
from trial_cases import HOOKED, HOOKS, ROLLOUTS, STARTING, STARTS, TRIED, UNCHANGED, server, worker

HOOK, DELAY, CHECKS = "TENURE_TRIAL_PRE_STOP", "TENURE_TRIAL_START_SECONDS", "TENURE_TRIAL_CHECKS"


@pytest.fixture
def injected(tmp_path):
    def make(template):
        done = inject(template, tmp_path)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    return make


def variables(container):
    return {one["name"]: one.get("value") for one in container.get("env", [])}


def rollout(spec):
    every = spec["initContainers"] + spec["containers"]
    tried = [one["name"] for one in every if "TENURE_TRIAL_GRACE_SECONDS" in variables(one)]
    ready = [one["name"] for one in every if "--for=readiness" in str(one.get("readinessProbe"))]
    (sidecar,) = (variables(one) for one in every if one["name"] == "tenure")
    assert ("POD_TEMPLATE_HASH" in sidecar) == ("CONTROLLER_REVISION_HASH" in sidecar) == any(tried)
    return " ".join(tried), " ".join(ready)


@pytest.mark.parametrize("case", ROLLOUTS)
def test_trials_are_on_where_they_are_possible_and_standbys_are_ready(injected, case):
    template, expected = ROLLOUTS[case]
    assert rollout(injected(template)["spec"]) == expected


def test_the_liveness_delay_and_the_checks_are_described(injected):
    for template, (_, delay, checks) in zip(STARTING, STARTS, strict=True):
        (app,) = injected(template)["spec"]["containers"]
        assert (variables(app).get(DELAY), variables(app).get(CHECKS)) == (delay, checks)


def test_the_checks_follow_the_variables_that_they_may_refer_to(injected):
    names = list(variables(injected(STARTING[-1])["spec"]["containers"][0]))
    assert {"A", "TENURE_SOCKET"} <= set(names[: names.index(CHECKS)])


def test_a_second_injection_replaces_variables_that_contradict_the_probes(injected):
    pod = injected(server("--label-pod"))
    (app,) = pod["spec"]["containers"]
    expected = variables(app)
    app["env"] = [one for one in app["env"] if one["name"] != CHECKS]
    app["env"].append({"name": DELAY, "value": "120"})
    assert variables(injected(pod)["spec"]["containers"][0]) == expected


def test_a_pre_stop_hook_is_described_and_stays(injected):
    for template, (hook, text) in zip(HOOKED, HOOKS, strict=True):
        (app,) = injected(template)["spec"]["containers"]
        assert (variables(app).get(HOOK), app["lifecycle"]) == (text, {"preStop": hook})


def test_a_second_injection_follows_a_changed_hook(injected):
    pod = injected(HOOKED[0])
    for lifecycle, text in ({"preStop": {"sleep": {"seconds": 0}}}, "sleep=0"), ({}, None):
        pod["spec"]["containers"][0]["lifecycle"] = lifecycle
        pod = injected(pod)
        assert variables(pod["spec"]["containers"][0]).get(HOOK) == text


@pytest.mark.injection
def test_a_command_that_is_wrapped_without_trials_gets_none(cluster, injected, tmp_path):
    pod = injected(worker("--trial-timeout=0", livenessProbe=TCP))
    del pod["metadata"]["annotations"]["tenure.dev/flags"]
    done = inject(pod, tmp_path)
    assert "probes are not wrapped" not in done.stderr
    assert json.loads(done.stdout)["spec"]["containers"] == pod["spec"]["containers"]
    by_hand = worker(command=["/tenure/tenure", "exec", "--", "/app"])
    for one in json.loads(done.stdout), injected(by_hand), cluster.create(workload("Pod", by_hand)):
        assert rollout(one["spec"]) == UNCHANGED


@pytest.mark.injection
def test_an_argo_rollout_gets_no_trial(cluster, tmp_path):
    template = worker()
    argo = workload("Deployment", template)
    argo |= {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout"}
    (tmp_path / "rollout.json").write_text(json.dumps(argo) + json.dumps(MARKER))
    flags = "--pod-template=Rollout=spec.template", "--rbac=none"
    done = run("inject", *FLAGS, *flags, tmp_path / "rollout.json")
    assert rollout(json.loads(done.stdout)["spec"]["template"]["spec"]) == UNCHANGED
    template["metadata"]["labels"]["rollouts-pod-template-hash"] = "6c7"
    assert rollout(cluster.create(workload("Pod", template))["spec"]) == UNCHANGED


def test_the_label_of_a_chart_implies_nothing(library):  # noqa: F811
    for values in {"labelPod": True}, {"extraArgs": ["--label-pod"]}:
        assert rollout(library(server(), **values)) == UNCHANGED
        assert rollout(library(worker(), **values)) == TRIED


def test_a_direct_command_of_the_library_gets_no_trial(library):  # noqa: F811
    assert "TENURE_TRIAL" not in json.dumps(library(worker("", {"direct": True})))


def test_a_kustomize_patch_is_stale_once_the_hook_changes(tmp_path):
    for template in worker(), HOOKED[0]:
        text = json.dumps(workload("Pod", template)) + json.dumps(MARKER)
        (tmp_path / "pod.json").write_text(text)
        done = run("inject", *FLAGS, "--rbac=none", "--output=transformer", tmp_path / "pod.json")
        patches = [yaml.safe_load(one["patch"]) for one in yaml.safe_load_all(done.stdout)]
        hooks = template["spec"]["containers"][0].get("lifecycle")
        test = {"op": "test", "path": "/spec/containers/0/lifecycle", "value": hooks}
        assert any(test in list(patch) for patch in patches)
