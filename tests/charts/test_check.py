"""`tenure check` against a real API server: first without the chart, then with it."""

import itertools
import json

import pytest
from administrator import Administrator
from cluster import PATHS
from tests.harness import binaries
from tests.harness.control_plane import ControlPlane
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.free_port import free_port
from tests.harness.manifests import GATE, MARKER, container, pod_template, workload
from tests.harness.waiting import eventually

FAILED, UNREACHABLE, FORBIDDEN = 1, 69, 77
SERIAL = itertools.count()
POLICY_CHECKS = ("injection", "validation", "guard", "policy-bindings")


@pytest.fixture
def admin(tmp_path, own_plane, started, helm):  # noqa: F811
    made = Administrator(tmp_path, started, own_plane, helm)
    made.enter(f"team-{next(SERIAL)}")
    return made


def check(admin, flags="", code=0):
    """The checks by name."""
    text = admin.run(f"tenure check -o json {flags} 2>/dev/null", code)
    report = json.loads(text)
    assert report["success"] == (code == 0)
    return {one["name"]: one for one in report["checks"]}


def statuses(checks, *names):
    return {checks[name]["status"] for name in names}


def objects(one):
    return sorted(finding["object"] for finding in one["findings"])


def with_sidecar(*flags, **spec):
    sidecar = container("tenure", restartPolicy="Always", args=["run", *flags])
    del sidecar["command"]
    return pod_template({}, initContainers=[sidecar], **spec)


def as_user(admin, name, verbs, resources):
    """Flags for a user with these permissions in the namespace, and none outside it."""
    admin.add_account(name)
    admin.run(
        f"kubectl create role {name} --verb={verbs} --resource={resources}\n"
        f"kubectl create rolebinding {name} --role={name} --serviceaccount={admin.namespace}:{name}"
    )
    return f"--kubeconfig {admin.kubeconfig_of(name)} -n {admin.namespace}"


def test_a_cluster_without_the_chart_passes_and_claims_no_policy(admin):
    checks = check(admin, "--strict")
    assert statuses(checks, "version", "native-sidecars", "workloads") == {"passed"}
    assert statuses(checks, "crd", *POLICY_CHECKS) == {"notApplicable"}
    assert admin.run("kubectl get pods -o name") == ""
    assert "does not exist" in admin.run("tenure check -n misspelt", FAILED)


@pytest.mark.ci
def test_the_printed_commands_fix_accounts_and_permissions(admin):
    direct = container(command=["/tenure/tenure", "exec", "--direct", "--lease=bill", "--", "/job"])
    admin.apply(
        workload("Deployment", with_sidecar("--lease=part", "--slots=2", serviceAccountName="app")),
        workload("CronJob", pod_template({}, direct)),
    )
    findings = check(admin, code=FAILED)["permissions"]["findings"]
    messages = " ".join(finding["message"] for finding in findings)
    for part in ("does not exist", "/part-0", "/part-1", "/bill"):
        assert part in messages
    admin.run("\n".join(finding["remedy"] for finding in findings))
    assert check(admin, "--wait --strict")["permissions"]["status"] == "passed"


@pytest.mark.thorough
def test_the_owner_of_a_namespace_repairs_a_workload_with_the_filter(admin):
    built_in = "system:aggregate-to-admin system:aggregate-to-edit system:aggregate-to-view"
    admin.add_account("owner")
    for role in built_in.split():  # the parts of `admin`, which a controller would combine
        account = f"--serviceaccount={admin.namespace}:owner"
        admin.run(f"kubectl create rolebinding {role} --clusterrole={role} {account}")
    cronjob = workload("CronJob", pod_template({"lease": "billing", "exec": "app"}))
    admin.apply(cronjob)
    (admin.folder / "FILE").write_text(json.dumps(cronjob) + json.dumps(MARKER))
    admin.environment["KUBECONFIG"] = str(admin.kubeconfig_of("owner"))
    admin.run(f"kubectl config set-context --current --namespace={admin.namespace}")
    (finding,) = check(admin, code=FAILED)["workloads"]["findings"]
    admin.run(finding["remedy"].replace("IMAGE", "registry.example.com/tenure:1"))
    checks = check(admin, "--wait")
    assert statuses(checks, "workloads", "permissions", "sidecars") == {"passed"}
    assert [name for name in checks if checks[name]["status"] == "notChecked"] == [
        "policy-bindings"
    ]


