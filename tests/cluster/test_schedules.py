"""Three replicas of a script and three of a Python program each do their firings through rollouts,
kills, freezes, an API outage and an edit of the schedule. Only their ledgers are judged."""

# ruff: noqa: F811

import dataclasses
import math
import pathlib
import shutil
import signal
import tempfile
import time

import evidence
import figures
import pytest
from firing_ledger import API_OUTAGE, NOT_ALLOWED, Fault, Judge, Version, summary
from frozen_job import named
from ledger_pods import PATIENCE, kill_container, namespaces  # noqa: F401
from pods import Pod, deployment
from soak import FIRINGS
from tests.harness.manifests import container, pod_template
from tests.harness.process_tree import send_nowait
from tests.harness.waiting import boot_now, eventually
from work_ledger import Ledger

pytestmark = pytest.mark.thorough
PERIOD, EDITED_PERIOD = 4, 3  # seconds
SHORT, LONG = 5, 22  # seconds, against a lease duration of 15 s
EVIDENCE = figures.REPORTS / "schedules"
# Kubernetes expands "$(NAME)" in a command, so this has backquotes.
SCRIPT = """
firing=`date -u -D %Y-%m-%dT%H:%M:%SZ -d "$TENURE_SCHEDULED_TIME" +%s`
say() {
  read -r now _ </proc/uptime
  echo "$now $1 $firing $TENURE_GENERATION $HOSTNAME" >>/ledger/rows
}
touch /tmp/has-run
say start
for _ in 1 2 3 4; do sleep 0.2; say work; done
say end
"""
# It fails in a replica that has never run the script, and a rollout must finish all the same.
HAS_RUN = {"exec": {"command": ["test", "-e", "/tmp/has-run"]}, "periodSeconds": 2}


class Job:
    """A Deployment with a schedule, its ledger, and the record of what was done to it."""

    def __init__(self, shop, name):
        self.shop = shop
        self.name = name
        self.ledger = Ledger(pathlib.Path(tempfile.mkdtemp(dir=shop.cluster.folder)))
        self.faults = []
        self.versions = []

    def template(self, schedule):
        notes = {"group": "ledger"}
        if self.name == "script":
            notes |= {
                "exec": "app",
                "exec-flags": "--lock=script",
                "schedule": schedule,
                "time-zone": "Europe/Berlin",
                "retry-pause": "100ms",
            }
            fields = {"command": ["sh", "-c", SCRIPT], "readinessProbe": HAS_RUN}
        else:
            variables = [{"name": "SCHEDULE", "value": schedule}]
            fields = {"command": ["/app/scheduled_job.py"], "env": variables}
        mounts = [{"name": "ledger", "mountPath": "/ledger"}]
        app = container(image="registry.example.com/app:1", volumeMounts=mounts, **fields)
        volume = {"name": "ledger", "hostPath": {"path": str(self.ledger.folder)}}
        return pod_template(notes, app, volumes=[volume])

    def deploy(self, period):
        since = boot_now()
        manifest = deployment(self.name, self.template(f"@every {period}s"))
        self.roll_out(lambda: self.shop.apply(manifest))
        if self.versions:
            self.versions[-1] = dataclasses.replace(self.versions[-1], until=boot_now())
        self.versions.append(Version(period, since, math.inf))

    def pod_names(self):
        return {one["metadata"]["name"] for one in self.shop.labelled("pod", "app", self.name)}

    def roll_out(self, change):
        old, began = self.pod_names(), boot_now()
        change()
        self.shop.rolled_out(self.name, PATIENCE)
        self.until(lambda: not old & self.pod_names())
        self.note("rollout", old, began)

    def note(self, kind, pods, began):
        self.faults.append(Fault(kind, frozenset(pods), began, boot_now()))
        print(self.name, self.faults[-1])

    def until(self, condition, pause=0.3):
        return eventually(condition, PATIENCE, self.story, pause)

    def story(self):
        logs = "logs", f"--selector=app={self.name}", "--all-containers", "--prefix", "--tail=8"
        return self.shop.story() + self.shop.kubectl(*logs, check=False).stdout

    def next_row(self, event):
        seen = len(self.ledger.rows())
        return self.until(
            lambda: next((row for row in self.ledger.rows()[seen:] if row.event == event), None),
            pause=0.02,
        )

    def settle(self):
        """Every replica runs, and two firings have been done since."""

        def running():
            pods = self.shop.pods(self.name)
            states = [one.container(name) for one in pods for name in ("tenure", "app")]
            return len(pods) == 3 and all("running" in one.get("state", {}) for one in states)

        self.until(running)
        self.next_row("end")
        self.next_row("end")

    def hit(self, kind, seconds=0):
        """Hits the pod that begins the next attempt."""
        pod = Pod(self.shop, self.next_row("start").pod)
        began = boot_now()
        if kind == "command killed":
            send_nowait(named(pod.processes("app"), b"sh"), signal.SIGKILL)
        elif kind == "container killed":
            kill_container(pod)
        elif kind == "sidecar killed":
            pod.kill("tenure")
        elif kind == "pod deleted":
            path = f"/api/v1/namespaces/{self.shop.name}/pods/{pod.name}"
            self.shop.cluster.request("DELETE", path)
            self.until(lambda: pod.name not in self.pod_names())
        else:
            frozen = kind == "frozen"
            begin, end = (pod.freeze, pod.thaw) if frozen else (pod.cut_off, pod.reconnect)
            begin()
            try:
                time.sleep(seconds)
            finally:
                end()
        self.note(kind, {pod.name}, began)
        self.settle()

    def play_round(self):
        if self.name == "script":
            self.hit("command killed")
        for kind in ("container killed", "pod deleted", "sidecar killed"):
            self.hit(kind)
        self.hit("frozen", SHORT)
        self.hit("frozen", LONG)
        self.hit("cut off", LONG)
        self.roll_out(lambda: self.shop.kubectl("rollout", "restart", f"deployment/{self.name}"))
        self.settle()

    def judge(self):
        last = self.versions[-1]
        versions = [*self.versions[:-1], dataclasses.replace(last, until=boot_now() + last.period)]
        epoch = time.time() - boot_now()
        return Judge(list(self.ledger.rows()), versions, self.faults, epoch)


