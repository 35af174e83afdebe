"""A schedule whose work is missing fails `tenure runs --check` soon, and says why."""

# ruff: noqa: F811

import json
import time

import pytest
from group_members import member  # noqa: F401
from test_runs_of_jobs import DAY, RUNNING, seconds, shown, store, stored
from tests.harness import http_socket
from tests.harness.job_pods import runs
from tests.harness.job_records import stamp
from tests.harness.process import run
from tests.harness.waiting import eventually

pytestmark = pytest.mark.quick

DEFAULT = {"unattendedAfterMs": 900_000}
JOB = ["--lock=bill", "--schedule=@yearly"]
NOT_FOUND = 127


def listed(dev):
    jobs = json.loads(runs(dev.kubeconfig, "-A", "--output=json").stdout)["jobs"]
    return jobs[0] if jobs else {"state": "no job"}


def history(dev):
    return runs(dev.kubeconfig, "--group=shop", "--lock=bill").stdout


def await_state(dev, state):
    eventually(lambda: listed(dev)["state"] == state, what=lambda: listed(dev))
    return listed(dev)


def test_a_function_past_its_limit_fails_although_it_has_retries_left(dev, member):
    socket = member("a").control_socket
    job = "key=bill&schedule=@every%201s&maxRuntime=1s&retries=3&bind=true"
    with http_socket.Connection(socket) as caller:
        assert caller.ask("POST", f"/v1/schedule?{job}").status == 200
        assert "still runs past its maximum runtime" in await_state(dev, "failing")["cause"]
        assert "running, failing" in history(dev) and "past its maximum runtime" in history(dev)
        runs(dev.kubeconfig, "-A", "--check", code=1)


@pytest.mark.parametrize(
    ("minutes", "fields", "state"),
    [(14, DEFAULT, "due"), (16, DEFAULT, "overdue"), (16, {**DEFAULT, "paused": True}, "paused"),
     (59, {}, "due"), (61, {}, "overdue")],
)  # fmt: skip
def test_a_firing_without_a_pod_is_overdue_after_its_stored_time(dev, minutes, fields, state):
    store(dev, owed_in=-60 * minutes, **fields)
    job = listed(dev)
    assert job["state"] == state
    assert ("forget" in job["removeCommand"]) == (state == "overdue")
    assert state == "paused" or job["cause"].endswith("no pod runs it")


@pytest.mark.parametrize("holder", ["", RUNNING["holder"]], ids=["stopped", "died"])
def test_a_firing_whose_pods_have_gone_in_mid_run_is_overdue_too(dev, holder):
    times = dict.fromkeys(("scheduled", "started", "retryAt"), stamp(time.time() - 960))
    firing = {**RUNNING, **times, "holder": holder}
    store(dev, owed_in=-960, next=stamp(time.time() + DAY), current=firing, **DEFAULT)
    assert listed(dev)["state"] == "overdue"


def test_a_firing_that_waits_for_a_live_holder_of_its_key_keeps_the_hour(dev, member):
    store(dev, owed_in=-960, **DEFAULT)
    with http_socket.Connection(member("a").control_socket) as caller:
        assert caller.ask("POST", "/v1/lock?key=bill&bind=true").status == 200
        assert listed(dev)["state"] == "due"
    await_state(dev, "overdue")


@pytest.mark.parametrize(
    ("flags", "minutes"),
    [((), 15), (("--start-deadline=40m",), 40), (("--overdue-after=2h",), 120)],
)
def test_a_declaration_stores_its_time_before_the_next_firing(dev, member, gated, flags, minutes):
    store(dev, schedule="@yearly", since=stamp(time.time()))
    firing = seconds(stored(dev)["next"])
    gated(member("a"), "true", flags=[*JOB, *flags])
    eventually(lambda: shown(dev)["overdueAt"] == stamp(firing + 60 * minutes))


@pytest.mark.parametrize("injected", [{}, {"TENURE_REQUIRE_EXECUTABLE": "true"}])
def test_a_new_job_without_its_command_fails_until_it_is_repaired(dev, member, gated, injected):
    pod = member("a")
    assert gated(pod, "/no/bill", flags=JOB, environment=injected).wait() == NOT_FOUND
    job = await_state(dev, "failing")
    assert "cannot run /no/bill" in job["cause"] and "forget" in job["removeCommand"]
    assert "failing" in history(dev) and "cannot run /no/bill" in history(dev)
    runs(dev.kubeconfig, "-A", "--check", code=1)
    gated(pod, "true", flags=JOB)
    await_state(dev, "new")


def test_direct_stores_a_missing_command_before_it_exits(dev, tmp_path):
    flags = "--direct", f"--kubeconfig={dev.kubeconfig}", "--group=shop", *JOB
    done = run("exec", *flags, "--", "/no/bill", environment={"TMPDIR": str(tmp_path)})
    assert done.returncode == NOT_FOUND, done.stderr
    assert listed(dev)["state"] == "failing"


def test_a_missing_command_does_not_wait_for_a_missing_sidecar(tmp_path):
    done = run("exec", f"--control-socket={tmp_path}/none", *JOB, "--", "/no/bill", seconds=5)
    assert done.returncode == NOT_FOUND and "cannot run /no/bill" in done.stderr
