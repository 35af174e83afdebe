"""A running client-go elector: the program of go/peer."""

import json
import time

from tests.harness import binaries, http_socket
from tests.harness.process import Process
from tests.harness.sampler import Sampler, parse_leader
from tests.harness.waiting import boot_now_ns, eventually


class Peer(Process):
    def __init__(self, folder, name, kubeconfig, namespace, lease, flags=(), **options):
        """`options`: see Process."""
        arguments = [
            f"--kubeconfig={kubeconfig}",
            f"--namespace={namespace}",
            f"--lease={lease}",
            f"--identity={name}",
            *flags,
        ]
        options.setdefault("program", binaries.find("peer"))
        super().__init__(folder, name, arguments, **options)

    def events(self, kind):
        """Those that it has printed so far."""
        whole_lines = self.stdout.split("\n")[:-1]
        return [one for one in map(json.loads, whole_lines) if one["event"] == kind]

    @property
    def address(self):
        def listening():
            assert self.running, f"{self.name} ended:\n{self.stderr[-800:]}"
            return self.events("listening")

        event = eventually(listening, what=f"{self.name} listens")[0]
        host, port = event["address"].rsplit(":", 1)
        return host, int(port)

    def sampler(self):
        return Sampler(
            self.name, self.address, "/leader", parse_leader, lambda: self.running
        )

    def leader(self):
        return http_socket.ask(self.address, "GET", "/leader", timeout=5).json()

    def wait_leading(self, leading, seconds):
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if self.leader()["leading"] == leading:
                return boot_now_ns()
            time.sleep(0.01)
        raise AssertionError(f"{self.name} leading was not {leading} for {seconds} s")