@pytest.fixture
def jobs(namespaces):
    shop = namespaces["group"]
    both = [Job(shop, "script"), Job(shop, "program")]
    with evidence.recording(shop, "ledger", EVIDENCE):
        yield both
    for job in both:
        shutil.copy(job.ledger.folder / "rows", EVIDENCE / f"{job.name}.rows")
        history = "".join(f"{one}\n" for one in (*job.versions, *job.faults))
        (EVIDENCE / f"{job.name}.faults").write_text(history)
    shop.delete("deployment", "--all")


def stop_api_server(cluster, jobs):
    pods = [job.pod_names() for job in jobs]
    jobs[0].next_row("start")
    began = boot_now()
    cluster.kill_apiserver()
    time.sleep(LONG)
    cluster.start_apiserver()
    for job, names in zip(jobs, pods, strict=True):
        job.note(API_OUTAGE, names, began)
    for job in jobs:
        job.settle()


def test_each_firing_is_done_once_except_as_a_fault_allows(cluster, jobs):
    for period in (PERIOD, EDITED_PERIOD):
        for job in jobs:
            job.deploy(period)
            job.settle()
        for job in jobs:
            job.play_round()
        if period == PERIOD:
            stop_api_server(cluster, jobs)
    for job in jobs:
        while len(job.judge().completed) < FIRINGS:
            job.next_row("end")

    wrong = {}
    for job, row in zip(jobs, (figures.FIRINGS_SCRIPT, figures.FIRINGS_PYTHON), strict=True):
        until = job.next_row("end").time - 2 * EDITED_PERIOD
        judge = job.judge()
        cases = judge.cases(until)
        faults = sum(bool(one.pods) for one in job.faults)
        result = f"{len(judge.completed)} firings done, {faults} faults; {summary(cases)}"
        print(job.name, result, *job.versions, *cases, sep="\n")
        figures.note(row, tenure=result)
        wrong[job.name] = [one for one in cases if one.cause == NOT_ALLOWED]
    assert not any(wrong.values()), f"{wrong}; see {EVIDENCE}"
