"""`tenure inject`, the library chart and the admission policy produce equivalent pods."""

import json
import re

import pytest
import yaml
from manifests import container, workload
from process import run
from project import IMAGE
from test_pod_shape import PROXY, TCP, library, template_of  # noqa: F401

FLAGS = [f"--image={IMAGE}", "--image-pull-secret=registry-login"]
GATE = {"name": "tenure.dev/inject"}
PORTS = [{"containerPort": 81}, {"name": "web", "containerPort": 80}]
HTTPS = {
    "httpGet": {
        "port": "web",
        "scheme": "HTTPS",
        "path": "/up?a=$(A)",
        "host": "::1",
        "httpHeaders": [{"name": "Host", "value": "a b$"}, {"name": "Accept"}],
    }
}
STARTUP = {
    "grpc": {"port": 9000, "service": "a.B"},
    "initialDelaySeconds": 5,
    "periodSeconds": 2,
    "failureThreshold": 90,
    "timeoutSeconds": 4,
    "terminationGracePeriodSeconds": 7,
}
SCRIPT = {"exec": {"command": ["sh", "-c", 'test "$(A)"\n', ""]}, "periodSeconds": 0}
APP = {"exec": "app"}


def job(notes):
    template = template_of(notes, container(), container("other"), restartPolicy="OnFailure")
    template["metadata"]["labels"]["batch.kubernetes.io/job-name"] = "nightly"
    return template


def member(notes, *containers, **spec):
    """A pod with a group and no lease."""
    template = template_of({"group": "orders", **notes}, *containers, **spec)
    del template["metadata"]["annotations"]["tenure.dev/lease"]
    return template


def inits(*names):
    return [PROXY if name == "proxy" else container(name) for name in names]


