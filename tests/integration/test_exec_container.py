"""A killed container frees its work at once, and nothing short of that does. The lease
duration is ten minutes, so no result here comes from a lapse."""

# ruff: noqa: F811

import os
import signal
import subprocess
import sys
import time

import pytest
from containers import (  # noqa: F401
    PATIENT,
    UNSHARE,
    container,
    exec_on,
    pidfds,
    stop_all,
)
from group_members import member, records  # noqa: F401
from test_exec_company import FILTER
from tests.harness.guarded import WATCHDOG, name_of, state
from tests.harness.http_socket import Connection
from tests.harness.process_tree import children, descendants
from tests.harness.waiting import eventually

WORK = "sh", "-c", "echo started; exec sleep 600"
TAKE = "--absent-lease", "take"
AS_INJECTED = "--reader-grace", "250ms"


@pytest.fixture
def one(sidecar):
    made = sidecar("one", *TAKE, *AS_INJECTED, times=PATIENT)
    made.wait_for("held")
    return made


def working(process, commands=1):
    eventually(lambda: process.stdout.count("started") >= commands, what=lambda: process.stderr)
    return process


def registered(sidecar, lease=""):
    return sidecar.status(lease)["workRunning"]


def stays(condition, seconds=1.5):
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        assert condition()
        time.sleep(0.05)


def holder_of(dev):
    return dev.lease("job")["spec"].get("holderIdentity", "").partition("_")[0]


def test_a_waiting_pod_gets_the_lease(one, sidecar, container, gated):
    first = working(container(*exec_on(one), *WORK))
    second = gated(sidecar("two", times=PATIENT), *WORK)
    eventually(lambda: one.status().get("wantedBy"))
    first.kill_all()
    working(second)
    assert pidfds(one.pid) == 0


def test_a_sidecar_in_a_container_of_its_own_notices_too(sidecar, container):
    one = sidecar("one", *TAKE, times=PATIENT, prefix=UNSHARE)
    one.wait_for("held")
    working(container(*exec_on(one), *WORK)).kill_all()
    eventually(lambda: registered(one) == 0)
    os.kill(children(one.pid)[0], signal.SIGTERM)
    assert one.wait() == 0


@pytest.mark.parametrize("first", ["kill", "sigterm"])
def test_the_sidecar_of_a_job_records_137_releases_and_exits(one, sidecar, container, dev, first):
    once = "--once", "--run-id", "night-1"
    job = working(container(*exec_on(one, *once), *WORK))
    if first == "sigterm":
        one.terminate()
        eventually(lambda: one.status()["draining"])
    job.kill_all()
    if first == "kill":
        one.terminate()
    assert (one.wait(), holder_of(dev)) == (0, "")
    run_id, _, _, code = dev.lease("job")["metadata"]["annotations"]["tenure.dev/runs"].split()
    assert (run_id, code) == ("night-1", "137")
    working(container(*exec_on(sidecar("two", times=PATIENT), *once), *WORK))


LOCKS = {
    "one": ("--lock", "a"),
    "two": ("--lock", "a", "--lock", "b"),
    "hold": ("--lock", "a", "--hold-at-least", "1h"),
    "run by key": ("--lock", "a", "--once", "--run-id", "night-1"),
}


@pytest.mark.parametrize("flags", LOCKS.values(), ids=LOCKS)
def test_locks_are_freed_and_their_sidecar_leaves(member, container, dev, flags):
    one, two = member("one", *PATIENT), member("two", *PATIENT)
    working(container(*exec_on(one, *flags), *WORK)).kill_all()
    one.terminate()
    assert (one.wait(), records(dev, "lock")) == (0, [])
    working(container(*exec_on(two, *flags, "--skip-if-held"), *WORK))


def test_a_duplicate_of_a_running_container_is_skipped_without_a_lapse(member, container):
    one, two = member("one", *PATIENT), member("two", *PATIENT)
    working(container(*exec_on(one, "--lock", "a"), *WORK))
    duplicate = container(*exec_on(two, "--lock", "a", "--skip-if-held"), *WORK)
    assert (duplicate.wait(), duplicate.stdout) == (0, "")


def test_the_retry_of_a_container_that_died_with_its_sidecar_is_not_skipped(member, container):
    one, two = member("one", fast=True), member("two", fast=True)
    job = working(container(*exec_on(one, "--lock", "a"), *WORK))
    one.kill()
    job.kill_all()
    working(container(*exec_on(two, "--lock", "a", "--skip-if-held", "--timeout", "0"), *WORK))


def test_a_hold_outlasts_the_container_of_a_command_that_succeeded(member, container):
    one = member("one", *PATIENT)
    job = container(*exec_on(one, "--lock", "a", "--hold-at-least", "1h"), "sleep", "0.2")
    assert (job.wait(), pidfds(one.pid)) == (0, 0)
    stays(lambda: one.control("lock?key=a").json().get("kept"))


