"""Which pod gets the lease: polls, declared demand, and hand-overs."""

import os
import signal
import time

import pytest
from tests.harness.process import BINARY, run
from tests.harness.process_tree import children, send
from tests.harness.waiting import eventually

JSON = {"Accept": "application/json"}
# With these timings an unlimited response would bind longer than any test waits.
RIDE_OUT = ("--ride-out", "2m", "--renew-interval", "500ms")
SKIP = ["--skip-if-held"]


@pytest.fixture
def pair(sidecar):
    """A holder and a standby, neither of which has been polled."""

    def start(**options):
        flags = ("--step-aside-after", "1s")
        one = sidecar("one", "--absent-lease", "take", *flags, **options)
        one.wait_for("held")
        two = sidecar("two", *flags, **options)
        two.wait_for("standby")
        return one, two

    return start


def running(gated, pod, flags=()):
    command = gated(pod, "sh", "-c", "echo ran; exec sleep 600", flags=flags)
    eventually(lambda: command.stdout)
    return command


def test_the_holder_keeps_each_tick_although_the_standby_polls_first(pair):
    one, two = pair(times=RIDE_OUT)
    for _ in range(2):
        time.sleep(2)
        assert two.get("/v1/generation").status == 409
        time.sleep(0.7)
        assert one.get("/v1/generation").status == 200


def test_a_standby_that_polls_leaves_the_holder_a_long_round(pair):
    one, two = pair()
    assert one.get("/v1/generation").status == 200
    for _ in range(25):
        assert two.get("/v1/generation").status == 409
        time.sleep(1)
    assert one.get("/v1/generation").status == 200


@pytest.mark.quick
def test_a_pod_that_never_polls_loses_the_lease_to_one_that_does(pair):
    _, two = pair()
    eventually(lambda: two.get("/v1/generation").status == 200, pause=0.2)


@pytest.mark.parametrize(
    "poll",
    [
        '"$0" generation',
        '"$0" generation -o json',
        'curl -sf --unix-socket "$TENURE_SOCKET" http://localhost/v1/generation',
    ],
)
def test_a_finished_exec_leaves_no_demand_though_its_command_polled(sidecar, gated, poll):
    # One poll that counted as demand would keep the lease for an hour.
    one = sidecar("one", "--absent-lease", "take", "--step-aside-after", "1h", times=RIDE_OUT)
    one.wait_for("held")
    two = sidecar("two", times=RIDE_OUT)
    socket = {"TENURE_SOCKET": one.status_socket}
    assert gated(one, "sh", "-c", poll, str(BINARY), environment=socket).wait() == 0
    assert gated(two, "true").wait() == 0


def test_an_exec_that_gives_up_withdraws_its_request(pair, gated):
    one, two = pair()
    running(gated, one)
    waiting = gated(two, "true")
    eventually(lambda: "wantedBy" in one.status())
    os.kill(waiting.pid, signal.SIGKILL)
    eventually(lambda: "wantedBy" not in one.status())


def test_a_hand_over_waits_for_the_requested_validity_and_stays(pair, gated, dev):
    one, two = pair(times=RIDE_OUT)
    assert gated(one, "true").wait() == 0
    told = one.get("/v1/generation", **JSON, **{"Tenure-Validity-Ms": "1500"}).json()
    assert told["remainingMs"] == {"toRenewBy": 1500, "toValidUntil": 1500}
    done = run("hand-over", "--kubeconfig", str(dev.kubeconfig), "-l", "job", "--to", "two")
    assert done.returncode == 0, done.stderr
    held = two.wait_for("held")
    eventually(lambda: two.status()["renewals"] >= 10, pause=0.1)
    assert two.status()["generation"] == held["generation"]


def test_a_malformed_validity_is_refused(holder):
    for value in ("0", "-1", "10s", "1.5", "99999999999"):
        reply = holder.get("/v1/generation", **{"Tenure-Validity-Ms": value})
        assert reply.status == 400, value


def test_a_run_is_not_skipped_beside_an_idle_holder(sidecar, gated):
    sidecar("one", "--absent-lease", "take").wait_for("held")
    ran = gated(sidecar("two"), "echo", "ran", flags=SKIP)
    assert (ran.wait(), ran.stdout) == (0, "ran\n")


def test_an_idle_holder_that_keeps_the_lease_is_a_failure(holder, sidecar, gated):
    ran = gated(sidecar("two"), "echo", "ran", flags=[*SKIP, "--timeout", "4s"])
    assert (ran.wait(), ran.stdout) == (75, "")


@pytest.mark.parametrize("retry_in", [0, 1], ids=["same pod", "other pod"])
def test_a_run_is_not_skipped_after_all_its_processes_were_killed(pair, gated, retry_in):
    pods = pair(times=("--lease-duration", "6s"))
    flags = [*SKIP, "--once", "--run-id", "d:1"]
    crashed = running(gated, pods[0], flags)
    pids = [*children(crashed.watchdog()), crashed.watchdog(), crashed.pid]
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in pids:
            send([pid], number)
    crashed.wait()
    ran = gated(pods[retry_in], "echo", "ran", flags=flags)
    assert (ran.wait(), ran.stdout) == (0, "ran\n")


def test_of_simultaneous_starts_in_one_pod_all_but_one_skip(holder, gated):
    starts = [gated(holder, "sh", "-c", "echo ran; exec sleep 600", flags=SKIP) for _ in range(4)]
    eventually(lambda: sum("another command runs" in one.stderr for one in starts) == 3)
    eventually(lambda: [one.stdout for one in starts].count("ran\n") == 1)
    assert [one.wait() for one in starts if not one.stdout] == [0, 0, 0]


def test_a_pod_runs_one_command_at_a_time_in_its_slot(sidecar, gated, tmp_path):
    pod = sidecar("one", "--absent-lease", "take", "--lease", "api", "--slots", "2")
    alone = 'mkdir "$0" && sleep 0.2 && rmdir "$0"'
    starts = [gated(pod, "sh", "-c", alone, str(tmp_path / "busy")) for _ in range(4)]
    assert [one.wait() for one in starts] == [0] * 4
