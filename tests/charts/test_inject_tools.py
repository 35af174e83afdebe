"""`tenure inject` with kubectl, Helm and Kustomize, on an API server."""

import json
import pathlib
import re

import pytest
import yaml
from administrator import Administrator
from tests.harness import binaries
from tests.harness.control_plane import ControlPlane
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.manifests import ACCEPT_BARE, GATE, container, pod_template, workload
from tests.harness.manual import ROOT, commands
from tests.harness.project import IMAGE
from tests.harness.waiting import eventually
from tests.harness.workload import allowed

pytestmark = pytest.mark.thorough

GUIDE = "docs/guides/gitops.md"
HELM = "docs/guides/helm.md"
INSTALL = "docs/guides/install.md"
REFERENCE = "docs/reference/annotations.md"
PLUGIN = ROOT / "sidecar/inject/helm-plugin"
EXEC = "--exec=shop --command=/server --standby=ready"
# What YAML libraries disagree on, as people and programs write it.
AWKWARD = r"""
apiVersion: v1
kind: Pod
metadata: {name: p, annotations: {tenure.dev/lease: a}}
spec: {containers: [{name: app}], schedulingGates: [{name: tenure.dev/inject}]}
extra:
  plain: [0644, 0o17, 089, 0x1F, 1_000, 1e3, 1.10, .5, 12:30:45, 2001-01-01, no, On, y, ~, =]
  quoted: ["0644", "1e3", "no", 'y', "~", "null", "", "2001-01-01", "<<", "\N\_\L\e\0\xe9"]
  tagged: [!!str 1, !!int "1", !!float 1, !!binary aGk=, !custom 1, ! 1]
  colons: [a:, b:c, "d:]", e:]
  on: {yes: 1, 2: b, "n": c, 1.5: d}
  base: &base {a: 1, b: 1}
  merged: {a: 2, <<: [*base, {b: 3, c: 3}], c: 4}
  repeated: {a: 1, a: 2}
  pyyaml: 'two final newlines


    '
  folded: >+
    a
     b

    c


  wrapped: one
    two

    three
  indented: |2
      deeper
    shallow
  last: |
    no final newline"""


@pytest.fixture
def admin(own_plane, tmp_path, started, helm, request):  # noqa: F811
    chosen = request.getfixturevalue("each_helm") if "each_helm" in request.fixturenames else helm
    terminal = Administrator(tmp_path, started, own_plane, chosen)
    terminal.enter(re.sub("[^a-z0-9]", "", tmp_path.name + str(id(terminal))))
    terminal.environment["TENURE_IMAGE"] = IMAGE
    return terminal


def write(admin, name, *objects):
    (admin.folder / name).write_text(yaml.safe_dump_all(objects))


def cronjob(name, **notes):
    notes = {"lease": "billing", "exec": "app", **notes}
    return workload("CronJob", pod_template(notes, schedulingGates=GATE), name)


def can_update(admin, lease, account="default"):
    asks = {"group": "coordination.k8s.io", "resource": "leases", "verb": "update", "name": lease}
    return allowed(admin.server, admin.namespace, account, **asks)


def assert_shop_is_guarded(admin):
    spec = json.loads(admin.run("kubectl get deployment/shop -o json"))["spec"]["template"]["spec"]
    assert spec["initContainers"][0]["image"] == IMAGE
    assert spec["containers"][0]["command"][:2] == ["/tenure/tenure", "exec"]
    eventually(lambda: can_update(admin, "shop", spec["serviceAccountName"]))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_kubectl_reads_the_same_values_after_injection(admin, encoding):
    newline = "\n" if encoding == "utf-8" else "\r\n"
    (admin.folder / "in.yaml").write_text(AWKWARD, encoding=encoding, newline=newline)
    read = "kubectl label --local -o json -f - a=b"
    before = json.loads(admin.run(f"{read} < in.yaml"))
    after = json.loads(admin.run(f"tenure inject --rbac=none in.yaml | {read}"))
    assert after["spec"]["initContainers"]
    assert json.dumps(after["extra"]) == json.dumps(before["extra"])


def test_a_workload_that_was_never_applied_loses_its_unwrapped_probes(admin):
    http = {"httpGet": {"port": 80}}
    app = container(livenessProbe=http, startupProbe=http)
    template = pod_template({}, schedulingGates=[{"name": "tenure.dev/inject"}])
    template["spec"]["serviceAccountName"] = "default"
    template["spec"]["containers"] = [app]
    write(admin, "app.yaml", workload("Deployment", template, "shop"))
    admin.run("kubectl create -f app.yaml")
    read = "kubectl get deployment/shop -o json"
    for _ in range(2):
        admin.run(f"{read} | tenure inject --lease=shop --exec=app | kubectl apply -f -")
        assert_shop_is_guarded(admin)
        spec = json.loads(admin.run(read))["spec"]["template"]["spec"]
        (app,) = spec["containers"]
        assert app["livenessProbe"]["exec"]["command"][:2] == ["/tenure/tenure", "probe"]
        assert "startupProbe" not in app and "schedulingGates" not in spec


