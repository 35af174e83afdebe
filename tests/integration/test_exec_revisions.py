"""Trials of leaders with the real sidecar, `tenure exec` and `tenure probe`."""

import signal

import pytest
from tests.harness.process import run
from tests.harness.waiting import boot_now, eventually
from trial_pods import CRASHES, NEVER, SERVES, while_exists

HANDOVER = ["start a1", "stop a1", "start b1"]
DIES_LATE = "echo start $POD >> $LOG; until [ -e $LOG.$POD ]; do sleep 0.1; done; exit 1"


def seconds_until(condition, what):
    began = boot_now()
    eventually(condition, 30, what)
    return boot_now() - began


@pytest.mark.quick
def test_a_crashing_revision_is_never_ready_and_the_old_command_returns(pod, log):
    old = pod("a1")
    old.wait_until_ready()
    assert old.state() == "proven"
    new = pod("b1", CRASHES)
    eventually(lambda: log() == [*HANDOVER, "start a1"], what=log)
    assert new.wrapper.wait() == 1
    new.start_container()
    new.wait_for_probes()
    assert not any(new.results)
    assert "Revision b has failed its trial" in new.sidecar.stderr
    assert "revision b has requested the lease" in old.wrapper.stderr
    assert "is not a setting" not in old.wrapper.stderr
    old.wait_until_ready()