CASES = {
    "sidecar alone": template_of({}, container(), container("other")),
    "exec": template_of(APP, container(args=["0123", "no"]), container("other")),
    "control": template_of({"control": "migrate app"}, initContainers=inits("migrate")),
    "flags": template_of({**APP, "flags": "--ride-out 2m\n--slots=2", "exec-flags": "-t\t1m"}),
    "several leases": template_of({**APP, "lease": "a,b"}, container(livenessProbe=TCP)),
    "a lease for each container": template_of(
        {
            "lease": "a,b",
            "exec": "migrate, app",
            "exec-flags.app": "--lease=a",
            "exec-flags.migrate": "--lease b",
        },
        initContainers=inits("fetch", "migrate"),
    ),
    "a migration with its own lease": template_of(
        {"exec": "migrate,app", "exec-flags.migrate": "--direct --lease=schema --preset=fast"},
        initContainers=inits("migrate"),
    ),
    "a job": job({**APP, "exec-flags": "--once", "control": "other"}),
    "own variables": template_of(
        APP,
        container(
            env=[
                {"name": "TENURE_SOCKET", "value": "/own"},
                {"name": "TENURE_SIGNAL_SCOPE", "value": "group"},
            ]
        ),
    ),
    "own volumes and secrets": template_of(
        APP,
        container(volumeMounts=[{"name": "data", "mountPath": "/data"}]),
        volumes=[{"name": "data", "emptyDir": {}}],
        imagePullSecrets=[{"name": "own"}],
    ),
    "no command": template_of(
        {**APP, "command": "tini --\n run"}, container(command=None, args=["x"])
    ),
    "gate alone": template_of({}, schedulingGates=[GATE]),
    "two gates": template_of({}, schedulingGates=[GATE, {"name": "example.com/own"}]),
    "no grace period": template_of(APP, terminationGracePeriodSeconds=0),
    "short grace period": template_of(APP, terminationGracePeriodSeconds=19),
    "long grace period": template_of(APP, terminationGracePeriodSeconds=20),
    "behind a proxy": template_of(APP, initContainers=inits("setup", "proxy", "migrate")),
    "before a guarded init container": template_of(
        {"exec": "migrate"}, initContainers=inits("setup", "migrate", "proxy")
    ),
    "a guarded native sidecar": template_of(
        {"exec": "proxy"}, initContainers=[{**PROXY, "livenessProbe": TCP}]
    ),
    "user and resources": template_of(
        {**APP, "user": "1000920000", "resources": "limits.cpu=0.5, limits.memory=64Mi"}
    ),
    "any user": template_of({**APP, "user": "auto"}),
    "HTTPS probe": template_of(
        APP, container(livenessProbe=HTTPS, readinessProbe=TCP, ports=PORTS)
    ),
    "HTTP probe": template_of(APP, container(livenessProbe={"httpGet": {"port": 80}})),
    "startup probe alone": template_of(APP, container(startupProbe=STARTUP)),
    "all probes, ready standby": template_of(
        {**APP, "standby": "ready"},
        container(
            startupProbe=STARTUP,
            livenessProbe=SCRIPT,
            readinessProbe={**TCP, "successThreshold": 2},
        ),
    ),
    "kept probes": template_of({**APP, "probes": "keep"}, container(livenessProbe=TCP)),
    "group alone": member({}, container(), container("other")),
    "group, chosen container": member({"control": "other"}, container(), container("other")),
    "group, empty control": member({"control": ""}),
    "group and lease": template_of({**APP, "group": "orders", "flags": "--lock-rate=5"}),
    "group, lock": member({**APP, "exec-flags": "--lock export:$(ID)"}),
    "group, once under a lock": job({**APP, "group": "orders", "exec-flags": "--lock=a --once"}),
    "group alone, once under a lock": member({**APP, "exec-flags": "--once --lock a --run-id=b"}),
    "group, shards": member(
        {"exec": "b", "exec-flags": "--shards=64"}, container(), container("b", livenessProbe=TCP)
    ),
    "group, shards and several leases": template_of(
        {"lease": "a,b", "group": "orders", "exec": "app,b", "exec-flags.b": "--shards=4"},
        container(),
        container("b"),
    ),
    "group, a migration with its own lease": member(
        {"exec": "migrate", "exec-flags": "--direct --lease=schema"},
        initContainers=inits("migrate"),
    ),
}
REFUSED = {
    "group, bad name": member({"group": "a.b"}),
    "group, empty name": member({"group": ""}),
    "group, exec holds nothing": member(APP),
    "group, one exec holds nothing": member(
        {"exec": "app,b", "exec-flags.app": "--lock=a"}, container(), container("b")
    ),
    "group missing for a lock": template_of({**APP, "exec-flags": "--lock=a"}),
    "group among the flags": template_of({"flags": "--group=orders"}),
    "unknown container": template_of({"exec": "app,web"}),
    "no command": template_of(APP, container(command=None)),
    "two commands": template_of({**APP, "command": "/other"}),
    "flags for an unguarded container": template_of({**APP, "exec-flags.b": "--once"}),
    "quotes": template_of({"flags": "--pod-name='a'"}),
    "lease among the flags": template_of({"flags": "--lease=b"}),
    "bad lease": template_of({"lease": "Billing"}),
    "one run id twice": template_of(
        {"exec": "app,b", "exec-flags": "--once"}, container(), container("b")
    ),
    "undeclared port": template_of(APP, container(livenessProbe={"httpGet": {"port": "web"}})),
    "ready without wrapping": template_of({**APP, "standby": "ready", "probes": "keep"}),
    "root": template_of({"user": "0"}),
    "bad resources": template_of({"resources": "cpu=1"}),
    "misspelt": template_of({"exce": "app"}),
    "windows": template_of(
        {}, container(securityContext={"runAsNonRoot": True}), os={"name": "windows"}
    ),
}


def inject(template, folder):
    (folder / "pod.json").write_text(json.dumps(workload("Pod", template)))
    return run("inject", *FLAGS, "--rbac=none", folder / "pod.json")


def comparable(spec):
    """The order of variables, mounts and volumes has no meaning here. The test's chart
    sets `labelPod`, for which the filter has only the sidecar's flag."""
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
    }


def stored(cluster, metadata, spec):
    """The spec after admission, with the API server's defaults."""
    return comparable(cluster.create(workload("Pod", {"metadata": metadata, "spec": spec}))["spec"])


