"""A printed remedy ends its fault, causes no other, and leaves a running neighbor its lease.

No kubelet runs here. The neighbor is a real sidecar with the default service account.
"""

import contextlib
import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

import pytest
import test_check_leaders as leaders
import test_check_symptoms as symptoms
import test_hazards
import yaml
from hazard_cases import guarded
from policy_reload import wait_for_reload
from remedy_cases import ADD_FLAG, REMEDIES, Object, Remedy
from test_check import FAILED, FORBIDDEN, GATE, admin, check, started  # noqa: F401
from test_check_symptoms import LIMITS, deploy
from test_hazards import RBAC, TABLE, accepting, inject, names
from tests.harness.manifests import MARKER
from tests.harness.process import Process
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually
from tests.harness.workload import allowed

LEASES = {"group": "coordination.k8s.io", "resource": "leases"}


@pytest.fixture
def team(admin: Any) -> Iterator[Any]:  # noqa: F811
    leader = guarded("Deployment", {"lease": "neighbor"}, name="neighbor")
    admin.apply(*inject([leader], admin.folder)[0][:-1])
    neighbor = admin.sidecar("neighbor", "--lease=neighbor", "--lease-duration=60s",
                             "--renew-deadline=40s", "--renew-interval=2s")  # fmt: skip
    generation = neighbor.wait_for("held")["generation"]
    yield admin
    renewals = neighbor.status()["renewals"]
    eventually(lambda: neighbor.status()["renewals"] > renewals, what=neighbor.status)
    assert neighbor.status()["generation"] == generation


def advice(team: Any, code: int = 0) -> list[Object]:
    workloads = check(team, "" if code else "--wait", code)["workloads"]
    return workloads["findings"] + workloads["notes"]


def warning(remedy: Remedy, folder: pathlib.Path) -> str:
    lines = inject(remedy.objects, folder)[1].splitlines()
    (line,) = {one for one in lines if one.endswith(f"[{remedy.hazard}]")}
    return line


def test_every_hazard_has_a_test_of_its_remedy() -> None:
    need_a_cluster = {
        "refused-sidecar": test_a_policy_admits_the_sidecar_with_the_printed_setting,
        "ignored-setting": test_a_setting_of_the_tenure_is_noted_until_the_pods_have_it,
        "stuck-pod": symptoms.test_a_job_whose_container_cannot_be_created_is_stuck,
        "missing-gate": test_the_printed_gate_keeps_an_uninjected_pod_waiting,
        "single-node-claim": test_hazards.test_a_claim_for_one_node_is_named_until_it_is_shared,
        "failed-trial": symptoms.test_a_failed_trial_is_read_from_the_lease,
        "unguarded-copies": leaders.test_a_pod_without_tenure_is_a_copy_of_its_guarded_workload,
        **dict.fromkeys(
            ("short-min-ready", "short-deadline", "no-spread"),
            leaders.test_what_the_other_injectors_cannot_add_is_named,
        ),
    }
    only_read = {name for name in TABLE if TABLE[name]["remedy"].startswith("find the cause")}
    assert {one.hazard for one in REMEDIES} | set(need_a_cluster) == set(TABLE) - only_read


def test_the_printed_gate_keeps_an_uninjected_pod_waiting(admin: Any) -> None:  # noqa: F811
    pod, command = guarded("Pod"), "tenure inject --image=a:1 FILE"
    (admin.folder / "FILE").write_text(json.dumps(pod))
    pod["spec"] |= yaml.safe_load(re.search(r"add (.*) to the pod's", admin.run(command, 65))[1])
    (admin.folder / "FILE").write_text(json.dumps(pod))
    assert "schedulingGates" not in admin.run(command)
    assert "SchedulingGated" in admin.run("kubectl apply -f FILE && kubectl get pods")


