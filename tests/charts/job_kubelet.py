"""Runs the pods of Jobs as processes, each with a real sidecar, and keeps a ledger of the work."""

import contextlib
import dataclasses
import pathlib
import threading
import time
from collections.abc import Callable
from typing import Any

from tests.harness.control_plane import ApiError
from tests.harness.job_pods import JobPod
from tests.harness.process import Process
from tests.harness.waiting import eventually

MERGE = "application/merge-patch+json"
NO_STEP_ASIDE = "--step-aside-after=never"


@dataclasses.dataclass
class PodLife:
    """`done` is the time at which the command itself noted the end of its work."""

    cronjob: str
    job: str
    index: str
    began: float
    ended: float | None = None
    failed: bool = False
    deleted: bool = False  # while its command ran
    done: float | None = None
    port: int = 0  # of its sidecar's metrics, while it runs


class Kubelet:
    """`script(life)` gives a pod's work. A pod without `tenure.dev/exec` asks its sidecar once."""

    def __init__(self, folder: pathlib.Path, plane: Any, script: Callable[[PodLife], str]) -> None:
        self._folder, self._plane, self._script = folder, plane, script
        self.lives: dict[str, PodLife] = {}
        self.errors: list[Exception] = []
        self._wanted: set[str] = set()
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._follow)]
        self._threads[0].start()

    def stop(self) -> None:
        self._stopping.set()
        self._threads[0].join()
        self._wanted = set()
        for thread in self._threads:
            thread.join()

    def _follow(self) -> None:
        while not self._stopping.wait(0.5):
            pods = self._plane.request("GET", "/api/v1/pods?labelSelector=job-name")["items"]
            pods = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
            self._wanted = {pod["metadata"]["name"] for pod in pods}
            for metadata in (pod["metadata"] for pod in pods):
                if metadata["name"] in self.lives:
                    continue
                index = metadata["annotations"].get("batch.kubernetes.io/job-completion-index", "")
                job = metadata["labels"]["job-name"]
                life = PodLife(metadata["namespace"], job, index, time.time())
                self.lives[metadata["name"]] = life
                self._threads.append(threading.Thread(target=self._run, args=(metadata, life)))
                self._threads[-1].start()

    def _run(self, metadata: Any, life: PodLife) -> None:
        processes: list[Any] = []
        folder = self._folder / metadata["uid"][:8]
        folder.mkdir()
        try:
            command = self._start(folder, processes, metadata, life)
            while command and command.running and metadata["name"] in self._wanted:
                time.sleep(0.1)
            if command and command.running:
                life.deleted = True
                command.terminate()
            life.failed = bool(command and command.wait(60))
            # A second SIGTERM would keep the sidecar from releasing the lease.
            processes[0].terminate()
            processes[0].wait(60)
        except Exception as error:  # noqa: BLE001
            self.errors.append(error)
        finally:
            for process in reversed(processes):
                process.stop()
        life.port = 0
        if (folder / "done").exists():
            life.done = (folder / "done").stat().st_mtime
        self._report(metadata, "Failed" if life.failed else "Succeeded")
        life.ended = time.time()

    def _start(
        self, folder: pathlib.Path, processes: list[Any], metadata: Any, life: PodLife
    ) -> Process | None:
        """Returns the container's process, or None if it has been told to skip its work."""
        asks = "tenure.dev/exec" not in metadata["annotations"]
        flags = [f"--kubeconfig={self._plane.admin}", f"--namespace={life.cronjob}", "--lease=work"]
        flags += ["--absent-lease=take", *(["--await-decision", NO_STEP_ASIDE] if asks else [])]
        pod = JobPod(folder, processes, metadata["name"], *flags)
        life.port = eventually(lambda: pod.sidecar.probe_address()[1])
        script = f"{self._script(life)}; touch {folder}/done"
        if asks:
            eventually(lambda: pod.sidecar.probe("/decidedz").status == 200, pause=0.2)
        self._report(metadata, "Running")
        if not asks:
            words = metadata["annotations"]["tenure.dev/exec-flags"].split()
            variables = {"JOB_NAME": life.job, "JOB_COMPLETION_INDEX": life.index}
            return pod.exec(script, *words, environment={k: v for k, v in variables.items() if v})
        status = pod.sidecar.get("/v1/generation").status
        if status == 409:
            return None
        words = ["-c", script if status == 200 else "exit 1"]
        processes.append(command := Process(folder, "app", words, program="/bin/sh"))
        return command

    def _report(self, metadata: Any, phase: str) -> None:
        ready = {"type": "Ready", "status": str(phase == "Running")}
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/status"
        with contextlib.suppress(ApiError):  # it has been deleted
            status = {"phase": phase, "conditions": [ready]}
            self._plane.request("PATCH", path, {"status": status}, patch=MERGE)
