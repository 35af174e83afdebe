"""What the sidecar does with a file descriptor that comes with a request."""

# ruff: noqa: F811

import contextlib
import ctypes
import os
import re
import select
import signal
import socket
import subprocess
import sys

import pytest
from containers import PATIENT, container, pidfds, post_with  # noqa: F401
from group_members import member, records  # noqa: F401
from tests.harness.guarded import state
from tests.harness.http_socket import Connection
from tests.harness.waiting import eventually

MOST_WATCHED = 16
PIDFD_THREAD = os.O_EXCL
SECOND_THREAD_LIVES_ON = """
import ctypes, signal, threading, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
threading.Thread(target=time.sleep, args=(600,)).start()
print("started", flush=True)
signal.sigwait([signal.SIGUSR1])
ctypes.CDLL(None).pthread_exit(None)
"""


def pidfd_open(pid, flags=0):
    """A Python that was built for old kernels has no os.pidfd_open."""
    fd = ctypes.CDLL(None, use_errno=True).pidfd_open(pid, flags)
    if fd < 0:
        raise OSError(ctypes.get_errno(), "pidfd_open")
    return fd


@pytest.fixture
def one(member):
    made = member("one", *PATIENT, "--lease", "job", "--absent-lease", "take")
    made.wait_for("held")
    return made


@pytest.fixture
def closing():
    """closing(fd) returns it, and closes it after the test."""
    with contextlib.ExitStack() as stack:

        def add(fd):
            stack.callback(os.close, fd)
            return fd

        yield add


@pytest.fixture
def app(container):
    return container("sleep", "600")


@pytest.fixture
def pidfd(app, closing):
    return closing(pidfd_open(app.init))


def register(sidecar, by, *descriptors):
    target = f"/v1/work?generation={sidecar.generation()}&by={by}"
    assert post_with(sidecar.control_socket, target, *descriptors).status == 200


def registered(sidecar):
    return sidecar.status()["workRunning"]


def kept(sidecar):
    return pidfds(sidecar.pid)


def test_an_init_lives_as_long_as_its_last_thread(one, container, closing):
    app = container(sys.executable, "-c", SECOND_THREAD_LIVES_ON)
    eventually(lambda: app.stdout)
    pidfd = closing(pidfd_open(app.init))
    register(one, "x", pidfd)
    os.kill(app.init, signal.SIGUSR1)
    eventually(lambda: state(app.init) == "Z")
    assert (select.select([pidfd], [], [], 1)[0], registered(one)) == ([], 1)
    os.kill(app.init, signal.SIGKILL)
    eventually(lambda: registered(one) == 0)


def test_a_run_by_key_is_recorded_as_failed_and_can_be_retried(one, app, pidfd, dev):
    run = "once?key=a&run=night-1&wait=20s"
    assert post_with(one.control_socket, f"/v1/{run}", pidfd).status == 200
    app.kill_all()
    assert one.control(run).status == 200
    (record,) = records(dev, "runs")
    annotations = dev.lease(record)["metadata"]["annotations"]
    (runs,) = (text for text in annotations.values() if "night-1" in text)
    assert re.search(r"\b137\b", runs), runs


def test_only_a_hold_for_success_ends_with_the_container(one, app, pidfd):
    for key, header in ("always", ""), ("success", "Tenure-Hold: success\r\n"):
        target = f"/v1/lock?key={key}&holdAtLeast=1h"
        assert post_with(one.control_socket, target, pidfd, header=header).status == 200
    app.kill_all()
    assert one.control("lock?key=success&wait=20s").status == 200
    assert one.control("lock?key=always").json()["kept"]


def test_a_descriptor_that_is_no_pidfd_is_closed_and_ends_nothing(one, closing):
    reading, writing = os.pipe()
    os.write(closing(writing), b"readable")
    register(one, "x", reading)
    os.close(reading)
    with pytest.raises(BrokenPipeError):
        os.write(writing, b"nobody reads")
    assert registered(one) == 1


def test_the_pidfd_of_an_ordinary_process_is_ignored(one, closing):
    with subprocess.Popen(["sleep", "600"]) as ordinary:
        pidfd = closing(pidfd_open(ordinary.pid))
        register(one, "alive", pidfd)
        ordinary.kill()
    register(one, "reaped", pidfd)
    assert (kept(one), registered(one)) == (0, 2)


def test_the_pidfd_of_one_thread_is_ignored(one, app, closing):
    try:
        pidfd = closing(pidfd_open(app.init, PIDFD_THREAD))
    except OSError:
        pytest.skip("pidfds of threads need Linux 6.9")
    register(one, "x", pidfd)
    assert kept(one) == 0


def test_a_pidfd_is_closed_unless_its_request_holds_something(one, pidfd):
    control, generation = one.control_socket, one.generation()
    assert one.control("lock?key=taken").status == 200
    for address, target, descriptors, status in [
        (control, f"/v1/work?generation={generation + 1}&by=x", [pidfd], 409),
        (control, f"/v1/work?generation={generation}", [pidfd], 200),
        (control, f"/v1/work?generation={generation}&by=x", [pidfd, pidfd], 200),
        (control, "/v1/lock?key=taken", [pidfd], 409),
        (control, "/v1/lock", [pidfd], 400),
        (control, "/v1/unknown", [pidfd], 404),
        (one.status_socket, "/v1/term", [pidfd], 200),
    ]:
        assert post_with(address, target, *descriptors).status == status, target
        eventually(lambda: kept(one) == 0, what=target)


def test_an_incomplete_request_keeps_no_descriptor(one, pidfd):
    with Connection(one.control_socket) as slow:
        socket.send_fds(slow.socket, [b"POST /v1/lock?key=a HTTP/1.1\r\n"], [pidfd])
        assert one.control("lock?key=b").status == 200
        eventually(lambda: kept(one) == 0)
        slow.socket.sendall(b"Host: localhost\r\n\r\n")
        assert (slow.read().status, kept(one)) == (200, 0)


def test_a_pidfd_is_closed_when_the_work_ends_or_the_caller_stops_waiting(one, pidfd):
    register(one, "x", pidfd)
    grant = post_with(one.control_socket, "/v1/lock?key=a", pidfd).json()["grant"]
    with Connection(one.control_socket) as waiting:
        request = b"POST /v1/lock?key=a&wait=forever HTTP/1.1\r\nHost: localhost\r\n\r\n"
        socket.send_fds(waiting.socket, [request], [pidfd])
        eventually(lambda: kept(one) == 3)
    eventually(lambda: kept(one) == 2)
    assert one.control(f"done?generation={one.generation()}&by=x").status == 200
    assert one.control(f"unlock?grant={grant}").status == 200
    assert kept(one) == 0


def test_a_worker_that_joins_again_replaces_its_pidfd(one, pidfd, dev):
    for _ in range(3):
        worker = post_with(one.control_socket, "/v1/join?shards=1&wait=20s", pidfd).json()
        assert one.control(f"unlock?grant={worker['grant']}").status == 200
        listed = f"/v1/shards?grant={worker['grant']}"
        with Connection(one.control_socket) as link:
            for shard in link.ask("GET", listed).json().get("shards", []):
                one.control(f"unlock?grant={shard['grant']}")
        eventually(lambda: not records(dev, "worker"))
    assert kept(one) == 1


def test_work_beyond_the_limit_is_registered_but_not_watched(one, app, pidfd):
    for number in range(MOST_WATCHED + 2):
        register(one, number, pidfd)
    assert kept(one) == MOST_WATCHED
    app.kill_all()
    eventually(lambda: (kept(one), registered(one)) == (0, 2))
