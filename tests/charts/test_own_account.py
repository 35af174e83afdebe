"""The Helm guide for somebody else's chart, and who can then use the wide Role."""

import json

import pytest
from test_inject_tools import HELM, admin, set_up_helm, started, write  # noqa: F401
from tests.harness.manifests import pod_template, workload
from tests.harness.manual import commands
from tests.harness.waiting import eventually
from tests.harness.workload import allowed

OWN = "tenure-deployment-exporter"


def pod_of(terminal, name):
    spec = json.loads(terminal.run(f"kubectl get {name} -o json"))["spec"]
    return spec.get("jobTemplate", {"spec": spec})["spec"]["template"]["spec"]


def patches_pods(terminal, account):
    asks = {"group": "", "resource": "pods", "verb": "patch"}
    return allowed(terminal.server, terminal.namespace, account, **asks)


def test_a_refusal_leaves_the_release_running(admin, each_helm):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.run("helm create exporter; helm install exporter ./exporter")
    (script,) = commands(HELM, "Add a standby to somebody else's chart")
    flag = "--own-account=deployment/exporter"
    uid = "kubectl get deployment exporter -o jsonpath={.metadata.uid}"
    before = admin.run(uid)
    refused = script.replace(f",{flag}", "")
    assert f"pass {flag} " in admin.run(f"{variables}({refused}) 2>&1 | cat", code=1)
    assert admin.run(uid) == before

    # No garbage collector runs here.
    admin.run(variables + script.replace("--cascade=foreground", ""))
    assert pod_of(admin, "deployment/exporter")["serviceAccountName"] == OWN
    eventually(lambda: patches_pods(admin, OWN))
    assert not patches_pods(admin, "exporter")


@pytest.mark.parametrize("named", [True, False], ids=["named", "default"])
def test_a_rollback_restores_the_old_account(admin, each_helm, named):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.run("mkdir -p exporter/templates; cp shop/Chart.yaml exporter")
    account = {"serviceAccountName": "old"} if named else {}
    made = workload("Deployment", pod_template({}, **account), "exporter")
    write(admin, "exporter/templates/all.yaml", made)
    admin.run("helm install exporter ./exporter")
    before = pod_of(admin, "deployment/exporter")
    flags = "--post-renderer-args={--group=g,--own-account=deployment/exporter}"
    admin.run(f'{variables}helm upgrade exporter ./exporter "${{inject[@]}}" {flags}')
    guarded = pod_of(admin, "deployment/exporter")
    assert guarded["serviceAccountName"] == OWN
    assert guarded["automountServiceAccountToken"] is False

    admin.run("helm rollback exporter 1")
    assert pod_of(admin, "deployment/exporter") == before
    assert OWN not in admin.run("kubectl get serviceaccounts,rolebindings -o yaml")
    admin.run(f"helm rollback exporter 2; kubectl get serviceaccount {OWN}")
    assert pod_of(admin, "deployment/exporter") == guarded


def test_one_post_renderer_guards_two_workloads_differently(admin, each_helm):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.run("mkdir -p jobs/templates; cp shop/Chart.yaml jobs")
    template = pod_template({}, {"name": "job", "image": "jobs"})
    jobs = [workload("CronJob", template, name) for name in ("backup", "purge")]
    write(admin, "jobs/templates/all.yaml", *jobs)
    (script,) = commands(HELM, "Guard two workloads differently")
    admin.run(variables + script)
    for name, command in ("backup", ["/backup"]), ("purge", ["/purge", "30 days"]):
        pod = pod_of(admin, f"cronjob/{name}")
        assert pod["containers"][0]["command"][2:] == ["--once", "--", *command]
        assert pod["initContainers"][0]["args"][1:3] == ["--lease", name]


@pytest.mark.thorough
@pytest.mark.parametrize("rename", [{}, {"namePrefix": "a-"}], ids=["plain", "renamed"])
def test_kustomize_builds_the_account_and_its_binding(admin, rename):  # noqa: F811
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "old"}}
    made = workload("Deployment", pod_template({}, serviceAccountName="old"), "exporter")
    write(admin, "app.yaml", account, made)
    files = {"resources": ["app.yaml", "rbac.yaml"], "transformers": ["tenure.yaml"]}
    write(admin, "kustomization.yaml", {**rename, **files})
    admin.run("touch rbac.yaml tenure.yaml; kubectl kustomize . > plain.yaml")
    name = f"deployment/{rename.get('namePrefix', '')}exporter"
    inject = f"tenure inject --lease=a --flags=--label-pod --own-account={name} plain.yaml"
    admin.run(f"{inject} -o transformer > tenure.yaml; {inject} -o rbac > rbac.yaml")
    admin.run("kubectl apply -k .")
    own = pod_of(admin, name)["serviceAccountName"]
    assert "tenure-deployment" in admin.run(f"kubectl get serviceaccount {own}")
    eventually(lambda: patches_pods(admin, own))
