"""A pod as processes: a sidecar, and an application that makes one call at a time."""

import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Sequence

from gateway import Gateway
from history import RUNS, SHARDS, Call, History
from programs import WORKERS, Program
from rows import LedgerFile
from tests.harness import process_tree
from tests.harness.process import Process
from tests.harness.sidecar import Sidecar

GRACE = 10  # seconds from SIGTERM to SIGKILL for the application
SIDECAR_GRACE = 25
DOWN = "down"  # all work fails while the scenario's folder has this file
# As `Process` would, but without a fork of this large process.
TIED = ("setpriv", "--pdeathsig=KILL")
CONTAINER = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")


@dataclasses.dataclass(frozen=True)
class Request:
    subject: str
    work: str = "job"
    key: str = "job"
    timeout: int = 0  # seconds
    hold: int = 0
    steps: int = 2
    behaviour: str = "succeeds"


@dataclasses.dataclass(frozen=True)
class PodSpec:
    name: str
    kind: str  # as in the ledger's `up` rows
    entry: str
    program: Program
    flags: Sequence[str]  # of the sidecar
    contained: bool  # the application is PID 1 of a namespace


def exec_flags(request: Request) -> list[str]:
    if request.subject == "shard":
        return [f"--shards={SHARDS}"]
    flags = [f"--timeout={request.timeout}s"]
    if request.subject in ("lock", "keyed_run"):
        flags += ["--lock", request.key]
    if request.subject in RUNS:
        flags += ["--once", "--run-id", request.work]
    if request.hold:
        flags.append(f"--hold-at-least={request.hold}s")
    if request.subject == "lock" and not request.timeout:
        flags.append("--skip-if-held")
    return flags


def session(leader: int) -> list[int]:
    """The processes that a `Process` has started, and itself: each has a session of its own."""
    members = []
    for entry in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if os.getsid(int(entry)) == leader:
                members.append(int(entry))
    return members


