"""Pods on trial, from the real sidecar, `tenure exec` and `tenure probe`. A thread plays the
kubelet's readiness probe."""

import subprocess
import threading

import pytest
from tests.harness.process import BINARY
from tests.harness.waiting import eventually

SERVES = "trap 'echo stop $POD >> $LOG; exit' TERM; echo start $POD >> $LOG; sleep 600 & wait"
CRASHES = "echo start $POD >> $LOG; exit 1"
NEVER = ["exec=/bin/false"]


def while_exists(path):
    """A check that passes while the file exists."""
    return ["exec=/usr/bin/test", "exec=-e", f"exec={path}", "period=1", "failures=1"]


class Pod:
    def __init__(self, sidecar, start, state, variables, checks):
        self.sidecar, self._start, self._state, self._variables = sidecar, start, state, variables
        self.results = []
        self.start_container()
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run_probes, args=[checks])
        self._thread.start()

    def start_container(self):
        self.wrapper = self._start()

    def probe(self, kind, check):
        return self._passes(kind, [f"--{kind}={word}" for word in check])

    def _passes(self, kind, checks):
        words = [BINARY, "probe", f"--state={self._state}", f"--for={kind}", *checks]
        done = subprocess.run(words, env=self._variables, capture_output=True, check=False)
        return done.returncode == 0

    def _run_probes(self, checks):
        while not self._done.wait(0.2):
            self.results.append(self.wrapper.process.running and self._passes("readiness", checks))

    def wait_until_ready(self):
        eventually(lambda: self.results[-1:] == [True], 60, lambda: self.wrapper.stderr)

    def wait_for_probes(self):
        """Returns whether the last one has passed."""
        count = len(self.results)
        eventually(lambda: len(self.results) > count + 3)
        return self.results[-1]

    def state(self):
        return self.sidecar.status()["revision"]["state"]

    def wait_until(self, state):
        eventually(lambda: self.state() == state, 60, lambda: self.wrapper.stderr)
        return self

    def stop(self):
        self._done.set()
        self._thread.join()


@pytest.fixture
def log(tmp_path):
    (tmp_path / "log").touch()
    return lambda: (tmp_path / "log").read_text().splitlines()


@pytest.fixture
def pod(sidecar, gated, started, tmp_path):
    """The revision is the first letter of the name. `trial` has the variables TENURE_TRIAL_*."""

    def start(name, script=SERVES, check=(), flags=(), own_flags=(), program="sh", **trial):
        revision = trial.pop("revision", name[0])
        own = sidecar(
            name, "--rebalance-delay=1s", *own_flags, "--absent-lease=take", "--group=shop",
            "--lease-duration=5s", times=(), environment={"POD_TEMPLATE_HASH": revision},
        )  # fmt: skip
        eventually(lambda: own.certainty() in ("held", "standby"))
        state = tmp_path / f"{name}.state"
        checks = [f"--readiness={word}" for word in check]
        checks += [f"--startup={word}" for word in trial.pop("startup", ())]
        trial = {"grace_seconds": 30, "checks": "\n".join(checks)} | trial
        variables = {f"TENURE_TRIAL_{key.upper()}": str(value) for key, value in trial.items()}
        variables |= {"POD": name, "LOG": str(tmp_path / "log")}
        words = [f"--probe-state={state}", *flags]

        def container():
            return gated(own, program, "-c", script, flags=words, environment=variables)

        started.append(Pod(own, container, state, variables, checks))
        return started[-1]

    return start
