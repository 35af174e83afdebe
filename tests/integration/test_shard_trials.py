"""Trials of shard workers with the real sidecar, `tenure exec` and `tenure probe`."""

import signal
import time

import pytest
from tests.harness.process import run
from tests.harness.waiting import eventually
from trial_pods import CRASHES, NEVER, SERVES

SHARDS = ["--shards=2"]
# So that only a trial moves a shard between running pods.
NO_BALANCE = ["--rebalance-delay=1h"]
LINGERS = (
    "trap 'echo stop $POD >> $LOG' TERM; echo start $POD >> $LOG; while :; do sleep 1 & wait; done"
)
CHECK = {"check": ["exec=/bin/true"]}


def delete(one):
    one.wrapper.signal(signal.SIGTERM)


def running(log, name):
    return log().count(f"start {name}") - log().count(f"stop {name}")


def test_a_healthy_rollout_needs_one_proof_and_no_rebalance_delay(pod, log):
    old = [pod(f"a{i}", flags=["--shards=6"], own_flags=NO_BALANCE) for i in range(3)]
    for one in old:
        one.wait_until_ready()
    first = pod("b0", flags=["--shards=6"], own_flags=NO_BALANCE)
    first.wait_until_ready()
    assert not first.results[0] and log().count("start b0") == 1
    for name in "b1", "b2":
        pod(name, flags=["--shards=6"], own_flags=NO_BALANCE).wait_until_ready()
        assert f"start {name}" not in log()
    for one in old:
        delete(one)
    eventually(lambda: [running(log, f"b{i}") for i in range(3)] == [2, 2, 2], 30, log)


def test_a_command_that_lingers_is_killed_for_a_new_revision(pod, log):
    old = pod("a1", LINGERS, flags=SHARDS, own_flags=["--drain-timeout=2s"])
    old.wait_until_ready()
    new = pod("b1", LINGERS, flags=SHARDS)
    eventually(lambda: "stop a1" in log(), 30, log)
    stopped = time.monotonic()
    eventually(lambda: "start b1" in log(), 30, log)
    assert time.monotonic() - stopped < 2 + 10
    assert "did not drain within --drain-timeout" in old.sidecar.stderr
    new.wait_until_ready()


def test_a_scale_up_is_ready_at_once_and_kills_no_task(pod, log):
    old = pod("a1", LINGERS, flags=SHARDS, own_flags=["--drain-timeout=100ms"])
    old.wait_until_ready()
    new = pod("a2", LINGERS, flags=SHARDS)
    new.wait_until_ready()
    eventually(lambda: "stop a1" in log(), 30, log)
    assert new.wait_for_probes()
    assert "did not drain" not in old.sidecar.stderr and "start a2" not in log()


@pytest.mark.parametrize("shards", [1, 2])
def test_a_crashing_release_stalls_although_no_shard_is_its_share(pod, log, shards):
    flags = [f"--shards={shards}"]
    old = [pod(name, flags=flags) for name in ("a1", "a2")]
    for one in old:
        one.wait_until_ready()
    bad = pod("b1", CRASHES, flags=flags)
    eventually(lambda: "the next try has a fresh container" in bad.wrapper.stderr, 60, log)
    eventually(lambda: not bad.wrapper.process.running)
    eventually(lambda: running(log, "a1") + running(log, "a2") == shards, 30, log)
    tries = log().count("start b1")
    bad.start_container()
    for _ in range(3):
        bad.wait_for_probes()
    assert not any(bad.results) and log().count("start b1") == tries
    assert all(one.wait_for_probes() for one in old)


def test_a_change_of_count_finishes_with_a_readiness_probe(pod, log):
    old = pod("a1", flags=SHARDS, **CHECK)
    old.wait_until_ready()
    new = pod("b1", flags=["--shards=3"], **CHECK)
    new.wait_until_ready()
    assert "start b1" not in log()
    delete(old)
    eventually(lambda: running(log, "b1") == 3, 30, log)
    new.wait_for_probes()
    new.wait_until_ready()


def test_a_worker_that_is_never_ready_gives_its_shard_back(pod, log, dev):
    pod("a1", flags=SHARDS).wait_until_ready()
    new = pod("b1", flags=SHARDS, check=NEVER, own_flags=["--trial-timeout=7s"], start_seconds=1)
    eventually(lambda: log()[2:] == ["stop a1", "start b1", "stop b1", "start a1"], 30, log)
    new.wait_for_probes()
    assert not any(new.results)
    assert new.wrapper.stderr.count("has been unready for 7 s") == 1
    listed = run("locks", "--kubeconfig", str(dev.kubeconfig))
    assert "failing shards: 1" in listed.stdout + listed.stderr


def test_a_first_installation_keeps_its_shards_beyond_the_timeout(pod, log):
    slow = {"check": NEVER, "own_flags": ["--trial-timeout=1s"], "start_seconds": 1}
    pods = [pod(name, SERVES, flags=SHARDS, **slow) for name in ("a1", "a2")]
    eventually(lambda: all("has been unready" in one.wrapper.stderr for one in pods), 30, log)
    before = log()
    assert not any(one.wait_for_probes() for one in pods)
    assert log() == before


def test_a_worker_that_crashes_after_its_proof_turns_unready(pod, tmp_path):
    worker = pod("a1", "until [ -e $LOG.end ]; do sleep 0.1; done; exit 1", flags=SHARDS)
    worker.wait_until_ready()
    (tmp_path / "log.end").touch()
    eventually(lambda: worker.wrapper.stderr.count("restarting it") >= 4)
    assert not worker.wait_for_probes()


def test_a_worker_whose_command_exits_with_0_becomes_ready(pod):
    pod("a1", "true", flags=SHARDS).wait_until_ready()
