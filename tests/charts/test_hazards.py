"""`tenure inject`, `tenure check` and the chart's policy report the same hazards."""

import copy
import functools
import json
import pathlib
import re
from typing import Any

import pytest
from hazard_cases import HAZARDS, SOUND, TCP, UNREADY, budget, guarded, probed, scheduled, sharded
from test_check import FAILED, admin, check, started  # noqa: F401
from test_pod_shape import library  # noqa: F401
from tests.harness.helm import ROOT
from tests.harness.manifests import MARKER, pod_template, workload
from tests.harness.process import run

ACCEPT = "check.tenure.dev/accept"
RBAC = {"application-token", "default-account"}
TABLE = json.loads(run("export-tables").stdout)["hazards"]


def names(text):
    return set(re.findall(r"\[([a-z-]+)\](?:$|\. If)", text, re.MULTILINE)) - RBAC


def run_inject(objects, folder, *flags):
    path = folder / "objects.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [*objects, MARKER]}))
    return run("inject", "--image=registry.example.com/tenure:1", *flags, path)


def annotations(objects):
    """Of each pod and pod template."""
    for one in objects:
        spec = one.get("spec", {})
        pod = one if one["kind"] == "Pod" else spec.get("jobTemplate", one).get("spec", {})
        if "metadata" in (pod := pod.get("template", pod)):
            yield pod["metadata"].setdefault("annotations", {})


def inject(objects, folder):
    """What inject says, and the objects, which keep a hazard that it has refused."""
    done = run_inject(objects, folder)
    if done.returncode == 0:
        return json.loads(done.stdout)["items"], done.stderr
    flags = re.findall(r"pass (--accept=\S+) \[", done.stderr)
    assert (done.returncode, done.stdout) == (65, "") and flags, done.stderr
    forced = run_inject(objects, folder, *flags)
    assert forced.returncode == 0, forced.stderr
    injected = json.loads(forced.stdout)["items"]
    for before, after in zip(annotations(objects), annotations(injected), strict=True):
        after.pop(ACCEPT, None)
        after.update({ACCEPT: before[ACCEPT]} if ACCEPT in before else {})
    return injected, done.stderr + forced.stderr


def accepting(objects, hazards):
    objects = copy.deepcopy(objects)
    for one in annotations(objects):
        one[ACCEPT] = hazards
    return objects


def reported(checks, part):
    return {one.get("hazard") for one in checks["workloads"][part]} - {"unguarded-job"}


def sampled(cases, *quick):
    return [pytest.param(one, marks=() if one in quick else pytest.mark.thorough) for one in cases]


@pytest.mark.parametrize("case", sampled(HAZARDS, "constant variable", "hook", "budget", "label"))
def test_inject_and_check_name_the_hazard_until_it_is_accepted(admin, tmp_path, case):  # noqa: F811
    one = HAZARDS[case]
    injected, said = inject(one.objects, tmp_path)
    assert names(said) == {one.hazard}
    admin.apply(*injected)
    checks = check(admin, code=FAILED) if one.refused else check(admin, "--wait")
    for finding in checks["workloads"]["findings"]:
        assert finding.get("accept") == (f"{ACCEPT}: {one.hazard}" if one.refused else None)
    assert reported(checks, "findings") == ({one.hazard} if one.strict else set())
    assert reported(checks, "notes") == (set() if one.strict else {one.hazard})
    check(admin, "--strict", FAILED if one.strict else 0)

    injected, said = inject(accepting(one.objects, ", ".join([*RBAC, one.hazard])), tmp_path)
    assert names(said) == set() and "warning" not in said
    admin.enter(f"{admin.namespace}-accepted")
    admin.apply(*injected)
    checks = check(admin, "--wait --strict")
    assert reported(checks, "notes") == {one.hazard}
    note = next(it for it in checks["workloads"]["notes"] if it["hazard"] == one.hazard)
    assert note["message"].startswith("accepted: ")


@pytest.mark.parametrize("case", sampled(SOUND, "labelled"))
def test_a_workload_that_works_has_no_hazard(admin, tmp_path, case):  # noqa: F811
    injected, said = inject(SOUND[case], tmp_path)
    assert names(said) == set()
    admin.apply(*injected)
    assert check(admin, "--wait --strict")["workloads"]["notes"] == []