@pytest.mark.injection
@pytest.mark.parametrize("case", CASES)
def test_all_three_give_the_same_pod(cluster, library, tmp_path_factory, case):  # noqa: F811
    template = CASES[case]
    done = inject(template, tmp_path_factory.mktemp("inject"))
    assert done.returncode == 0, done.stderr
    filtered = json.loads(done.stdout)
    labels = {"labels": template["metadata"]["labels"]}  # the policy ignores such a pod
    expected = stored(cluster, template["metadata"], template["spec"])
    assert "tenure" in [one["name"] for one in expected["initContainers"]]
    assert stored(cluster, labels, filtered["spec"]) == expected
    assert stored(cluster, labels, library(template)) == expected
    assert stored(cluster, filtered["metadata"], filtered["spec"]) == expected, "injected twice"
    assert inject(filtered, tmp_path_factory.mktemp("inject")).stdout == json.dumps(filtered)


@pytest.mark.injection
@pytest.mark.parametrize(
    ("default", "notes", "first", "meant", "warning"),
    [
        ("missing", {"exec": "true"}, {}, {"exec": "first"}, None),
        ("first", {"exec": "true", "control": "true"}, {}, {"control": "first"}, None),
        ("main", {"exec": "true"}, {"command": None}, {"exec": "main"}, "main, and first runs"),
        ("main", {"exec": "true", "user": "auto"}, {}, {"exec": "main"}, "main, and first runs"),
        ("main", {"group": "orders"}, {}, {"control": "main"}, None),
        ("missing", {"group": "orders"}, {}, {"control": "first"}, None),
    ],
)
def test_filter_and_policy_agree_on_what_true_means(
    cluster, tmp_path, default, notes, first, meant, warning
):
    template = template_of(notes, container("first", **first), container("main"))
    template["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = default
    done = inject(template, tmp_path)
    filtered = yaml.safe_load(done.stdout)
    admitted = cluster.create(workload("Pod", template))
    written = admitted["metadata"]["annotations"]
    assert {key: written[f"tenure.dev/{key}"] for key in meant} == meant
    assert filtered["metadata"]["annotations"] == written
    assert stored(cluster, {}, filtered["spec"]) == comparable(admitted["spec"])
    for said in (done.stderr, cluster.warnings(workload("Deployment", template))):
        assert f"guards the container {warning}" in said if warning else "guards" not in said


@pytest.mark.injection
@pytest.mark.parametrize(("key", "by_policy"), [("exec", "first"), ("control", "first,main")])
def test_where_releases_disagree_on_true_each_injector_keeps_its_first_meaning(
    cluster, tmp_path, key, by_policy
):
    """The policy of 0f8e0ab chose the first container. The filter never did."""
    template = template_of({key: "true"}, container("first"), container("main"))
    template["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = "main"
    done = inject(template, tmp_path)
    pods = yaml.safe_load(done.stdout), cluster.create(workload("Pod", template))
    assert [pod["metadata"]["annotations"][f"tenure.dev/{key}"] for pod in pods] == [
        "main",
        by_policy,
    ]
    if key == "exec":
        assert "guards the container main, and first runs" in done.stderr
        warnings = cluster.warnings(workload("Deployment", template))
        assert "guards the container first, and main runs" in warnings


@pytest.mark.injection
@pytest.mark.parametrize("case", REFUSED)
def test_all_three_refuse_the_same_pod(cluster, library, tmp_path_factory, case):  # noqa: F811
    template = REFUSED[case]
    done = inject(template, tmp_path_factory.mktemp("inject"))
    assert (done.returncode, done.stdout) == (65, "")
    assert "tenure" in cluster.refused(workload("Pod", template))
    assert "tenure" in library(template, fails=True)


@pytest.mark.validation
def test_filter_and_policy_know_the_same_annotations(cluster, tmp_path):
    template = template_of({"unknown": "a"})
    messages = inject(template, tmp_path).stderr, cluster.refused(workload("Pod", template))
    filtered, admitted = (set(re.findall(r"tenure\.dev/([a-z-]+)", text)) for text in messages)
    assert "lease" in filtered and filtered == admitted
