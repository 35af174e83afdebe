"""`tenure check` finds workloads that cannot start, cannot write, or work unguarded."""

import json

import pytest
from test_check import FAILED, admin, as_user, check, started, with_sidecar  # noqa: F401
from test_check_symptoms import deploy
from tests.harness.manifests import MARKER, container, pod_template, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

ROLLOUTS = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "rollouts.argoproj.io"},
    "spec": {
        "group": "argoproj.io",
        "names": {"kind": "Rollout", "plural": "rollouts"},
        "scope": "Namespaced",
        "versions": [{
            "name": "v1alpha1", "served": True, "storage": True,
            "schema": {
                "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
            },
        }],
    },
}  # fmt: skip


@pytest.fixture
def team(admin):  # noqa: F811
    return admin


def inject(team, name, template):
    deploy(team, workload("Deployment", template, name))


def findings(checks, name):
    return sorted(f"{one['status']}: {one['message']}" for one in checks[name]["findings"])


def test_work_outside_the_lease_fails_the_check(team):
    notes = {"lease": "a", "exec": "app"}
    hook = {"postStart": {"exec": {"command": ["/migrate"]}}}
    inject(team, "hook", pod_template(notes, container(lifecycle=hook)))
    (post_start,) = findings(check(team, "--wait"), "workloads")
    assert post_start.startswith("warning: the postStart hook of app")
    check(team, "--strict", FAILED)
    guess = pod_template({"lease": "b", "exec": "true"}, container("first"), container())
    inject(team, "guess", guess)
    said = findings(check(team, code=FAILED), "workloads")[0]
    assert said.startswith('failed: "true" guards the container first, and app runs')
    assert "check.tenure.dev/accept: guessed-container\n" in team.run("tenure check", FAILED)


def test_settings_that_never_start_fail_unless_another_release_reads_them(team):
    flags = "--lease=a", "--preset=fast", "--ride-out=2m"
    team.apply(
        workload("Deployment", with_sidecar(*flags), "today"),
        workload("Deployment", with_sidecar(*flags, "--later-flag=1"), "later"),
    )
    checks = check(team, code=FAILED)
    (finding,) = checks["workloads"]["findings"]
    assert finding["object"].endswith("/today") and "together with preset" in finding["message"]
    assert f"the Lease {team.namespace}/a" in findings(checks, "permissions")[0]


def test_a_rollout_without_pods_is_checked(team):
    team.apply(ROLLOUTS)
    try:
        team.run("kubectl wait --for=condition=Established crd/rollouts.argoproj.io")
        rollout = workload("Rollout", pod_template({"lease": "ledger", "exec": "app"}))
        rollout["apiVersion"] = "argoproj.io/v1alpha1"
        team.apply(rollout)
        (team.folder / "FILE").write_text(json.dumps(rollout) + json.dumps(MARKER))
        (finding,) = check(team, code=FAILED)["workloads"]["findings"]
        team.run(finding["remedy"].replace("IMAGE", "example.com/tenure:1"))
        check(team, "--wait --strict")
    finally:
        team.run("kubectl delete crd/rollouts.argoproj.io")


@pytest.mark.validation
def test_the_scope_policy_is_tried_as_the_account(team):
    inject(team, "member", pod_template({"group": "shop"}))
    inject(team, "leader", pod_template({"lease": "billing"}))
    check(team, "--wait --strict")

    group = f"--set groups[0].name=shop,groups[0].namespace={team.namespace}"
    team.install_chart(group)
    try:
        eventually(lambda: "denies it" in team.run("tenure check || :"), pause=0.3)
        (denied,) = findings(check(team, code=FAILED), "permissions")
        assert denied.startswith("failed:") and denied.endswith(f"Lease {team.namespace}/billing")

        resources = "deployments,serviceaccounts,localsubjectaccessreviews"
        viewer = as_user(team, "viewer", "get,list,create", resources)
        unverified = findings(check(team, f"{viewer} --wait"), "permissions")
        assert any(one.startswith("notChecked: cannot verify the scope") for one in unverified)

        inject(team, "other", pod_template({"group": "mail"}))
        entries = []
        for finding in check(team, code=FAILED)["permissions"]["findings"]:
            key, name = finding["remedy"].split("`")[1], finding["message"].rpartition("/")[2]
            entry = f"{key}[{int(key == 'groups')}]"
            entries.append(f"--set {entry}.name={name},{entry}.namespace={team.namespace}")
        team.install_chart(group, *entries)
        check(team, "--wait --strict")
        assert team.run("kubectl get leases -o name") == ""
    finally:
        team.uninstall_chart()


def test_an_init_container_before_the_program_cannot_start(team):
    notes = {"lease": "a", "exec": "migrate", "exec-flags": "--direct --lease=schema"}
    inject(team, "shop", pod_template(notes, initContainers=[container("migrate")]))
    check(team, "--wait")
    path = "/spec/template/spec/initContainers"
    move = json.dumps([{"op": "move", "from": f"{path}/2", "path": f"{path}/0"}])
    team.run(f"kubectl patch deployment/shop --type=json -p '{move}'")
    (said,) = findings(check(team, code=FAILED), "workloads")
    assert "container migrate: it comes before the init container tenure-install" in said
    team.run("kubectl get deployment/shop -o yaml | tenure inject | kubectl apply -f -")
    check(team)


def test_a_deployment_whose_pods_are_refused_fails(team):
    inject(team, "shop", pod_template({"lease": "a"}))
    cause = "failed quota: must specify limits.cpu for: tenure"
    refused = {"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate"}
    status = json.dumps({"status": {"conditions": [{**refused, "message": cause}]}})
    team.run(f"kubectl patch deployment/shop --subresource=status -p '{status}'")
    checks = check(team, code=FAILED)
    assert findings(checks, "workloads") == [f"failed: its pods are refused: {cause}"]
