"""Init containers, probes, users and resources, through the policy and through the library."""

import json
import re

import pytest
import yaml
from tests.harness.helm import make_chart_with_library
from tests.harness.manifests import container, pod_template, workload

pytestmark = pytest.mark.injection
EXEC = ["/tenure/tenure", "exec"]
STATE = "--probe-state=/run/tenure-probe/app"
PROXY = container("proxy", restartPolicy="Always")
TCP = {"tcpSocket": {"port": 8080}}
DEFAULTS = ["delay=0", "period=10", "timeout=1", "failures=3"]


def names(items):
    return [one["name"] for one in items]


def arguments(kind, *words):
    return [f"--{kind}={word}" for word in words]


def probe(kind, *words):
    state = "--state=/run/tenure-probe/app"
    return {"command": ["/tenure/tenure", "probe", state, f"--for={kind}", *words]}


def template_of(notes, *containers, **spec):
    # The default token's volume has a random name.
    spec |= {"automountServiceAccountToken": False, "serviceAccountName": "billing"}
    return pod_template({"lease": "x", **notes}, *containers, **spec)


@pytest.fixture
def library(helm, tmp_path_factory):
    """Renders a pod template through `tenure.pod`, with its annotations as arguments."""
    chart = tmp_path_factory.mktemp("library")
    make_chart_with_library(chart)
    (chart / "templates/x.yaml").write_text(
        '{{ define "p" }}{{ toYaml .Values.spec }}{{ end }}{{ include "tenure.pod" '
        '(set (set (deepCopy .Values.arguments) "chart" .) "pod" "p") }}'
    )

    def render(template, fails=False, **values):
        given = {}
        for note, text in template["metadata"]["annotations"].items():
            key, _, name = note.removeprefix("tenure.dev/").partition(".")
            key = re.sub("-(.)", lambda found: found[1].upper(), key)
            given[key] = {**given.get(key, {}), name: text} if name else text
        values = {"image": {"repository": "registry.example.com/tenure"}, "labelPod": True,
                  "imagePullSecrets": [{"name": "registry-login"}], **values}  # fmt: skip
        everything = {"spec": template["spec"], "arguments": given, "tenure-lib": values}
        (chart / "values.yaml").write_text(json.dumps(everything))
        text = helm("template", chart, fails=fails)
        return text if fails else yaml.load(text, yaml.CSafeLoader)

    return render


@pytest.fixture
def injected(cluster, library):
    """The policy's pod. The library must give the same, and the policy must leave that alone."""

    def make(notes, *containers, **spec):
        template = template_of(notes, *containers, **spec)
        made = cluster.create(workload("Pod", template))["spec"]
        rendered = library(template)
        for metadata in ({}, template["metadata"]):
            pod = workload("Pod", {"metadata": metadata, "spec": rendered})
            assert cluster.create(pod)["spec"] == made
        return made

    return make


def test_an_init_container_runs_under_its_own_lease(injected):
    notes = {"lease": "web,schema", "exec": "migrate, app", "exec-flags.app": "--lease=web",
             "exec-flags.migrate": "--lease schema --timeout=10m"}  # fmt: skip
    spec = injected(notes, initContainers=[container("fetch"), container("migrate")])
    assert names(spec["initContainers"]) == ["tenure", "tenure-install", "fetch", "migrate"]
    fetch, migrate = spec["initContainers"][2:]
    assert migrate["command"] == [*EXEC, "--lease", "schema", "--timeout=10m", "--", "/app"]
    assert names(migrate["volumeMounts"]) == ["tenure-status", "tenure-bin", "tenure-control"]
    assert spec["containers"][0]["command"] == [*EXEC, "--lease=web", "--", "/app"]
    assert "volumeMounts" not in fetch


def test_control_takes_a_list(injected):
    spec = injected({"control": "migrate,app"}, initContainers=[container("migrate")])
    for one in (spec["initContainers"][2], spec["containers"][0]):
        assert one["command"] == ["/app"] and "tenure-control" in names(one["volumeMounts"])


