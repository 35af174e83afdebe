"""A night in each minute: a proxy that shows `tenure runs` the API server with a faster clock.

Kubernetes fires at most once a minute, and its controllers' clock cannot be set. So the first 40 s
of each minute stay as they are, and its last 20 s become the rest of a day.
"""

import datetime
import email.utils
import http.server
import json
import pathlib
import re
import threading
import time
from typing import Any

from tests.harness.job_records import stamp

DAY = 86_400
CALM = 40
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z")


def stretched(seconds: float) -> float:
    """A duration that begins at a full minute."""
    days, rest = divmod(seconds, 60)
    return days * DAY + min(rest, CALM) + max(rest - CALM, 0) * (DAY - CALM) / (60 - CALM)


class Lists(http.server.BaseHTTPRequestHandler):
    server: "Nights"

    def do_GET(self) -> None:
        body = self.server.translated(self.path).encode()
        self.send_response_only(200)
        now = self.server.shown(self.server.now)
        self.send_header("Date", email.utils.formatdate(now, usegmt=True))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Nights(http.server.ThreadingHTTPServer):
    """`origin` is a full minute. The proxy's clock stands at `now`, a real time."""

    def __init__(self, folder: pathlib.Path, plane: Any, origin: float) -> None:
        super().__init__(("127.0.0.1", 0), Lists)
        self._plane, self.origin, self.now = plane, origin, origin
        self.kubeconfig = folder / "nights.kubeconfig"
        self.kubeconfig.write_text(
            f"clusters: [{{name: a, cluster: {{server: 'http://127.0.0.1:{self.server_port}'}}}}]\n"
            "contexts: [{name: a, context: {cluster: a}}]\ncurrent-context: a\n"
        )
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def shown(self, real: float) -> float:
        return self.origin // DAY * DAY + stretched(real - self.origin)

    def translated(self, path: str) -> str:
        listed = self._plane.request("GET", path)
        for item in listed["items"]:
            spec = item["spec"]
            if "schedule" in spec:
                spec["schedule"] = "0 0 * * *"
                job = spec["jobTemplate"]["spec"]
                if "activeDeadlineSeconds" in job:
                    job["activeDeadlineSeconds"] = round(stretched(job["activeDeadlineSeconds"]))
            if "renewTime" in spec and time.time() - parsed(spec["renewTime"]) < 15:
                spec["renewTime"] = stamp(self.now + 1)
        return TIME.sub(lambda found: stamp(self.shown(parsed(found[0]))), json.dumps(listed))


def parsed(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()
