"""The processes below a process. Any of them, or a thread, may end while it is read."""

import contextlib
import pathlib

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
