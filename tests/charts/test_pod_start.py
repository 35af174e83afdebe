"""Each injector adds the sidecar's start hook, and sets the variables that decide how a pod
starts only where they apply."""

import json

import pytest
from pod_cases import APP, GROUP, TCP, ending, inits, template_of
from test_equivalence import inject
from test_pod_shape import library  # noqa: F401
from tests.harness.manifests import MARKER, container, workload
from tests.harness.process import run
from tests.harness.start_hook import hook_arguments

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
    assert sidecar["lifecycle"] == {"postStart": {"exec": {"command": hook}}}, case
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


def test_a_second_injection_replaces_the_startup_probe_of_an_earlier_release(tmp_path):
    pod = json.loads(inject(CASES["a job that asks"][0], tmp_path).stdout)
    sidecar = pod["spec"]["initContainers"][0]
    del sidecar["lifecycle"], sidecar["env"][-1]
    sidecar["startupProbe"] = sidecar["livenessProbe"]
    check(json.loads(inject(pod, tmp_path).stdout)["spec"], "a job that asks")


@pytest.mark.parametrize(
    ("tag", "case", "kept"),
    [
        ("0.3.0", "a job that asks", True),
        ("v0.2", "a server that asks", True),
        ("0.30.0", "a job that asks", False),
        ("0.3.0", "a guarded job", False),
    ],
)
def test_an_earlier_image_keeps_the_startup_probe(library, tmp_path, tag, case, kept):  # noqa: F811
    template, _ = CASES[case]
    (tmp_path / "pod.json").write_text(json.dumps(workload("Pod", template)) + json.dumps(MARKER))
    pod = run("inject", f"--image=tenure:{tag}", "--rbac=none", tmp_path / "pod.json").stdout
    image = {"repository": "tenure", "tag": tag}
    for spec in (json.loads(pod)["spec"], library(template, image=image)):
        assert ("startupProbe" in spec["initContainers"][0]) == kept


IMAGES = {
    ":stable": True,
    ":0.3-corp": True,
    ":git-295eebd6": True,
    ":1.4.0": True,
    ":0.5.0@sha256:" + "a" * 64: True,
    ":0.4.0": False,
    ":v0.10-corp": False,
}
DELAY = ["/tenure", "probe", "live", "--probe-port=9000"]
ASKS = template_of({"flags": "--probe-port=9000"}, restartPolicy="Never")


def image_values(suffix):
    tag, _, digest = suffix[1:].partition("@")
    return {"repository": "tenure", "tag": tag, "digest": digest}


def delay(spec):
    probe = spec["initContainers"][0].get("startupProbe")
    return probe and (probe["exec"]["command"], probe["initialDelaySeconds"])


@pytest.mark.parametrize("suffix", IMAGES)
def test_a_job_that_asks_waits_a_second_for_an_unknown_image(library, tmp_path, suffix):  # noqa: F811
    for template, waits in (ASKS, IMAGES[suffix]), (ending(), False), (template_of({}), False):
        text = json.dumps(workload("Pod", template)) + json.dumps(MARKER)
        (tmp_path / "pod.json").write_text(text)
        pod = run("inject", f"--image=tenure{suffix}", "--rbac=none", tmp_path / "pod.json").stdout
        for spec in json.loads(pod)["spec"], library(template, image=image_values(suffix)):
            assert delay(spec) == ((DELAY, 1) if waits else None)
