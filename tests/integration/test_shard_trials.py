"""Trials of shard workers with the real sidecar, `tenure exec` and `tenure probe`."""

import signal

import pytest
from tests.harness.process import run
from tests.harness.waiting import eventually
from trial_pods import CRASHES, NEVER

SHARDS = ["--shards=2"]


def test_a_worker_is_ready_once_a_shard_stays_healthy_or_if_none_is_due(pod, log):
    pod("a1", flags=SHARDS).wait_until_ready()
    bad = pod("b1", CRASHES, flags=SHARDS)
    eventually(lambda: log().count("start b1") >= 3, 60, log)
    assert not any(bad.results)
    bad.wrapper.signal(signal.SIGTERM)
    pod("c1", flags=SHARDS, check=["exec=/bin/true"]).wait_until_ready()
    assert "start c1" in log()
    for name, count in ("c2", 2), ("d1", 3):
        pod(name, flags=[f"--shards={count}"]).wait_until_ready()
    assert "start d1" not in log()


@pytest.mark.parametrize("limit", [{"start_seconds": 7}, {"own_flags": ["--trial-timeout=7s"]}])
def test_a_worker_that_is_never_ready_gives_its_shards_back(pod, log, dev, limit):
    pod("a1", flags=SHARDS).wait_until_ready()
    new = pod("b1", flags=SHARDS, check=NEVER, **limit)
    eventually(lambda: log()[2:] == ["stop a1", "start b1", "stop b1", "start a1"], 30, log)
    new.wait_for_probes()
    assert not any(new.results)
    assert new.wrapper.stderr.count("has been unready for 7 s") == 1
    listed = run("locks", "--kubeconfig", str(dev.kubeconfig))
    assert "failing shards: 1" in listed.stdout + listed.stderr


def test_a_worker_that_crashes_after_its_proof_turns_unready(pod, tmp_path):
    worker = pod("a1", "until [ -e $LOG.end ]; do sleep 0.1; done; exit 1", flags=SHARDS)
    worker.wait_until_ready()
    (tmp_path / "log.end").touch()
    eventually(lambda: worker.wrapper.stderr.count("restarting it") >= 4)
    assert not worker.wait_for_probes()


def test_a_worker_whose_command_exits_with_0_becomes_ready(pod):
    pod("a1", "true", flags=SHARDS).wait_until_ready()