def test_inject_names_each_hazard_and_no_other(tmp_path):
    for case, one in HAZARDS.items():
        assert names(inject(one.objects, tmp_path)[1]) == {one.hazard}, case
        done = run_inject(one.objects, tmp_path, f"--accept={','.join(RBAC)}")
        assert (done.returncode, not done.stdout) == ((65, True) if one.refused else (0, False))
    for case, objects in SOUND.items():
        assert names(inject(objects, tmp_path)[1]) == set(), case


def test_check_passes_if_only_the_workload_that_inject_names_accepts(admin, tmp_path):  # noqa: F811
    """`check` lists the two in the other order."""
    first, second = HAZARDS["shards of two programs"].objects
    assert "(Deployment/z)" not in run_inject(
        accepting([first, second], ",".join(RBAC)), tmp_path
    ).stderr
    admin.apply(*inject([first, *accepting([second], "shared-shards")], tmp_path)[0])
    check(admin, "--wait --strict")


@pytest.mark.parametrize(
    ("hazard", "make"),
    [("shared-key", functools.partial(scheduled, "@daily")), ("shared-shards", sharded)],
    ids=["key", "shards"],
)
@pytest.mark.parametrize(
    "other",
    [{"command": ["./mail"]}, {"image": "mailer"}, {"env": [{"name": "QUEUE", "value": "mail"}]}],
    ids=["command", "image", "variable"],
)
def test_check_finds_two_programs_that_were_injected_separately(
    admin, tmp_path, hazard, make, other  # noqa: F811
):
    def deploy(one):
        injected, said = inject([one], tmp_path)
        assert names(said) == set()
        admin.apply(*injected)

    deploy(make(name="bill"))
    deploy(make(name="canary"))
    check(admin, "--wait")
    deploy(make(name="mail", **other))
    assert reported(check(admin, code=FAILED), "findings") == {hazard}


@pytest.mark.thorough
@pytest.mark.validation
def test_the_policy_reports_in_the_words_of_inject(cluster, tmp_path):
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
        text = re.sub(r"\. To accept it, pass \S+", "", re.search(r"\): \S+: (.*)", said)[1])
        (made,) = workloads(injected)
        denied = one.refused and one.denied
        assert f"tenure: {text}" in (cluster.refused(made) if denied else warnings([made]))
        assert names(warnings(accepting(workloads(injected), one.hazard))) == set(), case
    for case, objects in SOUND.items():
        assert names(warnings(workloads(inject(objects, tmp_path)[0]))) == set(), case


@pytest.mark.injection
def test_the_policy_reports_before_injection_too(cluster):
    for case, one in HAZARDS.items():
        if one.admission:
            ask = cluster.refused if one.refused and one.denied else cluster.warnings
            assert names(ask(one.objects[0])) == {one.hazard}, case
    for case, objects in SOUND.items():
        assert names(cluster.warnings(objects[0])) == set(), case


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
        checks = check(admin, code=FAILED) if hazards else check(admin, "--wait")
        assert reported(checks, "findings") == hazards


def test_a_claim_for_one_node_is_named_until_it_is_shared(tmp_path: pathlib.Path) -> None:
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    made = guarded("Deployment", spec={"replicas": 2}, pod={"volumes": volumes})
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}}
    said = inject([made, {**claim, "spec": {"accessModes": ["ReadWriteOnce"]}}], tmp_path)[1]
    assert names(said) == {"single-node-claim"}
    modes = re.findall(r"on a (\w+) claim", said)
    assert inject([made, {**claim, "spec": {"accessModes": modes}}], tmp_path)[1] == ""


def test_a_misspelt_name_accepts_nothing(tmp_path):
    said = inject(accepting(HAZARDS["constant id"].objects, "constant-runid"), tmp_path)[1]
    assert names(said) == {"constant-run-id", "unknown-hazard"}


def test_the_manual_lists_every_refusal():
    page = (ROOT / "docs/operations/check.md").read_text(encoding="utf-8")
    _, hazards = page.split("\n## Hazards\n")
    listed = re.findall(r"^\| `([a-z-]+)` \|", hazards, re.MULTILINE)
    assert sorted(listed) == sorted(name for name in TABLE if TABLE[name]["refused"])
