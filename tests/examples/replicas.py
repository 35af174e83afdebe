"""Pods as plain processes: a program and its sidecar, at the default timings."""

import json

import pytest
from tests.harness.dev_server import LEASES
from tests.harness.manual import ROOT, Terminal
from tests.harness.waiting import eventually

PATIENCE = 90  # seconds


class Replica:
    def __init__(self, sidecar, program):
        self.sidecar, self.program = sidecar, program

    def delete(self, meanwhile=lambda: None):
        """As the kubelet does: SIGTERM to the program, and to the sidecar once that has ended."""
        self.program.terminate()
        meanwhile()
        code = self.program.wait(30)
        self.sidecar.terminate()
        self.sidecar.wait(30)
        return code

    def signal(self, number):
        self.sidecar.signal(number)
        self.program.signal(number)


class Replicas(Terminal):
    """They share one folder, and append lines to its file `events`."""

    def __init__(self, folder, started, dev, member):
        super().__init__(folder, started)
        self._dev, self._member, self._programs = dev, member, []
        self.environment |= {
            "PYTHONPATH": f"{ROOT}/clients/python/src:{ROOT}/examples/permits",
            "PYTHONDONTWRITEBYTECODE": "1",
        }
        self.write("events", "")

    def write(self, name, text):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o755)

    def add(self, name, command, *flags, **options):
        """`flags`, `options`: those of its sidecar."""
        sidecar = self._member(name, *flags, **options)
        program = self._shell(
            f"exec {command}", POD=name,
            TENURE_SOCKET=sidecar.status_socket, TENURE_CONTROL_SOCKET=sidecar.control_socket,
        )  # fmt: skip
        self._programs.append(program)
        return Replica(sidecar, program)

    def events(self):
        return (self.folder / "events").read_text().splitlines()

    def wait_for(self, condition):
        def logs():
            return [self.events(), *(each.stdout + each.stderr for each in self._programs)]

        return eventually(condition, PATIENCE, logs, pause=0.1)

    def wait_for_event(self, event, count=1):
        self.wait_for(lambda: self.events().count(event) >= count)

    def job(self, key):
        for lease in self._dev.request("GET", LEASES.format("default")).json()["items"]:
            job = json.loads(lease["metadata"].get("annotations", {}).get("tenure.dev/job", "{}"))
            if job.get("key") == key:
                return job
        return None

    def fire(self, key, day):
        self.wait_for(lambda: self.job(key))
        self.run(
            f"tenure runs --kubeconfig {self._dev.kubeconfig} --group shop --lock {key} "
            f"start 2024-01-0{day}T00:00:00Z"
        )

    def outcomes(self, key, count):
        """The oldest first, once there are that many."""
        self.wait_for(lambda: len(self.job(key)["results"]) >= count)
        return [each["outcome"] for each in reversed(self.job(key)["results"])]


@pytest.fixture
def replicas(tmp_path, started, dev, member):
    return Replicas(tmp_path, started, dev, member)
