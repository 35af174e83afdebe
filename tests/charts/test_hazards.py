"""`tenure inject`, `tenure check` and the chart's policy report the same hazards."""

import copy
import json
import pathlib
import re
from typing import Any

import pytest
from hazard_cases import HAZARDS, SOUND, TCP, UNREADY, budget, guarded, probed
from test_check import FAILED, admin, check, started  # noqa: F401
from test_pod_shape import library  # noqa: F401
from tests.harness.helm import ROOT
from tests.harness.manifests import pod_template, workload
from tests.harness.process import run

ACCEPT = "check.tenure.dev/accept"
RBAC = {"label-role", "group-role"}


def names(text):
    return set(re.findall(r"\[([a-z-]+)\]$", text, re.MULTILINE)) - RBAC


def inject(objects, folder):
    path = folder / "objects.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    done = run("inject", "--image=registry.example.com/tenure:1", path)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["items"], done.stderr


def accepting(objects, hazards):
    objects = copy.deepcopy(objects)
    for one in objects:
        spec = one["spec"].get("jobTemplate", one)["spec"]
        if "template" in spec:
            spec["template"]["metadata"]["annotations"][ACCEPT] = hazards
    return objects


def reported(checks, part):
    return {one.get("hazard") for one in checks["workloads"][part]}


def sampled(cases, *quick):
    return [pytest.param(one, marks=() if one in quick else pytest.mark.thorough) for one in cases]


@pytest.mark.parametrize("case", sampled(HAZARDS, "constant variable", "hook", "budget", "label"))
def test_inject_and_check_name_the_hazard_until_it_is_accepted(admin, tmp_path, case):  # noqa: F811
    one = HAZARDS[case]
    injected, said = inject(one.objects, tmp_path)
    assert names(said) == {one.hazard}
    admin.apply(*injected)
    checks = check(admin, "--wait")
    assert reported(checks, "findings") == ({one.hazard} if one.strict else set())
    assert reported(checks, "notes") == (set() if one.strict else {one.hazard})
    check(admin, "--strict", FAILED if one.strict else 0)

    injected, said = inject(accepting(one.objects, ", ".join([*RBAC, one.hazard])), tmp_path)
    assert said == ""
    admin.enter(f"{admin.namespace}-accepted")
    admin.apply(*injected)
    (note,) = check(admin, "--wait --strict")["workloads"]["notes"]
    assert note["hazard"] == one.hazard and note["message"].startswith("accepted: ")


@pytest.mark.parametrize("case", sampled(SOUND, "labelled"))
def test_a_workload_that_works_has_no_hazard(admin, tmp_path, case):  # noqa: F811
    injected, said = inject(SOUND[case], tmp_path)
    assert names(said) == set()
    admin.apply(*injected)
    assert check(admin, "--wait --strict")["workloads"]["notes"] == []


def test_inject_names_each_hazard_and_no_other(tmp_path):
    for case, one in HAZARDS.items():
        assert names(inject(one.objects, tmp_path)[1]) == {one.hazard}, case
    for case, objects in SOUND.items():
        assert names(inject(objects, tmp_path)[1]) == set(), case


@pytest.mark.thorough
@pytest.mark.validation
def test_the_policy_warns_in_the_words_of_inject(cluster, tmp_path):
    def warnings(objects):
        said = "".join(cluster.warnings(one) for one in objects)
        assert "resulted in error" not in said
        return said

    def workloads(objects):
        return [one for one in objects if one["kind"] in ("Deployment", "Job", "CronJob")]

    for case, one in HAZARDS.items():
        if not one.admission:
            continue
        injected, said = inject(one.objects, tmp_path)
        text = re.search(r"\): \S+: (.*)", said)[1]
        assert f"tenure: {text}" in warnings(workloads(injected)), case
        assert names(warnings(accepting(workloads(injected), one.hazard))) == set(), case
    for case, objects in SOUND.items():
        assert names(warnings(workloads(inject(objects, tmp_path)[0]))) == set(), case


@pytest.mark.injection
def test_the_policy_warns_before_injection_too(cluster):
    for case, one in HAZARDS.items():
        if one.admission:
            assert names(cluster.warnings(one.objects[0])) == {one.hazard}, case
    for case, objects in SOUND.items():
        assert names(cluster.warnings(objects[0])) == set(), case


@pytest.mark.validation
def test_completions_may_share_a_run_id_if_that_is_accepted(cluster, tmp_path):
    job = guarded("Job", {"exec-flags": "--once"}, spec={"completions": 3})
    assert "[shared-run-id]" in cluster.refused(inject([job], tmp_path)[0][-1])
    cluster.create(inject(accepting([job], "shared-run-id"), tmp_path)[0][-1])


def test_a_budget_counts_the_pods_of_all_its_workloads(tmp_path):
    both = [probed(UNREADY), workload("Deployment", pod_template({}), "plain")]
    for least, hazards in ((1, set()), (3, {"blocked-drain"})):
        assert names(inject([*both, budget(minAvailable=least)], tmp_path)[1]) == hazards


def autoscaler(kind: str, name: str = "x") -> dict[str, Any]:
    target = {"apiVersion": "apps/v1", "kind": kind, "name": name}
    spec = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 4}
    head = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler"}
    return {**head, "metadata": {"name": "x"}, "spec": spec}


def test_inject_counts_the_replicas_of_an_autoscaler(tmp_path: pathlib.Path) -> None:
    single = [guarded("StatefulSet", readinessProbe=TCP), budget(minAvailable=1)]
    said = inject([*single, autoscaler("StatefulSet")], tmp_path)[1]
    assert names(said) == {"unready-standbys", "blocked-drain"}
    for other in (autoscaler("Deployment"), autoscaler("StatefulSet", "y")):
        assert inject([*single, other], tmp_path)[1] == ""


def test_inject_relates_objects_that_omit_the_namespace(tmp_path: pathlib.Path) -> None:
    for case in ("hook", "budget", "label"):
        first, second = copy.deepcopy(HAZARDS[case].objects)
        first["metadata"]["namespace"] = "shop"
        assert names(inject([first, second], tmp_path)[1]) == {HAZARDS[case].hazard}
        second["metadata"]["namespace"] = "other"
        assert names(inject([first, second], tmp_path)[1]) == set()


def test_check_sees_the_librarys_unready_standby(admin: Any, library: Any) -> None:  # noqa: F811
    for notes, hazards in (({}, {"unready-standbys"}), (UNREADY, set())):
        made = probed(notes)
        rbac = inject([made], admin.folder)[0][:-1]
        template = made["spec"]["template"]
        template["spec"] = library(template, labelPod=False) | {"serviceAccountName": "default"}
        del template["metadata"]["annotations"]
        admin.apply(*rbac, made)
        assert reported(check(admin, "--wait"), "findings") == hazards


def test_a_misspelt_name_accepts_nothing(tmp_path):
    said = inject(accepting(HAZARDS["constant id"].objects, "constant-runid"), tmp_path)[1]
    assert names(said) == {"constant-run-id", "unknown-hazard"}


def test_the_manual_lists_every_hazard():
    page = (ROOT / "docs/operations/check.md").read_text(encoding="utf-8")
    _, hazards = page.split("\n## Hazards\n")
    listed = re.findall(r"^\| `([a-z-]+)` \|", hazards, re.MULTILINE)
    assert sorted(listed) == sorted(json.loads(run("export-tables").stdout)["hazards"])
