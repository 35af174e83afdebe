"""`tenure runs` shows attempts without a result, and whether a job is overdue."""

import contextlib
import json
import signal
import time

import pytest
from test_grants import Grant
from test_pause import annotate
from tests.harness import http_socket
from tests.harness.dev_server import LEASES
from tests.harness.full_runs import lease_of
from tests.harness.process import run
from tests.harness.waiting import eventually

ATTEMPTS = "tenure.dev/attempts"
OVERDUE, USAGE, TIMED_OUT = 1, 64, 75
SUBJECTS = {"lease": ["--lease=job"], "key": ["--group=shop", "--lock=bill"]}
# No test here depends on a lapse, so a busy machine must not cause one.
STEADY = ("--lease-duration", "60s", "--renew-interval", "1s")


@pytest.fixture(params=SUBJECTS)
def subject(request):
    return request.param


@pytest.fixture
def pod(sidecar):
    def start(name, times=STEADY):
        flags = ["--group=shop", "--absent-lease=take", "--step-aside-after=never"]
        made = sidecar(name, *flags, times=times)
        eventually(lambda: made.certainty() in (["held"] if name == "one" else ["held", "standby"]))
        eventually(lambda: made.get("/v1/locks").json()["fresh"])
        return made

    return start


@pytest.fixture
def once(gated, subject):
    def start(on, run_id, *command, flags=()):
        lock = ["--lock=bill"] if subject == "key" else []
        return gated(on, *command, flags=["--once", f"--run-id={run_id}", *lock, *flags])

    return start


def runs(dev, subject, *words):
    return run("runs", f"--kubeconfig={dev.kubeconfig}", *SUBJECTS[subject], *words)


def attempts(dev, subject):
    return json.loads(runs(dev, subject, "-o", "json").stdout).get("attempts", [])


def await_attempts(dev, subject, *expected):
    def found():
        listed = attempts(dev, subject)
        return [(a["id"], a["outcome"], a["pod"]) for a in listed] == [*expected] and [listed]

    return eventually(found, what=lambda: attempts(dev, subject), pause=0.1)[0]


def test_a_long_run_is_listed_until_it_ends(dev, subject, pod, once, tmp_path):
    end = tmp_path / "end"
    work = once(pod("one"), "night:1", "sh", "-c", f"until [ -e {end} ]; do sleep 0.05; done")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    end.touch()
    assert work.wait() == 0
    listed = json.loads(runs(dev, subject, "-o", "json").stdout)
    assert [*listed] == ["runs"] and listed["runs"][0]["exitCode"] == 0
    leases = dev.request("GET", LEASES.format("default")).json()["items"]
    assert ATTEMPTS not in json.dumps(leases)


