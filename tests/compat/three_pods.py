"""Three pods on one `tenure dev`. Each is a sidecar and a program, as processes."""

import contextlib
import dataclasses
import pathlib
import signal
from collections.abc import Iterator, Sequence

from billing_database import BillingDatabase
from ledger import Ledger
from rig import Rig
from tests.harness.guarded_writers import path
from tests.harness.process import Process
from tests.harness.process_tree import send_group
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

NAMES = "pod-0", "pod-1", "pod-2"
# Shorter than the defaults, and still long enough for a busy machine.
TIMINGS = "--lease-duration=8s", "--renew-deadline=6s", "--renew-interval=1s"
# For something that must happen. Only a failing test waits this long.
PATIENCE = 90


@dataclasses.dataclass(frozen=True)
class Build:
    """What a program runs with."""

    name: str
    sidecar: pathlib.Path
    tenure: pathlib.Path  # the `tenure` in the application's image
    tree: pathlib.Path  # has the client libraries and the fences


class ThreePods(Rig):
    """The programs share the directory `files`, as they would share a store."""

    def __init__(
        self, folder: pathlib.Path, build: Build, command: str, formats: Sequence[str]
    ) -> None:
        super().__init__(folder)
        self.files = folder / "files"
        self.ledger = Ledger(self._read, formats)
        self.sidecars: dict[str, Sidecar] = {}
        self.programs: dict[str, Process] = {}
        self.build = build
        self._command = command
        self._database: BillingDatabase | None = None
        self._lines_read: dict[str, int] = {}
        self._ended: set[str] = set()
        (folder / "bin").mkdir()
        (folder / "bin/tenure").symlink_to(build.tenure.resolve())
        self._environment = {
            "PATH": f"{folder / 'bin'}:{path()}", "TMPDIR": str(folder), "TREE": str(build.tree),
            "PYTHONPATH": str(build.tree / "clients/python/src"), "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONUNBUFFERED": "1", "KUBECONFIG": str(self.dev.kubeconfig),
            "TENURE_ABSENT_LEASE": "take",
        }  # fmt: skip

    def start_database(self) -> None:
        self._database = self.enter_context(BillingDatabase())
        self._environment |= self._database.environment

    def start_sidecars(self, flags: Sequence[str]) -> None:
        arguments = ["--kubeconfig", str(self.dev.kubeconfig), "--absent-lease", "take", *flags]
        for pod in NAMES:
            self.sidecars[pod] = Sidecar(
                self.folder, pod, arguments, times=TIMINGS, program=self.build.sidecar
            )
            self.callback(self.sidecars[pod].stop)

        def are_ready() -> bool:
            assert all(one.running for one in self.sidecars.values()), self.errors()
            try:
                states = [one.status().get("certainty") for one in self.sidecars.values()]
            except OSError:
                return False
            return "held" in states or "--lease" not in flags

        eventually(are_ready, PATIENCE, self.errors, pause=0.1)

    def _shell(self, name: str, script: str, **variables: str) -> Process:
        arguments = ["-C", self.files, "bash", "-euo", "pipefail", "-c", script]
        process = Process(
            self.folder, name, arguments, self._environment | variables, program="env"
        )
        self.callback(_stop_with_children, process)
        return process

    def administer(self, script: str) -> str:
        """Runs a script outside the pods, and returns its output."""
        process = self._shell(next(self._names), script)
        assert process.wait(PATIENCE) == 0, f"{script}:\n{process.stderr}"
        return process.stdout

    def start_programs(self, pods: Sequence[str] = NAMES) -> None:
        for pod in pods:
            variables = {"POD": pod, "POD_NAME": pod, "PGAPPNAME": pod}
            if sidecar := self.sidecars.get(pod):
                variables["TENURE_SOCKET"] = sidecar.status_socket
                variables["TENURE_CONTROL_SOCKET"] = sidecar.control_socket
            self.programs[pod] = self._shell(f"{pod}-program", f"exec {self._command}", **variables)

    def wait_for_programs(self) -> None:
        self.ledger.wait(PATIENCE, lambda: not any(one.running for one in self.programs.values()))

    def delete(self, pod: str) -> None:
        """As the kubelet does: first the program, then the sidecar."""
        program = self.programs[pod]
        program.terminate()
        self.ledger.wait(PATIENCE, lambda: not program.running)
        # A shell's children end after their current command, or else with the container.
        self.ledger.wait(4, lambda: not _signal_group(program, 0))
        _signal_group(program, signal.SIGKILL)
        self.sidecars.pop(pod).terminate()

    def errors(self) -> str:
        processes = [*self.sidecars.values(), *self.programs.values()]
        return "\n".join(f"{one.name}: {one.stderr[-600:]}" for one in processes if one.stderr)

    def _output(self) -> dict[str, list[str]]:
        return {pod: one.stdout.split("\n")[:-1] for pod, one in self.programs.items()}

    def _read(self) -> Iterator[tuple[str, str]]:
        ended = {pod for pod, program in self.programs.items() if not program.running}
        # Two equal reads are a snapshot: no pod wrote an earlier line after another was read.
        output = self._output()
        while output != (output := self._output()):
            pass
        for pod, lines in output.items():
            yield from ((pod, line) for line in lines[self._lines_read.get(pod, 0) :])
            self._lines_read[pod] = len(lines)
        if self._database:
            yield from self._database.new_writes()
        yield from ((pod, f"exit {self.programs[pod].wait()}") for pod in ended - self._ended)
        self._ended = ended


def _signal_group(process: Process, number: int) -> bool:
    """Whether the process or one of its children was there."""
    with contextlib.suppress(ProcessLookupError):
        send_group(process.pid, number)
        return True
    return False


def _stop_with_children(process: Process) -> None:
    process.stop()
    _signal_group(process, signal.SIGKILL)
