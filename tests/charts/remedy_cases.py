"""For each hazard, the edits that its printed remedy asks for.

A step is a pattern that must occur in the remedy, and an edit that gets the pattern's groups.
"""

import copy
import re
from collections.abc import Callable
from typing import Any

from hazard_cases import (
    HAZARDS,
    PORTS,
    READY,
    TCP,
    TWO_PORTS,
    UNREADY,
    budget,
    guarded,
    probed,
    service,
    sharded,
)
from tests.harness.manifests import container

Object = dict[str, Any]


class Manifest:
    """The edits apply to its last workload."""

    def __init__(self, objects: list[Object]) -> None:
        self.objects = copy.deepcopy(objects)
        specs = [one["spec"].get("jobTemplate", one)["spec"] for one in self.objects]
        self.spec = [one for one in specs if "template" in one][-1]
        self.notes = self.spec["template"]["metadata"]["annotations"]
        self.pod = self.spec["template"]["spec"]
        self.app = self.pod["containers"][0]
        self.service = next((one for one in self.objects if one["kind"] == "Service"), {})

    def annotate(self, key: str, value: str = "app") -> None:
        self.notes[key] = value

    def add_flag(self, flag: str, key: str = "tenure.dev/exec-flags") -> None:
        self.notes[key] = f"{self.notes.get(key, '')} {flag}".strip()

    def set_exec_flags(self, flags: str) -> None:
        self.notes["tenure.dev/exec-flags"] = flags

    def select(self, key: str, value: str) -> None:
        self.service["spec"]["selector"][key] = value

    def split_service(self) -> None:
        second = copy.deepcopy(self.service) | {"metadata": {"name": "second"}}
        del second["spec"]["ports"][0], self.service["spec"]["ports"][1:]
        self.objects.append(second)

    def use_lease(self, key: str) -> None:
        del self.notes["tenure.dev/exec-flags"]
        self.notes[key] = "x"

    def use_own_account(self, field: str) -> None:
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "own"}}
        self.objects.insert(0, account)
        self.pod[field] = "own"

    def move_hook(self, flag: str = "") -> None:
        (program,) = self.app.pop("lifecycle")["postStart"]["exec"]["command"]
        if flag:
            self.add_flag(f"{flag}={program}")
        else:
            self.app["command"] = ["sh", "-c", f"{program} && exec /app"]


Step = tuple[str, Callable[..., object]]


class Remedy:
    def __init__(self, hazard: str, objects: str | list[Object], *steps: Step) -> None:
        """`objects` may name a case of HAZARDS."""
        self.hazard = hazard
        self.objects = HAZARDS[objects].objects if isinstance(objects, str) else objects
        self.steps = steps

    def follow(self, printed: str) -> list[Object]:
        manifest = Manifest(self.objects)
        for pattern, edit in self.steps:
            found = re.search(pattern, printed)
            assert found, f"{pattern!r} is not in {printed!r}"
            edit(manifest, *found.groups())
        return manifest.objects


def with_notes(made: Object, notes: dict[str, str]) -> list[Object]:
    manifest = Manifest([made])
    manifest.notes.clear()
    manifest.notes.update(notes)
    return manifest.objects


ANNOTATE = r"(?:annotation|set) (tenure\.dev/\w+): (\w+)", Manifest.annotate
NAME_CONTAINER = r"container .*in (tenure\.dev/exec)", Manifest.annotate
ADD_FLAG = r"add (--\S+) to (tenure\.dev/flags)", Manifest.add_flag
SELECT = r"(\S+): (\w+) to the Service's selector", Manifest.select
OWN_ACCOUNT = r"create a service account .* set (\w+)", Manifest.use_own_account
REMOVE_ID: Step = "remove the id", lambda m: m.set_exec_flags("--once")
SET_FIELD: Step = r"(?:set|with) (\w+): (\w+)", lambda m, key, value: m.spec.update({key: value})
SCHEDULE = "tenure.dev/schedule"
QUOTED_SCHEDULE: Step = r" '([^']+)'", lambda m, it: m.annotate(SCHEDULE, it)
RAISE_TIMEOUT: Step = (
    r"raise (--timeout) above (\d[\d hmins]*)",
    lambda m, flag, time: m.set_exec_flags(f"{flag}={re.sub(' |in', '', time)}1s"),
)