def test_a_good_revision_is_ready_at_its_first_check_and_its_standbys_after_the_proof(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", check=["exec=/bin/true", "delay=600", "timeout=60"])
    new.wait_until_ready()
    standby = pod("b2")
    standby.wait_until_ready()
    assert standby.state() == "proven"
    assert log() == HANDOVER


@pytest.mark.parametrize("liveness_delay", [0, 4])
def test_a_revision_that_is_never_ready_is_stopped_after_the_timeout(pod, log, liveness_delay):
    pod("a1").wait_until_ready()
    new = pod("b1", check=NEVER, own_flags=["--trial-timeout=2s"], start_seconds=liveness_delay)
    eventually(lambda: log() == HANDOVER, what=log)
    assert seconds_until(lambda: "stop b1" in log(), log) > liveness_delay + 1
    eventually(lambda: log() == [*HANDOVER, "stop b1", "start a1"], what=log)
    new.wait_for_probes()
    assert (new.state(), any(new.results)) == ("failed", False)


def test_a_startup_probe_that_never_passes_ends_the_term_and_the_container(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", startup=[*NEVER, "period=1", "failures=2"])
    eventually(lambda: log() == [*HANDOVER, "stop b1", "start a1"], what=log)
    new.wrapper.wait()
    assert "its startup probe has not passed in 2 s" in new.wrapper.stderr
    assert new.state() == "failed"


def test_a_startup_probe_that_has_passed_limits_no_warm_up(pod, log, tmp_path):
    pod("a1").wait_until_ready()
    startup = ["exec=/bin/true", "period=1", "failures=2"]
    script = f"(sleep 5; touch {tmp_path}/warm) & {SERVES}"
    pod("b1", script, while_exists(tmp_path / "warm"), startup=startup).wait_until("proven")
    assert log() == HANDOVER


def test_exec_checks_a_starting_command_without_the_kubelet(pod, tmp_path):
    one = pod("a1", f"sleep 1; touch {tmp_path}/up; {SERVES}", while_exists(tmp_path / "up"))
    one.stop()
    one.wait_until("proven")


def test_a_proven_pod_stays_ready_until_its_check_has_passed_once(pod, log, tmp_path):
    first = pod("a1").wait_until("proven")
    second = pod("a2", check=while_exists(tmp_path / "up"))
    second.wait_until_ready()
    probes = len(second.results)
    first.wrapper.stop()
    eventually(lambda: "start a2" in log(), what=log)
    second.wait_for_probes()
    (tmp_path / "up").touch()
    second.wait_for_probes()
    assert all(second.results[probes:])
    (tmp_path / "up").unlink()
    assert not second.wait_for_probes()


def test_a_pod_whose_container_does_not_run_leaves_the_lease_to_a_failed_revision(pod, log):
    old = pod("a1")
    old.wait_until_ready()
    idle = pod("a2")
    idle.wrapper.stop()
    new = pod("b1", f"[ -e $LOG.again ] || {{ touch $LOG.again; sleep 2; exit 1; }}; {SERVES}")
    eventually(lambda: "stop a1" in log(), what=log)
    old.wrapper.stop()
    assert new.wrapper.wait() == 1
    new.start_container()
    assert seconds_until(lambda: "start b1" in log(), log) < 10
    new.wait_until_ready()


@pytest.mark.thorough
def test_a_release_that_has_crashed_once_finishes_unaided(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", f"[ -e $LOG.again ] || {{ touch $LOG.again; exit 1; }}; {SERVES}")
    assert new.wrapper.wait() == 1
    eventually(lambda: log().count("start a1") == 2, what=log)
    new.start_container()
    new.wait_until("proven").wait_until_ready()
    assert log() == ["start a1", "stop a1", *HANDOVER]


def test_a_copy_of_a_workload_leaves_its_daemon_alone_and_says_why(pod, log, dev):
    pod("app-a-x1", revision="a").wait_until_ready()
    copy = pod("copy-c-x1", revision="c").wait_until("failed")
    listed = lambda: run("list", f"--kubeconfig={dev.kubeconfig}")  # noqa: E731
    eventually(lambda: "revision c has failed in pod copy-c-x1" in listed().stdout)
    assert "--trial-timeout=0" in listed().stderr
    assert "belongs to the workload app" in copy.sidecar.stderr
    assert (log(), copy.wait_for_probes()) == (["start app-a-x1"], False)


def test_a_release_that_dies_after_its_proof_turns_unready_and_old_pods_stay_ready(
    pod, log, tmp_path
):
    old = pod("a1")
    old.wait_until_ready()
    new = pod("b1", DIES_LATE)
    new.wait_until_ready()
    (tmp_path / "log.b1").touch()
    eventually(lambda: log() == [*HANDOVER, "start a1"], what=log)
    new.start_container()
    new.wait_until("failed")
    assert (new.wait_for_probes(), old.wait_for_probes()) == (False, True)


def test_a_release_without_a_check_is_not_ready_before_it_crashes_in_its_trial(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", "echo start $POD >> $LOG; sleep 3; exit 1")
    eventually(lambda: log() == [*HANDOVER, "start a1"], what=log)
    assert not any(new.results)


def test_a_rollback_from_a_proven_release_takes_over_at_once(pod, log):
    old = pod("a1")
    old.wait_until_ready()
    pod("b1").wait_until_ready()
    old.wrapper.stop()
    back = pod("a2")
    assert seconds_until(lambda: "start a2" in log(), log) < 10
    back.wait_until_ready()


def test_an_unready_proven_leader_gives_way_only_to_a_fix(pod, log, tmp_path):
    ready = tmp_path / "ready"
    ready.touch()
    flags = ["--trial-timeout=1s"]
    first = pod("a1", check=while_exists(ready), own_flags=flags).wait_until("proven")
    pod("a2", own_flags=flags).wait_until_ready()
    ready.unlink()
    for _ in range(5):
        assert not first.wait_for_probes()
    pod("b1").wait_until_ready()
    assert log() == HANDOVER


def test_a_loop_that_exits_with_0_at_once_proves_its_revision(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", "echo start $POD >> $LOG")
    assert new.wrapper.wait() == 0
    eventually(lambda: log() == [*HANDOVER, "start a1"], what=log)
    new.start_container()
    new.wait_until_ready()
    assert (new.state(), log()[4:]) == ("proven", [])


def test_a_command_that_exits_with_0_before_its_check_passes_has_failed(pod):
    pod("a1").wait_until_ready()
    pod("b1", "true", check=NEVER).wait_until("failed")


@pytest.mark.parametrize(("failures", "verdict"), [(1, "proven"), (2, "failed")])
def test_a_stop_is_a_crash_only_after_the_liveness_probe_has_failed(pod, log, failures, verdict):
    pod("a1").wait_until_ready()
    new = pod("b1", "trap 'exit 1' TERM; sleep 600 & wait" if failures == 1 else SERVES)
    new.wait_until_ready()
    for _ in range(failures):
        assert not new.probe("liveness", [*NEVER, "failures=2"])
    new.wrapper.signal(signal.SIGTERM)
    new.wrapper.wait()
    eventually(lambda: log().count("start a1") == 2, 40, log)
    new.wait_until(verdict)


def test_one_replica_is_ready_exactly_while_its_command_runs(pod, log):
    old = pod("a1", unready_standby="true").wait_until("proven")
    new = pod("b1", unready_standby="true")
    new.wait_until_ready()
    assert (new.state(), old.wait_for_probes()) == ("trial", False)


def test_a_command_that_cannot_be_run_displaces_nobody(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", program="/nothere")
    renewals = pod("a2").sidecar.status
    eventually(lambda: renewals().get("holderSilentMs") is not None)
    for _ in range(5):  # at least 4 s, which is several rebalance delays
        new.wait_for_probes()
    assert (log(), new.state(), any(new.results)) == (["start a1"], "untried", False)


@pytest.mark.parametrize("flag", ["--skip-if-held", "--timeout=0s"])
def test_an_exec_that_does_not_wait_displaces_nobody(pod, log, flag):
    old = pod("a1")
    old.wait_until_ready()
    pod("b1", flags=[flag]).wrapper.wait()
    for _ in range(3):
        old.wait_for_probes()
    assert log() == ["start a1"]


@pytest.mark.parametrize(
    "flags", [["--lock=job", "--schedule=0 0 1 1 *"], ["--lock=one", "--lock=two"]]
)
def test_schedules_and_locks_are_ready_as_without_trials(pod, flags):
    for name in "a1", "b1":
        one = pod(name, flags=flags)
        one.wait_until_ready()
        assert "trial" not in one.wrapper.stderr


@pytest.mark.parametrize("flags", [[], ["--shards=2"]])
@pytest.mark.parametrize("off", [{"revision": ""}, {"own_flags": ["--trial-timeout=0"]}])
def test_without_trials_in_the_sidecar_a_pod_is_ready_at_once(pod, flags, off):
    first = pod("a1", flags=flags, **off)
    assert seconds_until(lambda: any(first.results), lambda: first.wrapper.stderr) < 4


@pytest.mark.parametrize(
    ("flags", "revision", "cause"),
    [
        (["--lease=a", "--slots=2"], "a", "--slots or several leases"),
        (["--lease=a,b"], "a", "--slots or several leases"),
        (["--lease=a"], "", "Deployment, StatefulSet or DaemonSet"),
    ],
)
def test_the_sidecar_refuses_a_trial_that_cannot_work(flags, revision, cause):
    variables = {"CONTROLLER_REVISION_HASH": revision}
    done = run("run", "--trial-timeout=1m", *flags, environment=variables)
    assert done.returncode == 78 and cause in done.stderr, done.stderr
