"""Adding Tenure to an installed workload and undoing that, with the real controllers.

No kubelet runs here, so a pod is ready when the test says so."""

import contextlib
import re

import pytest
from cluster import PATHS
from hazard_cases import service
from test_check import FAILED, check
from test_check_symptoms import set_status
from test_inject_tools import HELM, admin, set_up_helm, started, write  # noqa: F401
from test_remedies_with_controllers import own_plane, wait_for_pods  # noqa: F401
from test_restore import SLOW
from tests.harness.control_plane import ApiError
from tests.harness.manifests import ACCEPT_BARE, pod_template, workload
from tests.harness.manual import commands
from tests.harness.process import run
from tests.harness.waiting import eventually

INJECT = f"tenure inject {ACCEPT_BARE} --lease x --exec app --flags=--label-pod app.yaml --replicas"
thorough = pytest.mark.thorough


def pods(terminal):
    return terminal.server.request("GET", PATHS["Pod"].format(terminal.namespace))["items"]


def make_ready(terminal, name):
    """Long enough for any minReadySeconds."""
    ready = [{"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}]
    set_status(terminal, f"pod/{name}", phase="Running", conditions=ready)


def wait_for_first_pod(terminal):
    wait_for_pods(terminal, plain=1, injected=0)
    make_ready(terminal, pods(terminal)[0]["metadata"]["name"])


def install(terminal, kind):
    write(terminal, "app.yaml", workload(kind, pod_template({})), service({"app": "x"}))
    terminal.run("kubectl apply -f app.yaml")
    wait_for_first_pod(terminal)


def deploy(terminal, count):
    return terminal.run(f"{INJECT} {count} | kubectl apply -f -")


def selects_the_holder(terminal, name="web"):
    return "holder" in terminal.run(f"kubectl get service {name} -o jsonpath={{.spec.selector}}")


def become_ready(terminal, *, plain, injected):
    def has_rolled_out():
        now = pods(terminal)
        for one in now:
            with contextlib.suppress(ApiError):  # it is gone
                make_ready(terminal, one["metadata"]["name"])
        found = sorted("initContainers" in one["spec"] for one in now)
        return found == [False] * plain + [True] * injected

    eventually(has_rolled_out, **SLOW)


def hazards(terminal):
    findings = check(terminal, code=FAILED)["workloads"]["findings"]
    return {one.get("hazard", one["object"].split()[0]) for one in findings}


@pytest.mark.parametrize("count", ["0", "-1", "101", "two"])
def test_a_wrong_count_is_a_usage_error(count):
    done = run("inject", f"--replicas={count}", "/dev/null")
    assert done.returncode == 64 and "--replicas: expected a number from 1 to 100" in done.stderr


@thorough
@pytest.mark.parametrize(("kind", "plain"), [("Deployment", 2), ("StatefulSet", 1)])
def test_a_rollout_runs_unguarded_copies_until_the_printed_command_is_used(admin, kind, plain):  # noqa: F811
    install(admin, kind)
    (delete,) = re.findall("kubectl delete .*", deploy(admin, 2))
    wait_for_pods(admin, plain=plain, injected=1)
    assert hazards(admin) == {"unguarded-copies"}
    admin.run(delete)
    assert pods(admin) == []
    deploy(admin, 2)
    become_ready(admin, plain=0, injected=2)
    assert selects_the_holder(admin)
    admin.run("tenure check --wait --strict")


@thorough
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_check_fails_on_what_an_undo_leaves(admin, kind):  # noqa: F811
    install(admin, kind)
    deploy(admin, 2)
    become_ready(admin, plain=0, injected=2)
    admin.run(f"kubectl rollout undo {kind}/x")
    become_ready(admin, plain=2, injected=0)
    assert hazards(admin) == {"unguarded-copies", "Service"}


@thorough
def test_the_helm_guide_adds_and_removes_tenure_without_a_second_copy(admin, each_helm):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.run("helm create exporter; helm install exporter ./exporter")
    wait_for_first_pod(admin)
    (script,) = commands(HELM, "Add a standby to somebody else's chart")
    admin.run(variables + script)
    assert all("initContainers" in one["spec"] for one in pods(admin))
    become_ready(admin, plain=0, injected=2)
    assert selects_the_holder(admin, "exporter")
    admin.run("tenure check --wait --strict")

    admin.run("kubectl delete deployment exporter --cascade=foreground; helm rollback exporter 1")
    assert len(pods(admin)) <= 1
    become_ready(admin, plain=1, injected=0)
    assert not selects_the_holder(admin, "exporter")
    admin.run("tenure check --wait --strict")
