"""One table of outcomes for a run under a lease, through `exec --once` and Python's once()."""

import pathlib
import signal
import sys
import time

import pytest

from tests.harness.waiting import eventually

CLIENT = pathlib.Path(__file__).resolve().parents[2] / "clients/python/src"
DEFAULT_TIMES = ("--preset", "default")
# The work notes its start, and waits for a file with its exit code. SIGTERM ends it with 0.
PROGRAM = """
import pathlib, signal, sys, threading
folder, stop = pathlib.Path(sys.argv[1]), threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())

def work(run=None):
    with open(folder / "starts", "a") as starts:
        starts.write("x")
    while not (codes := list(folder.glob("exit.*"))):
        if stop.wait(0.05):
            return
    if codes[0].suffix != ".0":
        raise RuntimeError("the work failed")

if len(sys.argv) == 2:
    work()
else:
    import tenure
    tenure.once("bill", work, timeout=float(sys.argv[2]), stop=stop)
"""


class Job:
    def __init__(self, caller, folder, process):
        self.caller, self.folder, self.process = caller, folder, process
        self.tries = 0
        (folder / "starts").touch()

    @property
    def starts(self):
        return len((self.folder / "starts").read_text())

    def call(self, on, timeout=60):
        self.tries += 1
        name, work = f"try{self.tries}", ["-S", "-c", PROGRAM, self.folder]
        variables = {
            "TENURE_SOCKET": on.status_socket,
            "TENURE_CONTROL_SOCKET": on.control_socket,
            "PYTHONPATH": str(CLIENT),
        }
        if self.caller == "client":
            return self.process(name, *work, timeout, program=sys.executable, environment=variables)
        flags = ["--once", "--run-id=bill", f"--timeout={timeout}s"]
        return self.process(
            name, "exec", *flags, "--", sys.executable, *work, environment=variables
        )

    def start(self, on):
        running = self.call(on)
        eventually(lambda: self.starts == 1)
        return running

    def end(self, code=0):
        for old in self.folder.glob("exit.*"):
            old.unlink()
        (self.folder / f"exit.{code}").touch()

    def starts_after_a_retry(self, on):
        self.end()
        retry = self.call(on)
        assert retry.wait(70) == 0, retry.stderr
        return self.starts


@pytest.fixture(params=["exec", "client"])
def job(request, tmp_path, process):
    return Job(request.param, tmp_path, process)


@pytest.fixture
def one(sidecar):
    made = sidecar("one", "--absent-lease=take", times=DEFAULT_TIMES)
    made.wait_for("held")
    return made


@pytest.mark.parametrize(("code", "starts"), [(0, 1), (1, 2)])
def test_only_a_success_is_skipped_by_the_retry(job, one, code, starts):
    job.end(code)
    assert job.call(one).wait() == code
    assert job.starts_after_a_retry(one) == starts


def test_a_run_that_was_told_to_stop_is_repeated(job, one):
    running = job.start(one)
    running.signal(signal.SIGTERM)
    assert running.wait() != 0
    assert job.starts_after_a_retry(one) == 2


@pytest.mark.parametrize("status", [None, 403, 429, 500])
def test_no_run_starts_while_renewals_fail(job, dev, sidecar, status):
    one = sidecar("one", "--absent-lease=take", times=("--ride-out=1m", "--renew-interval=500ms"))
    one.wait_for("held")
    if status:
        dev.fault("fail", verb="update", status=status)
    else:
        dev.fault("close")
    eventually(lambda: one.status().get("renewalError"))
    job.end()
    refused = job.call(one, timeout=1)
    assert refused.wait() != 0
    assert ("injected" if status else "no run starts while renewals fail") in refused.stderr
    assert job.starts == 0
    dev.heal()
    assert job.starts_after_a_retry(one) == 1


def test_a_short_outage_during_the_work_changes_nothing(job, dev, one):
    running = job.start(one)
    dev.fault("close")
    eventually(lambda: dev.strikes() >= 2)
    dev.heal()
    job.end()
    assert running.wait() == 0
    assert job.starts_after_a_retry(one) == 1


@pytest.mark.thorough
@pytest.mark.parametrize("outage", [18, 38])
def test_a_run_that_ends_as_an_outage_begins_is_not_repeated(job, dev, one, outage):
    running = job.start(one)
    dev.fault("close")
    job.end()
    time.sleep(outage)
    dev.heal()
    assert running.wait(60) == 0
    assert job.starts_after_a_retry(one) == 1


def test_a_run_that_loses_its_term_fails_and_is_repeated(job, holder):
    running = job.start(holder)
    assert holder.control("floor", holder.generation()).status == 200
    if job.caller == "client":
        job.end()
    assert running.wait() != 0
    assert job.starts_after_a_retry(holder) == 2


def test_a_run_whose_sidecar_restarts_fails_and_is_repeated(job, holder, sidecar):
    running = job.start(holder)
    holder.kill()
    restarted = sidecar("one")
    restarted.wait_for("held")
    job.end()
    assert running.wait() != 0
    assert job.starts_after_a_retry(restarted) == 2
