"""Each language's version of writers/scheduled.py, and a false sidecar's side of a job."""

import collections
import json
import signal
import urllib.parse

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import Writer, built

WITH_SCHEDULE = ["python", "asyncio", "node", "go", "java"]
TIME, SECONDS = "2026-12-27T02:00:00Z", 1798336800
RECORDED = says.answer(200, b'{"unlocked":true,"recorded":true}')

Began = collections.namedtuple("Began", "id seconds attempt last_success generation")


class Scheduled(Writer):
    def __init__(self, command, folder, log, environment):
        self._log = log
        log.touch()
        super().__init__(["sh", "-c", 'exec "$@" 2>"$0"', str(log), *command], folder, environment)

    @property
    def log(self):
        return self._log.read_text(errors="replace")

    def began(self):
        line = self.hear()
        word, run_id, *numbers = line.split()
        assert word == "began", f"{line}\n{self.log}"
        return Began(run_id, *map(int, numbers))

    def terminate(self):
        self.signal(signal.SIGTERM)
        self.hear_until("stopped")


@pytest.fixture
def scheduled(language, shared_folder, tmp_path, started):
    """scheduled(sidecar or socket, "fail,ok", retries=1)"""
    command = built(language, shared_folder, "scheduled")

    def start(pod, acts="ok", expression="@every 1s", key="bill", environment=None, **options):
        socket = str(getattr(pod, "control_socket", pod))
        made = Scheduled(
            [*command, key, expression, acts, *(f"{n}={value}" for n, value in options.items())],
            tmp_path,
            tmp_path / f"scheduled-{len(started)}.log",
            {"TENURE_CONTROL_SOCKET": socket, "LC_ALL": "C.UTF-8", **(environment or {})},
        )
        started.append(made)
        return made

    return start


def firing(**more):
    told = json.loads(says.granted(grant="job-1").partition(b"\r\n\r\n")[2])
    told |= {"group": "shop", "key": "bill", "scheduledTime": TIME, "attempt": 1, **more}
    return says.bound(says.answer(200, json.dumps(told, separators=(",", ":")).encode()))


def serve(false, *acts):
    """One act for each request for a firing. Later requests wait."""
    left = list(acts)
    false.routes[b"/v1/schedule"] = lambda peer: (left.pop(0) if left else says.silent)(peer)
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted(grant="job-1"))
    false.routes[b"/v1/unlock"] = says.whole(RECORDED)


def queries(false, route):
    """The parameters of each request. As for the sidecar, a plus sign is no space."""
    targets = [each.partition("?") for each in false.targets]
    return [
        dict(urllib.parse.parse_qsl(query.replace("+", "%2B"), True, errors="strict"))
        for path, _, query in targets
        if path == route
    ]