@pytest.mark.parametrize("draining", [False, True])
def test_shards_move_to_another_pod(member, container, draining):
    one, two = (member(name, *PATIENT, "--drain-timeout", "10m") for name in ("one", "two"))
    stubborn = "sh", "-c", "trap 'echo told' TERM; echo started; while :; do sleep 600 & wait; done"
    first = working(container(*exec_on(one, "--shards", 4), *stubborn), 4)
    second = container(*exec_on(two, "--shards", 4), *WORK)
    if draining:
        os.kill(first.init, signal.SIGTERM)
        eventually(lambda: first.stdout.count("told") == 4)
        stays(lambda: not second.stdout)
    first.kill_all()
    working(second, 4)
    assert pidfds(one.pid) == 0


def test_all_leases_of_one_exec_are_freed(sidecar, container):
    both = sidecar("one", *TAKE, "--lease", "a", "--lease", "b", times=PATIENT)
    working(container(*exec_on(both, "--lease", "a,b"), *WORK)).kill_all()
    eventually(lambda: (registered(both, "a"), registered(both, "b")) == (0, 0))


def test_the_work_of_another_container_keeps_the_lease(one, container, dev):
    first, second = (working(container(*exec_on(one), *WORK)) for _ in range(2))
    first.kill_all()
    eventually(lambda: registered(one) == 1)
    one.terminate()
    stays(lambda: (registered(one), holder_of(dev)) == (1, "one"))
    second.kill_all()
    assert (one.wait(), holder_of(dev)) == (0, "")


def test_an_open_term_delays_the_release(one, sidecar, container, gated, dev):
    first = working(container(*exec_on(one), *WORK))
    second = gated(sidecar("two", times=PATIENT), *WORK)
    with Connection(one.status_socket) as term:
        assert term.ask("POST", "/v1/term?bind=true").status == 200
        eventually(lambda: one.status().get("wantedBy"))
        first.kill_all()
        eventually(lambda: registered(one) == 0)
        stays(lambda: holder_of(dev) == "one")
    working(second)


@pytest.mark.parametrize("asker", ["the command", "another application"])
def test_only_a_response_to_others_delays_the_release(one, sidecar, container, gated, dev, asker):
    first = working(container(*exec_on(one), *WORK))
    second = gated(sidecar("two", times=PATIENT), *WORK)
    eventually(lambda: one.status().get("wantedBy"))
    headers = {"Accept": "application/json"}
    if asker == "the command":
        headers["Tenure-Work"] = one.generation()
    assert one.get("/v1/generation", **headers).json()["remainingMs"]["toRenewBy"] > 60_000
    first.kill_all()
    if asker == "the command":
        working(second)
    else:
        eventually(lambda: registered(one) == 0)
        stays(lambda: holder_of(dev) == "one")


def test_an_init_that_nobody_has_reaped_counts_as_gone(one, container):
    job = working(container(*exec_on(one), *WORK))
    stop_all([job.pid])
    job.kill_all()
    eventually(lambda: registered(one) == 0)
    assert state(job.init) == "Z"


def test_the_work_stays_while_any_process_of_the_namespace_is_left(one, container):
    """As after `kubectl exec`, the parent of the last process is outside the container."""
    job = working(container(*exec_on(one), *WORK))
    enter = ["nsenter", "--pid", "--target", str(job.init), "sleep", "600"]
    with subprocess.Popen(enter) as parent:
        try:
            eventually(lambda: children(parent.pid))
            stop_all([parent.pid])
            job.kill_all()
            eventually(lambda: not os.listdir(f"/proc/{job.init}/fd"))
            stays(lambda: registered(one) == 1)
        finally:
            parent.send_signal(signal.SIGCONT)
    eventually(lambda: registered(one) == 0)


@pytest.mark.parametrize(
    "flags", [(), ("--lock", "a"), ("--shards", 1)], ids=("lease", "lock", "shard")
)
def test_a_child_that_outlives_a_supervisor_under_another_init_keeps_the_work(
    member, container, dev, flags
):
    one = member("one", *PATIENT, *TAKE, "--lease", "job")
    init = "sh", "-c", '"$@" & exec sleep 600', "init"
    forks = "sh", "-c", "sleep 600 & echo started; wait"
    job = working(container(*init, *exec_on(one, *flags), *forks))
    below = descendants(job.init)
    child = below[-1]
    guards = [pid for pid in below if name_of(pid) in ("tenure", WATCHDOG)]
    stop_all(guards)
    for pid in reversed(guards):
        os.kill(pid, signal.SIGKILL)
    eventually(lambda: all(state(pid) in ("Z", "") for pid in guards))
    stays(lambda: registered(one) + len(records(dev, "lock") + records(dev, "shard")) == 1)
    assert (state(child), job.said, pidfds(one.pid)) == ("S", [], 0)


def test_without_pidfds_the_work_stays_and_nothing_is_logged(one, container):
    job = working(container(sys.executable, "-c", FILTER, *exec_on(one), *WORK))
    job.kill_all()
    job.wait()
    stays(lambda: registered(one) == 1)
    assert not [line for line in job.said if line.startswith("tenure")]
    assert '"warn"' not in one.stderr.lower()
