"""One table of outcomes for runs by lease or key, through `exec --once` and Python's once()."""

import contextlib
import pathlib
import select
import signal
import socket
import sys
import threading
import time
import types

import pytest

from tests.harness.waiting import eventually

CLIENT = pathlib.Path(__file__).resolve().parents[2] / "clients/python/src"
DEFAULT_TIMES = ("--preset", "default")
# The work notes its start, and waits for a file with its exit code. SIGTERM ends it with 0.
PROGRAM = """
import pathlib, signal, sys, threading, time
folder, stop = pathlib.Path(sys.argv[1]), threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())

def work(run=None):
    with open(folder / "starts", "a") as starts:
        starts.write("x")
    while not (codes := list(folder.glob("exit.*"))):
        time.sleep(0.05)  # stop.wait() takes a lock that the signal handler needs
        if stop.is_set():
            return
    if codes[0].suffix != ".0":
        raise RuntimeError("the work failed")

if len(sys.argv) == 2:
    work()
else:
    import tenure
    tenure.once("bill", work, timeout=float(sys.argv[2]), stop=stop, key=sys.argv[3] or None)
"""


class Job:
    def __init__(self, caller, key, folder, process):
        self.caller, self.key, self.folder, self.process = caller, key, folder, process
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
            work += [timeout, self.key]
            return self.process(name, *work, program=sys.executable, environment=variables)
        flags = ["--once", "--run-id=bill", f"--timeout={timeout}s"]
        flags += [f"--lock={self.key}"] if self.key else []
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


@pytest.fixture
def key():
    return ""


also_by_key = pytest.mark.parametrize("key", ["", "billing"], ids=["lease", "key"])


@pytest.fixture(params=["exec", "client"])
def job(request, key, tmp_path, process):
    return Job(request.param, key, tmp_path, process)


@pytest.fixture
def one(sidecar, key):
    group = ["--group=shop"] if key else []
    made = sidecar("one", "--absent-lease=take", *group, times=DEFAULT_TIMES)
    made.wait_for("held")
    return made


@pytest.mark.parametrize(("code", "starts"), [(0, 1), (1, 2)])
@also_by_key
def test_only_a_success_is_skipped_by_the_retry(job, one, code, starts):
    job.end(code)
    assert job.call(one).wait() == code
    assert job.starts_after_a_retry(one) == starts


@also_by_key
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


@also_by_key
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
@also_by_key
def test_a_run_that_ends_as_an_outage_begins_is_not_repeated(job, dev, one, outage):
    running = job.start(one)
    dev.fault("close")
    job.end()
    time.sleep(outage)
    dev.heal()
    assert running.wait(60) == 0
    assert job.starts_after_a_retry(one) == 1


@contextlib.contextmanager
def breaking_relay(path, target, marker):
    """Closes the first connection that carries `marker`. Yields an event for that."""
    broken = threading.Event()

    def relay(caller):
        with caller, socket.socket(socket.AF_UNIX) as far, contextlib.suppress(OSError):
            far.connect(str(target))
            while data := (source := select.select([caller, far], [], [])[0][0]).recv(65536):
                if marker in data and not broken.is_set():
                    broken.set()
                    return
                (far if source is caller else caller).sendall(data)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=relay, args=[listener.accept()[0]], daemon=True).start()

    with socket.create_server(path, family=socket.AF_UNIX) as listener:
        threading.Thread(target=accept, daemon=True).start()
        yield broken
        listener.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize("key", ["billing"])
@pytest.mark.parametrize("marker", [b"&code=0", b'"recorded":true'], ids=["request", "response"])
def test_a_success_outlasts_a_broken_connection(job, one, marker):
    path = str(pathlib.Path(one.control_socket).with_name("relay"))
    job.end()
    with breaking_relay(path, one.control_socket, marker) as broken:
        call = job.call(types.SimpleNamespace(control_socket=path, status_socket=one.status_socket))
        assert call.wait(70) == 0, call.stderr
    assert broken.is_set()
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