def test_a_namespace_administrator_can_guard_a_workload(admin):
    # No controller aggregates the role `admin` here, so its parts are bound.
    for part in ("admin", "edit", "view"):
        role = f"--clusterrole=system:aggregate-to-{part}"
        admin.run(f"kubectl create rolebinding {part} {role} --user=team")
    write(admin, "app.yaml", cronjob("billing", flags="--slots=2 --label-pod"))
    eventually(lambda: "yes" in admin.run("kubectl auth can-i get pods --as team || :"))
    admin.run(f"tenure inject {ACCEPT_BARE} app.yaml | kubectl apply --as team -f -")
    eventually(lambda: can_update(admin, "billing-1"))
    assert not can_update(admin, "billing-2") and not can_update(admin, "billing")
    access = f"--kubeconfig={admin.kubeconfig_of('default')} --namespace={admin.namespace}"
    admin.run(f"tenure exec --direct {access} --lease=billing-1 --absent-lease=take -t 1m -- true")


def test_workloads_share_a_lease_and_a_removed_lease_is_revoked(admin):
    write(admin, "app.yaml", cronjob("billing"), cronjob("other", lease="billing,old"))
    admin.follow(REFERENCE, "`tenure inject`")
    eventually(lambda: can_update(admin, "old"))
    admin.run("tenure inject -w cronjob/other --lease new app.yaml | kubectl apply -f -")
    eventually(lambda: not can_update(admin, "old"))
    assert can_update(admin, "billing") and can_update(admin, "new")
    assert "--once" in admin.follow(REFERENCE, "Annotations from flags")


def test_the_full_role_has_the_rules_of_the_library_chart(admin, shop):
    def rules(objects):
        roles = [one for one in objects if one["kind"] == "Role"]
        return {json.dumps({**rule, "resourceNames": "resourceNames" in rule}, sort_keys=True)
                for role in roles for rule in role["rules"]}  # fmt: skip

    write(admin, "app.yaml", cronjob("billing", flags="--label-pod"))
    printed = admin.run(f"tenure inject {ACCEPT_BARE} --rbac=full -o rbac app.yaml")
    assert rules(yaml.safe_load_all(printed)) == rules(shop.values())


def set_up_helm(admin, major):
    """Creates the chart, and returns the guide's commands that name the post-renderer."""
    *plugin, variables = commands(HELM, f"Helm {major}")
    admin.run("".join(plugin).replace("./sidecar", f"{ROOT}/sidecar") + "helm create shop")
    return variables


def helm_upgrade(admin, major):
    """Creates the chart, and returns a command that annotates it by flags."""
    variables = set_up_helm(admin, major)
    words = f"--workload=deployment/shop --lease=shop {EXEC}".split()
    flags = " ".join(f"--post-renderer-args={word}" for word in words)
    return f'{variables}helm upgrade --install shop ./shop "${{inject[@]}}" {flags}'


def test_helm_runs_it_as_a_post_renderer(admin, each_helm):
    upgrade = helm_upgrade(admin, each_helm.major)
    admin.run(upgrade)
    assert_shop_is_guarded(admin)
    admin.run(upgrade.replace("install shop", "install blue").replace("t/shop", "t/blue-shop"))
    wrong = upgrade.replace("deployment/shop", "job/x").rstrip()
    assert "no such workload" in admin.run(f"{wrong} 2>&1 | cat", code=1)
    admin.run("helm uninstall shop")
    assert can_update(admin, "shop", "shop"), "a terminating pod must release the lease"
    admin.run(upgrade)
    assert_shop_is_guarded(admin)


def test_another_release_can_follow_one_whose_workload_has_a_fixed_name(admin, each_helm):
    script = helm_upgrade(admin, each_helm.major) + " --set fullnameOverride=shop"
    admin.run(script)
    admin.run("helm uninstall shop")
    admin.run(script.replace("install shop", "install blue"))
    assert_shop_is_guarded(admin)


