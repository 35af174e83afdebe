"""A night of mixed faults in 21 minutes: Prometheus pages once for each job whose work is missing.

The API server, its controllers, the chart's policies and rules, and all their times are real. Pods
are processes. Two releases watch the same jobs: the monitor of one dies, and that of the other,
which has Roles and slower scrapes, loses its permissions.
"""

import collections
import contextlib
import json
import math
import pathlib
import tempfile
import time
from collections.abc import Callable
from typing import Any

import pytest
import yaml
from administrator import Administrator
from cluster import PATHS
from job_kubelet import MERGE, Kubelet, PodLife
from night_ledger import Alert, Span, Tally, failed, missed, raised
from policy_reload import wait_for_reload
from test_restore import Plane
from tests.harness.guarded_writers import PYTHON
from tests.harness.helm import CHART, Helm
from tests.harness.job_pods import JobPod, runs
from tests.harness.manifests import pod_template, workload
from tests.harness.monitor import Monitor
from tests.harness.process import Process
from tests.harness.prometheus import Prometheus
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.thorough, pytest.mark.injection]

# Seconds of the night.
DEATH, DELETION, MENDING, RESTART, REMOVAL = 20, 25, 295, 296, 325
BLIND, LATE, BACK, DAWN = 385, 415, 665, 1235
PERIOD = GRACE = 30
MAX_RUNTIME, WITHOUT_POD, EXPECTED_WITHIN = 10, 900, 180
LONG = "-with-a-name-of-the-greatest-length-that-fits"
# Each is a namespace. Those with "late" begin to fail while the monitors are blind.
SCHEDULES = "fine", "dead-process", "dead-pod", "failing", "mended", "late", "flaky"
# Programs with the Python client, and the default of --overdue-after.
PROGRAMS = "hung", "crashing"
PROGRAM = f"""
import os, sys, threading, time, tenure

def bill(run):
    hangs = os.path.exists(sys.argv[1] + ".broken")
    with open(sys.argv[1] + (".hangs" if hangs else ".done"), "a") as ledger:
        print(int(time.time()), file=ledger)
    if hangs:
        threading.Event().wait()
    run.complete()

tenure.schedule("bill", "@every {PERIOD}s", bill, max_runtime={MAX_RUNTIME}, retries=3)
"""
CRONJOBS = {  # with their backoffLimit
    "cron-fine": 0, "cron-failing": 1, "cron-mended": 0, "cron-late": 0, "cron-suspended": 0,
    "cron-retrying": 6, "cron-retrying-long": 6, "cron-deleted": 0, "cron-deleted-long": 0,
    "cron-replace": 0,
}  # fmt: skip
DELETED = "cron-deleted", "cron-deleted-long"
NAMESPACES = [*SCHEDULES, *PROGRAMS, *CRONJOBS, "one-off", "one-off-failing", "queue"]
KEY, LEASE = {"group": "shop", "key": "bill"}, {"lease": "work"}
LISTED = [
    {"expectWithin": f"{within}s", "for": "3m", "namespace": namespace, **what}
    for namespace, what, within in (
        ("fine", KEY, EXPECTED_WITHIN), ("cron-fine", LEASE, EXPECTED_WITHIN),
        ("queue", LEASE, EXPECTED_WITHIN), ("one-off", LEASE, EXPECTED_WITHIN),
        # Their schedules page first.
        ("dead-pod", KEY, 2 * EXPECTED_WITHIN), ("cron-failing", LEASE, 2 * EXPECTED_WITHIN),
    )
]  # fmt: skip
UNDONE = {
    "dead-process", "dead-pod", "failing", "mended", "late", *PROGRAMS,
    "cron-failing", "cron-mended", "cron-late", "one-off-failing",
}  # fmt: skip
# Each incident's namespace, with its only alert.
INCIDENTS = [
    *((name, "TenureJobNotDone") for name in UNDONE),
    *((name, "TenureJobAbandoned") for name in DELETED),
    ("flaky", "TenureJobFailed"), ("one-off", "TenureRunOverdue"), ("", "TenureMonitorDown"),
]  # fmt: skip
OPERATOR = "--api-versions=monitoring.coreos.com/v1/PrometheusRule"
IMAGE = "--set=sidecar.image.repository=registry.example.com/tenure"


