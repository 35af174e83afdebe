"""Programs in pid namespaces of their own, as in containers."""

import os
import pathlib
import signal
import socket
import subprocess
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import pytest
from tests.harness import http_socket
from tests.harness.guarded import send_signal, state
from tests.harness.process import BINARY, Process
from tests.harness.process_tree import children, descendants
from tests.harness.waiting import eventually

UNSHARE = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
# No registration or grant lapses during a test.
PATIENT = ("--lease-duration", "10m", "--renew-deadline", "2m", "--renew-interval", "500ms")


def stop_all(pids: Iterable[int]) -> None:
    for pid in pids:
        send_signal(pid, signal.SIGSTOP)
        eventually(lambda pid=pid: state(pid) in ("T", "Z", ""))


class Container(Process):
    """`pid` is the runtime's, outside the namespace, and `init` is PID 1 inside it."""

    def __init__(self, folder: pathlib.Path, name: str, command: Sequence[object]) -> None:
        super().__init__(folder, name, command[1:], program=command[0], prefix=UNSHARE)
        self.init = eventually(lambda: children(self.pid))[0]

    def kill_all(self) -> None:
        """As the OOM killer does it on cgroup v2: no watchdog gets to report."""
        stop_all([self.init, *descendants(self.init)])
        os.kill(self.init, signal.SIGKILL)

    def stop(self) -> None:
        self.signal(signal.SIGKILL)
        super().stop()


@pytest.fixture
def container(tmp_path: pathlib.Path, started: list[Any]) -> Callable[..., Container]:
    """container("sleep", "600")"""
    if subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode:
        pytest.skip("cannot create a PID namespace")

    def start(*command: object) -> Container:
        started.append(Container(tmp_path, f"container{len(started)}", command))
        return started[-1]

    return start


def exec_on(sidecar: Any, *flags: object, program: object = BINARY) -> list[object]:
    """The words before the command."""
    sockets = "--control-socket", sidecar.control_socket, "--status-socket", sidecar.status_socket
    return [program, "exec", *sockets, *flags, "--"]


def post_with(address: str, target: str, *descriptors: int, header: str = "") -> http_socket.Reply:
    with http_socket.Connection(address) as connection:
        request = f"POST {target} HTTP/1.1\r\nHost: localhost\r\n{header}\r\n"
        socket.send_fds(connection.socket, [request.encode()], descriptors)
        return connection.read()


def pidfds(pid: int) -> int:
    """How many the process has open."""
    count = 0
    for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        try:
            count += os.readlink(link) == "anon_inode:[pidfd]"
        except FileNotFoundError:  # closed meanwhile
            continue
    return count
