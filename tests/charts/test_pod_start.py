"""Each injector adds the sidecar's hooks, and sets the variables that decide how a pod
starts only where they apply."""

import json

import pytest
from pod_cases import APP, GROUP, TCP, ending, inits, template_of
from test_equivalence import inject
from test_pod_shape import library  # noqa: F401
from tests.harness.manifests import MARKER, container, workload
from tests.harness.process import run
from tests.harness.start_hook import hook_arguments, stop_hook_arguments

AWAITS = ("tenure", "TENURE_AWAIT_DECISION")
EXITS = ("app", "TENURE_REQUIRE_EXECUTABLE")
READY = {**APP, "standby": "ready"}
UNREADY = {**APP, "standby": "unready"}
SLOT = {**APP, "flags": "--slots=2"}
CASES = {
    "a job that asks": (template_of({}, restartPolicy="Never"), [AWAITS]),
    "a retried job that asks": (template_of({}, restartPolicy="OnFailure"), [AWAITS]),
    "a server that asks": (template_of({"flags": "--probe-port=9000"}), []),
    "a guarded job": (ending(), []),
    "a job with a client": (template_of({"control": "app"}, restartPolicy="Never"), []),
    "a job in a group": (template_of(GROUP, restartPolicy="Never"), []),
    "a worker on trial": (template_of(APP), []),
    "a worker in a slot": (template_of(SLOT), [EXITS]),
    "a worker with liveness": (template_of(SLOT, container(livenessProbe=TCP)), [EXITS]),
    "a slow worker": (template_of(SLOT, container(startupProbe=TCP)), []),
    "a slow, unready worker": (template_of(UNREADY, container(startupProbe=TCP)), [EXITS]),
    "a server": (template_of(READY, container(readinessProbe=TCP)), []),
    "a slow server": (template_of(READY, container(startupProbe=TCP)), []),
    "a migration": (template_of({"exec": "a"}, initContainers=inits("a")), []),
}


def check(spec, case):
    (sidecar,) = (one for one in spec["initContainers"] if one["name"] == "tenure")
    hook = ["/tenure", *hook_arguments(sidecar["livenessProbe"]["httpGet"]["port"])]
    hooks = {"postStart": {"exec": {"command": hook}}}
    if AWAITS in CASES[case][1]:
        hooks["preStop"] = {"exec": {"command": ["/tenure", *stop_hook_arguments()]}}
    assert sidecar["lifecycle"] == hooks, case
    assert "startupProbe" not in sidecar, case
    variables = [
        (one["name"], variable["name"])
        for one in spec["initContainers"] + spec["containers"]
        for variable in one.get("env", [])
        if variable["name"] in (AWAITS[1], EXITS[1])
    ]
    assert variables == CASES[case][1], case
    assert ("JOB_NAME" in [one["name"] for one in sidecar["env"]]) == (AWAITS in variables), case
    running = {"command": ["/tenure/tenure", "version"]} if EXITS in variables else None
    assert spec["containers"][0].get("startupProbe", {}).get("exec") == running, case


@pytest.mark.parametrize("case", CASES)
def test_inject_and_the_library(library, tmp_path_factory, case):  # noqa: F811
    template, _ = CASES[case]
    check(json.loads(inject(template, tmp_path_factory.mktemp("inject")).stdout)["spec"], case)
    check(library(template), case)


@pytest.mark.injection
def test_the_policy(cluster):
    for case, (template, _) in CASES.items():
        check(cluster.create(workload("Pod", template))["spec"], case)


@pytest.mark.parametrize(("tag", "digest"), [("latest", ""), ("1.0.0", "sha256:" + "a" * 64)])
def test_no_name_of_the_image_delays_a_job_that_asks(library, tmp_path, tag, digest):  # noqa: F811
    case = "a job that asks"
    template, _ = CASES[case]
    (tmp_path / "pod.json").write_text(json.dumps(workload("Pod", template)) + json.dumps(MARKER))
    image = f"--image=tenure:{tag}@{digest}".rstrip("@")
    pod = json.loads(run("inject", image, "--rbac=none", tmp_path / "pod.json").stdout)
    check(pod["spec"], case)
    check(library(template, image={"repository": "tenure", "tag": tag, "digest": digest}), case)
    pod["spec"]["initContainers"][0]["startupProbe"] = {"exec": {"command": ["/tenure", "probe"]}}
    check(json.loads(inject(pod, tmp_path).stdout)["spec"], case)
