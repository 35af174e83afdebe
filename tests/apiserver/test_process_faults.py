"""Processes that die, freeze and come back."""

import pathlib
import subprocess
import sys

import pytest
from scene import Scene, first_after
from tests.harness.oracle import SECOND
from tests.harness.waiting import boot_now_ns

DURATION = 3 * SECOND  # of the preset "fast"
THREAD_STOP = pathlib.Path(__file__).resolve().parents[1] / "harness/thread_stop.py"


def last_write_of(scene, identity):
    writes = [e for e in scene.events() if e.landed and e.holder == identity]
    return writes[-1]


@pytest.mark.trial
def test_a_killed_holder_is_replaced_when_its_lease_ended_and_not_before(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        identity = holder.status()["identity"]
        scene.settle(1)
        holder.kill()
        standby.wait_for("held", 8)
        seen = boot_now_ns()
        scene.settle(0.3)
        waited = seen - last_write_of(scene, identity).received
        # The oracle judges "not before"; the drift allowance is 1 %, and a busy
        # machine may need a while. How soon exactly is for `make bench`.
        assert waited < 1.01 * DURATION + 3 * SECOND, f"{waited / SECOND:.3f} s"


@pytest.mark.trial
def test_a_restarted_sidecar_gets_a_higher_generation(plane):
    with Scene(plane) as scene:
        first = scene.sidecar("a")
        first.wait_for("held", 15)
        before = int(first.status()["generation"])
        first.kill()
        second = scene.sidecar("a2")
        second.wait_for("held", 10)
        assert int(second.status()["generation"]) > before


@pytest.mark.trial
def test_a_frozen_holder_never_answers_held_when_it_goes_on_past_expiry(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        generation = int(holder.status()["generation"])
        scene.settle(0.5)
        holder.freeze()
        standby.wait_for("held", 8)
        scene.settle(1)
        resumed = holder.thaw()
        scene.settle(2)
        scene.assert_silent_since(holder, resumed)
        assert holder.certainty() == "standby"
        assert int(standby.status()["generation"]) > generation
        assert standby.certainty() == "held"


@pytest.mark.trial
def test_a_holder_frozen_alone_takes_the_lease_again_as_a_new_term(plane):
    with Scene(plane) as scene:
        holder = scene.sidecar("a")
        holder.wait_for("held", 15)
        before = int(holder.status()["generation"])
        holder.freeze()
        scene.settle(4)
        resumed = holder.thaw()
        holder.wait_for("held", 10)
        assert int(holder.status()["generation"]) > before
        since = scene.answered_since(holder, resumed)
        old = [s for s in since if s.asked < resumed or s.generation == before]
        assert not any(s.usable or s.asked >= resumed for s in old), old


@pytest.mark.trial
def test_a_short_freeze_loses_no_term(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        generation = holder.status()["generation"]
        for _ in range(3):
            holder.freeze()
            scene.settle(1)
            holder.thaw()
            holder.wait_for("held", 10)
            scene.settle(0.7)
        assert holder.status()["generation"] == generation
        assert standby.certainty() == "standby"


@pytest.mark.trial
def test_answers_stay_right_while_the_loop_thread_alone_is_stopped(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        scene.settle(0.5)
        stopper = subprocess.Popen(
            [sys.executable, THREAD_STOP, str(holder.pid)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        try:
            assert stopper.stdout.readline() == b"stopped\n"
            stopped = boot_now_ns()
            holder.wait_for("uncertain", 5)
            assert holder.probe("/readyz").status != 200
            standby.wait_for("held", 8)
            scene.settle(0.5)
            samples = [s for s in scene.samples(holder) if s.asked > stopped]
            assert samples[-1].certainty != "held"
            doubt = first_after(samples, stopped, "uncertain")
            assert doubt  # the oracle judges when it has to come
        finally:
            stopper.stdin.close()
            stopper.wait(5)
        scene.settle(1)
        holder.wait_for("standby", 10)
        late = [s for s in scene.samples(holder) if s.asked > doubt.asked]
        assert not any(s.certainty == "held" for s in late)


@pytest.mark.trial
def test_a_stopped_loop_thread_fails_liveness(plane):
    with Scene(plane) as scene:
        sidecar = scene.sidecar("a")
        sidecar.wait_for("held", 15)
        assert sidecar.probe("/livez").status == 200
        stopper = subprocess.Popen(
            [sys.executable, THREAD_STOP, str(sidecar.pid)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        try:
            assert stopper.stdout.readline() == b"stopped\n"
            for _ in range(300):
                if sidecar.probe("/livez").status != 200:
                    break
                scene.settle(0.1)
            assert sidecar.probe("/livez").status != 200
        finally:
            stopper.stdin.close()
            stopper.wait(5)


