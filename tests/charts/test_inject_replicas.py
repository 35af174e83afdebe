"""`tenure inject --replicas` on an installed workload, with the real controllers.

No kubelet runs here, so a pod is ready when the test says so."""

import pytest
from cluster import PATHS
from hazard_cases import service
from test_check_symptoms import set_status
from test_inject_tools import HELM, admin, set_up_helm, started, write  # noqa: F401
from test_remedies_with_controllers import own_plane, wait_for_pods  # noqa: F401
from test_restore import SLOW
from tests.harness.manifests import ACCEPT_BARE, pod_template, workload
from tests.harness.manual import commands
from tests.harness.process import run
from tests.harness.waiting import eventually

INJECT = f"tenure inject {ACCEPT_BARE} --lease x --exec app --flags=--label-pod app.yaml --replicas"
thorough = pytest.mark.thorough


def pods(terminal):
    return terminal.server.request("GET", PATHS["Pod"].format(terminal.namespace))["items"]


def make_ready(terminal, name):
    ready = [{"type": "Ready", "status": "True"}]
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


def finish_rollout(terminal, kind):
    """Returns the pod that has replaced the unguarded one."""
    (new,) = wait_for_pods(terminal, plain=int(kind == "Deployment"), injected=1)
    make_ready(terminal, new)
    wait_for_pods(terminal, plain=0, injected=1)
    return new


@pytest.mark.parametrize("count", ["0", "-1", "101", "two"])
def test_a_wrong_count_is_a_usage_error(count):
    done = run("inject", f"--replicas={count}", "/dev/null")
    assert done.returncode == 64 and "--replicas: expected a number from 1 to 100" in done.stderr


@thorough
@pytest.mark.parametrize(("kind", "plain"), [("Deployment", 2), ("StatefulSet", 1)])
def test_in_one_deployment_a_second_pod_runs_beside_the_unguarded_one(admin, kind, plain):  # noqa: F811
    install(admin, kind)
    assert "first deploy it with --replicas 1" in deploy(admin, 2)
    wait_for_pods(admin, plain=plain, injected=1)


@thorough
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_in_two_deployments_only_guarded_pods_are_added(admin, kind):  # noqa: F811
    install(admin, kind)
    assert "deploy again with --replicas 2" in deploy(admin, 1)
    assert not selects_the_holder(admin), "the unguarded pod still serves"
    first = finish_rollout(admin, kind)
    deploy(admin, 2)
    assert first in wait_for_pods(admin, plain=0, injected=2)
    hashes = "pod-template-hash", "controller-revision-hash"
    assert len({tuple(map(one["metadata"]["labels"].get, hashes)) for one in pods(admin)}) == 1
    assert selects_the_holder(admin)
    admin.run("tenure check --wait --strict")


@thorough
@pytest.mark.parametrize("count", [1, 2])
def test_an_undo_starts_as_many_unguarded_pods_as_the_last_count(admin, count):  # noqa: F811
    install(admin, "Deployment")
    deploy(admin, 1)
    finish_rollout(admin, "Deployment")
    assert "rollout undo" in deploy(admin, 2)
    wait_for_pods(admin, plain=0, injected=2)
    deploy(admin, count)
    wait_for_pods(admin, plain=0, injected=count)
    admin.run("kubectl rollout undo deployment/x")

    def has_gone_back():
        for one in pods(admin):
            if "initContainers" not in one["spec"]:
                make_ready(admin, one["metadata"]["name"])
        return ["initContainers" in one["spec"] for one in pods(admin)] == [False] * count

    eventually(has_gone_back, **SLOW)
    assert selects_the_holder(admin) == (count == 2)


@thorough
def test_the_helm_guide_raises_the_count_only_after_the_first_rollout(admin, each_helm):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.run("helm create exporter; helm install exporter ./exporter")
    wait_for_first_pod(admin)
    (script,) = commands(HELM, "Add a standby to somebody else's chart")
    (admin.folder / "upgrade.sh").write_text(variables + script)
    upgrade = admin.start("bash upgrade.sh")
    (first,) = wait_for_pods(admin, plain=1, injected=1)
    eventually(lambda: "Waiting for deployment" in upgrade.stdout, **SLOW)
    make_ready(admin, first)
    (second,) = set(wait_for_pods(admin, plain=0, injected=2)) - {first}
    make_ready(admin, second)
    assert upgrade.wait(60) == 0, upgrade.stderr
    assert selects_the_holder(admin, "exporter")
    admin.run("tenure check --wait --strict")