def test_inject_is_silent_once_its_remedy_is_followed(tmp_path: pathlib.Path) -> None:
    for remedy in REMEDIES:
        if remedy.hazard == "unguarded-job":
            assert inject(remedy.objects, tmp_path)[1] == ""
            continue
        said = inject(remedy.follow(warning(remedy, tmp_path)), tmp_path)[1]
        assert not names(said) and remedy.hazard not in said, remedy.hazard


@pytest.mark.thorough
@pytest.mark.parametrize(
    "remedy", [one for one in REMEDIES if one.hazard not in RBAC], ids=lambda one: one.hazard
)
def test_check_is_silent_once_its_remedy_is_followed(team: Any, remedy: Remedy) -> None:
    deploy(team, *remedy.objects)
    refused = TABLE[remedy.hazard]["refused"] and "warning: " not in warning(remedy, team.folder)
    finding, *more = advice(team, FAILED if refused else 0)
    assert finding["hazard"] == remedy.hazard
    assert [one["hazard"] for one in more] == ["unguarded-job"] * (remedy.hazard == "parallel-job")
    if {"Job", "StatefulSet"} & {one["kind"] for one in remedy.objects}:
        team.run("kubectl delete jobs,statefulsets --all")  # the fields are immutable
    deploy(team, *remedy.follow(finding["remedy"]))
    notes = check(team, "--wait --strict")["workloads"]["notes"]
    assert notes in ([], more)


@pytest.mark.parametrize(
    ("index", "permission"),
    [
        (1, {**LEASES, "verb": "delete"}),
        pytest.param(0, {"resource": "pods", "verb": "patch"}, marks=pytest.mark.thorough),
    ],
)  # fmt: skip
def test_an_own_account_takes_the_role_from_the_neighbors(
    team: Any, index: int, permission: dict[str, str]
) -> None:
    def accounts() -> list[str]:
        both = "default", "own"
        return [one for one in both if allowed(team.server, team.namespace, one, **permission)]

    remedy = [one for one in REMEDIES if one.hazard == "default-account"][index]
    deploy(team, *remedy.objects)
    eventually(lambda: accounts() == ["default"])
    deploy(team, *remedy.follow(warning(remedy, team.folder)))
    eventually(lambda: accounts() == ["own"])
    check(team, "--wait --strict")


