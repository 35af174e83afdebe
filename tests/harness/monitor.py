"""A running `tenure monitor`."""

import json
import pathlib
import re
import urllib.request
from typing import Any

from tests.harness import http_socket
from tests.harness.process import Process
from tests.harness.waiting import eventually

_SAMPLE = re.compile(r"^(\w+)\{(.*)\} (\S+)$", re.MULTILINE)
_LABEL = re.compile(r'(\w+)=("(?:[^"\\]|\\.)*")')


class Monitor(Process):
    def __init__(
        self, folder: pathlib.Path, kubeconfig: pathlib.Path, *flags: str, name: str = "monitor"
    ) -> None:
        usual = f"--kubeconfig={kubeconfig}", "--listen=127.0.0.1:0", "--interval=1s"
        super().__init__(folder, name, ["monitor", *usual, *flags])

        def port() -> list[str]:
            return re.findall(r"serving /metrics on \S*:(\d+)", self.stderr)

        eventually(port, what=lambda: self.stderr)
        self.address = "127.0.0.1", int(port()[0])

    def ready(self) -> bool:
        return bool(http_socket.ask(self.address, "GET", "/readyz").status == 200)

    def text(self) -> str:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.address[1]}/metrics", timeout=30) as reply:
            return str(reply.read().decode())

    def scrape(self) -> dict[str, list[dict[str, Any]]]:
        """The series by metric. Each has its labels, and its number as `value`."""
        found: dict[str, list[dict[str, Any]]] = {}
        for name, labels, value in _SAMPLE.findall(self.text()):
            series = {key: json.loads(text) for key, text in _LABEL.findall(labels)}
            found.setdefault(name, []).append(series | {"value": float(value)})
        return found

    def states(self) -> dict[str, str]:
        return {job["name"]: job["state"] for job in self.scrape().get("tenure_job_state", [])}
