"""Runs of `tenure exec` that are skipped, and those that need no lease."""

import signal

import pytest
from tests.harness.lease_times import short_lease, steady
from tests.harness.process import run

pytestmark = steady

USAGE = 64


def test_a_run_is_skipped_while_another_command_runs(holder, sidecar, gated):
    gated(holder, "sleep", "600")
    two = sidecar("two")
    two.wait_for("standby")
    skipped = gated(two, "echo", "ran", flags=["--skip-if-held"])
    assert skipped.wait() == 0
    assert skipped.stdout == ""
    assert "nothing was run: lease job is held by one, generation" in (
        skipped.stderr
    )


@short_lease
def test_a_run_is_not_skipped_for_a_holder_that_died(holder, sidecar, gated):
    two = sidecar("two")
    two.wait_for("standby")
    holder.signal(signal.SIGKILL)
    ran = gated(two, "echo", "ran", flags=["--skip-if-held"])
    assert (ran.wait(), ran.stdout) == (0, "ran\n")


@short_lease
def test_a_dead_holder_that_only_polls_knew_of_is_no_reason(holder, sidecar, gated):
    two = sidecar("two", "--no-watch")
    two.wait_for("standby")
    holder.signal(signal.SIGKILL)
    ran = gated(two, "echo", "ran", flags=["--skip-if-held"])
    assert (ran.wait(), ran.stdout) == (0, "ran\n")


@pytest.mark.parametrize("flags", [["--skip-if-held"], ["--timeout", "0"]])
def test_its_own_run_is_not_taken_for_anothers(holder, gated, flags):
    ran = gated(holder, "echo", "ran", flags=["--once", "--run-id", "b-20", *flags])
    assert (ran.wait(), ran.stdout) == (0, "ran\n")


def test_a_run_that_was_just_forgotten_is_not_skipped(holder, gated, dev):
    desk = ["--kubeconfig", str(dev.kubeconfig), "--lease", "job"]
    for _ in range(3):
        ran = gated(holder, "echo", "ran", flags=["--once", "--run-id", "b-20"])
        assert (ran.wait(), ran.stdout) == (0, "ran\n")
        assert run("runs", *desk, "forget", "b-20").returncode == 0


@pytest.mark.parametrize("way", [["--direct", "--lease", "a", "--lease", "b"], []])
def test_where_it_is_disabled_the_command_just_runs(way):
    off = {"TENURE_DISABLED": "1"}
    command = ("sh", "-c", "echo ran $TENURE_GENERATION; exit 3")
    done = run("exec", *way, "--", *command, environment=off)
    assert (done.returncode, done.stdout) == (3, "ran\n")
    assert done.stderr.startswith("tenure: TENURE_DISABLED is set: running without a lease")
    missing = run("exec", *way, "--", "/no/such", environment=off)
    assert missing.returncode == 127 and "cannot run /no/such" in missing.stderr
    wrong = run("exec", *way, "--", "true", environment={"TENURE_DISABLED": "yes"})
    assert wrong.returncode == USAGE and "expected 1 or 0" in wrong.stderr


def test_an_empty_last_folder_of_path_is_this_one(tmp_path, monkeypatch):
    """As for execvp(3)."""
    script = tmp_path / "job"
    script.write_text("#!/bin/sh\nexit 7\n")
    script.chmod(0o755)
    monkeypatch.chdir(tmp_path)
    for path in ("/usr/bin:", ":/usr/bin", ""):
        here = {"TENURE_DISABLED": "1", "PATH": path}
        assert run("exec", "--", "job", environment=here).returncode == 7
