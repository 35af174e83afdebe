"""Observes the interface of a running `tenure` as {section: {name: value}}."""

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from rig import LEASE, Rig
from tests.harness import http_socket
from tests.harness.sidecar import Sidecar

Facts = Iterator[tuple[str, Any]]

RUNS = ("bill:2026-12-01", "bill:2026-12-02", "bill:2026-12-03", "by-hand")
FLAG = re.compile(r"^  (?:(-\w), )?--(?:\[no-\])?([a-z-]+)( \S+)?$", re.MULTILINE)
SETTING = re.compile(r"^(?:# (\w+): not set|(\w+): ?(.*?)  # (.*))$", re.MULTILINE)
# Their defaults depend on the machine and the user.
LOCAL_SETTINGS = ("podName", "podUid", "statusSocket", "controlSocket")
# These appear or not, depending on timing.
TRANSIENT_FIELDS = ("wantedBy", "holderSilentMs", "serverSilentMs")
COMMANDS = (
    "status", "generation", "wait --for held --timeout 1s", "exec --timeout 1s -- true",
)  # fmt: skip
HOLDER_COMMANDS = (
    "status", "generation", "wait --for held", "exec -- true", "exec -- false",
    "exec -- /no/such/program", "exec -- /", "exec --once -- true", "status --no-such-flag",
    "no-such-subcommand", "run --lease x --lease-duration x --print-config",
    "run --config /no/such/file --print-config", "version", "completion bash",
    "completion zsh", "completion fish",
)  # fmt: skip


def fields(path: str, value: Any) -> Facts:
    """The path and the type of each value in a JSON document."""
    if isinstance(value, dict):
        for key in value.keys() - TRANSIENT_FIELDS:
            yield from fields(f"{path}.{key}", value[key])
    elif isinstance(value, list):
        for item in value:
            yield from fields(f"{path}[]", item)
    else:
        yield path, "number" if type(value) in (int, float) else type(value).__name__


def summary(reply: http_socket.Reply) -> str:
    return f"{reply.status} {reply.headers.get('content-type')}"


def metric_facts(sidecar: Sidecar) -> Facts:
    text = sidecar.probe("/metrics").text
    yield from re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE)
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.MULTILINE):
        for label in re.findall(r'(\w+)="', labels):
            yield f"{name}{{{label}}}", "label"


class Observer:
    def __init__(self, rig: Rig, program: pathlib.Path) -> None:
        self.rig = rig
        self.program = program
        self.holder = rig.holder("--client-go-metric-alias", program=program)
        self.generation = self.holder.generation()
        for run_id in RUNS:
            rig.once(self.holder, run_id, program=program)
        # Registered work keeps the lease here while the standby is asked for it.
        self.work = self.holder.control("work", self.generation)
        self.standby = rig.sidecar(program=program)
        self.standby.wait_for("standby")

    def observe(self) -> dict[str, dict[str, Any]]:
        """Call it once: the last section ends the registered work."""
        sections = (
            self.flags, self.settings, self.command_variables, self.json_fields,
            self.exit_codes, self.metrics, self.routes,
        )  # fmt: skip
        return {section.__name__: dict(section()) for section in sections}

    def run(self, line: str, sidecar: Sidecar | None = None, **variables: str) -> tuple[int, str]:
        nowhere = str(self.rig.folder / "none.sock")
        variables["TENURE_SOCKET"] = sidecar.status_socket if sidecar else nowhere
        if line.startswith("exec"):
            variables["TENURE_CONTROL_SOCKET"] = sidecar.control_socket if sidecar else nowhere
        done = self.rig.run(*line.split(), program=self.program, environment=variables)
        return done.wait(), done.stdout

    def subcommands(self) -> list[str]:
        listed = self.run("help --all")[1]
        return re.findall(r"^  ([a-z-]+)  ", listed, re.MULTILINE)

    def flags(self) -> Facts:
        """The help and the parser are made from one list of flags."""
        for subcommand in self.subcommands():
            yield subcommand, "subcommand"
            for short, name, value in FLAG.findall(self.run(f"{subcommand} --help")[1]):
                yield f"{subcommand} --{name}", "value" if value else "switch"
                if short:
                    yield f"{subcommand} {short}", f"--{name}"

    def settings(self) -> Facts:
        """Each key of the file with its default, and whether its variable is read."""
        plain = self.run("run --print-config", TENURE_LEASE=LEASE)
        for unset, key, default, _ in SETTING.findall(plain[1]):
            yield unset or key, "" if key in LOCAL_SETTINGS else default
            variable = "TENURE_" + re.sub("([A-Z])", r"_\1", unset or key).upper()
            variables = {"TENURE_LEASE": LEASE, variable: "other"}
            yield variable, self.run("run --print-config", None, **variables) != plain
        for variable in ("POD_NAME", "POD_UID", "POD_NAMESPACE"):
            variables = {"TENURE_LEASE": LEASE, variable: "other"}
            yield variable, self.run("run --print-config", None, **variables) != plain

    def command_variables(self) -> Facts:
        printed = self.run("exec --once --run-id env -- env", self.holder)[1]
        for name in re.findall(r"^(TENURE_\w+)=", printed, re.MULTILINE):
            yield name, "set"

    def json_fields(self) -> Facts:
        yield from fields("Lease ", self.rig.dev.lease(LEASE))
        yield from fields("holder /v1/status ", self.holder.status())
        yield from fields("standby /v1/status ", self.standby.status())
        yield from fields("/v1/work ", self.work.json())
        for route in ("/v1/generation", "/v1/status?lease=other"):
            yield from fields(f"{route} ", self.holder.get(route, Accept="application/json").json())
        for line in ("status", "plan --ride-out 30s"):
            yield from fields(f"{line} ", json.loads(self.run(f"{line} -o json", self.holder)[1]))

    def exit_codes(self) -> Facts:
        for line in HOLDER_COMMANDS:
            yield f"holder: {line}", self.run(line, self.holder)[0]
        for line in COMMANDS:
            yield f"standby: {line}", self.run(line, self.standby)[0]
            yield f"no sidecar: {line}", self.run(line)[0]

    def metrics(self) -> Facts:
        yield from metric_facts(self.holder)

    def routes(self) -> Facts:
        for role, sidecar in (("holder", self.holder), ("standby", self.standby)):
            for route in ("generation", "status", "check?generation={}", "check?generation=1"):
                reply = sidecar.get(f"/v1/{route.format(self.generation)}")
                yield f"{role} GET /v1/{route}", summary(reply)
                for header in reply.headers:
                    if header.startswith("tenure-"):
                        yield f"{role} GET /v1/{route} {header}", "header"
        for route in ("/startupz", "/livez", "/readyz", "/metrics"):
            yield f"GET {route}", summary(self.holder.probe(route))
        yield "GET /v1/watch", summary(self.holder.get("/v1/watch"))
        yield "POST /v1/work", summary(self.work)
        for route in (
            "work?generation=1", "floor?floor=1", "run?generation={}&run=x",
            "done?generation={}", "release?generation=1",
        ):  # fmt: skip
            target = f"/v1/{route.format(self.generation)}"
            reply = http_socket.ask(self.holder.control_socket, "POST", target)
            yield f"POST /v1/{route}", summary(reply)
