"""What means the same in every verb, and what one verb shows of another."""

import re
import signal

import pytest
from tests.harness.lease_times import short_lease, steady
from tests.harness.process import run
from tests.harness.waiting import eventually

pytestmark = steady

USAGE, NOT_IN_TIME = 64, 75


@pytest.mark.parametrize(
    "verb", ["run", "status", "generation", "release", "runs", "hand-over", "exec"]
)
def test_a_wrong_value_of_a_flag_is_wrong_usage(verb):
    done = run(verb, "--lease", "BAD_", *(["--", "true"] if verb == "exec" else []))
    assert done.returncode == USAGE and "BAD_" in done.stderr


def test_a_timeout_of_0_does_not_wait(holder):
    words = ["wait", "--status-socket", holder.status_socket, "--timeout", "0", "--for"]
    assert run(*words, "held").returncode == 0
    assert run(*words, "standby").returncode == NOT_IN_TIME


def test_an_empty_run_id_is_not_replaced_by_the_jobs_name():
    done = run("exec", "--once", "--run-id", "", "--", "true", environment={"JOB_NAME": "a"})
    assert done.returncode == USAGE and "empty" in done.stderr


def test_without_a_lease_flags_are_checked_and_the_run_id_is_passed_on():
    off = {"TENURE_DISABLED": "1"}
    command = ["--", "printenv", "TENURE_RUN_ID"]
    assert run("exec", "--run-id", "b-20", *command, environment=off).stdout == "b-20\n"
    assert run("exec", "--timeout", "banana", *command, environment=off).returncode == USAGE


def test_a_run_that_was_stopped_is_listed(holder, gated, dev, tmp_path):
    script = "echo on; exec sleep 60"
    job = gated(holder, "sh", "-c", script, flags=["--once", "--run-id", "b-20"])
    eventually(lambda: job.stdout)
    job.signal(signal.SIGTERM)
    desk = {"environment": {"KUBECONFIG": str(dev.kubeconfig)}, "folder": tmp_path}
    eventually(lambda: "failed with 143" in run("runs", "--lease", "job", **desk).stdout)


def test_a_waiting_command_says_since_when_the_holder_holds(holder, sidecar, gated, dev):
    working = gated(holder, "sh", "-c", "echo on; exec sleep 60")
    eventually(lambda: working.stdout)
    two = sidecar("two")
    two.wait_for("standby")
    waiting = gated(two, "true", flags=["--timeout", "50s"])
    eventually(lambda: waiting.stderr)
    since = dev.lease("job")["spec"]["acquireTime"].split(".")[0]
    assert re.search(rf"held by one, .* since {since}Z; .*; giving up in \d+ s", waiting.stderr)


@short_lease
def test_a_pause_is_complete_also_if_the_holder_has_died(holder, dev):
    holder.kill()
    dev.patch("job", {"metadata": {"annotations": {"tenure.dev/paused": "moving"}}})
    desk = ["--kubeconfig", str(dev.kubeconfig)]
    eventually(lambda: "paused, and not renewed for" in run("list", *desk).stdout)
