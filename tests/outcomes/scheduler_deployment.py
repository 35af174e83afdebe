"""Three pods of a scheduler's program, as processes, and the faults that they meet."""

import contextlib
import dataclasses
import json
import math
import os
import pathlib
import signal
import threading
import time
from collections.abc import Callable, Iterator

from pod import SIDECAR_GRACE, TIED, session
from rows import LedgerFile, Row
from scheduler_programs import Application
from tests.harness.control_plane import ControlPlane
from tests.harness.group_stage import VERBS
from tests.harness.process import Process, favour_session, run
from tests.harness.sidecar import Sidecar

POLL = 0.05  # seconds
GRACE = 30  # the kubelet's default
PATIENCE = 300  # for a pod to start, or for the next row
GROUP, KEY = "shop", "bill"


@dataclasses.dataclass(frozen=True)
class Timings:
    """In seconds. A period of 6 gives the preset `fast`, and one of 30 about the defaults."""

    period: int

    @property
    def job(self) -> int:
        return self.period // 6

    @property
    def clock_offsets(self) -> tuple[int, ...]:
        """A Celery worker can get the task of any pod's beat, so the spread must be less than
        the 3/8 of a period by which a call may be early."""
        return self.period // 6, 0, -self.period // 6

    @property
    def flags(self) -> tuple[str, ...]:
        return (
            f"--lease-duration={self.period // 2}s", f"--renew-deadline={self.period // 3}s",
            f"--renew-interval={self.period * 1000 // 12}ms",
        )  # fmt: skip