def cronjob_name(namespace: str) -> str:
    return (namespace + LONG)[:51] + "x" if namespace.endswith("-long") else namespace


class Release:
    """A monitor with the account and arguments that the chart gives it, and its Prometheus."""

    def __init__(self, night: "Night", name: str, scrape: str, rate: str, **values: Any) -> None:
        """`scrape`: the interval for sidecars. `rate`: that of evaluations."""
        self._night, self.name = night, name
        self._folder = night.folder / name
        self._folder.mkdir()
        path = self._folder / "values.json"
        path.write_text(json.dumps({"prometheusRule": {"enabled": True, "jobs": LISTED}, **values}))
        shown = (f"--show-only=templates/{one}.yaml" for one in ("monitor", "monitoring"))
        text = night.helm("template", name, CHART, "-n=tenure-system", OPERATOR, IMAGE,
                          f"--values={path}", *shown)  # fmt: skip
        objects = [one for one in yaml.safe_load_all(text) if one]
        by_kind = {one["kind"]: one for one in objects}
        self._bindings = [one for one in objects if one["kind"].endswith("Binding")]
        self._kubectl("apply", [one for one in objects if "coreos" not in one["apiVersion"]])
        self._pod = by_kind["Deployment"]["spec"]["template"]["spec"]
        rules = self._folder / "rules.yaml"
        rules.write_text(yaml.safe_dump(by_kind["PrometheusRule"]["spec"]))
        (endpoint,) = by_kind["PodMonitor"]["spec"]["podMetricsEndpoints"]
        jobs = {
            "monitor": {"scrape_interval": endpoint["interval"]},
            "sidecars": {"scrape_interval": scrape},
        }
        self.prometheus = Prometheus(self._folder, rules, jobs, rate)
        night.started.append(self.prometheus)
        self.firing: dict[float, list[Alert]] = {}
        self.start_monitor()

    def _kubectl(self, verb: str, objects: list[Any]) -> None:
        self._night.plane.kubectl(verb, "-f=-", stdin=yaml.safe_dump_all(objects))

    def start_monitor(self) -> None:
        _, _, *flags = self._pod["containers"][0]["args"]  # without the subcommand and address
        kubeconfig = self._night.admin.kubeconfig_of(self._pod["serviceAccountName"])
        name = f"monitor{len(self._night.started)}"
        self._monitor = Monitor(self._folder, kubeconfig, "--interval=30s", *flags, name=name)
        self._night.started.append(self._monitor)
        self.prometheus.discover("monitor", {("tenure-system", name): self._monitor.address[1]})

    def delete_monitor(self) -> None:
        """It leaves the targets before a scrape can fail, so its last samples linger."""
        self.prometheus.discover("monitor", {})
        time.sleep(6)
        self._monitor.kill()

    def forbid(self) -> None:
        self._kubectl("delete", self._bindings)

    def allow(self) -> None:
        self._kubectl("apply", self._bindings)

    def look(self, now: float) -> None:
        found = self.prometheus.ask('ALERTS{alertstate="firing"}')
        self.firing[now] = [one["metric"] for one in found]

    def story(self) -> list[str]:
        times = collections.defaultdict(list)
        for now, alerts in self.firing.items():
            for one in alerts:
                times[one["alertname"], one["severity"], one.get("namespace", "")].append(now)
        return [f"{name}: {at[0]:.0f} to {at[-1]:.0f}" for name, at in sorted(times.items())]

    def fired(self, **labels: str) -> dict[float, bool]:
        return {
            now: any(labels.items() <= one.items() for one in alerts)
            for now, alerts in self.firing.items()
        }