@pytest.mark.parametrize(("kind", "name"), [("Job", "workloads"), ("Pod", "sidecars")])
def test_the_remedy_replaces_an_uninjected_job_or_pod_unless_it_is_refused(admin, kind, name):
    old = workload(kind, pod_template({"lease": "billing", "exec": "app"}))
    admin.apply(old)
    (finding,) = check(admin, code=FAILED)[name]["findings"]
    manifest = json.dumps(old) + json.dumps(MARKER)
    refused_by_tenure = manifest.replace("tenure.dev/exec", "tenure.dev/exce")
    refused_by_server = manifest.replace('"image"', '"imagePullPolicy": "Sometimes", "image"')
    for text in refused_by_tenure, refused_by_server:
        (admin.folder / "FILE").write_text(text)
        admin.run_remedy(finding["remedy"], 1)
        admin.run(f"kubectl get {kind} x")
    (admin.folder / "FILE").write_text(manifest)
    admin.run_remedy(finding["remedy"])
    check(admin, "--wait")


@pytest.mark.parametrize("kind", ["CronJob", "Job"])
def test_the_remedy_applies_to_the_namespace_of_the_workload(admin, kind):
    broken = workload(kind, pod_template({"lease": "billing", "exec": "app"}))
    admin.apply(broken)
    (admin.folder / "FILE").write_text(json.dumps(broken) + json.dumps(MARKER))
    admin.run("kubectl config set-context --current --namespace=kube-public")
    where = f"--namespace={admin.namespace}"
    (finding,) = check(admin, where, code=FAILED)["workloads"]["findings"]
    admin.run_remedy(finding["remedy"])
    assert admin.run("kubectl get cronjobs,jobs -o name") == ""
    check(admin, f"{where} --wait")


def test_a_misspelt_annotation_is_named(admin):
    typos = ["tenure.io/lease", "tenure.dev/leas", "tenur.dev/Lease"]
    for number, key in enumerate([*typos, "example.com/lease", "tenure.example.com/lease"]):
        template = pod_template({})
        template["metadata"]["annotations"] = {key: "billing"}
        admin.apply(*(workload(kind, template, f"x{number}") for kind in ("CronJob", "Pod")))
    checks = check(admin, code=FAILED)
    for name in ("workloads", "sidecars"):
        assert [finding["message"] for finding in checks[name]["findings"]] == [
            f"the annotation {key} has no effect; did you mean tenure.dev/lease?" for key in typos
        ]


def test_a_minimum_generation_that_pods_cannot_read_fails(admin):
    def inject(flags=""):
        admin.run(f"tenure inject --image=tenure:1 --lease=ledger {flags} FILE | kubectl apply -f-")

    (admin.folder / "FILE").write_text(json.dumps(workload("Deployment", pod_template({}))))
    admin.run("kubectl apply -f crds/")
    try:
        admin.wait_for_crd()
        inject("--flags=--min-generation=69")
        check(admin, "--wait --strict")
        admin.apply({
            "apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure",
            "metadata": {"name": "ledger"}, "spec": {"minGeneration": 70},
        })  # fmt: skip
        (finding,) = check(admin, code=FAILED)["permissions"]["findings"]
        assert "--min-generation=70" in finding["remedy"]
        for remedy in ("--flags=--min-generation=70", "--rbac=full"):
            inject(remedy)
            check(admin, "--wait --strict")
    finally:
        admin.run("kubectl delete -f crds/")


@pytest.mark.thorough
def test_a_workload_of_the_library_chart_passes(admin, shop):
    text = json.dumps(list(shop.values())).replace('"tenure-system"', f'"{admin.namespace}"')
    admin.apply(*json.loads(text))
    checks = check(admin, "--wait --strict")
    assert not checks["workloads"]["summary"].startswith("0 ")
    assert not checks["permissions"]["summary"].startswith("0 ")


@pytest.mark.thorough
def test_unguarded_and_gated_pods_are_found_on_every_page(admin):
    pods = PATHS["Pod"].format(admin.namespace)
    for number in range(120):
        bystander = workload("Pod", pod_template({}), f"other-{number:03}")
        if number < 8:  # together they exceed the size limit of one response
            bystander["metadata"]["annotations"] = {"notes": "x" * 200_000}
        admin.server.request("POST", pods, bystander)
    asks = pod_template({"lease": "billing"})
    misplaced = workload("StatefulSet", pod_template({}))
    misplaced["metadata"]["annotations"] = {"tenure.dev/lease": "billing"}
    admin.apply(
        workload("Pod", asks, "a-first"), workload("Pod", asks, "z-last"),
        workload("Pod", asks, "finished"), workload("CronJob", asks), misplaced,
        workload("Pod", pod_template({"lease": "billing"}, schedulingGates=GATE), "stuck"),
    )  # fmt: skip
    admin.server.request(
        "PATCH", f"{pods}/finished/status", {"status": {"phase": "Succeeded"}},
        patch="application/merge-patch+json",
    )  # fmt: skip
    space = admin.namespace
    for flags in ("", "-A -n default"):
        # With -A, it also finds what other tests have left in their namespaces.
        found = {
            name: [thing for thing in objects(one) if not flags or f" {space}/" in thing]
            for name, one in check(admin, flags, FAILED).items()
        }
        assert found["sidecars"] == [f"Pod {space}/a-first", f"Pod {space}/z-last"]
        assert found["scheduling-gates"] == [f"Pod {space}/stuck"]
        assert found["workloads"] == [f"CronJob {space}/x", f"StatefulSet {space}/x"]
    assert "delete pod stuck" in admin.run("tenure check --wait --timeout=1s", FAILED)


