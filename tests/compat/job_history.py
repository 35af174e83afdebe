"""Makes a build write scheduled jobs in every state, and observes their interface."""

import json
import pathlib
import re
import time
import urllib.parse
from typing import Any

from group_interface import ask
from program_interface import Facts, fields, summary
from rig import GROUP, Rig
from tests.harness import http_socket
from tests.harness.process import BINARY, Process
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

TICKING, PAUSED, RETRIED, RESUMED = "tick:é 100%", "paused", "retried", "resumed"
_EACH_SECOND = {"schedule": "@every 1s"}
_ON_REQUEST = {
    "schedule": "0 2 29 2 *", "timeZone": "Europe/Berlin", "startDeadline": "5s", "retries": "1",
    "resumes": "1", "retryPause": "1s", "maxRuntime": "2h", "overdueAfter": "2d",
}  # fmt: skip
OPTIONS = {TICKING: _EACH_SECOND, PAUSED: _EACH_SECOND, RETRIED: _ON_REQUEST, RESUMED: _ON_REQUEST}
MONTHLY = {"last": "0 2 L * *", "second": "0 2 * * TUE#2", "friday": "0 2 * * FRIL"}
FIRST, SECOND, THIRD = (f"{year}-02-29T01:00:00Z" for year in (2012, 2016, 2020))
FAILURE, INTERRUPTION = "code=3&error=no%20%22paper%22", "code=143"


def _declaration(key: str) -> str:
    options = {"schedule": MONTHLY[key]} if key in MONTHLY else OPTIONS[key]
    query = urllib.parse.urlencode({"key": key, **options}, quote_via=urllib.parse.quote)
    return f"schedule?{query}"


def attempt(member: Sidecar, key: str, result: str | None = "code=0") -> Any:
    """The grant of the job's next attempt. Without a `result`, the attempt keeps running."""
    reply = ask(member, "POST", _declaration(key))
    assert reply.status == 200, reply
    if result:
        assert _end(member, reply.json(), result).status == 200
    return reply.json()


def _end(member: Sidecar, grant: Any, result: str) -> http_socket.Reply:
    return ask(member, "POST", f"unlock?grant={grant['grant']}&{result}")


class Jobs:
    """The jobs of the rig's group, as `program` lists and changes them."""

    def __init__(self, rig: Rig, program: pathlib.Path = BINARY) -> None:
        self.rig = rig
        self.program = program

    def runs(self, *words: str) -> Process:
        flags = f"--kubeconfig={self.rig.dev.kubeconfig}", f"--group={GROUP}"
        return self.rig.run("runs", *flags, *words, program=self.program)

    def change(self, key: str, *words: str) -> None:
        done = self.runs(f"--lock={key}", *words)
        assert done.wait() == 0, done.stderr

    def listed(self, key: str) -> Any:
        (job,) = json.loads(self.runs(f"--lock={key}", "-o", "json").stdout)["jobs"]
        return job

    def leases(self) -> list[Any]:
        return [one for one in self.rig.group_leases() if ".job." in one["metadata"]["name"]]

    def records(self) -> dict[str, Any]:
        texts = (one["metadata"]["annotations"]["tenure.dev/job"] for one in self.leases())
        return {record["key"]: record for record in map(json.loads, texts)}

    def declare(self, member: Sidecar, key: str) -> http_socket.Connection:
        """The connection on which the next attempt arrives."""
        waiting = self.rig.enter_context(http_socket.Connection(member.control_socket))
        waiting.send("POST", f"/v1/{_declaration(key)}")
        eventually(lambda: key in self.records())
        return waiting

    def write(self) -> dict[str, Any]:
        """The Leases of a pod that died amid two attempts, and how they are listed."""
        member = self.rig.member("--lease-duration=120s", program=self.program)
        for result in ("code=0", FAILURE, INTERRUPTION):
            attempt(member, TICKING, result)
        time.sleep(3)  # misses firings
        attempt(member, TICKING, None)
        attempt(member, PAUSED)
        self.change(PAUSED, "pause")
        for key, result in (RETRIED, FAILURE), (RESUMED, None):
            waiting = self.declare(member, key)
            self.change(key, "start", FIRST)
            assert _end(member, waiting.read().json(), "code=0").status == 200
            self.change(key, "start", SECOND)
            attempt(member, key, result)
        self.change(RETRIED, "start", THIRD)
        member.kill()
        jobs = self.leases()
        for lease in self.rig.group_leases():
            if lease not in jobs:
                self.rig.dev.delete(lease["metadata"]["name"])
        return {"leases": jobs, "listed": {key: self.listed(key) for key in OPTIONS}}

    def write_monthly(self) -> list[Any]:
        """The Leases of jobs with L and #, each after one run."""
        member = self.rig.member(program=self.program)
        for key in MONTHLY:
            waiting = self.declare(member, key)
            self.change(key, "start", FIRST)
            assert _end(member, waiting.read().json(), "code=0").status == 200
        return self.leases()


class JobObserver(Jobs):
    def observe(self) -> dict[str, dict[str, Any]]:
        """Call it once: each section uses the jobs of the one before."""
        sections = self.job_documents, self.job_routes, self.job_exit_codes, self.job_variables
        return {section.__name__: dict(section()) for section in sections}

    def job_documents(self) -> Facts:
        written = self.write()
        yield from fields("Leases ", written["leases"])
        yield from fields("runs ", list(written["listed"].values()))
        records = self.records()
        yield from fields("tenure.dev/job ", list(records.values()))
        for name in ("schedule", "timeZone", "overdueAfterMs"):
            yield from ((f"{key} {name}", record[name]) for key, record in records.items())

    def job_routes(self) -> Facts:
        member = self.rig.member(program=self.program)
        replies = {}
        for result in ("withdraw=true", FAILURE, "code=0"):
            grant = attempt(member, RETRIED, None)
            yield from fields("POST /v1/schedule ", grant)
            for name in ("scheduledTime", "attempt", "lastSuccess"):
                yield f"{name} before {result}", grant[name]
            replies["GET /v1/grant"] = ask(member, "GET", f"grant?grant={grant['grant']}")
            replies[f"POST /v1/unlock?{result}"] = _end(member, grant, result)
        wrong = (f"schedule=@daily&{name}=wrong" for name in _ON_REQUEST.keys() - {"schedule"})
        for query in ("schedule=wrong", *wrong):
            replies[f"POST /v1/schedule?{query}"] = ask(member, "POST", f"schedule?key=a&{query}")
        for route, reply in replies.items():
            yield route, summary(reply)
            yield from fields(f"{route} ", reply.json())

    def job_exit_codes(self) -> Facts:
        for words in ("--check", "resume", "pause", "start wrong", "start", "forget"):
            for key in (PAUSED, "unknown"):
                line = f"--lock={key} {words}"
                yield f"runs {line}", self.runs(*line.split()).wait()

    def job_variables(self) -> Facts:
        socket = f"--control-socket={self.rig.member(program=self.program).control_socket}"
        flags = [
            f"--{re.sub('(?=[A-Z])', '-', name).lower()}={value}"
            for name, value in OPTIONS[RESUMED].items()
        ]
        words = "exec", socket, f"--lock={RESUMED}", *flags, "--", "env"
        command = self.rig.start(*words, program=self.program)
        printed = eventually(lambda: command.stdout, what=lambda: command.stderr)
        for name, value in re.findall(r"^(TENURE_\w+)=(.*)", printed, re.MULTILINE):
            is_fixed = name.endswith(("SCHEDULED_TIME", "RUN_ID", "LAST_SUCCESS", "ATTEMPT"))
            yield name, value if is_fixed else "set"