def test_an_upgrade_without_the_post_renderer_can_be_repaired(admin, each_helm):
    variables = set_up_helm(admin, each_helm.major)
    notes = {"lease": "shop", "exec": "shop", "command": "/server", "standby": "ready"}
    notes = {f"tenure.dev/{k}": notes[k] for k in notes}
    notes["check.tenure.dev/accept"] = "missing-gate"
    write(admin, "values.yaml", {"podAnnotations": notes})
    plain = "helm upgrade --install shop ./shop --values values.yaml"
    injected, failing = f'{variables}{plain} "${{inject[@]}}"', f"{plain} --wait --timeout=2s"
    admin.run(injected)

    admin.run(failing, code=1)  # no pod starts here
    eventually(lambda: not can_update(admin, "shop", "shop"))
    (remedy,) = re.findall("post-renderer.*: (helm .*)", admin.run("tenure check", code=1))
    admin.run(remedy)
    assert_shop_is_guarded(admin)

    admin.run(failing, code=1)
    if each_helm.major == "3":
        assert "more than 1 handler type" in admin.run(injected, code=1)
        injected += " --force"
    admin.run(injected)
    assert_shop_is_guarded(admin)


def test_only_helm_4_injects_hooks(admin, each_helm):
    admin.run("helm create shop")
    hook = workload("Job", pod_template({"lease": "schema", "exec": "app"}), "migrate")
    hook["spec"]["template"]["spec"]["schedulingGates"] = GATE
    hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-install"}
    write(admin, "shop/templates/hook.yaml", hook)
    if each_helm.major == "4":
        admin.run(f"helm plugin install {PLUGIN}")
    verb = "--post-renderer-args inject" if each_helm.major == "3" else ""
    text = admin.run(f"helm template shop ./shop --post-renderer tenure {verb}")
    assert ("tenure-inject:job:migrate" in text) == (each_helm.major == "4")


def test_the_guides_pipeline_injects(admin):
    write(admin, "app.yaml", cronjob("billing"))
    write(admin, "kustomization.yaml", {"resources": ["app.yaml"]})
    (pipeline,) = re.findall(r"`(kubectl kustomize \. \|.*?)`", (ROOT / GUIDE).read_text())
    admin.run(f"unset TENURE_IMAGE; {pipeline}")
    assert IMAGE in admin.run("kubectl get cronjob/billing -o yaml")


def test_the_guides_kustomization_does_not_build_after_an_error(admin):
    admin.run("helm create shop")
    admin.follow(GUIDE, "Kustomize")
    (script,) = commands(GUIDE, "Kustomize")
    mistyped = script.replace("--lease shop", "--lease shop --flags=--rideout=2m")
    assert "--ride-out" in admin.run(f"set +e\n{mistyped}", code=1)  # a terminal goes on
    admin.run("kubectl kustomize .", code=1)
    assert IMAGE in admin.run("kubectl get deployment/shop -o yaml")
    admin.run(script)


def test_the_guides_kustomization_fails_when_it_is_stale(admin):
    admin.run("helm create shop")
    admin.follow(GUIDE, "Kustomize")
    admin.run("tenure check --strict")
    (script,) = commands(GUIDE, "Kustomize")
    script = script.replace("--lease shop", f"--lease shop {EXEC}")
    admin.run(script)
    assert_shop_is_guarded(admin)
    original = (admin.folder / "shop.yaml").read_text()
    for old, new, code in [
        ("nginx:", "nginx:next-", 0),
        ("          imagePullPolicy:", "          command: [/new]\n          imagePullPolicy:", 1),
        ("          imagePullPolicy:", "          env: [{name: A}]\n          imagePullPolicy:", 1),
        ("path: /\n", "path: /new\n", 1),
        ("  name: shop\n", "  name: store\n", 1),
        ("containerPort: 80\n", "containerPort: 90\n", 1),
        ("      containers:", "      terminationGracePeriodSeconds: 600\n      containers:", 1),
    ]:
        assert old in original
        (admin.folder / "shop.yaml").write_text(original.replace(old, new))
        admin.run("kubectl kustomize .", code=code)
    (admin.folder / "shop.yaml").write_text(original)

    spec = {"template": {"spec": {"containers": [{"name": "shop", "command": ["/patched"]}]}}}
    patch = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"}}
    with (admin.folder / "kustomization.yaml").open("a") as file:
        yaml.safe_dump({"patches": [{"patch": yaml.safe_dump({**patch, "spec": spec})}]}, file)
    assert "testing value" in admin.run("kubectl kustomize .", code=1)
    admin.run(script.replace("--command=/server", ""))
    assert_shop_is_guarded(admin)
    assert "/patched" in admin.run("kubectl get deployment/shop -o yaml")


