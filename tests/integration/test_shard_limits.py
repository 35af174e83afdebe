"""--max-shards and --move-timeout, and how a shard that does not move is shown."""

# ruff: noqa: F811

import json

import pytest
from group_members import member  # noqa: F401
from test_exec_shards import WORKER, log, worker  # noqa: F401
from tests.harness.process import run
from tests.harness.waiting import eventually

HANGS = WORKER.replace("exit $CODE", "exec sleep 600")


def locks(dev, *flags):
    return run("locks", "--kubeconfig", dev.kubeconfig, *flags)


@pytest.fixture
def hung_move(member, gated, worker, log):
    """Pod a has two shards whose work hangs at SIGTERM, and pod b joins."""

    def start(*flags):
        first = member("a", "--rebalance-delay=100ms", *flags)
        variables = {"LOG": str(log.path), "POD": "a"}
        gated(first, "sh", "-c", HANGS, flags=["--shards", "2"], environment=variables)
        log.wait_for(a=2)
        worker(member("b"), 2)
        return first

    return start


def test_shards_beyond_the_limit_stay_free_until_a_pod_has_room(dev, member, worker, log):
    worker(member("a", "--max-shards=1"), 4)
    log.wait_for(a=1)
    assert "free shards: 3 of 4; every worker has reached --max-shards" in locks(dev).stderr
    worker(member("b"), 4)
    log.wait_for(a=1, b=3)


@pytest.mark.thorough
def test_a_move_timeout_ends_a_hung_command(hung_move, log):
    first = hung_move("--move-timeout=1s")
    log.wait_for(a=1, b=1)
    assert "did not drain within --move-timeout" in first.stderr


@pytest.mark.thorough
def test_a_hung_command_keeps_its_shard_and_is_shown_after_a_minute(dev, hung_move, log):
    first = hung_move()
    eventually(lambda: "held, stalled" in locks(dev).stdout, 150, pause=3)
    assert "stalled shards: 1 of 2" in locks(dev).stderr
    (shop,) = json.loads(locks(dev, "-o", "json").stdout)["groups"]
    assert sum(shard["stalled"] for shard in shop["shards"]) == shop["shardsStalled"] == 1
    assert 'tenure_shards_stalled{group="shop"} 1' in first.probe("/metrics").text
    assert log.running("a") == [0, 1]
