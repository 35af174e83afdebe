"""The first query of a Job, after the sidecar's postStart hook has returned."""

import concurrent.futures

import pytest
from tests.harness import http_socket
from tests.harness.free_port import free_port
from tests.harness.lease_times import steady
from tests.harness.process import run
from tests.harness.start_hook import hook_arguments, stop_hook_arguments
from tests.harness.waiting import eventually

pytestmark = pytest.mark.lease_times(
    "--lease-duration=6s", "--renew-deadline=4s", "--renew-interval=500ms"
)


@pytest.fixture
def job(sidecar):
    """Starts a sidecar and its hook, as the kubelet does. Returns it and its first response."""

    def start(name, *flags, **variables):
        port = free_port()
        environment = {"TENURE_AWAIT_DECISION": "true", **variables}
        pod = sidecar(name, *flags, probe_port=port, environment=environment)
        hook = run(*hook_arguments(port), seconds=120)
        assert (hook.returncode, hook.stdout, hook.stderr) == (0, "", "")
        return pod, pod.get("/v1/generation")

    return start


@pytest.mark.quick
def test_a_lone_job_holds_a_new_a_released_and_a_dead_holders_lease(job):
    first, new = job("a", "--reader-grace=250ms")
    assert "Waiting for a new Lease" in first.stderr
    first.terminate()
    assert first.wait() == 0
    second, released = job("b")
    second.kill()
    _, expired = job("c", "--reader-grace=250ms")
    assert [reply.status for reply in (new, released, expired)] == [200] * 3


@steady
def test_a_second_job_is_refused_and_never_requests_the_lease(job, dev):
    flags = "--absent-lease=take", "--step-aside-after=1s", "--reader-grace=250ms"
    first, _ = job("a", *flags)
    generation = first.generation()
    assert job("b")[1].status == 409
    renewals = first.status()["renewals"]
    eventually(lambda: first.status()["renewals"] > renewals + 8)
    assert not dev.lease("job")["metadata"]["annotations"].get("tenure.dev/wanted")
    assert first.generation() == generation


@steady
@pytest.mark.quick
@pytest.mark.parametrize("variables", [{"JOB_NAME": "report"}, {}], ids=["injected", "by hand"])
def test_a_replacement_waits_for_the_evicted_pod_of_its_job(job, variables):
    flags = "--absent-lease=take", "--reader-grace=250ms"
    evicted, _ = job("report-b2c4d", *flags, **variables)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        renewals = evicted.status()["renewals"]
        pool.submit(stop_after_renewals, evicted, renewals + 6)
        assert job("report-x9z7w", *flags, **variables)[1].status == 200


@steady
@pytest.mark.parametrize("renewals", [pytest.param(6, marks=pytest.mark.quick), 30])
def test_a_job_waits_for_the_deleted_pod_of_another_job(job, renewals):
    """Thirty renewals take longer than two lease durations."""
    flags = "--absent-lease=take", "--reader-grace=250ms"
    deleted, first = job("a", *flags, JOB_NAME="report-1")
    hook = run(*stop_hook_arguments(), environment={"TENURE_SOCKET": deleted.status_socket})
    assert (hook.returncode, hook.stdout, hook.stderr) == (0, "", "")
    assert deleted.generation() == int(first.text)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(stop_after_renewals, deleted, deleted.status()["renewals"] + renewals)
        assert job("b", *flags, JOB_NAME="report-2")[1].status == 200


@steady
@pytest.mark.quick
def test_a_job_skips_only_once_the_holder_has_had_its_200(job, sidecar):
    starting = sidecar("a", "--absent-lease=take", "--await-decision", "--reader-grace=250ms")
    starting.wait_for("held")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        second = pool.submit(job, "b")
        eventually(lambda: starting.status()["renewals"] > 8)
        assert not second.done()
        assert starting.get("/v1/generation").status == 200
        assert second.result()[1].status == 409


def stop_after_renewals(pod, renewals):
    eventually(lambda: pod.status()["renewals"] > renewals)
    pod.terminate()


def test_a_pod_gets_503_for_its_own_job_and_409_for_another(job):
    job("a", "--absent-lease=take", JOB_NAME="report-1")
    assert job("b", JOB_NAME="report-2")[1].status == 409
    _, reply = job("c", JOB_NAME="report-1")
    assert reply.status == 503
    assert "another pod of this Job holds the lease" in reply.text


@steady
def test_no_waiting_pod_takes_the_lease_from_a_job_that_got_200(job, sidecar, dev):
    first, reply = job("a", "--absent-lease=take", "--step-aside-after=1s", "--reader-grace=250ms")
    waiting = sidecar("b")
    waiting.wait_for("standby")
    term = http_socket.Connection(waiting.status_socket)
    term.send("POST", "/v1/term?bind=true&wait=forever")
    eventually(lambda: dev.lease("job")["metadata"]["annotations"].get("tenure.dev/wanted"))
    renewals = first.status()["renewals"]
    eventually(lambda: first.status()["renewals"] > renewals + 16)
    assert first.generation() == int(reply.text)
    first.terminate()
    assert term.read().status == 200
    term.socket.close()


@pytest.mark.thorough
@pytest.mark.parametrize("flags", [["--await-decision"], []], ids=["job", "other pod"])
def test_a_job_does_not_skip_for_a_pod_whose_containers_never_start(job, sidecar, flags):
    sidecar("stuck", "--absent-lease=take", *flags).wait_for("held")
    assert job("next")[1].status == 200


@pytest.mark.parametrize("verb", ["", "update"], ids=["no request", "no write"])
def test_the_answer_is_503_if_the_server_allows(job, dev, verb):
    dev.fault("fail", verb, status=403)
    assert job("a")[1].status == 503


@steady
def test_other_pods_wait_only_for_the_socket(job):
    pod, _ = job("a", "--await-decision=false", "--lease-duration=10m")
    pod.wait_for("standby")
    assert pod.get("/v1/generation").status == 409
    pod.kill()


def test_the_hook_succeeds_without_a_sidecar():
    hook = run(*hook_arguments(free_port()), "--timeout=100ms")
    assert (hook.returncode, hook.stdout) == (0, "")
