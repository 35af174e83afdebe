"""Observes the interface of grants, locks and shards as {section: {name: value}}."""

import json
import pathlib
import re
from typing import Any

from program_interface import Facts, fields, metric_facts, summary
from rig import GROUP, Rig
from tests.harness import http_socket
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

KEY, KEPT_KEY, SHARDS = "export:123", "report", 2
# These appear or not, depending on timing.
TRANSIENT_FIELDS = ("callerSilentMs", "lapseMs")
COMMANDS = (
    "exec --lock free -- true", "exec --lock free -- false", f"exec --lock {KEY} -t 1s -- true",
    f"exec --lock {KEPT_KEY} --skip-if-held -- false", "exec --shards 0 -- true",
    "exec --shards 3 -t 1s -- true", "exec --lock free --once --run-id a -- true",
    "exec --lock free --once --run-id a -- false", "exec --lock free --once --run-id b -- false",
)  # fmt: skip


def ask(sidecar: Sidecar, method: str, target: str) -> http_socket.Reply:
    return http_socket.ask(sidecar.control_socket, method, f"/v1/{target}")


def kind_of(lease: Any) -> str:
    kept = "tenure.dev/keep-until" in lease["metadata"]["annotations"]
    return ("kept " if kept else "") + lease["metadata"]["name"].split(".")[1]


class BusyGroup:
    """Two members with a Lease of every kind. Their grants lapse after `duration`."""

    def __init__(self, rig: Rig, program: pathlib.Path, duration: str) -> None:
        self.owner, self.waiter = (
            rig.member("--lease-duration", duration, program=program) for _ in range(2)
        )
        kept = ask(self.owner, "POST", f"lock?key={KEPT_KEY}&holdAtLeast=1h&wait=20s").json()
        assert ask(self.owner, "POST", f"unlock?grant={kept['grant']}&code=0").status == 200
        self.lock = ask(self.owner, "POST", f"lock?key={KEY}&wait=20s")
        self.worker = ask(self.owner, "POST", f"join?shards={SHARDS}&wait=20s")
        waiting = rig.enter_context(http_socket.Connection(self.waiter.control_socket))
        waiting.send("POST", f"/v1/lock?key={KEY}&wait=forever&bind=true")
        kinds = ["kept lock", "lock", "member", "member", *["shard"] * SHARDS, "wait", "worker"]
        eventually(lambda: sorted(map(kind_of, rig.group_leases())) == kinds)
        self.shards = f"shards?grant={self.worker.json()['grant']}"
        eventually(lambda: len(ask(self.owner, "GET", self.shards).json()["shards"]) == SHARDS)
        eventually(lambda: len(self.owner.get("/v1/locks").json()["locks"]) >= 2 + SHARDS)


class GroupObserver:
    def __init__(self, rig: Rig, program: pathlib.Path) -> None:
        self.rig = rig
        self.program = program
        self.group = BusyGroup(rig, program, "120s")

    def observe(self) -> dict[str, dict[str, Any]]:
        sections = (
            self.group_documents, self.group_metrics, self.grant_routes, self.group_exit_codes,
            self.group_variables,
        )  # fmt: skip
        return {section.__name__: dict(section()) for section in sections}

    def start(self, line: str, sidecar: Sidecar) -> Any:
        variables = {"TENURE_CONTROL_SOCKET": sidecar.control_socket}
        return self.rig.start(*line.split(), program=self.program, environment=variables)

    def group_documents(self) -> Facts:
        for lease in self.rig.group_leases():
            yield from fields(f"{kind_of(lease)} Lease ", lease)
        flags = "--kubeconfig", str(self.rig.dev.kubeconfig), "-o", "json"
        listed = self.rig.run("locks", *flags, program=self.program).stdout
        yield from fields("locks ", json.loads(listed))

    def group_metrics(self) -> Facts:
        yield from metric_facts(self.group.owner)

    def grant_routes(self) -> Facts:
        group = self.group
        holder = self.rig.holder(program=self.program)
        term, run = (ask(holder, "POST", f"term?wait=20s{more}") for more in ("", "&run=a"))
        once = "once?key=mail&run=a&wait=20s"
        by_key = ask(group.owner, "POST", once)
        replies = {
            "POST /v1/term": term,
            "POST /v1/term?run": run,
            "POST /v1/term?run, busy": ask(holder, "POST", "term?run=a"),
            "GET /v1/grant": ask(holder, "GET", f"grant?grant={term.json()['grant']}"),
            "POST /v1/unlock": ask(holder, "POST", f"unlock?grant={run.json()['grant']}&code=0"),
            "GET /v1/grant, ended": ask(holder, "GET", f"grant?grant={run.json()['grant']}"),
            "POST /v1/term?run, done": ask(holder, "POST", "term?run=a"),
            "POST /v1/lock, no group": ask(holder, "POST", "lock?key=a"),
            "POST /v1/lock": group.lock,
            "POST /v1/lock, busy": ask(group.waiter, "POST", f"lock?key={KEY}"),
            "POST /v1/lock, kept": ask(group.waiter, "POST", f"lock?key={KEPT_KEY}"),
            "POST /v1/join": group.worker,
            "GET /v1/shards": ask(group.owner, "GET", group.shards),
            "GET /v1/locks": group.owner.get("/v1/locks"),
            "POST /v1/once": by_key,
            "POST /v1/once, busy": ask(group.owner, "POST", "once?key=mail&run=a"),
            "POST /v1/unlock, run by key": ask(
                group.owner, "POST", f"unlock?grant={by_key.json()['grant']}&code=0"
            ),
            "POST /v1/once, done": ask(group.owner, "POST", once),
        }
        for route, reply in replies.items():
            yield route, f"{summary(reply)} {reply.json().get('reason', '')}".strip()
            document = {k: v for k, v in reply.json().items() if k not in TRANSIENT_FIELDS}
            yield from fields(f"{route} ", document)

    def group_exit_codes(self) -> Facts:
        for line in COMMANDS:
            yield line, self.start(line, self.group.waiter).wait(60)

    def group_variables(self) -> Facts:
        alone = self.rig.member(group=f"other-{GROUP}", program=self.program)
        for flag in ("--lock=a", "--shards=1"):
            command = self.start(f"exec {flag} -- env", alone)
            printed = eventually(lambda command=command: command.stdout)
            for name in re.findall(r"^(TENURE_\w+)=", printed, re.MULTILINE):
                yield f"{flag} {name}", "set"