@dataclasses.dataclass
class SchedulerPod:
    name: str
    clock_offset: int
    sidecar: Sidecar
    containers: list[Process]

    def kill_containers(self) -> None:
        # The second pass reaches a child that was forked during the first.
        for container in self.containers * 2:
            for pid in session(container.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        while self.containers:
            self.containers.pop().wait()

    def kill(self) -> None:
        # The sidecar first. If it saw the application die, it would free the key at once.
        self.sidecar.kill()
        self.kill_containers()


class Deployment(contextlib.ExitStack):
    """Use it from one thread; its processes die with that thread."""

    def __init__(
        self, application: Application, timings: Timings, plane: ControlPlane,
        folder: pathlib.Path, stopping: threading.Event,
    ) -> None:  # fmt: skip
        super().__init__()
        self.ledger = LedgerFile(folder / "ledger")
        # For each offset that was set, the furthest that a row was ahead when it was read.
        self.seen_offsets = dict.fromkeys(timings.clock_offsets, -math.inf)
        self._application, self._timings = application, timings
        self._folder, self._stopping = folder, stopping
        account = plane.workload(leases=[], verbs=VERBS)
        self._kubeconfig = account.kubeconfig(token=account.token(seconds=24 * 3600))
        self._pin = folder / "pin"
        self._pods: dict[str, SchedulerPod] = {}
        self._live: list[SchedulerPod] = []  # the clock that is furthest ahead comes first

    def play(self, ticks: int) -> None:
        """Takes more ticks if the faults need them."""
        for pod in [self._add_pod(offset) for offset in self._timings.clock_offsets]:
            self._await_ready(pod)
        self._await_ticks(ticks // 5)
        self._roll_out()
        self._await_ticks(ticks * 3 // 5)
        self._kill_a_pod(in_the_job=False)
        self._await_ticks(ticks * 4 // 5)
        self._kill_a_pod(in_the_job=True)
        self._await_ticks(max(ticks, self._completed() + 2))
        last = list(self._live)
        for pod in last:
            self._stop_application(pod)
        for pod in last:
            self._finish_termination(pod)

    def recorded_runs(self) -> dict:
        access = f"--kubeconfig={self._kubeconfig}"
        done = run("runs", access, "--group", GROUP, "--lock", KEY, "--output=json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def _roll_out(self) -> None:
        """Each old pod gets SIGTERM during a job; the first one while it runs that job."""
        old = list(self._live)
        while old:
            with self._during_a_job() as working:
                self._let_the_next_pod_call()
                pod = working if working in old else old[0]
                self._stop_application(pod)
            old.remove(pod)
            successor = self._add_pod(pod.clock_offset)
            self._finish_termination(pod)
            self._await_ready(successor)

    def _kill_a_pod(self, in_the_job: bool) -> None:
        """The pinned job keeps the kill from falling between a job's end and its record, where
        rule O3 allows a repeat."""
        with self._during_a_job() as pod:
            if not in_the_job:
                self._let_the_next_pod_call()
                pod = next(other for other in self._live if other is not pod)
            self.ledger.add(pod.name, "fault", "killed")
            self._live.remove(pod)
            pod.kill()
        self._await_ready(self._add_pod(pod.clock_offset))

    @contextlib.contextmanager
    def _during_a_job(self) -> Iterator[SchedulerPod]:
        """Gives the pod that has just begun a job. The job does not end before the block."""
        self._await("the end of a job", self._idle)
        earlier = len(self._rows("start"))
        self._pin.touch()
        self._await("a job", lambda: len(self._rows("start")) > earlier)
        yield self._pods[self._rows("start")[earlier].who]
        self._pin.unlink()

    def _let_the_next_pod_call(self) -> None:
        self._stopping.wait(self._timings.clock_offsets[0] + 0.2)

    def _add_pod(self, clock_offset: int) -> SchedulerPod:
        name = f"pod{len(self._pods)}"
        flags = [f"--kubeconfig={self._kubeconfig}", f"--group={GROUP}"]
        sidecar = Sidecar(
            self._folder, name, flags, times=self._timings.flags, prefix=TIED, tied=False
        )
        favour_session(sidecar.pid)  # as its CPU request does, while applications start
        pod = self._pods[name] = SchedulerPod(name, clock_offset, sidecar, [])
        self.callback(sidecar.stop)  # raises if it reported a failed CHECK
        self.callback(pod.kill)
        environment = {
            "POD": name, "LEDGER": str(self.ledger.path), "PIN": str(self._pin),
            "PERIOD": str(self._timings.period), "JOB_SECONDS": str(self._timings.job),
            "TENURE_SOCKET": sidecar.status_socket, "TENURE_CONTROL_SOCKET": sidecar.control_socket,
            **self._application.environment, **self._application.clock(clock_offset),
        }  # fmt: skip
        for number, command in enumerate(self._application.containers):
            program, *arguments = (str(word).replace("{pod}", name) for word in command)
            container = f"{name}-app{number}"
            prefix = *TIED, "env", f"--chdir={self._folder / container}"
            pod.containers.append(Process(
                self._folder, container, arguments, environment, program=program, prefix=prefix,
                tied=False,
            ))  # fmt: skip
        self._live = sorted([*self._live, pod], key=lambda one: -one.clock_offset)
        return pod

    def _stop_application(self, pod: SchedulerPod) -> None:
        self.ledger.add(pod.name, "fault", "stopped")
        self._live.remove(pod)
        for container in pod.containers:
            container.terminate()

    def _finish_termination(self, pod: SchedulerPod) -> None:
        """As the kubelet ends a native sidecar: after the application."""
        self._wait(GRACE, lambda: not any(container.running for container in pod.containers))
        pod.kill_containers()
        pod.sidecar.terminate()
        self._await(f"the exit of {pod.name}", lambda: not pod.sidecar.running, SIDECAR_GRACE)

    def _rows(self, event: str) -> list[Row]:
        return [row for row in self.ledger.rows if row.event == event]

    def _idle(self) -> bool:
        events = [row.event for row in self.ledger.rows if row.event in ("start", "end")]
        return events[-1:] != ["start"]

    def _completed(self) -> int:
        return len({row.name for row in self._rows("end")})

    def _await_ticks(self, count: int) -> None:
        while (done := self._completed()) < count:
            self._await("the next tick", lambda: self._completed() > done)

    def _await_ready(self, pod: SchedulerPod) -> None:
        def ready() -> bool:
            return sum(row.who == pod.name for row in self._rows("up")) >= self._application.ups

        self._await(f"the start of {pod.name}", ready)

    def _await(self, what: str, until: Callable[[], bool], seconds: float = PATIENCE) -> None:
        assert self._wait(seconds, until), f"waited in vain for {what}; see {self._folder}"

    def _wait(self, seconds: float, until: Callable[[], bool]) -> bool:
        deadline = time.monotonic() + seconds
        while True:
            self._read()
            for pod in self._live:
                for process in (pod.sidecar, *pod.containers):
                    assert process.running, f"{process.name} has exited; see {process.log}"
            if until():
                return True
            if time.monotonic() > deadline:
                return False
            if self._stopping.wait(POLL):
                raise InterruptedError("the test run has ended")

    def _read(self) -> None:
        for row in self.ledger.read():
            if row.event != "fault":
                offset = self._pods[row.who].clock_offset
                self.seen_offsets[offset] = max(self.seen_offsets[offset], row.time - time.time())
