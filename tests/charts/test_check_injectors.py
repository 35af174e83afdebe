"""Beside the chart, `tenure check` gives a workload the same verdict after each injector."""

import copy
from collections.abc import Callable
from typing import Any

import pytest
from cluster import PATHS
from hazard_cases import HAZARDS, budget, guarded, mounting, probed
from test_check import FAILED, admin, check, started  # noqa: F401
from test_check_symptoms import LIMITS, add_quota
from test_hazards import accepting, inject
from test_pod_shape import library  # noqa: F401
from tests.harness.manifests import workload

pytestmark = pytest.mark.thorough

Object = dict[str, Any]
Deploy = Callable[..., list[Object]]
CHOSEN = (
    "constant variable", "constant id", "undefined", "unready standbys", "hook", "label",
    "read-only", "root", "host network", "guaranteed",
)  # fmt: skip
WITH_CHART: list[Any] = []  # control planes


@pytest.fixture
def team(admin: Any) -> Any:  # noqa: F811
    if admin.server not in WITH_CHART:
        admin.install_chart()
        check(admin, "--wait")
        WITH_CHART.append(admin.server)
    return admin


@pytest.fixture(params=["inject", "library", pytest.param("policy", marks=pytest.mark.injection)])
def deploy(request: pytest.FixtureRequest, team: Any, library: Any) -> Deploy:  # noqa: F811
    """Applies the objects with their permissions, and returns their pod templates."""

    def apply(*objects: Object) -> list[Object]:
        injected = inject(list(objects), team.folder)[0]
        rbac = [one for one in injected if "spec" not in one]
        own = [one for one in injected if "spec" in one]
        if request.param != "inject":
            own = copy.deepcopy(list(objects))
        specs = [one["spec"].get("jobTemplate", one)["spec"] for one in own]
        templates = [spec["template"] for spec in specs if "template" in spec]
        for template in templates if request.param == "library" else []:
            template["spec"]["serviceAccountName"] = "default"
            template["spec"] = library(template, labelPod=False)
            del template["metadata"]["annotations"]
        team.apply(*rbac, *own)
        return templates

    return apply


def create_pod(team: Any, template: Object, query: str = "") -> Object:
    path = PATHS["Pod"].format(team.namespace) + query
    return team.server.request("POST", path, workload("Pod", template))


def hazards(team: Any, strict: bool, refused: bool = False) -> set[str]:
    workloads = (check(team, code=FAILED) if refused else check(team, "--wait"))["workloads"]
    check(team, "--strict", FAILED if strict else 0)
    return {one.get("hazard") for one in workloads["findings"] + workloads["notes"]}


@pytest.mark.parametrize("case", CHOSEN)
def test_a_hazard_is_named(team: Any, deploy: Deploy, case: str, request: Any) -> None:
    one = HAZARDS[case]
    # The chart would deny it, unless the library has left no annotation to see.
    denied = one.refused and one.admission and one.denied
    accepted = denied and request.node.callspec.params["deploy"] != "library"
    templates = deploy(*(accepting(one.objects, one.hazard) if accepted else one.objects))
    if case == "label":  # only a pod shows whether the chart adds --label-pod
        create_pod(team, templates[0])
    assert hazards(team, one.strict and not accepted, one.refused and not accepted) == {one.hazard}


def test_a_budget_blocks_a_drain(team: Any, deploy: Deploy) -> None:
    deploy(probed(), budget(maxUnavailable=1))
    assert hazards(team, True, refused=True) == {"blocked-drain", "unready-standbys"}


def test_a_quota_refuses_the_pods_of_a_cronjob(team: Any, deploy: Deploy) -> None:
    add_quota(team, "0")
    deploy(guarded("CronJob", resources=LIMITS))
    (finding,) = check(team, code=FAILED)["workloads"]["findings"]
    assert "must specify limits.cpu for: tenure,tenure-install" in finding["message"]


def test_a_volume_at_var_run_passes(team: Any, deploy: Deploy) -> None:
    (app,) = create_pod(team, *deploy(mounting("/var/run")))["spec"]["containers"]
    assert "/var/run/tenure-control" in {one["mountPath"] for one in app["volumeMounts"]}
    assert hazards(team, False) == set()


def test_a_command_behind_a_launcher_passes(team: Any, deploy: Deploy) -> None:
    (template,) = deploy(guarded("Job", {"exec-flags": "--once"}))
    template["metadata"]["labels"]["batch.kubernetes.io/job-name"] = "x"
    template["spec"] = create_pod(team, template, "?dryRun=All")["spec"]
    (app,) = template["spec"]["containers"]
    app["command"], app["args"] = ["/bin/env"], app["command"]
    assert create_pod(team, template)["spec"]["containers"] == [app]
    assert hazards(team, False) == set()
