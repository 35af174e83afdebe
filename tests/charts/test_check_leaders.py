"""`tenure check` finds what a leader's workload lacks, and what is left without Tenure."""

import copy
import json
import re
from typing import Any

from hazard_cases import HOLDER, LABEL, READY, guarded, probed, service
from test_check import FAILED, admin, check, started  # noqa: F401
from test_check_symptoms import deploy, team, verdict  # noqa: F401
from test_hazards import inject
from tests.harness import binaries
from tests.harness.manifests import pod_template, workload

Object = dict[str, Any]


def advice(terminal: Any, code: int = 0) -> dict[str, Object]:
    """The findings and notes, by hazard."""
    workloads = check(terminal, "" if code else "--wait", code)["workloads"]
    return {one.get("hazard", ""): one for one in workloads["findings"] + workloads["notes"]}


def owned(made: Object, kind: str, name: str) -> Object:
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "1", "controller": True}
    made["metadata"]["ownerReferences"] = [owner]
    return made


def of_deployment(pod: Object) -> Object:
    pod["metadata"]["labels"]["pod-template-hash"] = "abc"
    pod["spec"]["restartPolicy"] = "Always"
    return owned(pod, "ReplicaSet", "x-abc")


def plain_pod(name: str) -> Object:
    return of_deployment(workload("Pod", pod_template({}), name))


def test_what_the_other_injectors_cannot_add_is_named(team: Any) -> None:  # noqa: F811
    *rbac, made = inject([probed(LABEL)], team.folder)[0]
    spec, pod = made["spec"], made["spec"]["template"]["spec"]
    del spec["minReadySeconds"]
    spec["progressDeadlineSeconds"] = 10
    spread = pod.pop("affinity")
    team.apply(*rbac, made, service({"app": "x"}))
    found = advice(team, FAILED)
    assert {name: one["status"] for name, one in found.items()} == {
        "ready-standbys": "failed",
        "short-min-ready": "warning",
        "short-deadline": "note",
        "no-spread": "note",
    }
    for name in ("short-min-ready", "short-deadline"):
        ((field, seconds),) = re.findall(r"In spec, set (\w+): (\d+)", found[name]["remedy"])
        spec[field] = int(seconds)
    pod[re.findall(r"add (\w+)", found["no-spread"]["remedy"])[0]] = spread
    assert "add tenure.dev/role: holder to the Service" in found["ready-standbys"]["remedy"]
    team.apply(made, service(HOLDER))
    assert advice(team) == {}


def test_a_pod_avoids_only_the_nodes_of_its_own_revision(team: Any) -> None:  # noqa: F811
    *rbac, made = inject([probed(LABEL)], team.folder)[0]
    team.apply(*rbac, made, of_deployment(workload("Pod", made["spec"]["template"])))
    stored = json.loads(team.run("kubectl get pod x -o json"))["spec"]["affinity"]
    (rule,) = stored["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
    selector = {"matchLabels": {"app": "x"}}
    if binaries.minor() >= 31:
        revision = {"key": "pod-template-hash", "operator": "In", "values": ["abc"]}
        selector["matchExpressions"] = [revision]
    assert rule["podAffinityTerm"]["labelSelector"] == selector


def test_one_replica_behind_a_service_must_be_ready_only_while_it_works(team: Any) -> None:  # noqa: F811
    deploy(team, probed(READY, 1))
    team.apply(service({"app": "x"}))
    assert verdict(team).startswith("warning ready-standbys")
    deploy(team, probed(READY, 1), service({"app": "x"}))
    assert verdict(team) == ""
    team.run("kubectl scale deployment x --replicas=2")
    assert "inject the manifest again" in advice(team, FAILED)["unready-standbys"]["remedy"]


def test_one_replica_with_the_label_can_be_scaled_up(team: Any) -> None:  # noqa: F811
    deploy(team, probed(LABEL, 1), service({"app": "x"}))
    assert advice(team) == {}
    team.run("kubectl scale deployment x --replicas=2")
    assert advice(team) == {}


def test_a_leader_that_ran_out_of_its_timeout_is_named(team: Any) -> None:  # noqa: F811
    deploy(team, guarded("Pod"))
    for generation in (6, 7):
        notes = {
            "tenure.dev/generation": "7",
            "tenure.dev/write": "x_uid_0:1",
            "tenure.dev/revisions": f"leader 7 r failed\nunready {generation} 1",
        }
        metadata = {"name": "x", "labels": {"tenure.dev/guarded": "true"}, "annotations": notes}
        head = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata}
        team.apply({**head, "spec": {"holderIdentity": "x_uid_0", "leaseDurationSeconds": 15}})
        current = generation == 7
        assert ("failed unready-leader" in verdict(team, FAILED * current)) == current


def test_a_pod_without_tenure_is_a_copy_of_its_guarded_workload(team: Any) -> None:  # noqa: F811
    deploy(team, guarded("Deployment"), plain_pod("old"))
    finding = advice(team, FAILED)["unguarded-copies"]
    assert finding["message"] == "its pod old runs without Tenure, although its template has it"
    command = finding["remedy"].rpartition(": ")[2]
    assert "delete deployment x --cascade=foreground" in command
    command = command.replace("foreground", "background")  # no garbage collector runs here
    plain = workload("Deployment", pod_template({}))
    (team.folder / "FILE").write_text(json.dumps(plain).replace('"app"', '"Invalid"'))
    team.run(command, 1)
    team.run("kubectl get deployment x")

    (team.folder / "FILE").write_text(json.dumps(plain))
    team.run(command)
    assert verdict(team) == ""
    deploy(team, of_deployment(guarded("Pod")))
    assert verdict(team, FAILED).endswith("although other pods have it")


def test_several_copies_fail_if_an_earlier_revision_had_tenure(team: Any) -> None:  # noqa: F811
    plain = workload("Deployment", pod_template({}))
    earlier = copy.deepcopy(inject([guarded("Deployment")], team.folder)[0][-1])
    team.apply(plain, plain_pod("a"), plain_pod("b"))
    assert verdict(team) == ""
    team.apply(owned(earlier | {"kind": "ReplicaSet"}, "Deployment", "x"))
    assert verdict(team, FAILED).endswith("although an earlier revision had it")
    team.run("kubectl delete pod b")
    assert verdict(team) == ""


def test_a_selector_that_no_pod_can_satisfy_fails(team: Any) -> None:  # noqa: F811
    team.apply(workload("Deployment", pod_template({})), service(HOLDER))
    (finding,) = advice(team, FAILED).values()
    assert finding["object"] == f"Service {team.namespace}/web"
    team.run(finding["remedy"].partition(": ")[2])
    assert advice(team) == {}
    for selector in ({**HOLDER, "app": "y"}, {**HOLDER, "tenure.dev/role": "leader"}):
        deploy(team, probed(LABEL), service(selector))
        assert "none of its pods can get" in advice(team, FAILED)[""]["message"]
