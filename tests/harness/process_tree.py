"""Lists and signals processes. Any of them, or a thread, may end while it is read."""

import contextlib
import os
import pathlib
import signal
from collections.abc import Sequence

from tests.harness.waiting import eventually

ENDED = (FileNotFoundError, ProcessLookupError)


def children(pid: int) -> list[int]:
    """As the kernel lists them: a look at all processes may take seconds."""
    found: list[int] = []
    with contextlib.suppress(*ENDED):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(*ENDED):
                found += map(int, (thread / "children").read_text().split())
    return found


def descendants(pid: int) -> list[int]:
    """Each parent comes before its children."""
    return [one for child in children(pid) for one in (child, *descendants(child))]


def send_nowait(pids: Sequence[int], number: int) -> None:
    """Ignores a process that has ended. In a frozen cgroup, the signal acts after the thaw."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def send(pids: Sequence[int], number: int) -> None:
    """After SIGSTOP, waits until the processes have stopped. Not for a frozen cgroup."""
    send_nowait(pids, number)
    await_effect(pids, number)


def send_group(leader: int, number: int) -> None:
    """Like `send`, for the process group of `leader`."""
    os.killpg(leader, number)
    for pid in (leader, *descendants(leader)):
        with contextlib.suppress(ProcessLookupError):
            if os.getpgid(pid) == leader:
                await_effect([pid], number)


def await_effect(pids: Sequence[int], number: int) -> None:
    """The kernel gives a SIGSTOP to one thread, and the others keep running until that one
    is scheduled. On a busy machine they have time to serve a request."""
    if number == signal.SIGSTOP:
        eventually(lambda: all(map(_is_stopping, pids)), what=f"{pids} stop", pause=0.001)


def _is_stopping(pid: int) -> bool:
    states: list[str] = []
    with contextlib.suppress(*ENDED):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(*ENDED):
                states.append((thread / "stat").read_text().rpartition(")")[2].split()[0])
    return len(states) <= 1 or "T" in states
