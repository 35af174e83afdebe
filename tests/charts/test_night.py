"""A night of mixed faults in 16 minutes: Prometheus pages for the jobs whose work is missing.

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
from night_ledger import NEWS, Alert, Span, Tally, failed, missed
from policy_reload import wait_for_reload
from test_restore import Plane
from tests.harness.helm import CHART, Helm
from tests.harness.job_pods import JobPod, runs
from tests.harness.manifests import pod_template, workload
from tests.harness.monitor import Monitor
from tests.harness.prometheus import Prometheus
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.thorough, pytest.mark.injection]

# Seconds of the night.
DEATH, DELETION, MENDING, RESTART, REMOVAL = 20, 25, 295, 296, 325
BLIND, LATE, BACK, DAWN = 385, 415, 665, 965
PERIOD = GRACE = 30
LONG = "-with-a-name-of-the-greatest-length-that-fits"
# Each is a namespace. Those with "late" begin to fail while the monitors are blind.
SCHEDULES = "fine", "dead-process", "dead-pod", "failing", "mended", "late"
CRONJOBS = {  # with their backoffLimit
    "cron-fine": 0, "cron-failing": 1, "cron-mended": 0, "cron-late": 0, "cron-suspended": 0,
    "cron-retrying": 6, "cron-retrying-long": 6, "cron-deleted": 0, "cron-deleted-long": 0,
}  # fmt: skip
DELETED = "cron-deleted", "cron-deleted-long"
NAMESPACES = [*SCHEDULES, *CRONJOBS, "one-off", "one-off-failing", "queue"]
LISTED = [
    {"expectWithin": "3m", "for": "2m", "namespace": namespace, **what}
    for what, namespaces in (
        ({"group": "shop", "key": "bill"}, ("fine", "dead-pod")),
        ({"lease": "work"}, ("cron-fine", "cron-failing", "queue")),
    )
    for namespace in namespaces
]
OTHER_PAGES = "TenureJobOverdue", "TenureRunOverdue"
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
            made["spec"] |= {"schedule": "* * * * *", "concurrencyPolicy": "Forbid"}
            job = made["spec"]["jobTemplate"]["spec"]
        job["backoffLimit"] = retries
        self.plane.request("POST", PATHS[kind].format(namespace), made)

    def begin(self) -> None:
        """The first firing of every job is at the next full minute."""
        self.origin = (time.time() + 15) // 60 * 60 + 60
        time.sleep(-self.now() - 14)
        for name, retries in CRONJOBS.items():
            self._create("CronJob", name, cronjob_name(name), retries)
        self._create("Job", "one-off", "migrate-20270105")
        self._create("Job", "one-off-failing", "backfill")
        self.break_schedules("failing", "mended")
        for name in SCHEDULES:
            flags = f"--kubeconfig={self.plane.admin}", f"--namespace={name}", "--group=shop"
            self._pods[name] = pod = JobPod(self.folder, self.started, name, *flags)
            work = f"test ! -e {self.folder}/{name}.broken && date +%s >> {self.folder}/{name}.done"
            (self.folder / f"{name}.done").touch()
            options = f"@every {PERIOD}s", work, f"--overdue-after={GRACE}s"
            self._commands[name] = pod.schedule("bill", *options)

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
        if name in SCHEDULES:
            lines = (self.folder / f"{name}.done").read_text().split()
            return missed([int(line) - self.origin for line in lines], -1, PERIOD, GRACE)
        ends = collections.defaultdict(list)
        for life in self.lives(name):
            if life.failed and life.ended:
                ends[life.job].append(life.ended - self.origin)
        final = [max(times) for times in ends.values() if len(times) > CRONJOBS.get(name, 0)]
        return failed([one.done - self.origin for one in self.lives(name) if one.done], final)


def judge(night: Night, release: Release) -> Tally:
    tally = Tally()
    tally.judge("page monitor", release.fired(alertname="TenureMonitorDown"), [(BLIND, BACK)])
    pages = {name: night.missing(name) for name in (*SCHEDULES, *CRONJOBS)}
    for name in NAMESPACES:
        fired = release.fired(alertname="TenureJobNotDone", namespace=name, severity="critical")
        tally.judge(f"page {name}", fired, pages.get(name, []), [(BLIND, BACK)])
        fired = release.fired(alertname="TenureJobAbandoned", namespace=name, severity="warning")
        tally.judge(f"warning {name}", fired, [(DELETION, REMOVAL)] * (name in DELETED))
        fired = release.fired(alertname="TenureJobNotDone", namespace=name, severity="warning")
        spans = [] if name in pages else night.missing(name)
        # A warning ends while the monitor is blind.
        fired = {now: one for now, one in fired.items() if now < BLIND or not spans}
        tally.judge(f"warning {name}", fired, spans)
    judged = "TenureJobNotDone", "TenureMonitorDown"
    for now, alerts in release.firing.items():
        for one in alerts:
            if one["severity"] == "critical" and one["alertname"] not in judged:
                spans = pages.get(one["namespace"], []) if one["alertname"] in OTHER_PAGES else []
                end = max((end for begin, end in spans if begin <= now), default=-math.inf)
                late = "resolving" if now < end + NEWS else "false page"
                tally.add("right: another page" if now < end else late, f"{one} at {now:.0f}")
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
            (DEATH, night.kill), (DELETION, night.retire_cronjobs),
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
            print(release.name, *counts, *release.story(), *tally.wrong, sep="\n")
        assert not night.kubelet.errors
        assert not [one for tally in tallies for one in tally.wrong]

        # The faults have happened. On a busy machine, a healthy job may also be late for a moment.
        failing = {"cron-failing", "cron-mended", "cron-late", "one-off-failing"}
        assert {name for name in NAMESPACES if night.missing(name)} >= {*SCHEDULES[1:], *failing}
        for name in "cron-retrying", "cron-retrying-long", "one-off", "queue", *DELETED:
            assert any(one.done for one in night.lives(name)), name
        for release in dying, limited:
            assert any(release.fired(alertname="TenureMonitorDown").values())
            for name in "late", "cron-late":
                assert any(release.fired(alertname="TenureJobNotDone", namespace=name).values())
            for alert in OTHER_PAGES:
                assert any(release.fired(alertname=alert, namespace="dead-pod").values())
        # In the queue, lingering samples have shown two holders.
        holders = 'sum(tenure_lease_held{namespace="queue"})'
        assert dying.prometheus.ask(f"max_over_time({holders}[15m:5s]) > 1")