WEB = service({"app": "x"})
METRICS_AND_SIDECAR = [{"name": "metrics", "port": 8080}, {"name": "tenure", "port": 7422}]
THREE = {"replicas": 3}
HOOKED = [guarded("Deployment", lifecycle={"postStart": {"exec": {"command": ["/migrate"]}}})]
CLASHING = [guarded("Deployment", ports=[{"containerPort": 7422}])]
TWO_CONTAINERS = guarded("Deployment", {"exec": "true"})
TWO_CONTAINERS["spec"]["template"]["spec"]["containers"].append(container("proxy"))
LEASE, ACCEPT = {"tenure.dev/lease": "x"}, "check.tenure.dev/accept"
EQUAL = "requests.cpu=50m,limits.cpu=50m,requests.memory=32Mi,limits.memory=32Mi"
FROM_POD = {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}

REMEDIES = [
    Remedy("disabled", [guarded("CronJob", env=[{"name": "TENURE_DISABLED", "value": "1"}])],
           ("remove the variable", lambda m: m.app.pop("env"))),
    Remedy("guessed-container", [TWO_CONTAINERS], NAME_CONTAINER),
    Remedy("post-start-hook", HOOKED, ("into the command", Manifest.move_hook)),
    Remedy("post-start-hook", HOOKED, (r"into (--[a-z-]+)", Manifest.move_hook)),
    Remedy("unguarded-job", with_notes(guarded("CronJob"), LEASE), NAME_CONTAINER),
    Remedy("port-conflict", CLASHING,
           (r"put (\w+) into the port's name", lambda m, it: m.app["ports"][0].update(name=it))),
    Remedy("port-conflict", CLASHING,
           (r"add (--\S+=)PORT", lambda m, flag: m.add_flag(f"{flag}9000", "tenure.dev/flags"))),
    Remedy("image-variable", [guarded("Deployment", {"exec-flags": "--once"})],
           ("set the variable in env",
            lambda m: m.app.update(env=[{"name": "TENURE_RUN_ID", **FROM_POD}]))),
    Remedy("root-sidecar", "root", (r"set (\S+) to a user id such as (\d+)", Manifest.annotate)),
    Remedy("read-only-run", "read-only",
           ("make that mount writable", lambda m: m.app["volumeMounts"][0].pop("readOnly"))),
    Remedy("read-only-run", "read-only",
           ("mount only the files",
            lambda m: m.app["volumeMounts"][0].update(mountPath="/var/run/a", subPath="a"))),
    Remedy("shared-run-id",
           [guarded("Job", {"exec-flags": "--once --run-id=a"}, spec={"completions": 3})],
           SET_FIELD,
           (r"put (\S+) into it", lambda m, it: m.set_exec_flags(f"--once --run-id=a-{it}"))),
    Remedy("constant-run-id", "constant id", REMOVE_ID),
    Remedy("undefined-variable", "undefined", REMOVE_ID),
    Remedy("undefined-variable", "undefined",
           ("define the variable", lambda m: m.app.update(env=[{"name": "DAY", **FROM_POD}]))),
    Remedy("run-id-without-once", "id as a name", (r"add (--\w+)", Manifest.add_flag)),
    Remedy("run-id-without-once", "id in each pod of a Job", (r"or (--\S+)", Manifest.add_flag)),
    Remedy("no-recovery",
           [guarded("CronJob", {"exec-flags": "-t0"}, pod={"terminationGracePeriodSeconds": 1})],
           RAISE_TIMEOUT),
    Remedy("slow-recovery",
           [guarded("CronJob", {"exec-flags": "--timeout=30s", "flags": "--ride-out=2m"})],
           RAISE_TIMEOUT),
    Remedy("shared-lease", "hook",
           ("a lease of its own", lambda m: m.annotate("tenure.dev/lease", "schema"))),
    Remedy("competing-commands", "one annotation for two workers",
           ("a lease of its own", lambda m: m.annotate("tenure.dev/lease", "bill"))),
    Remedy("unready-standbys", [probed()], ANNOTATE),
    Remedy("unready-standbys", [probed(), WEB], ADD_FLAG),
    Remedy("missing-replicas", "pods in order", SET_FIELD),
    Remedy("waiting-init-container", "migration",
           (r"with (\S+)CONTAINER: (.*)OTHER",
            lambda m, key, flags: m.annotate(f"{key}migrate", f"{flags}schema"))),
    Remedy("unwrapped-probe", [guarded("CronJob", {"probes": "keep"}, livenessProbe=TCP)],
           ANNOTATE),
    Remedy("ready-standbys", "ready standbys", ADD_FLAG),
    Remedy("ready-standbys", [probed(READY), service({"app": "x"}, ports=TWO_PORTS)], ADD_FLAG),
    Remedy("ready-standbys", [probed(READY), service({"app": "x"}, ports=METRICS_AND_SIDECAR)],
           ("move the other ports to a second Service", Manifest.split_service), ADD_FLAG),
    Remedy("ready-standbys",
           [guarded("Deployment", {"group": "g", "exec-flags": "--lock=a"}, spec=THREE,
                    ports=PORTS), WEB],
           (r"guard the command with (\S+) instead", Manifest.use_lease), ADD_FLAG),
    Remedy("ready-standbys", "port of an unknown container", ADD_FLAG),
    Remedy("blocked-drain", [probed(UNREADY), budget(maxUnavailable=1), WEB],
           ANNOTATE, ADD_FLAG, SELECT),
    Remedy("oversized-step", "step",
           (r"write (\d+) in its place", lambda m, it: m.annotate(SCHEDULE, f"{it} * * * *"))),
    Remedy("oversized-step", "step", QUOTED_SCHEDULE),
    Remedy("two-day-fields", "first Monday", QUOTED_SCHEDULE),
    Remedy("ignored-tz", "TZ", (r"set (\S+): (Europe/Stockholm)", Manifest.annotate)),
    Remedy("ignored-tz", "TZ", (r"set (\S+): .* or (UTC)", Manifest.annotate)),
    Remedy("shared-key", "two commands",
           (r"into (\S+), with a (--\S+)", Manifest.annotate)),
    Remedy("shared-key", "one key in two workloads",
           (r"into (\S+), with a (--\S+)", Manifest.annotate)),
    Remedy("shared-shards", [sharded("x"), sharded("y", image="mailer")],
           (r"its own (tenure\.dev/group)", Manifest.annotate)),
    Remedy("parallel-job", "asking pods", NAME_CONTAINER),
    Remedy("parallel-job", "asking pods",
           (r"set (\w+) and completions to 1", lambda m, key: m.spec.update({key: 1}))),
    Remedy("parallel-job", "replaced asking pods", NAME_CONTAINER),
    Remedy("parallel-job", "replaced asking pods",
           (r"set (\w+): (\w+)", lambda m, key, it: m.objects[-1]["spec"].update({key: it}))),
    Remedy("unset-label", "label", ADD_FLAG),
    Remedy("burstable", "guaranteed",
           (r"set equal ones in (tenure\.dev/\w+)", lambda m, key: m.annotate(key, EQUAL))),
    Remedy("host-port", "host network",
           (r"the strategy (\w+)", lambda m, it: m.spec.update(strategy={"type": it}))),
    Remedy("host-port", "host network",
           (r"or (\w+): 0", lambda m, it: m.spec.update(strategy={"rollingUpdate": {it: 0}}))),
    Remedy("default-account", [guarded("Deployment", {"flags": "--label-pod"})], OWN_ACCOUNT),
    Remedy("default-account", [guarded("Deployment", {"group": "g"})], OWN_ACCOUNT),
    Remedy("application-token", [guarded("Deployment", {"group": "g"})],
           (r"with (\w+): false", lambda m, key: m.pod.update({key: False}))),
    Remedy("unknown-hazard", with_notes(guarded("Deployment"), {**LEASE, ACCEPT: "hostport"}),
           ("use the name", lambda m: m.annotate(ACCEPT, "host-port"))),
]  # fmt: skip
