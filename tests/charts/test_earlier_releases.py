"""Upgrades from the last release's charts with unchanged values: what accounts may do afterwards,
and which pods the API server stores."""

import json

import pytest
import yaml
from conftest import get_helm
from team import Team, released_chart
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.helm import CHART, LIBRARY
from tests.harness.manifests import container, pod_template, workload
from tests.harness.releases import LAST_VERSION
from tests.harness.waiting import eventually
from tests.harness.workload import write_kubeconfig

pytestmark = pytest.mark.validation
REPOSITORY = "registry.example.com/tenure"
OFF = {"enabled": False}
NOTHING_CLUSTER_WIDE = {"injection": OFF, "guard": OFF, "customResource": OFF}
PROBED = container(livenessProbe={"tcpSocket": {"port": 80}})
APP = """
{{- define "app.pod" }}{"containers": [CONTAINER]}{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  replicas: 0
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      {{- include "tenure.pod" (dict "chart" . "pod" "app.pod" "lease" "a" "exec" "app")
            | nindent 6 }}
---
{{ include "tenure.rights" (dict "chart" . "lease" "a") }}
""".replace("CONTAINER", json.dumps(PROBED))


def cases(names, *rows, in_ci=1):
    """Parameters of which only the first `in_ci` rows run in CI."""
    marks = [[pytest.mark.thorough] * (i >= in_ci) for i in range(len(rows))]
    marked = [pytest.param(*row, marks=mark) for row, mark in zip(rows, marks, strict=True)]
    return pytest.mark.parametrize(names, marked)


@pytest.fixture
def major():
    return "4"


@pytest.fixture
def team(empty_plane, tmp_path, major):
    made = Team(empty_plane, get_helm(major, tmp_path, empty_plane.admin), tmp_path)
    for name in ("default", "api"):
        made.post(f"/api/v1/namespaces/{made.name}/serviceaccounts", {"metadata": {"name": name}})
    return made


def values_for(team, **sidecar):
    return {
        "sidecar": {"image": {"repository": REPOSITORY}, **sidecar},
        "namespaces": [team.name],
        "injection": {"enabled": binaries.minor() >= 36},
    }


def policies(team):
    """The Helm release of each validating policy."""
    path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
    listed = [one["metadata"] for one in team.plane.request("GET", path)["items"]]
    return {one["name"]: one["labels"]["app.kubernetes.io/instance"] for one in listed}


def permissions(team, account):
    """The account's rules, as a set that does not depend on the Roles that grant them."""
    user = f"system:serviceaccount:{team.name}:{account}"
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectRulesReview"}
    review["spec"] = {"namespace": team.name}
    path = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
    said = team.kubectl("create", "--raw", path, "-f-", f"--as={user}", stdin=json.dumps(review))
    return {json.dumps(rule) for rule in json.loads(said)["status"]["resourceRules"]}


def labels_pods(team, account):
    return team.allowed(account, resource="pods", verb="patch")


def bind(team, role, account):
    subject = f"--serviceaccount={team.name}:{account}"
    team.kubectl("create", "rolebinding", f"own-{account}", f"--role={role}", subject)


@pytest.mark.parametrize("how", ["sync", pytest.param("deploy", marks=pytest.mark.thorough)])
def test_accounts_keep_their_permissions_with_and_without_pods(team, how):
    deploy, values = getattr(team, how), values_for(team, labelPod=True)
    pod = pod_template({}, labels={"tenure.dev/role": "holder"}, serviceAccountName="api")
    team.kubectl("create", "-f-", stdin=json.dumps(workload("Pod", pod)))
    deploy("tenure", released_chart(), values)
    eventually(lambda: labels_pods(team, "default"))
    before = permissions(team, "default")
    for _ in range(2):
        deploy("tenure", CHART, values)
        eventually(lambda: permissions(team, "default") == permissions(team, "api") == before)
        team.kubectl("delete", "pods", "--all")
    deploy("tenure", CHART, values_for(team))
    eventually(lambda: not labels_pods(team, "api"))


@cases(
    ("major", "how", "upgraded"),
    ("4", "deploy", True),
    ("4", "sync", True),
    ("3", "deploy", True),
    ("4", "deploy", False),
)
def test_a_users_binding_to_the_role_of_the_library_keeps_working(team, how, upgraded):
    deploy, values = getattr(team, how), {"lease": "a"}
    bind(team, "tenure-a", "api")
    if upgraded:
        deploy("blue", team.chart(released_chart() / "charts/tenure-lib"), values)
    chart = team.chart()
    for _ in range(2):
        deploy("blue", chart, values)
        team.expect("a", "api")
        team.expect("a", "blue")
        assert "tenure-a:blue" in team.bindings()
    deploy("blue", chart, {"lease": "b"})
    team.expect("b", "blue")


@cases(("major", "how"), ("4", "deploy"), ("3", "deploy"), ("4", "sync"), in_ci=0)
def test_a_second_release_is_installed_and_upgraded(team, how):
    deploy = getattr(team, how)
    values = {**NOTHING_CLUSTER_WIDE, "sidecar": {"image": {"repository": REPOSITORY}}}
    first = {**values_for(team), "namespaces": []}
    deploy("tenure", released_chart(), first)
    second = {**values, "leases": [{"name": "a", "namespace": team.name}]}
    deploy("second", released_chart(), second)
    for release, given in (("second", second), ("tenure", first), ("second", second)):
        deploy(release, CHART, given)
    deploy("third", CHART, {**values, "leases": [{"name": "b", "namespace": team.name}]})
    team.expect("ab")
    assert "tenure-check" in policies(team) and set(policies(team).values()) == {"tenure"}