@pytest.mark.parametrize("key", ["command", "command.app"])
def test_an_annotation_supplies_the_command(injected, key):
    spec = injected(
        {"exec": "app", key: "tini --\n\trenovate"}, container(command=None, args=["x"])
    )
    assert spec["containers"][0]["command"] == [*EXEC, STATE, "--", "tini", "--", "renovate"]
    assert spec["containers"][0]["args"] == ["x"]


@pytest.mark.parametrize(
    ("guarded", "before", "after"),
    [
        ("app", "setup proxy migrate", "setup proxy tenure tenure-install migrate"),
        ("app", "migrate proxy", "migrate proxy tenure tenure-install"),
        ("migrate", "setup proxy migrate", "setup proxy tenure tenure-install migrate"),
        ("migrate", "setup migrate proxy", "tenure tenure-install setup migrate proxy"),
        ("proxy", "proxy", "tenure tenure-install proxy"),
    ],
)
def test_the_sidecar_follows_proxies_and_precedes_its_users(injected, guarded, before, after):
    init = [PROXY if name == "proxy" else container(name) for name in before.split()]
    assert (
        names(injected({"exec": guarded}, initContainers=init)["initContainers"]) == after.split()
    )


@pytest.mark.parametrize("place", [0, 1, 2, 3])
def test_a_second_pass_puts_the_sidecar_behind_a_proxy_that_a_webhook_added(cluster, place):
    template = template_of(
        {"exec": "app"}, container(livenessProbe=TCP), initContainers=[container("setup")]
    )
    first = cluster.create(workload("Pod", template))["spec"]
    first["initContainers"].insert(place, PROXY)
    second = cluster.create(workload("Pod", {**template, "spec": first}))["spec"]
    order = names(second["initContainers"])
    assert order[order.index("proxy") :][:3] == ["proxy", "tenure", "tenure-install"]
    assert len(order) == 4 and second["containers"] == first["containers"]


@pytest.mark.parametrize(
    ("handler", "words"),
    [
        (TCP, ["tcp=", "port=8080"]),
        ({"tcpSocket": {"port": "web", "host": "::1"}}, ["tcp=", "port=80", "host=::1"]),
        ({"exec": {"command": ["sh", "-c", 'test "$(A)"', ""]}},
         ["exec=sh", "exec=-c", 'exec=test "$(A)"', "exec="]),
        ({"httpGet": {"port": 80}}, ["http=/", "port=80"]),
        ({"httpGet": {"port": "web", "scheme": "HTTPS", "path": "/up?a=$(A)",
                      "httpHeaders": [{"name": "Host", "value": "a b$"},
                                      {"name": "Accept", "value": ""}]}},
         ["https=/up?a=$$(A)", "port=80", "header=Host:a b$$", "header=Accept:"]),
        ({"grpc": {"port": 9000}}, ["grpc=", "port=9000"]),
        ({"grpc": {"port": 9000, "service": "a.B"}}, ["grpc=a.B", "port=9000"]),
    ],
)  # fmt: skip
def test_each_kind_of_liveness_probe_is_wrapped(injected, handler, words):
    ports = [{"containerPort": 81}, {"name": "web", "containerPort": 80}]
    app = container(livenessProbe=handler, readinessProbe=TCP, ports=ports)
    app, other = injected({"exec": "app"}, app, container("other", livenessProbe=TCP))["containers"]
    assert app["livenessProbe"] == {
        "exec": probe("liveness", *arguments("liveness", *DEFAULTS, *words)),
        "timeoutSeconds": 2, "periodSeconds": 10, "successThreshold": 1, "failureThreshold": 3,
    }  # fmt: skip
    assert app["command"] == [*EXEC, STATE, "--", "/app"]
    assert "tcpSocket" in app["readinessProbe"] and "tcpSocket" in other["livenessProbe"]


