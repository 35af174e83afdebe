"""A wrapper that is killed leaves nothing registered for ever: a sidecar that
counts work which is long dead would not release, and in the end take none."""

import signal
import time

import pytest
from tests.harness.guarded import kill_both_guards, name_of, reap
from tests.harness.process_tree import children, send
from tests.harness.waiting import boot_now, eventually

# So long that nothing of what follows can come of silence.
PATIENT = ("--lease-duration", "10m", "--renew-deadline", "2m")
PATIENT += ("--renew-interval", "500ms")


def running(sidecar, lease=""):
    return sidecar.status(lease)["workRunning"]


@pytest.fixture
def patient(sidecar):
    one = sidecar("one", "--absent-lease", "take", times=PATIENT)
    one.wait_for("held")
    return one


def test_the_watchdog_says_that_the_work_is_done(patient, gated):
    one = gated(patient, "sleep", "600")
    eventually(lambda: running(patient) == 1)
    watchdog = one.watchdog()
    one.process.kill()
    eventually(lambda: running(patient) == 0)
    reap(watchdog)
    generation = patient.generation()
    assert patient.control("release", generation).status == 200


def test_of_both_guards_killed_the_work_is_forgotten_when_its_claim_is_over(
    holder, gated
):
    one = gated(holder, "sleep", "600")
    eventually(lambda: running(holder) == 1)
    kill_both_guards(one)
    killed = boot_now()
    assert running(holder) == 1
    assert holder.control("release", holder.generation()).status == 409
    eventually(lambda: running(holder) == 0)
    assert boot_now() - killed > 1


def test_a_draining_sidecar_does_not_wait_for_the_dead(holder, gated, dev):
    one = gated(holder, "sleep", "600")
    eventually(lambda: running(holder) == 1)
    kill_both_guards(one)
    holder.signal(signal.SIGTERM)
    # Its drain timeout is 20 s, and would end with 1.
    assert holder.wait(15) == 0
    assert not dev.lease("job")["spec"].get("holderIdentity")


def test_work_that_runs_is_not_forgotten(holder, gated, tmp_path):
    """For longer than a lease duration, with nothing to hear of but questions."""
    go = tmp_path / "go"
    one = gated(holder, "sh", "-c", f"until [ -e {go} ]; do sleep 0.05; done")
    eventually(lambda: running(holder) == 1)
    until = boot_now() + 5
    while boot_now() < until:
        assert running(holder) == 1
        time.sleep(0.01)
    go.touch()
    assert one.wait() == 0
    assert running(holder) == 0


def test_one_inside_the_other_leave_nothing_either(sidecar, gated):
    both = sidecar("one", "--absent-lease", "take", "--lease", "a", "--lease", "b")
    both.wait_for("held", lease="b")
    one = gated(both, "sleep", "600", flags=["--lease", "a,b"])
    eventually(lambda: running(both, "b") == 1)
    assert running(both, "a") == 1
    outer = one.watchdog()
    inner = next(pid for pid in children(outer) if name_of(pid) == "tenure")
    send([inner], signal.SIGSTOP)
    kill_both_guards(one)
    eventually(lambda: running(both, "a") == 0 and running(both, "b") == 0)


def test_work_that_a_person_registered_stays(holder):
    generation = holder.generation()
    assert holder.control("work", generation).status == 200
    until = boot_now() + 4
    while boot_now() < until:
        assert running(holder) == 1
        time.sleep(0.01)
    assert holder.control("done", generation).status == 200
    assert running(holder) == 0