class Night:
    def __init__(self, folder: pathlib.Path, plane: Plane, helm: Helm, started: list[Any]) -> None:
        self.folder, self.plane, self.helm, self.started = folder, plane, helm, started
        self.admin = Administrator(folder, started, plane, helm)
        for namespace in [*NAMESPACES, "tenure-system"]:
            self.admin.enter(namespace)
        plane.kubectl("label", "ns/tenure-system", "pod-security.kubernetes.io/enforce=restricted")
        self.admin.install_chart(f"--set 'namespaces={{{','.join(NAMESPACES)}}}'")
        wait_for_reload(plane)
        self.origin = math.inf
        self._pods: dict[str, JobPod] = {}
        self._commands: dict[str, Any] = {}
        self._queued = 0
        self.kubelet = Kubelet(folder, plane, self._script)

    def now(self) -> float:
        return time.time() - self.origin

    def lives(self, namespace: str) -> list[PodLife]:
        return [one for one in list(self.kubelet.lives.values()) if one.cronjob == namespace]

    def _script(self, life: PodLife) -> str:
        name = life.cronjob
        if name == "queue":
            return "sleep 17"
        if name == "cron-replace":
            # Every other Job hangs, and still has the lease when its replacement starts.
            hangs = self.lives(name).index(life) % 2 == 0
            return "trap '' TERM; sleep 75; exit 137" if hangs else "true"
        attempts = sum(one.job == life.job for one in self.lives(name))
        fails = (
            name.endswith("-failing")
            or (name == "cron-mended" and self.now() < MENDING)
            or (name == "cron-late" and self.now() > LATE)
            # Kubernetes spreads five retries over five minutes.
            or (name.startswith("cron-retrying") and attempts <= 5)
        )
        return "exit 3" if fails else "true"

    def _create(self, kind: str, namespace: str, name: str, retries: int = 0) -> None:
        notes = {"lease": "work", "exec": "app", "exec-flags": "--once"}
        made = workload(kind, pod_template(notes), name)
        job = made["spec"]
        if kind == "CronJob":
            policy = "Replace" if namespace == "cron-replace" else "Forbid"
            made["spec"] |= {"schedule": "* * * * *", "concurrencyPolicy": policy}
            job = made["spec"]["jobTemplate"]["spec"]
        job["backoffLimit"] = retries
        self.plane.request("POST", PATHS[kind].format(namespace), made)

    def begin(self) -> None:
        """The first firing of every job is at the next full minute."""
        # Only the declarations have to fall into the period before it.
        for name in *SCHEDULES, *PROGRAMS:
            flags = f"--kubeconfig={self.plane.admin}", f"--namespace={name}", "--group=shop"
            self._pods[name] = JobPod(self.folder, self.started, name, *flags)
            (self.folder / f"{name}.done").touch()
        self.break_schedules("failing", "mended")
        self.origin = (time.time() + PERIOD) // 60 * 60 + 60
        time.sleep(-self.now() - PERIOD + 1)
        for name in SCHEDULES:
            path = self.folder / name
            work = f"test ! -e {path}.broken && date +%s >> {path}.done"
            flags = [f"--overdue-after={GRACE}s"]
            if name == "flaky":
                work = f"if rm {path}.tried; then {work}; else touch {path}.tried; exit 3; fi"
                flags += ["--retries=1", "--retry-pause=1s"]
            pod = self._pods[name]
            self._commands[name] = pod.schedule("bill", f"@every {PERIOD}s", work, *flags)
        for name in PROGRAMS:
            self._start_program(name, PROGRAM)
        for name, retries in CRONJOBS.items():
            self._create("CronJob", name, cronjob_name(name), retries)
        self._create("Job", "one-off", "migrate-20270105")
        self._create("Job", "one-off-failing", "backfill")

    def _start_program(self, name: str, source: str) -> None:
        words = [*PYTHON[1:], "-c", source, str(self.folder / name)]
        socket = {"TENURE_CONTROL_SOCKET": self._pods[name].sidecar.control_socket}
        label = f"program{len(self.started)}"
        self._commands[name] = Process(self.folder, label, words, socket, program=PYTHON[0])
        self.started.append(self._commands[name])

    def release(self) -> None:
        """One function begins to hang, and one program crashes before it declares its job."""
        self.break_schedules("hung")
        self._commands["crashing"].terminate()
        self._commands["crashing"].wait()
        self._start_program("crashing", "import missing_module" + PROGRAM)

    def break_schedules(self, *names: str) -> None:
        for name in names:
            (self.folder / f"{name}.broken").touch()

    def kill(self) -> None:
        self._commands["dead-process"].kill()
        self._pods.pop("dead-pod").sidecar.kill()
        self._commands["dead-pod"].kill()

    def retire_cronjobs(self) -> None:
        for name in DELETED:
            self.plane.kubectl("delete", "cronjob", cronjob_name(name), "-n", name)
        path = PATHS["CronJob"].format("cron-suspended") + "/cron-suspended"
        self.plane.request("PATCH", path, {"spec": {"suspend": True}}, patch=MERGE)

    def remove_records(self) -> None:
        for name in DELETED:
            (row,) = json.loads(runs(self.plane.admin, "-n", name, "--output=json").stdout)["jobs"]
            self.admin.run(row["removeCommand"])

    def fill_queue(self) -> None:
        if self._queued - sum(bool(one.ended) for one in self.lives("queue")) < 3:
            self._queued += 1
            self._create("Job", "queue", f"task-{self._queued}")

    def sidecars(self) -> dict[tuple[str, str], int]:
        ports = {(name, name): pod.sidecar.probe_address()[1] for name, pod in self._pods.items()}
        lives = list(self.kubelet.lives.items())
        return ports | {(one.cronjob, pod): one.port for pod, one in lives if one.port}

    def missing(self, name: str) -> list[Span]:
        """From the ledger: the files that the work wrote, and the exits of its pods."""
        if name == "hung":
            return [(began + MAX_RUNTIME, math.inf) for began in self.noted("hung.hangs")]
        if name in (*SCHEDULES, *PROGRAMS):
            grace = WITHOUT_POD if name == "crashing" else GRACE
            spans = missed(self.noted(f"{name}.done"), -1, PERIOD, grace)
            # Every ledger ends, which is no fault if the night has ended first.
            return [span for span in spans if span[0] < DAWN]
        ends = collections.defaultdict(list)
        skips = []
        for life in self.lives(name):
            # Kubernetes has replaced or retired the Job of a deleted pod.
            if life.ended and not life.done and not life.deleted:
                (ends[life.job] if life.failed else skips).append(life.ended - self.origin)
        final = [max(times) for times in ends.values() if len(times) > CRONJOBS.get(name, 0)]
        return failed(self.done(name), final + skips)

    def noted(self, file: str) -> list[float]:
        return [int(line) - self.origin for line in (self.folder / file).read_text().split()]

    def done(self, name: str) -> list[float]:
        return [one.done - self.origin for one in self.lives(name) if one.done]