def test_the_other_probes_take_over_the_startup_probe(injected):
    startup = {**TCP, "initialDelaySeconds": 5, "periodSeconds": 2, "failureThreshold": 90,
               "timeoutSeconds": 4, "terminationGracePeriodSeconds": 7}  # fmt: skip
    readiness = {**TCP, "initialDelaySeconds": 9, "periodSeconds": 3, "successThreshold": 2}
    app = container(startupProbe=startup, readinessProbe=readiness)
    (app,) = injected({"exec": "app", "standby": "ready"}, app)["containers"]
    first = arguments(
        "startup", "delay=5", "period=2", "timeout=4", "failures=90", "tcp=", "port=8080"
    )
    then = arguments("readiness", "delay=9", "period=3", *DEFAULTS[2:], "tcp=", "port=8080")
    assert "startupProbe" not in app
    assert app["livenessProbe"] == {
        "exec": probe("liveness", *first), "timeoutSeconds": 5, "periodSeconds": 10,
        "successThreshold": 1, "failureThreshold": 1, "terminationGracePeriodSeconds": 7,
    }  # fmt: skip
    assert app["readinessProbe"] == {
        "exec": probe("readiness", *first, *then), "timeoutSeconds": 6, "periodSeconds": 2,
        "successThreshold": 2, "failureThreshold": 1,
    }  # fmt: skip


def test_kept_probes_need_no_state(injected):
    spec = injected({"exec": "app", "probes": "keep"}, container(livenessProbe=TCP))
    assert spec["containers"][0]["command"] == [*EXEC, "--", "/app"]
    assert "tcpSocket" in spec["containers"][0]["livenessProbe"]
    assert "tenure-probe" not in names(spec["volumes"])


@pytest.mark.parametrize(
    ("value", "notes", "wrapped"),
    [("wrap", {}, True), ("auto", {}, True), ("keep", {}, False),
     ("keep", {"probes": "wrap"}, True)],
)  # fmt: skip
def test_the_values_give_the_default_for_probes(library, value, notes, wrapped):
    template = template_of({"exec": "app", **notes}, container(livenessProbe=TCP))
    assert ("exec" in library(template, probes=value)["containers"][0]["livenessProbe"]) == wrapped


@pytest.mark.parametrize(
    ("user", "ids"), [("1000920000", (1000920000, 65532)), ("auto", (None, None))]
)
def test_a_pod_chooses_the_user_and_the_resources(injected, user, ids):
    notes = {"exec": "app", "user": user, "resources": "limits.cpu=0.5, limits.memory=64Mi"}
    for ours in injected(notes)["initContainers"]:
        context = ours["securityContext"]
        assert (context.get("runAsUser"), context.get("runAsGroup")) == ids
        assert context["runAsNonRoot"]
        assert ours["resources"] == {"requests": {"cpu": "10m", "memory": "16Mi"},
                                     "limits": {"cpu": "500m", "memory": "64Mi"}}  # fmt: skip


def test_a_large_user_id_in_the_values_stays_a_whole_number(library):
    (sidecar,) = library(template_of({}), user=1000920000)["initContainers"]
    assert repr(sidecar["securityContext"]["runAsUser"]) == "1000920000"


def test_the_gate_is_removed_and_other_gates_stay(injected):
    gate, other = {"name": "tenure.dev/inject"}, {"name": "example.com/mine"}
    assert injected({}, schedulingGates=[gate, other])["schedulingGates"] == [other]
    assert "schedulingGates" not in injected({}, schedulingGates=[gate])


def test_the_library_keeps_the_service_account_and_its_token(library):
    spec = library(pod_template({"lease": "x"}, serviceAccountName="mine"), labelPod=False)
    assert spec["serviceAccountName"] == "mine" and "automountServiceAccountToken" not in spec


def test_direct_passes_on_flags_and_settings(library):
    template = template_of({"exec": "app", "direct": True, "flags": "--namespace=locks"})
    spec = library(template, settings={"rideOut": "2m"}, extraArgs=["--events=false"])
    (app,) = spec["containers"]
    flags = ["--direct", "--lease", "x", "--events=false", "--namespace=locks"]
    assert app["command"] == [*EXEC, *flags, "--", "/app"]
    assert {"name": "TENURE_RIDE_OUT", "value": "2m"} in app["env"]
    assert {"name": "TENURE_LABEL_POD", "value": "true"} in app["env"]


def test_direct_refuses_a_second_container(library):
    template = template_of(
        {"exec": "app", "direct": True, "control": "b"}, container(), container("b")
    )
    assert "no sidecar to share" in library(template, fails=True)