@pytest.mark.ci
def test_a_run_whose_pod_was_killed_never_ended(dev, subject, pod, once):
    short = "--lease-duration", "6s"
    one = pod("one", short)
    work = once(one, "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    one.kill()
    work.stop()
    await_attempts(dev, subject, ("night:1", "never ended", "one"))
    assert once(pod("two", short), "night:1", "true").wait(60) == 0
    done, _, heading, attempt = runs(dev, subject).stdout.splitlines()[1:]
    assert "done" in done and heading.startswith("ATTEMPT") and "pod was killed" in attempt


def test_a_run_that_gave_up_names_the_holder_until_it_succeeds(dev, subject, pod, once):
    one = pod("one")
    two = pod("two")
    first = once(one, "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    assert once(two, "night:2", "true", flags=["--timeout=1s"]).wait() == TIMED_OUT
    both = ("night:2", "gave up", "two"), ("night:1", "running", "one")
    assert "one" in await_attempts(dev, subject, *both)[0]["cause"]
    first.stop()
    assert once(one, "night:2", "true").wait() == 0
    await_attempts(dev, subject)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_run_that_is_stopped_while_it_waits_gave_up(dev, subject, pod, once, number):
    one = pod("one")
    once(one, "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    waiting = once(pod("two"), "night:2", "true")
    eventually(lambda: "waiting for" in waiting.stderr)
    assert len(attempts(dev, subject)) == 1
    waiting.signal(number)
    await_attempts(dev, subject, ("night:2", "gave up", "two"), ("night:1", "running", "one"))


def test_a_run_that_is_kept_through_an_outage_is_still_running(dev, sidecar):
    one = sidecar("one", "--absent-lease=take")
    one.wait_for("held")
    first = one.generation()
    with contextlib.closing(Grant(one.control_socket, "wait=forever&run=night:1")) as work:
        assert work.read() == (200, None)
        await_attempts(dev, "lease", ("night:1", "running", "one"))
        dev.fault("fail", verb="update", status=500)
        one.wait_for("standby")
        dev.heal()
        eventually(lambda: one.certainty() == "held" and one.generation() != first)
        await_attempts(dev, "lease", ("night:1", "running", "one"))
        assert " running " in run("runs", f"--status-socket={one.status_socket}").stdout
        assert runs(dev, "lease", "--check").returncode == 0


def test_a_failure_counts_unless_it_is_being_retried_or_is_forgotten(dev, subject, pod, once):
    one = pod("one")
    assert once(one, "night:1", "false").wait() == 1
    assert runs(dev, subject, "--check").returncode == OVERDUE
    once(one, "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    assert runs(dev, subject, "--check").returncode == 0
    assert runs(dev, subject, "forget", "night:1").returncode == 0
    assert attempts(dev, subject) == []


def test_an_attempt_without_a_result_can_be_forgotten(dev, subject, pod, once):
    once(pod("one"), "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    assert runs(dev, subject, "forget", "night:2").returncode == USAGE
    assert runs(dev, subject, "forget", "night:1").returncode == 0
    assert attempts(dev, subject) == []


def test_a_client_that_gave_up_is_listed(dev, subject, pod, once):
    once(pod("one"), "night:1", "sleep", "600")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    route = "/v1/once?key=bill&" if subject == "key" else "/v1/term?"
    assert http_socket.ask(pod("two").control_socket, "POST", f"{route}run=night:2").status == 409
    await_attempts(dev, subject, ("night:2", "gave up", "two"), ("night:1", "running", "one"))


@pytest.mark.parametrize("subject", ["key"])
def test_a_wait_is_not_listed_while_a_pod_has_a_ticket_to_record(dev, subject, pod, once, tmp_path):
    end = tmp_path / "end"
    owner = once(pod("one"), "night:1", "sh", "-c", f"until [ -e {end} ]; do sleep 0.05; done")
    await_attempts(dev, subject, ("night:1", "running", "one"))
    two = pod("two")
    match = {"verb": "update", "name": lease_of("bill")}
    dev.request("POST", "/faults", {"match": match, "action": "fail", "status": 409})
    end.touch()
    leases = LEASES.format("default")
    eventually(lambda: "shop.wait.runs-" in json.dumps(dev.request("GET", leases).json()))
    assert once(two, "night:2", "true", flags=["--timeout=1s"]).wait() == TIMED_OUT
    eventually(lambda: "waits to record a run" in two.stderr)
    dev.heal()
    assert owner.wait() == 0
    await_attempts(dev, subject, ("night:2", "gave up", "two"))


def test_a_short_lived_pod_records_a_pause_before_it_exits(dev, pod):
    one = pod("one")
    annotate(dev, "moving the database")
    eventually(lambda: dev.lease("job")["spec"]["holderIdentity"] == "")
    direct = ["--direct", f"--kubeconfig={dev.kubeconfig}", "--lease=job", "--timeout=2s"]
    assert run("exec", *direct, "--once", "--run-id=night:2", "--", "true").returncode == TIMED_OUT
    (attempt,) = attempts(dev, "lease")
    assert attempt["outcome"] == "gave up" and "moving the database" in attempt["cause"]
    local = ["runs", f"--status-socket={one.status_socket}"]
    eventually(lambda: "moving the database" in run(*local).stdout)


def test_a_crowd_that_gives_up_costs_the_holder_nothing(dev, pod, gated):
    one = pod("one", times=("--preset", "default"))
    generation = one.generation()
    work = gated(one, "sleep", "600")
    dev.fault("slowAdmission", "update", delayMs=200)
    crowd = [pod(f"pod{n}") for n in range(4)]
    renewals, number = one.status()["renewals"], 0
    while one.status()["renewals"] < renewals + 2:
        number += 1
        http_socket.ask(crowd[number % 4].control_socket, "POST", f"/v1/term?run=night:{number}")
        assert one.generation() == generation
        time.sleep(0.02)
    eventually(lambda: len(attempts(dev, "lease")) == 8)
    assert one.generation() == generation and work.process.running


def test_a_held_lease_is_left_alone_where_writes_are_slow(dev, pod):
    pod("one", times=("--preset", "default"))
    two = pod("two")
    dev.fault("slowAdmission", "update", delayMs=1000)
    http_socket.ask(two.control_socket, "POST", "/v1/term?run=night:2")
    eventually(lambda: "Could not report runs" in two.stderr, 60)
    assert ATTEMPTS not in dev.lease("job")["metadata"]["annotations"]


def test_an_exit_that_leaves_an_attempt_unwritten_is_logged(dev, pod):
    pod("one")
    two = pod("two")
    dev.fault("slowAdmission", "update", delayMs=8000)
    http_socket.ask(two.control_socket, "POST", "/v1/term?run=night:2")
    two.terminate()
    two.wait()
    assert "Could not report runs" in two.stderr and "before the exit" in two.stderr


def test_a_lease_that_no_job_created_is_explained(dev):
    listed = runs(dev, "lease")
    assert listed.returncode == USAGE
    assert "no pod has created it" in listed.stderr and "`tenure list`" in listed.stderr


def test_a_run_below_an_earlier_releases_record_gives_that_as_its_cause(dev, pod):
    one = pod("one")
    one.terminate()
    assert one.wait() == 0
    record = {"tenure.dev/last-run-id": "night:7"}
    dev.patch("job", {"metadata": {"annotations": record}})
    direct = ["--direct", f"--kubeconfig={dev.kubeconfig}", "--lease=job"]
    assert run("exec", *direct, "--once", "--run-id=night:6", "--", "true").returncode == USAGE
    (attempt,) = attempts(dev, "lease")
    assert "an earlier release" in attempt["cause"]


def test_an_edited_annotation_stops_no_run(dev, pod, gated):
    one = pod("one")
    dev.patch("job", {"metadata": {"annotations": {ATTEMPTS: "\x1b[2J\n" * 9000}}})
    assert gated(one, "true", flags=["--once", "--run-id=night:1"]).wait() == 0
    assert attempts(dev, "lease") == []


def test_only_a_recent_success_meets_the_expectation(dev, subject, pod, once):
    assert runs(dev, subject, "--expect-within=25h").returncode == OVERDUE  # without a Lease
    one = pod("one")
    assert once(one, "night:1", "false").wait() == 1
    eventually(lambda: "failed with 1" in runs(dev, subject).stdout)
    late = runs(dev, subject, "--expect-within=25h")
    assert late.returncode == OVERDUE and "no success is recorded" in late.stderr
    assert once(one, "night:2", "true").wait() == 0
    for night in range(3, 21):  # more than a lease lists
        assert once(one, f"night:{night}", "false").wait() == 1
    one.terminate()
    assert one.wait() == 0
    assert runs(dev, subject, "--expect-within=25h").returncode == 0
    late = runs(dev, subject, "--expect-within=1ms", "-o", "json")
    assert late.returncode == OVERDUE and "the last was night:2" in late.stderr
    assert json.loads(late.stdout)["runs"][0]["id"] == "night:20"


def test_a_success_from_the_future_hides_no_missed_run(dev, pod):
    pod("one")
    record = {"tenure.dev/runs": "night:1 2099-01-01T00:00:00.000000Z one 0"}
    dev.patch("job", {"metadata": {"annotations": record}})
    late = runs(dev, "lease", "--expect-within=25h")
    assert late.returncode == OVERDUE and "check the clocks" in late.stderr


@pytest.mark.parametrize(
    ("words", "remedy"),
    [
        (["--lease=job", "--expect-within=25"], "--expect-within"),
        (["--lease=job", "--expect-within=0"], "such as 25h"),
        (["--lease=job", "--expect-within=1h", "forget", "x"], "found both"),
        (["--group=shop", "--expect-within=1h"], "--lock"),
    ],
)
def test_a_wrong_expectation_is_a_usage_error(dev, words, remedy):
    done = run("runs", f"--kubeconfig={dev.kubeconfig}", *words)
    assert done.returncode == USAGE and remedy in done.stderr
