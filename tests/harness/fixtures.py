"""Fixtures that rings with a running `tenure` share: whatever a test starts is
ended with it, and seen if it is not."""

import ctypes
import os
import pathlib
import signal
import time

import pytest
from tests.harness.dev_server import DevServer
from tests.harness.lease_times import marked_times
from tests.harness.process import require_binary
from tests.harness.sidecar import Sidecar

PR_SET_CHILD_SUBREAPER = 36


def _was_killed(pid: str) -> bool:
    """On a busy machine, a process outlives SIGKILL until it is next scheduled."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text(errors="replace")
    pending = status.partition("ShdPnd:")[2].split()[0]
    return bool(int(pending, 16) >> (signal.SIGKILL - 1) & 1)


def _live_children() -> list[str]:
    path = f"/proc/{os.getpid()}/task/{os.getpid()}/children"
    left = pathlib.Path(path).read_text(encoding="ascii").split()
    alive = []
    for pid in left:
        try:
            if _was_killed(pid):
                continue
            command = pathlib.Path(f"/proc/{pid}/cmdline").read_text()
        except OSError:
            continue
        if command:  # else it has ended, and is only not reaped
            alive.append(command)
    return alive


@pytest.fixture(scope="session", autouse=True)
def nothing_is_left_behind():
    """Orphans of the tests come to this process, where they can be seen."""
    require_binary()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    yield
    # The embedded server of a killed sidecar exits by itself, a moment later.
    deadline = time.monotonic() + 5
    while (alive := _live_children()) and time.monotonic() < deadline:
        time.sleep(0.05)
    assert not alive, f"processes left behind: {alive}"


@pytest.fixture(scope="session")
def shared_folder(tmp_path_factory, worker_id):
    """One folder for all xdist workers."""
    base = tmp_path_factory.getbasetemp()
    return base if worker_id == "master" else base.parent


@pytest.fixture
def started():
    """What is to be stopped at the end, last started first."""
    processes = []
    yield processes
    errors = []
    for process in reversed(processes):
        try:
            process.stop()
        except AssertionError as error:
            errors.append(str(error))
    assert not errors, "\n".join(errors)


@pytest.fixture
def dev(tmp_path, started):
    server = DevServer(tmp_path)
    started.append(server)
    return server


@pytest.fixture
def sidecar(request, tmp_path, started, dev):
    """Starts sidecars on `dev`: sidecar("a", "--lease", "job")."""

    def start(name, *arguments, environment=None, **options):
        given = ["--kubeconfig", str(dev.kubeconfig), *arguments]
        if "--lease" not in arguments:
            given += ["--lease", "job"]
        options.setdefault("times", marked_times(request))
        made = Sidecar(tmp_path, name, given, environment, **options)
        started.append(made)
        return made

    return start
