"""The memory that a sidecar's control group is charged, kernel memory and page cache included.

The pages of the executable are charged to the first group that reads them. So the first
sidecar on a node is measured with a file that is not cached, and a second one after it.
"""

import contextlib
import os
import pathlib
import shutil
import tempfile
import time

from subject import HERE, Stage, Tenure, binaries, wait_until

GROUPS = pathlib.Path("/sys/fs/cgroup")
VERSION_1 = (GROUPS / "memory").exists()
PARENT = GROUPS / "memory" if VERSION_1 else GROUPS
USAGE = "memory.usage_in_bytes" if VERSION_1 else "memory.current"
PEAK = "memory.max_usage_in_bytes" if VERSION_1 else "memory.peak"
SETTLED = 15  # seconds


def available():
    controllers = PARENT / "cgroup.subtree_control"
    return os.access(PARENT, os.W_OK) and (VERSION_1 or "memory" in controllers.read_text())


@contextlib.contextmanager
def new_group():
    group = pathlib.Path(tempfile.mkdtemp(prefix="tenure-bench-", dir=PARENT))
    try:
        yield group
    finally:
        group.rmdir()


def entering(group):
    """The words before a command that start it in `group`."""
    return "sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', group


class ChargedStage(Stage):
    """Starts each sidecar from `program`, in a new control group."""

    def __init__(self, plane, program):
        super().__init__(plane, ["charged"])
        self._program = program
        self._made = contextlib.ExitStack()
        self.groups = []

    def process_options(self, program, user):
        self.groups.append(self._made.enter_context(new_group()))
        return {"program": self._program, "prefix": entering(self.groups[-1])}

    def __exit__(self, *_):
        super().__exit__()
        self._made.close()


@contextlib.contextmanager
def uncached(program):
    # Not in /tmp, which may be kept in memory.
    with tempfile.TemporaryDirectory(dir=HERE.parents[1] / "build") as folder:
        copy = shutil.copy(program, folder)
        with open(copy, "rb") as file:
            os.fsync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        yield copy


def charged(plane, subject):
    program = subject.program if issubclass(subject, Tenure) else binaries.find("peer")
    with uncached(program) as copy, ChargedStage(plane, copy) as stage:
        for _ in range(2):
            sidecar = stage.start(subject)
            wait_until(sidecar.ready, 60, "ready")
            sidecar.unwatch()
        time.sleep(SETTLED)
        first, second = (int((group / USAGE).read_text()) / 1e6 for group in stage.groups)
    return {"firstMb": first, "secondMb": second}