@pytest.mark.parametrize(
    ("notes", "app", "said"),
    [
        ({"exec": "app,y"}, {}, 'there is no container "y"'),
        ({"exec": "app", "exec-flags.b": "--once"}, {}, "is not named in"),
        ({"exec": "app", "command": "/other"}, {}, "gives it another"),
        ({"exec": "app", "command": " "}, {"command": None}, "ENTRYPOINT"),
        ({"exec": "app", "command.app": "sh -c 'a b'"}, {"command": None}, "remove the quotes"),
        ({"exec": "app,b", "exec-flags": "--once"}, {}, "the second would be skipped"),
        ({"exec": "app"}, {"livenessProbe": {"httpGet": {"port": "web"}}}, "Declare it"),
        ({"exec": "app", "standby": "ready", "probes": "keep"}, {}, "has to wrap"),
        ({"exec": "app", "standby": "yes"}, {}, "expected ready or unready"),
        ({"exec": "app", "probes": "off"}, {}, "expected wrap or keep"),
        ({"standby": "ready"}, {}, "exec"),
        ({"user": "0"}, {}, "a user id other than 0"),
        ({"resources": "cpu=1"}, {}, "requests.cpu=50m"),
        ({"resources": "limits.cpu=lots"}, {}, "requests.cpu=50m"),
    ],
)
def test_both_charts_refuse_a_setting_that_cannot_take_effect(cluster, library, notes, app, said):
    template = template_of(notes, container(**app), container("b"))
    for kind in ("Pod", "CronJob"):
        assert said in cluster.refused(workload(kind, template))
    assert said in library(template, fails=True)


SHARDS = {"group": "orders", "exec-flags": "--shards=8"}


@pytest.mark.parametrize(
    ("kind", "replicas", "notes", "app", "said"),
    [
        ("Deployment", 1, {}, {"readinessProbe": TCP}, "tenure.dev/standby: ready"),
        ("StatefulSet", 3, {}, {"readinessProbe": TCP}, "tenure.dev/standby: ready"),
        ("StatefulSet", 1, {}, {"readinessProbe": TCP}, None),
        ("StatefulSet", 3, {"standby": "ready"}, {"readinessProbe": TCP}, None),
        ("Deployment", 2, SHARDS, {"readinessProbe": TCP}, None),
        ("Deployment", 2, {**SHARDS, "standby": "ready"}, {"readinessProbe": TCP}, None),
        ("CronJob", None, {"probes": "keep"}, {"livenessProbe": TCP}, "again and again"),
        ("CronJob", None, {}, {"livenessProbe": TCP, "startupProbe": TCP}, None),
        ("Deployment", 2, {"exec": "migrate,app"}, {}, "a lease of its own"),
        ("Deployment", 2, {"exec": "migrate,app", "exec-flags.migrate": "--direct -l y"}, {}, None),
    ],
)
def test_a_workload_that_would_stall_gets_a_warning(cluster, kind, replicas, notes, app, said):
    template = template_of(
        {"exec": "app", **notes}, container(**app), initContainers=[container("migrate")]
    )
    made = workload(kind, template)
    if replicas:
        made["spec"]["replicas"] = replicas
    warnings = cluster.warnings(made)
    assert said in warnings if said else not warnings


def test_a_job_that_asks_the_sidecar_gets_no_warning(cluster):
    assert "tenure" not in cluster.warnings(workload("CronJob", template_of({}, container())))


def test_a_large_pod_stays_within_the_cost_limit_of_the_policies(injected):
    env = [{"name": f"V{i}", "value": "x"} for i in range(200)]
    check = {"exec": {"command": ["sh", "-c", "x" * 4000]}}
    probes = {f"{kind}Probe": check for kind in ("startup", "liveness", "readiness")}
    apps = [container(f"app{i}", env=env, **probes) for i in range(20)]
    spec = injected({"exec": ",".join(names(apps)), "standby": "ready"}, *apps)
    assert all(app["readinessProbe"]["exec"]["command"][1] == "probe" for app in spec["containers"])


def test_completions_that_would_share_the_run_id_of_one_container_are_refused(cluster):
    job = workload("Job", template_of({"exec": "app", "exec-flags.app": "--once"}))
    job["spec"]["completions"] = 3
    assert "set completionMode: Indexed" in cluster.refused(job)