def judge(night: Night, release: Release) -> Tally:
    tally = Tally()
    tally.judge("page monitor", release.fired(alertname="TenureMonitorDown"), [(BLIND, BACK)])
    flaky = [(night.noted("flaky.done")[2], math.inf)]
    late = [(max(night.done("one-off")) + EXPECTED_WITHIN, math.inf)]
    for name in NAMESPACES:
        missing, scheduled = night.missing(name), name in (*SCHEDULES, *PROGRAMS, *CRONJOBS)
        for alert, severity, spans in (
            ("TenureJobNotDone", "critical", missing * scheduled),
            ("TenureJobNotDone", "warning", missing * (not scheduled)),
            ("TenureJobAbandoned", "warning", [(DELETION, REMOVAL)] * (name in DELETED)),
            ("TenureJobFailed", "warning", flaky * (name == "flaky")),
            ("TenureRunOverdue", "critical", late * (name == "one-off")),
        ):
            kind = "page" if severity == "critical" else "warning"
            fired = release.fired(alertname=alert, namespace=name, severity=severity)
            tally.judge(f"{kind} {alert} {name}", fired, spans, [(BLIND, BACK)])
    return tally


def test_prometheus_pages_for_exactly_the_jobs_whose_work_is_missing(
    kubernetes: None, helm: Helm
) -> None:
    started: list[Any] = []
    with Plane(audit_level="None") as plane, contextlib.ExitStack() as stack:
        # pytest's folders leave no room for a long pod name in a socket's path.
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(lambda: [process.stop() for process in reversed(started)])
        plane.start_controllers()
        night = Night(folder, plane, helm, started)
        stack.callback(night.kubelet.stop)
        dying = Release(night, "tenure", "15s", "15s")
        limited = Release(night, "team", "1m", "30s", monitor={"namespaces": NAMESPACES})
        pods = "/api/v1/namespaces/tenure-system/pods"
        eventually(lambda: len(plane.request("GET", pods)["items"]) == 2, 90, "a pod is refused")
        events: list[tuple[float, Callable[[], object]]] = [
            (DEATH, night.kill), (DEATH, night.release), (DELETION, night.retire_cronjobs),
            (MENDING, (folder / "mended.broken").unlink),
            (RESTART, dying.delete_monitor), (REMOVAL, night.remove_records),
            (REMOVAL + 5, dying.start_monitor),
            (BLIND, limited.forbid), (BLIND + 20, dying.delete_monitor),
            (LATE, lambda: night.break_schedules("late")),
            (BACK, dying.start_monitor), (BACK, limited.allow),
        ]  # fmt: skip
        night.begin()
        look = 0
        while (now := night.now()) < DAWN:
            if events and now >= events[0][0]:
                events.pop(0)[1]()
            night.fill_queue()
            for release in dying, limited:
                release.prometheus.discover("sidecars", night.sidecars())
            if night.now() >= look:
                look += 10
                for release in dying, limited:
                    release.look(night.now())
            time.sleep(1)

        tallies = [judge(night, release) for release in (dying, limited)]
        for release, tally in zip((dying, limited), tallies, strict=True):
            counts = sorted(tally.counts.items())
            alerts = f"{raised(release.firing).total()} alerts for {len(INCIDENTS)} incidents"
            print(release.name, *counts, alerts, *release.story(), *tally.wrong, sep="\n")
        assert not night.kubelet.errors
        assert not [one for tally in tallies for one in tally.wrong]
        for release in dying, limited:
            assert raised(release.firing) == collections.Counter(INCIDENTS)
            last = {one["labels"]["namespace"]: one["annotations"]
                    for one in release.prometheus.alerts() if one["state"] == "firing"}  # fmt: skip
            assert last["hung"]["summary"].endswith("bill in hung has not done its work: failing")
            assert last["crashing"]["summary"].endswith(": overdue")
            assert {name for name in last if "forget" in last[name]["description"]} == {
                "crashing", "dead-process", "dead-pod",
            }  # fmt: skip

        # The faults have happened, and no others.
        missing = {name: spans for name in NAMESPACES if (spans := night.missing(name))}
        assert set(missing) == UNDONE, missing
        for name in "cron-retrying", "cron-retrying-long", "one-off", "queue", *DELETED:
            assert night.done(name), name
        replaced = sum(one.deleted for one in night.lives("cron-replace"))
        assert len(night.done("cron-replace")) >= replaced - 1 >= DAWN // 120 - 1
        # In the queue, lingering samples have shown two holders.
        holders = 'sum(tenure_lease_held{namespace="queue"})'
        assert dying.prometheus.ask(f"max_over_time({holders}[20m:5s]) > 1")