@pytest.mark.thorough
def test_two_releases_divide_the_cluster_wide_parts(team):
    first = {**values_for(team), "guard": OFF}
    second = {"sidecar": first["sidecar"], "injection": OFF, "customResource": OFF}
    for chart in (released_chart(), CHART):
        team.deploy("tenure", chart, first)
        team.deploy("second", chart, second)
    assert [policies(team)[name] for name in ("tenure-check", "tenure-guard")] == [
        "tenure",
        "second",
    ]


@pytest.mark.thorough
def test_an_installer_that_is_confined_to_its_namespace_can_upgrade(team, tmp_path):
    team.kubectl("create", "role", "everything", "--verb=*", "--resource=*.*")
    bind(team, "everything", "api")
    eventually(lambda: team.allowed("api", resource="secrets", verb="create"))
    user = {"token": team.kubectl("create", "token", "api").strip()}
    cluster = yaml.safe_load(team.plane.admin.read_text())["clusters"][0]["cluster"]
    config = tmp_path / "confined"
    write_kubeconfig(config, team.plane.url, cluster["certificate-authority"], user)
    team.helm = get_helm("4", tmp_path, config)
    team.deploy_tenure("a", released_chart())
    for leases in ("a", "ab", "b"):
        team.deploy_tenure(leases)
        team.expect(leases)


def admitted(team, generation):
    """The containers of a pod, once the policy whose sidecar has this CPU request is in force."""
    template = pod_template({"lease": "a", "exec": "true"}, PROBED, container("web"))
    template["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = "web"
    path = f"/api/v1/namespaces/{team.name}/pods?dryRun=All"

    def injected():
        try:
            spec = team.post(path, workload("Pod", template))["spec"]
        except ApiError:
            return None
        requests = [one["resources"]["requests"] for one in spec.get("initContainers", [])]
        return spec if requests and requests[0]["cpu"] == f"{generation}m" else None

    return work_of(eventually(injected, pause=0.1))


def work_of(spec):
    """The parts of a pod that decide which program runs, and under which checks."""
    return [
        {key: one.get(key) for key in ("name", "image", "command", "args", "livenessProbe")}
        for one in spec["initContainers"] + spec["containers"]
    ]


def requesting(generation):
    return {"resources": {"requests": {"cpu": f"{generation}m"}}}


@pytest.mark.injection
@pytest.mark.thorough
@pytest.mark.parametrize("tag", ["mine", LAST_VERSION])
def test_a_pinned_image_keeps_its_wrapped_probes(team, tag):
    template = pod_template({"lease": "a", "exec": "app"}, PROBED)
    path = f"/api/v1/namespaces/{team.name}/pods?dryRun=All"
    pods = []
    for generation, chart in enumerate((released_chart(), CHART, CHART), 1):
        image = {"repository": REPOSITORY, "tag": tag}
        values = values_for(team, image=image, **requesting(generation))
        team.deploy("tenure", chart, {**values, "injection": {"enabled": True}})
        admitted(team, generation)
        pods.append(work_of(team.post(path, workload("Pod", template))["spec"]))
    assert "exec" in pods[0][-1]["livenessProbe"] and pods[0] == pods[1] == pods[2]


@cases(("how", "words"), ("deploy", []), ("sync", []), ("deploy", ["--reuse-values"]))
def test_the_library_gives_a_pinned_image_the_same_pods(team, how, words):
    values = {"tenure-lib": {"image": {"repository": REPOSITORY, "tag": "mine"}}}
    pods = []
    for library in (released_chart() / "charts/tenure-lib", LIBRARY, LIBRARY):
        getattr(team, how)("app", team.chart(library, APP), values, *words)
        deployment = json.loads(team.kubectl("get", "deployment/app", "-o=json"))
        pods.append(work_of(deployment["spec"]["template"]["spec"]))
    assert pods[0] == pods[1] == pods[2]
    assert "exec" in pods[0][-1]["livenessProbe"]


@cases(
    ("major", "flag"),
    *((major, flag) for major in "43" for flag in ("--reuse-values", "--reset-then-reuse-values")),
)
def test_the_values_of_the_release_can_be_reused(team, flag):
    values = {**values_for(team, labelPod=True), "dashboard": {"enabled": True}}
    team.deploy("tenure", released_chart(), values)
    eventually(lambda: labels_pods(team, "default"))
    before = permissions(team, "default"), policies(team).keys()
    team.run("upgrade", "tenure", CHART, flag)
    assert permissions(team, "default") == before[0]
    assert policies(team).keys() >= {*before[1], "tenure-check", "tenure-group-guard"}
    team.kubectl("get", "configmap/tenure-dashboard")


@pytest.mark.thorough
def test_a_rollback_restores_the_policies_and_permissions(team):
    team.deploy("tenure", released_chart(), values_for(team, labelPod=True))
    eventually(lambda: labels_pods(team, "default"))
    before = permissions(team, "default"), policies(team)
    team.run("upgrade", "tenure", CHART, "--reset-then-reuse-values")
    team.run("rollback", "tenure")
    eventually(lambda: (permissions(team, "default"), policies(team)) == before)