class Pod:
    """Nothing here blocks: `step` moves it on. Use it from one thread."""

    def __init__(
        self, spec: PodSpec, folder: pathlib.Path, gateway: Gateway, ledger: LedgerFile
    ) -> None:
        self.spec, self.name, self.gateway = spec, spec.name, gateway
        self.pin = folder / f"{spec.name}.pin"  # its work does not end while this exists
        self.sidecar: Sidecar | None = None
        self.application: Process | None = None
        self.calls: list[Call] = []
        self.paused = False  # it makes no new calls
        self.ready_at = 0.0
        self.gone = False
        self.terminating = False
        self._folder, self._ledger = folder, ledger
        self._pending = ""
        self._asked = 0
        self._draining = False
        self._deadline = 0.0
        self._log_offset = 0
        self._processes: list[Process] = []
        self._sessions: list[int] = []
        if spec.entry != "direct":
            self.start_sidecar()

    @property
    def idle(self) -> bool:
        started = self.sidecar is None or os.path.exists(self.sidecar.control_socket)
        exiting = self.application and self.application.popen.stdin.closed
        return started and not (self._pending or self.terminating or exiting)

    def start_sidecar(self) -> None:
        self._new_member()
        self.sidecar = Sidecar(
            self._folder, self.name, list(self.spec.flags), times=(),
            program=self.spec.program.tenure, patience=5, prefix=TIED, tied=False,
        )  # fmt: skip
        self._processes.append(self.sidecar)

    def ask(self, request: Request) -> None:
        self._asked += 1
        call = self._pending = f"{self.name}.{self._asked}"
        if self.spec.entry == "direct":
            self._new_member()
        terms = f"{request.subject} {request.key} {request.timeout} {request.hold}"
        self._ledger.add(call, "ask", request.work, terms)
        if not self.spec.program.worker:
            direct = ["--direct", *self.spec.flags] if self.spec.entry == "direct" else []
            command = ["bash", WORKERS / "command.sh", call, request.work, request.steps]
            flags = [*direct, *exec_flags(request)]
            self._start(self.spec.program.tenure, "exec", *flags, "--", *command, request.behaviour)
            return
        if not self.application:
            self._start(*self.spec.program.worker)
        with contextlib.suppress(BrokenPipeError):  # `step` reports the exit
            line = " ".join(map(str, (call, *dataclasses.astuple(request))))
            os.write(self.application.popen.stdin.fileno(), f"{line}\n".encode())

    def step(self, history: History) -> None:
        if self.application and not self.application.running:
            history.extend(self._ledger.read())
            if self._pending and not history.calls[self._pending].answer:
                self._ledger.add(self._pending, "told", *self._exit(history.calls[self._pending]))
                history.extend(self._ledger.read())
            self.application.popen.stdin.close()
            self.application = None
        if (call := history.calls.get(self._pending)) and call.answer:
            self.calls.append(call)
            self._pending = ""
        if self.terminating and not self.gone:
            self._step_termination()

    def stop_application(self) -> None:
        if self.application:
            self._ledger.add(self.name, "stop")
            self.signal_process(signal.SIGTERM)
            self.application.popen.stdin.close()

    def terminate(self) -> None:
        """As the kubelet ends a pod with a native sidecar: the application first."""
        if not self.terminating:
            self.terminating, self._deadline = True, time.monotonic() + GRACE
            if self._pending:
                self.stop_application()
            elif self.application:
                self.application.popen.stdin.close()

    def signal_process(self, number: int) -> None:
        pid = self.application.pid
        with contextlib.suppress(OSError, IndexError):  # it has ended
            if self.spec.contained:
                pid = int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])
            process_tree.send([pid], number)

    def signal_container(self, number: int) -> None:
        # The second pass reaches a child that was forked during the first.
        for leader in self._sessions * 2:
            process_tree.send(session(leader), number)

    def logs(self) -> str:
        return "".join({p.log: p.stderr for p in self._processes}.values())

    def destroy(self) -> None:
        """Raises if a process reported a failed CHECK."""
        self.signal_container(signal.SIGKILL)
        self._sessions.clear()
        self.gateway.close()
        for process in self._processes:
            process.kill()
        if self.application:
            self.application.popen.stdin.close()
        for process in {process.log: process for process in self._processes}.values():
            process.stop()

    def _new_member(self) -> None:
        self._ledger.add(self.name, "up", self.spec.kind)
        self.gateway.new_client()

    def _start(self, program: object, *arguments: object) -> None:
        environment = {
            "LEDGER": str(self._ledger.path), "PIN": str(self.pin), "TMPDIR": str(self._folder),
            "DOWN": str(self._folder / DOWN), **self.spec.program.environment,
        }  # fmt: skip
        if self.sidecar:
            environment["TENURE_SOCKET"] = self.sidecar.status_socket
            environment["TENURE_CONTROL_SOCKET"] = self.sidecar.control_socket
        self.application = Process(
            self._folder, f"{self.name}-app", arguments, environment, program=program,
            prefix=TIED + CONTAINER * self.spec.contained, tied=False, stdin=subprocess.PIPE,
        )  # fmt: skip
        self._log_offset = self.application.log.stat().st_size
        self._processes.append(self.application)
        # An id can be reused once its session is empty.
        self._sessions = [*filter(session, self._sessions), self.application.pid]

    def _exit(self, call: Call) -> tuple[str, str]:
        code = self.application.popen.returncode
        said = self.application.log.read_bytes()[self._log_offset :].decode(errors="replace")
        # A crash gives its reason before the stack trace.
        message = f"exit {code}: {said if len(said) < 600 else f'{said[:200]} ... {said[-400:]}'}"
        if code < 0 or (self.spec.contained and self.paused):
            return "killed", message
        if code or self.spec.program.worker:
            return "error", message
        if call.attempts or call.subject == "shard":
            return "repeated" if " ran twice: " in said else "ok", message
        return "done" if call.subject in RUNS else "busy", message

    def _step_termination(self) -> None:
        late = time.monotonic() > self._deadline
        if self.application:
            if late:
                self.signal_container(signal.SIGKILL)
        elif not self.sidecar or not self.sidecar.running:
            self.gone = True
        elif not self._draining:
            self.signal_container(signal.SIGKILL)
            self.sidecar.terminate()
            self._draining, self._deadline = True, time.monotonic() + SIDECAR_GRACE
        elif late:
            self.sidecar.kill()