def require_of_containers(team: Any, condition: str) -> None:
    """Installs a policy for the team's namespace."""
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": team.namespace}}
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"]}
    match = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": team.namespace}},
        "resourceRules": [{**rule, "resources": ["pods"]}],
    }
    every = "(object.spec.containers + object.spec.?initContainers.orValue([]))"
    validation = {"expression": f"{every}.all(c, {condition})"}
    policy = {"matchConstraints": match, "validations": [validation]}
    binding = {"policyName": team.namespace, "validationActions": ["Deny"]}
    team.apply(
        {**head, "kind": "ValidatingAdmissionPolicy", "spec": policy},
        {**head, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
    )
    wait_for_reload(team.server)


CPU_LIMIT = "c.?resources.limits.cpu.hasValue()"
USER_RANGE = "c.?securityContext.runAsUser.orValue(10001) < 20000"


@pytest.mark.validation
@pytest.mark.parametrize(
    ("key", "condition"),
    [("resources", CPU_LIMIT), pytest.param("user", USER_RANGE, marks=pytest.mark.thorough)],
    ids=["resources", "user"],
)
def test_a_policy_admits_the_sidecar_with_the_printed_setting(
    team: Any, key: str, condition: str
) -> None:
    require_of_containers(team, condition)
    deploy(team, guarded("CronJob", resources=LIMITS))
    (finding,) = advice(team)
    check(team, "--strict", FAILED)
    assert finding["hazard"] == "refused-sidecar"
    value = re.search(rf"tenure\.dev/{key}: (\S+)", finding["remedy"])[1]
    deploy(team, guarded("CronJob", {key: value}, resources=LIMITS))
    assert check(team, "--strict")["workloads"]["notes"] == []


@pytest.mark.thorough
@pytest.mark.validation
def test_a_refusal_that_is_accepted_or_not_the_sidecars_is_a_note(team: Any) -> None:
    require_of_containers(team, CPU_LIMIT)
    accepted = accepting([guarded("CronJob", name="y", resources=LIMITS)], "refused-sidecar")
    deploy(team, guarded("CronJob"), *accepted)
    plain, sidecar = check(team, "--wait --strict")["workloads"]["notes"]
    assert "hazard" not in plain and sidecar["hazard"] == "refused-sidecar"
    assert "Events:" in team.run(plain["remedy"].partition(": ")[2])


@contextlib.contextmanager
def crd(team: Any) -> Iterator[None]:
    team.run("kubectl apply -f crds/")
    try:
        team.wait_for_crd()
        yield
    finally:
        team.run("kubectl delete -f crds/")


@contextlib.contextmanager
def chart(team: Any, *flags: str) -> Iterator[None]:
    team.install_chart(*flags)
    try:
        team.wait_for_crd()
        wait_for_reload(team.server)
        yield
    finally:
        team.uninstall_chart()
        team.run("kubectl delete -f crds/")


def tenure(**spec: str) -> Object:
    head = {"apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure"}
    return {**head, "metadata": {"name": "x"}, "spec": spec}


def test_a_setting_of_the_tenure_is_noted_until_the_pods_have_it(team: Any) -> None:
    remedy = Remedy("ignored-setting", [guarded("Deployment")], ADD_FLAG)
    deploy(team, *remedy.objects)
    with crd(team):
        for field, value in ("rideOut", "120s"), ("preset", "fast"), ("readinessPolicy", "holder"):
            team.apply(tenure(**{field: value}))
            (note,) = check(team, "--wait --strict")["workloads"]["notes"]
            assert note["hazard"] == remedy.hazard and field in note["message"]
            assert ("no rolling updates" in note["remedy"]) == (value == "holder")
            deploy(team, *remedy.follow(note["remedy"]))
            assert advice(team) == []


@pytest.mark.thorough
@pytest.mark.injection
def test_with_admission_only_an_older_pod_ignores_the_setting(team: Any) -> None:
    with chart(team):
        deploy(team, guarded("Deployment"), guarded("Pod", name="older"))
        team.apply(tenure(rideOut="2m"))
        (team.folder / "FILE").write_text(json.dumps(guarded("Pod", name="newer")))
        trial = "kubectl create -f FILE --dry-run=server -o json"
        eventually(lambda: "TENURE_RIDE_OUT" in team.run(trial), 90, pause=1)
        team.run("kubectl create -f FILE")
        assert [one["object"] for one in advice(team)] == [f"Pod {team.namespace}/older"]


@pytest.mark.thorough
@pytest.mark.injection
def test_the_charts_refusals_end_with_their_remedies(team: Any) -> None:
    (team.folder / "FILE").write_text(json.dumps(guarded("Pod")))
    (team.folder / "web.json").write_text(json.dumps(guarded("Deployment")))
    trial = "kubectl create --dry-run=server -f"
    with chart(team, "--set sidecar.labelPod=true"):
        team.run(team.run(f"{trial} FILE", 1).partition("allow it: ")[2])
        eventually(lambda: "created" in team.run(f"{trial} FILE || :"), pause=0.3)

        key = re.search(r"Name the account under `(\w+)`", team.run(f"{trial} web.json"))[1]
        team.install_chart(
            f"--reuse-values --set {key}[0].name=x,{key}[0].namespace={team.namespace}"
        )
        eventually(lambda: "Warning" not in team.run(f"{trial} web.json"), pause=0.3)

        require_of_containers(team, CPU_LIMIT)
        team.apply(guarded("CronJob", resources=LIMITS, pod={"schedulingGates": GATE}))
        assert [one["hazard"] for one in advice(team)] == ["refused-sidecar"]


@pytest.mark.thorough
@pytest.mark.validation
def test_a_chart_without_injection_admits_what_its_command_prints(team: Any) -> None:
    (team.folder / "FILE").write_text(json.dumps(guarded("CronJob", pod={"schedulingGates": GATE})))
    with chart(team, "--set injection.enabled=false"):
        command = team.run("kubectl apply -f FILE", 1).partition("into the manifest: ")[2]
        team.run(command.replace("NAMESPACE", team.namespace))
        assert check(team, "--wait --strict")["workloads"]["summary"].startswith("1 workload ")


@pytest.mark.thorough
@pytest.mark.parametrize("notes", [{"flags": "--label-pod"}, {"group": "g"}], ids=str)
def test_the_printed_commands_grant_a_permission(team: Any, notes: dict[str, str]) -> None:
    team.apply(inject([guarded("Deployment", notes)], team.folder)[0][-1])
    for finding in check(team, code=FAILED)["permissions"]["findings"]:
        assert "chart" not in finding["remedy"]  # its lists also restrict the neighbors
        team.run(finding["remedy"].rpartition(": ")[2])
    check(team, "--wait --strict")


@pytest.mark.thorough
def test_the_printed_commands_replace_pods_without_a_sidecar(team: Any) -> None:
    bare = guarded("Pod", name="bare", pod={"schedulingGates": GATE})
    (team.folder / "FILE").write_text(json.dumps(bare))
    team.apply(bare, symptoms.job_pod())
    checks = check(team, code=FAILED)
    for name in ("sidecars", "scheduling-gates"):
        (finding,) = checks[name]["findings"]
        team.run(finding["remedy"].partition(": ")[2].replace("IMAGE", "example.com/tenure:1"))
    assert check(team, "--wait --strict")["sidecars"]["summary"].startswith("1 pod ")


def logged(sidecar: Process, pattern: str) -> str:
    return eventually(lambda: re.search(pattern, sidecar.stderr), what=lambda: sidecar.stderr)[1]


@pytest.mark.thorough
@pytest.mark.parametrize(("flag", "claim"), [("--lease=x", ""), ("--group=g", "--lock=a")])
def test_the_logged_rule_lets_the_sidecar_work(
    team: Any, started: list[Any], flag: str, claim: str  # noqa: F811
) -> None:
    access = f"--kubeconfig={team.kubeconfig_of('default')}", f"--namespace={team.namespace}"
    pod = Sidecar(team.folder, "pod", [flag, *access, "--absent-lease=take"], times=())
    started.append(pod)
    rule = yaml.safe_load(logged(pod, r"(\{apiGroups: .*?\})"))
    head = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role"}
    team.apply({**head, "metadata": {"name": "x"}, "rules": [rule]})
    team.run(f"kubectl create rolebinding x --role=x --serviceaccount={team.namespace}:default")
    work = f"tenure exec --control-socket={pod.control_socket} {claim} -- echo worked || :"
    eventually(lambda: "worked" in team.run(work), 90, pause=1)


@pytest.mark.thorough
def test_the_logged_flag_of_inject_allows_the_reports(team: Any) -> None:
    (team.folder / "FILE").write_text(json.dumps(guarded("Deployment")) + json.dumps(MARKER))
    flags = [f"--kubeconfig={team.kubeconfig_of('default')}", "--lease=x", "--absent-lease=take"]
    in_pod = {
        "KUBERNETES_SERVICE_HOST": "127.0.0.1",
        "KUBERNETES_SERVICE_PORT": str(team.server.port),
        "POD_NAMESPACE": team.namespace,
    }

    @contextlib.contextmanager
    def pod(name: str, command: str) -> Iterator[Sidecar]:
        team.run(f"{command} --image=a:1 FILE | kubectl apply -f - && tenure check --wait")
        made = Sidecar(team.folder, name, flags, in_pod, times=())
        try:
            yield made
        finally:
            made.stop()

    with crd(team):
        with pod("old", "tenure inject") as old:
            command = logged(old, r"`([^`]+)` allows both")
            assert logged(old, r"no Events; `([^`]+)`") == command
        with pod("new", command):
            for kind in ("tenures", "events"):
                eventually(lambda kind=kind: "new" in team.run(f"kubectl get {kind}"), 60, pause=1)