@pytest.mark.parametrize(
    ("output", "field", "path"),
    [("kustomize", "components", "tenure"), ("transformer", "transformers", "tenure.yaml")],
)
@pytest.mark.parametrize("empty", ["", "null"])
def test_a_bare_pod_with_an_empty_field_builds(admin, output, field, path, empty):
    app = container(livenessProbe={"httpGet": {"port": 80, "httpHeaders": None}}, env=None)
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}}
    text = yaml.safe_dump({**pod, "spec": {"containers": [app]}})
    (admin.folder / "app.yaml").write_text(text.replace("null", empty))
    write(admin, "kustomization.yaml", {"resources": ["app.yaml"], field: [path]})
    inject = "tenure inject --lease a --exec app --rbac none app.yaml"
    target = "tenure/kustomization.yaml" if output == "kustomize" else path
    admin.run(f"mkdir tenure; {inject} -o {output} > {target}")
    assert yaml.safe_load(admin.run("kubectl kustomize .")) == yaml.safe_load(admin.run(inject))


@pytest.mark.parametrize("rename", [{"namePrefix": "a-"}, {"nameSuffix": "-b"}])
def test_kustomize_may_rename_the_service_account(admin, rename):
    def manifests(name):
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}
        template = pod_template({"lease": "a", "exec": "app"}, serviceAccountName=name)
        template["spec"]["schedulingGates"] = GATE
        write(admin, "app.yaml", account, workload("Deployment", template, "web"))

    manifests("web")
    files = {"resources": ["app.yaml", "rbac.yaml"], "transformers": ["tenure.yaml"]}
    write(admin, "kustomization.yaml", {**rename, **files})
    admin.run("touch rbac.yaml tenure.yaml; kubectl kustomize . > plain.yaml")
    admin.run("tenure inject -o transformer plain.yaml > tenure.yaml")
    admin.run("tenure inject -o rbac plain.yaml > rbac.yaml; kubectl apply -k .")
    (deployment,) = json.loads(admin.run("kubectl get deployments -o json"))["items"]
    spec = deployment["spec"]["template"]["spec"]
    assert spec["serviceAccountName"] != "web" and spec["initContainers"][0]["name"] == "tenure"
    eventually(lambda: can_update(admin, "a", spec["serviceAccountName"]))
    manifests("other")
    assert "ServiceAccount" in admin.run("kubectl kustomize .", code=1)


def test_kustomize_builds_what_the_filter_prints(admin):
    proxy = container("proxy", restartPolicy="Always")
    app = container(env=[{"name": "A", "value": "no"}], startupProbe={"tcpSocket": {"port": 80}})
    template = pod_template(
        {"lease": "a", "exec": "true"},
        app,
        container("other"),
        initContainers=[proxy, container("migrate")],
        schedulingGates=[{"name": "tenure.dev/inject"}],
    )
    template["metadata"]["annotations"]["check.tenure.dev/accept"] = "guessed-container"
    placed = workload("StatefulSet", template, "a.b")
    placed["metadata"]["namespace"] = "shop"
    write(admin, "app.yaml", cronjob("billing"), placed)
    write(admin, "kustomization.yaml", {"resources": ["app.yaml"], "components": ["tenure"]})
    admin.run("mkdir tenure; tenure inject -o kustomize app.yaml > tenure/kustomization.yaml")
    admin.run("tenure inject -o rbac app.yaml > tenure/rbac.yaml")

    def objects(command):
        return {
            (one["kind"], one["metadata"]["name"]): one
            for one in yaml.safe_load_all(admin.run(command))
        }

    assert objects("kubectl kustomize .") == objects("tenure inject app.yaml 2>/dev/null")
    for changed in ({"lease": "other"}, {"exec-flags": "--once"}):
        write(admin, "app.yaml", cronjob("billing", **changed), placed)
        assert "testing value" in admin.run("kubectl kustomize .", code=1)


def test_the_tenure_chart_itself_passes_unchanged(admin):
    admin.run("helm template charts/tenure --kube-version 1.37 > chart.yaml"
              f" -f {pathlib.Path(__file__).with_name('cluster-values.yaml')}"
              " --set sidecar.labelPod=false --skip-tests")  # fmt: skip
    admin.run("tenure inject chart.yaml | cmp - chart.yaml")


@pytest.mark.thorough
@pytest.mark.injection
def test_the_guide_installs_the_policy_before_the_workloads(kubernetes, tmp_path, started, helm):  # noqa: F811
    with ControlPlane() as server:
        terminal = Administrator(tmp_path, started, server, helm)
        terminal.add_account("default")
        (script,) = commands(INSTALL, "Ordering with the admission policy")
        version = f"1.{binaries.minor()}"
        if binaries.minor() < 36:
            beta = "admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy"
            version += f" --api-versions {beta}"
        terminal.run(script.replace("1.37", version))
        terminal.run(
            "kubectl create rolebinding all --clusterrole=cluster-admin"
            " --serviceaccount=default:default"
        )
        pod = workload("Pod", pod_template({"lease": "a"}))
        assert server.request("POST", "/api/v1/namespaces/default/pods", pod)["spec"][
            "initContainers"
        ]