def test_what_a_user_may_not_read_is_not_checked(admin):
    admin.apply(workload("Deployment", with_sidecar("--lease=billing")))
    readable = "pods,deployments,statefulsets,daemonsets,jobs,cronjobs,serviceaccounts"
    viewer = as_user(admin, "viewer", "get,list", readable)
    checks = check(admin, f"{viewer} --wait")
    assert statuses(checks, "permissions", *POLICY_CHECKS) == {"notChecked"}
    assert statuses(checks, "workloads", "sidecars") == {"passed"}
    check(admin, f"{viewer} --strict", FAILED)
    assert check(admin, f"{viewer} -A", FORBIDDEN)["sidecars"]["status"] == "notChecked"

    owner = as_user(admin, "owner", "'*'", f"{readable},leases,localsubjectaccessreviews")
    checks = check(admin, owner, FAILED)
    assert checks["permissions"]["status"] == "failed"
    assert checks["injection"]["status"] == "notApplicable"


@pytest.mark.thorough
def test_a_cluster_without_native_sidecars_fails(kubernetes, tmp_path, started, helm):  # noqa: F811
    if binaries.minor() >= 33:
        pytest.skip("native sidecars cannot be switched off from Kubernetes 1.33")
    with ControlPlane(extra=["--feature-gates=SidecarContainers=false"]) as server:
        terminal = Administrator(tmp_path, started, server, helm)
        terminal.enter("team")
        (finding,) = check(terminal, code=FAILED)["native-sidecars"]["findings"]
        gate = finding["remedy"].removeprefix("Enable the feature gate ").rstrip(".")
        server._extra = [f"--feature-gates={gate}=true"]
        server.restart_apiserver()
        assert check(terminal, "--wait --strict")["native-sidecars"]["status"] == "passed"


def test_an_api_server_that_is_down_is_no_success(admin):
    config = admin.folder / "down.kubeconfig"
    text = admin.server.admin.read_text()
    config.write_text(text.replace(f":{admin.server.port}", f":{free_port()}"))
    assert "cannot read" in admin.run(f"tenure check --kubeconfig {config}", UNREACHABLE)


@pytest.mark.validation
def test_wait_returns_once_the_policies_are_in_force_and_a_lost_binding_fails(admin):
    space = admin.namespace
    admin.run(f"kubectl label namespace {space} pod-security.kubernetes.io/enforce=restricted")
    # The account of the dry runs may use no Lease, which must not hide injection.
    admin.add_account("billing")
    admin.install_chart(
        f"--set leases[0].name=billing,leases[0].namespace={space},leases[0].serviceAccount=billing"
    )
    try:
        checks = check(admin, "--wait --strict")
        assert statuses(checks, "validation", "policy-bindings") == {"passed"}
        injects = binaries.injects()
        assert checks["injection"]["status"] == ("passed" if injects else "notApplicable")
        if injects:
            asks = pod_template({"lease": "billing", "exec": "app"}, serviceAccountName="billing")
            admin.apply(workload("Pod", asks), workload("CronJob", asks))
            assert check(admin, "--strict")["sidecars"]["summary"].startswith("1 pod ")

        admin.apply({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {},
            "metadata": {"name": "billing", "labels": {"tenure.dev/guarded": "true"}},
        })  # fmt: skip
        assert check(admin, "--wait")["guard"]["status"] == "passed"
        admin.run("kubectl annotate lease billing tenure.dev/unguard=yes")
        (exempt,) = check(admin)["guard"]["findings"]
        admin.run(exempt["remedy"])

        admin.run("kubectl delete validatingadmissionpolicybinding tenure-check tenure-guard")
        if injects:
            admin.run("kubectl delete mutatingadmissionpolicybinding tenure-inject")
        broken = POLICY_CHECKS if injects else POLICY_CHECKS[1:]
        eventually(lambda: statuses(check(admin, code=FAILED), *broken) == {"failed"}, pause=0.3)
        assert admin.server.lease(space, "billing")["metadata"]["labels"] == {
            "tenure.dev/guarded": "true"
        }
        admin.run("helm upgrade tenure charts/tenure -n tenure-system --reuse-values")
        assert check(admin, "--wait --strict")["guard"]["status"] == "passed"
    finally:
        admin.uninstall_chart()
