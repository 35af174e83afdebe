"""`tenure list` and `tenure hand-over`: a person with a kubeconfig, no sidecar."""

import json

import pytest
from tests.harness.process import run

USAGE = 64


@pytest.fixture
def desk(dev):
    return lambda *words: run(*words, "--kubeconfig", str(dev.kubeconfig))


def test_the_leases_of_a_namespace_are_listed(dev, sidecar, desk):
    empty = desk("list")
    assert empty.returncode == 0 and "no lease of Tenure in namespace" in empty.stderr
    one = sidecar("pod-a", "--absent-lease", "take")
    one.wait_for("held")
    foreign = {"metadata": {"name": "kube-scheduler"}, "spec": {"holderIdentity": "x"}}
    dev.request("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", foreign)
    listed = desk("list")
    headings, line = listed.stdout.splitlines()
    assert headings.split()[:4] == ["LEASE", "HOLDER", "GENERATION", "SINCE"]
    assert line.split()[:3] == ["job", "pod-a", str(one.generation())]
    assert line.endswith("held")
    assert desk("list", "-A").stdout.splitlines()[1].split()[:2] == ["default", "job"]
    lease = json.loads(desk("list", "-o", "json").stdout)["leases"][0]
    assert lease["generation"] == str(one.generation()) and lease["state"] == "held"


def test_runs_says_how_to_get_past_a_sidecar_with_another_lease(sidecar):
    one = sidecar("pod-a", "--absent-lease", "take")
    one.wait_for("held")
    done = run("runs", "--lease", "other", environment={"TENURE_SOCKET": str(one.status_socket)})
    assert done.returncode == USAGE
    assert done.stderr.endswith("or ask the API server with --namespace\n")


def test_more_leases_than_one_answer_holds(dev, desk):
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    for number in range(230):
        marks = {"tenure.dev/generation": "7"}
        dev.request("POST", path, {"metadata": {"name": f"l{number}", "annotations": marks}})
    assert len(desk("list").stdout.splitlines()) == 231


def test_an_edit_that_meets_a_renewal_is_made_again(dev, desk):
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    marks = {"tenure.dev/runs": "b-20"}
    dev.request("POST", path, {"metadata": {"name": "job", "annotations": marks}})
    dev.fault("fail", "update", status=409, count=2)
    done = desk("runs", "--lease", "job", "forget", "b-20")
    assert done.returncode == 0, done.stderr
    assert not dev.lease("job")["metadata"].get("annotations")


def test_a_lease_is_handed_to_the_pod_that_was_named(dev, sidecar, desk):
    sidecar("pod-a", "--absent-lease", "take").wait_for("held")
    others = [sidecar("pod-b"), sidecar("pod-c")]
    for other in others:
        other.wait_for("standby")
    for other in others:
        done = desk("hand-over", "--lease", "job", "--to", other.name)
        assert done.returncode == 0, done.stderr
        assert done.stdout.startswith(f"{other.name} holds lease job now, generation ")
        other.wait_for("held")  # the Lease shows it before its answer arrives
        annotations = dev.lease("job")["metadata"]["annotations"]
        assert "tenure.dev/hand-over" not in annotations
    again = desk("hand-over", "-l", "job", "--to", others[-1].name)
    assert again.returncode == 0 and "already" in again.stdout


def test_a_hand_over_waits_for_work_and_says_so(dev, holder, desk):
    generation = holder.status()["generation"]
    assert holder.control(f"work?generation={generation}").status == 200
    late = desk("hand-over", "--lease", "job", "--timeout", "5s")
    assert late.returncode == 75 and "finishes the work" in late.stderr
    assert holder.status()["generation"] == generation
    assert "tenure.dev/hand-over" not in dev.lease("job")["metadata"]["annotations"]


def test_a_request_that_cannot_be_withdrawn_comes_with_the_command_for_it(dev, desk):
    path = "/apis/coordination.k8s.io/v1/namespaces/reports/leases"
    marks = {"tenure.dev/generation": "7", "tenure.dev/write": "pod-a:00"}
    lease = {"metadata": {"name": "job", "annotations": marks}, "spec": {"holderIdentity": "pod-a"}}
    dev.request("POST", path, lease)
    dev.fault("delay", "update", delayMs=1, count=1)  # lets the request through
    dev.fault("fail", "update", status=403)
    late = desk("hand-over", "-n", "reports", "--lease", "job", "--timeout", "100ms")
    assert late.returncode == 75
    assert late.stderr.endswith("kubectl -n reports annotate lease job tenure.dev/hand-over-\n")


def test_a_lease_that_no_other_pod_takes_was_not_handed_over(holder, desk):
    alone = desk("hand-over", "--lease", "job")
    assert alone.returncode == 1 and "the same pod" in alone.stderr


def test_names_of_others_forge_no_line(dev, desk):
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    marks = {"tenure.dev/generation": "7"}
    spec = {"holderIdentity": "x\x1b[2J\nbilling pod-a 9"}
    dev.request("POST", path, {"metadata": {"name": "l", "annotations": marks}, "spec": spec})
    listed = desk("list").stdout
    assert len(listed.splitlines()) == 2 and "\x1b" not in listed


def test_a_lease_whose_generation_somebody_removed_is_not_handed_over(dev, desk):
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    marks = {"tenure.dev/write": "pod-a_u_1:00"}
    spec = {"holderIdentity": "pod-a_u_1", "leaseDurationSeconds": 15}
    dev.request("POST", path, {"metadata": {"name": "l", "annotations": marks}, "spec": spec})
    done = desk("hand-over", "--lease", "l")
    assert done.returncode == USAGE and len(done.stderr.splitlines()) == 1


def test_several_leases_in_the_environment_are_no_reason_not_to_list(dev):
    named = {"TENURE_LEASE": "a,b"}
    assert run("list", "--kubeconfig", str(dev.kubeconfig), environment=named).returncode == 0


def test_what_is_wrong_is_said_in_one_line(dev, desk, tmp_path):
    for words, code, said in (
        (["hand-over"], USAGE, "--lease"),
        (["hand-over", "--lease", "none"], USAGE, "none"),
        (["list", "stray"], USAGE, "stray"),
    ):
        done = desk(*words)
        assert done.returncode == code, done.stderr
        assert said in done.stderr and len(done.stderr.splitlines()) == 1
    lost = run("list", "--kubeconfig", str(tmp_path / "none"))
    assert lost.returncode == 78 and len(lost.stderr.splitlines()) == 1
