"""A cluster that the tests did not start, reached only through kubectl and its kubeconfig."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
from typing import Any

from tests.harness.waiting import eventually

LIMIT = 600  # seconds for one command or script


class Failed(Exception):
    """A command has failed. The text has the command and its output."""


def _run(words: list[str], stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        words, input=stdin, capture_output=True, text=True, timeout=LIMIT, check=False
    )


class ExistingCluster:
    """Has the part of cluster.Cluster that a Reader uses."""

    def __init__(self, folder: pathlib.Path) -> None:
        """Copies the current context into `folder`, so that a later change of context
        cannot redirect the commands."""
        self.folder = folder
        self._scripts: list[subprocess.Popen[str]] = []
        self._is_stopped = False
        self.admin = folder / "kubeconfig"
        done = _run(["kubectl", "config", "view", "--minify", "--flatten", "--output=json"])
        if done.returncode != 0:
            raise Failed(f"{done.stderr.strip()}. Set KUBECONFIG to the file of your cluster")
        self.context = json.loads(done.stdout)["current-context"]
        self.admin.write_text(done.stdout, encoding="utf-8")

    def kubectl(
        self, *words: str, stdin: str = "", check: bool = True
    ) -> subprocess.CompletedProcess[str]:
        done = _run(["kubectl", f"--kubeconfig={self.admin}", *words], stdin)
        if check and done.returncode != 0:
            raise Failed(f"kubectl {' '.join(words)}: {done.stderr.strip()}")
        return done

    def request(self, method: str, path: str) -> Any:
        assert method == "GET", method
        return json.loads(self.kubectl("get", "--raw", path).stdout)

    def wait_for_account(self, namespace: str) -> None:
        words = "get", "serviceaccount", "default", f"--namespace={namespace}"
        eventually(
            lambda: self.kubectl(*words, check=False).returncode == 0,
            60, f"{namespace} has a service account", pause=0.5,
        )  # fmt: skip

    def shell(self, script: str) -> str:
        """Several threads may call it."""
        process = subprocess.Popen(
            ["bash", "-euo", "pipefail", "-c", script], start_new_session=True, text=True,
            env={**os.environ, "KUBECONFIG": str(self.admin)},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
        self._scripts.append(process)
        if self._is_stopped:
            self.stop_scripts()
        output = process.communicate(timeout=LIMIT)[0]
        if process.returncode != 0:
            raise Failed(f"{script}\n{output}")
        return output

    def stop_scripts(self) -> None:
        """Kills those that are running, and any that a thread starts later."""
        self._is_stopped = True
        for process in self._scripts:
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
