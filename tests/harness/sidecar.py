"""A running `tenure run`, asked over its own sockets."""

import time

from tests.harness import http_socket, listening
from tests.harness.process import Process
from tests.harness.waiting import GENEROUS, poll_interval

# D 3 s, R 2 s, P 0.5 s: short enough for a test, long enough for a busy
# machine.
FAST = ("--preset", "fast")


class Sidecar(Process):
    def __init__(
        self,
        folder,
        name,
        arguments,
        environment=None,
        times=FAST,
        status_port=0,
        probe_port=0,
        patience=http_socket.PATIENCE,
        **options,
    ):
        """`patience`: how many seconds an answer may take. `options`: see Process."""
        self._status_port = status_port
        self._probe_port = probe_port
        self._patience = patience
        self.status_socket = str(folder / name / "status.sock")
        self.control_socket = str(folder / name / "control.sock")
        super().__init__(
            folder,
            name,
            ["run", *times, *arguments]
            + ["--pod-name", name, "--log-format", "json"]
            + ["--status-socket", self.status_socket]
            + ["--control-socket", self.control_socket]
            + ["--status-port", status_port, "--probe-port", probe_port],
            environment,
            **options,
        )

    def _ask(self, address, method, target, timeout=None, headers=None):
        seconds = timeout or self._patience
        return http_socket.ask(address, method, target, headers, b"", seconds)

    # Reading.

    def get(self, target, timeout=None, **headers):
        return self._ask(self.status_socket, "GET", target, timeout, headers)

    def probe(self, target):
        return self._ask(self.probe_address(), "GET", target)

    def status(self, lease=""):
        target = f"/v1/status?lease={lease}" if lease else "/v1/status"
        reply = self.get(target)
        assert reply.status == 200, reply
        return reply.json()

    def certainty(self, lease=""):
        try:
            return self.status(lease)["certainty"]
        except OSError:
            return "unreachable"

    def generation(self, lease=""):
        """The generation while held, else 0."""
        status = self.status(lease)
        return int(status["generation"]) if status["certainty"] == "held" else 0

    def wait_for(self, certainty, seconds=GENEROUS, lease=""):
        """Returns the first status with that certainty, as soon as it is read."""
        began = time.monotonic()
        last = None
        while self.running and (waited := time.monotonic() - began) < seconds:
            try:
                last = self.status(lease)
                if last["certainty"] == certainty:
                    return last
            except OSError as error:
                last = error
            time.sleep(poll_interval(waited))
        raise AssertionError(
            f"{self.name} was not {certainty} within {seconds} s "
            f"(exit code {self.popen.poll()}): {last}\n{self.stderr[-3000:]}"
        )

    def probe_address(self):
        self._probe_port = self._probe_port or listening.probe_port(self.pid)
        return ("127.0.0.1", self._probe_port)

    def tcp_address(self):
        self._status_port = self._status_port or listening.status_port(self.pid)
        return ("127.0.0.1", self._status_port)

    # Control.

    def control(self, verb, generation=None, lease="", timeout=None):
        name = "floor" if verb == "floor" else "generation"
        parts = [f"{name}={generation}"] if generation is not None else []
        parts += [f"lease={lease}"] if lease else []
        query = "?" + "&".join(parts) if parts else ""
        return self._ask(self.control_socket, "POST", f"/v1/{verb}{query}", timeout)
