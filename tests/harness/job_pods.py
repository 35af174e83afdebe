"""Sidecars and `tenure exec` as processes, in place of the pods of jobs."""

import json
import pathlib
from typing import Any

from tests.harness.process import Process, run
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

PATIENT = ("--ride-out=2m", "--renew-interval=2s")


class JobPod:
    def __init__(
        self, folder: pathlib.Path, started: list[Any], name: str, *flags: str, **options: Any
    ) -> None:
        """`options`: see Sidecar."""
        self._folder, self._started = folder, started
        self.sidecar = Sidecar(folder, name, flags, **{"times": PATIENT, **options})
        started.append(self.sidecar)
        eventually(pathlib.Path(self.sidecar.control_socket).exists, what=lambda: self.log)

    @property
    def log(self) -> str:
        return self.sidecar.stderr

    def exec(self, script: str, *flags: str, **options: Any) -> Process:
        words = ["exec", f"--control-socket={self.sidecar.control_socket}", *flags]
        name = f"exec{len(self._started)}"
        made = Process(self._folder, name, [*words, "--", "sh", "-c", script], **options)
        self._started.append(made)
        return made

    def schedule(
        self, key: str, expression: str, script: str = "true", *flags: str, **options: Any
    ) -> Process:
        return self.exec(script, f"--lock={key}", f"--schedule={expression}", *flags, **options)


def runs(kubeconfig: pathlib.Path, *words: str, code: int = 0, **environment: str) -> Any:
    flags = f"--kubeconfig={kubeconfig}", "--timeout=60s"
    done = run("runs", *flags, *words, environment={"COLUMNS": "", **environment}, seconds=90)
    assert done.returncode == code, done.stdout + done.stderr
    return done


def overview(kubeconfig: pathlib.Path, *words: str, code: int = 0) -> dict[str, Any]:
    """The jobs by name, in the order of the output."""
    jobs = json.loads(runs(kubeconfig, *words, "--output=json", code=code).stdout)["jobs"]
    assert len({job["name"] for job in jobs}) == len(jobs), jobs
    return {job["name"]: job for job in jobs}
