"""The verdict on CronJobs in seeded histories, with the real CronJob and Job controllers.

The truth is a ledger of the work. Each morning and evening, the overview must name the CronJobs
whose work is missing, and no others. TENURE_HISTORY_SEED selects other histories.
"""

import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import time
from typing import Any

import pytest
from fast_nights import DAY, Nights, stretched
from job_kubelet import MERGE, Kubelet, PodLife
from test_restore import Plane
from tests.harness.job_pods import runs
from tests.harness.manifests import pod_template, workload
from tests.harness.workload import ACCOUNT, Workload

pytestmark = pytest.mark.thorough

SEED = int(os.environ.get("TENURE_HISTORY_SEED", "1"))
NIGHTS, CRONJOBS = 7, 24
# Seconds of each minute: 06:00, noon and 19:00.
MORNING, NOON, EVENING = 45, 50, 56
STYLES = {"asks": None, "once": "--once", "skips": "--once --skip-if-held", "indexed": "--once"}
FAULTS = "fails", "killed", "evicted", "hangs", "long", "no-pods", "no-job", "suspended"
QUOTAS = {"no-pods": "count/pods", "no-job": "count/jobs.batch"}


@dataclasses.dataclass
class History:
    name: str
    style: str
    policy: str
    deadline: int
    cleans_up: bool
    faults: list[str]  # of each night

    def manifest(self) -> dict[str, Any]:
        notes = {"lease": "work"}
        if flags := STYLES[self.style]:
            notes |= {"exec": "app", "exec-flags": flags}
        made = workload("CronJob", pod_template(notes, serviceAccountName=ACCOUNT), self.name)
        made["spec"] |= {"schedule": "* * * * *", "concurrencyPolicy": self.policy}
        job = made["spec"]["jobTemplate"]["spec"]
        job |= {"backoffLimit": 1, "activeDeadlineSeconds": self.deadline or None}
        job["ttlSecondsAfterFinished"] = 2 if self.cleans_up else None
        if self.style == "indexed":
            job |= {"completionMode": "Indexed", "completions": 2, "parallelism": 1}
            job |= {"backoffLimit": None, "backoffLimitPerIndex": 1}
        return made


def draw(number: int) -> History:
    chance = random.Random(f"{SEED}/{number}")
    style = list(STYLES)[number % len(STYLES)]
    faults = [chance.choice(FAULTS) if chance.random() < 0.45 else "" for _ in range(NIGHTS)]
    return History(
        f"{style}{number}", style, chance.choice(["Allow", "Allow", "Forbid"]),
        chance.choice([0, NOON + 1, 60 + NOON + 1]), chance.random() < 0.4, faults,
    )  # fmt: skip


def script(history: History, life: PodLife, origin: float, lives: list[PodLife]) -> str:
    """Only the first index of a Job has its fault. CronJobs keep firing after the last night."""
    fired = int(life.job.rpartition("-")[2]) * 60
    night = round(fired - origin) // 60
    fault = history.faults[night] if night < NIGHTS and life.index in ("", "0") else ""
    retried = any(other.job == life.job and other.failed for other in lives)
    return {
        "fails": "exit 3",
        "killed": "kill -9 $$",
        "evicted": "true" if retried else "kill $$",
        "hangs": "exec sleep 999",
        "long": f"until [ $(date +%s) -ge {fired + NOON - 2} ]; do sleep 0.5; done",
    }.get(fault, "true")


def prepare_night(plane: Plane, history: History, night: int) -> None:
    fault, before = history.faults[night], history.faults[night - 1] if night else ""
    quotas = f"/api/v1/namespaces/{history.name}/resourcequotas"
    if before in QUOTAS:
        plane.request("DELETE", f"{quotas}/full")
    if fault in QUOTAS:
        full = {QUOTAS[fault]: "0"}
        plane.request("POST", quotas, {"metadata": {"name": "full"}, "spec": {"hard": full}})
        status = {"status": {"hard": full, "used": full}}
        plane.request("PATCH", f"{quotas}/full/status", status, patch=MERGE)
    if "suspended" in (fault, before):
        path = f"/apis/batch/v1/namespaces/{history.name}/cronjobs/{history.name}"
        plane.request("PATCH", path, {"spec": {"suspend": fault == "suspended"}}, patch=MERGE)


def last_done(history: History, lives: list[PodLife], origin: float) -> float:
    parts = collections.defaultdict(dict)
    for life in lives:
        if life.done:
            parts[life.job][life.index] = life.done
    whole = 2 if history.style == "indexed" else 1
    return max([origin - 1, *(max(one.values()) for one in parts.values() if len(one) == whole)])


def judge(history: History, lives: list[PodLife], row: Any, origin: float, now: float) -> str:
    """Compares a row with the ledger."""
    if any(at > now - 3 for life in lives for at in (life.began, life.ended or 0)):
        return "not judged: a pod has just begun or ended"
    night = int(now - origin) // 60
    if history.faults[night] == "suspended":
        return "right: paused" if row["state"] == "paused" else "false alarm"
    done = last_done(history, lives, origin)
    since = [life for life in lives if life.ended and life.ended > done]
    failed = any(life.failed for life in since)
    owed = (done - origin) // 60 + 1
    if owed > night:
        if failed:
            return "either: another Job has failed after the work was done"
        return "false alarm" if row["problem"] else "right: done"
    limit = (owed + 1) * DAY + 3600 + stretched(history.deadline)
    if any(not life.ended for life in lives) and stretched(now - origin) <= limit:
        if failed or owed < night:
            return "either: it runs within its limit, after a night without success"
        overlapped = any(not life.ended and life.began < origin + 60 * night for life in lives)
        unrecorded = history.style in ("asks", "indexed") and history.cleans_up
        if overlapped and unrecorded and row["problem"]:
            return "stated limit: a deleted Job has ended beside one that outlasts a firing"
        return "false alarm" if row["problem"] else "right: runs within its limit"
    if row["problem"]:
        return "right: missing"
    skipped = any(not life.failed and not life.done for life in since)
    if history.style == "asks" and history.cleans_up and skipped:
        return "stated limit: a skip beside a Job that has been deleted"
    return "false green"


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


def test_the_overview_names_the_cronjobs_whose_work_is_missing(
    kubernetes: None, tmp_path_factory: pytest.TempPathFactory
) -> None:
    folder: pathlib.Path = tmp_path_factory.mktemp("h")
    histories = {one.name: one for one in map(draw, range(CRONJOBS))}
    counts: collections.Counter[str] = collections.Counter()
    wrong = []
    with Plane(audit_level="None") as plane, contextlib.ExitStack() as stack:
        plane.start_controllers("ttl-after-finished")
        for name in histories:
            Workload(plane, name, [], [])
        origin = (time.time() + 15) // 60 * 60 + 60
        sleep_until(origin - 10)
        for name, history in histories.items():
            plane.request("POST", f"/apis/batch/v1/namespaces/{name}/cronjobs", history.manifest())

        def lives(name: str) -> list[PodLife]:
            return [life for life in list(kubelet.lives.values()) if life.cronjob == name]

        kubelet: Kubelet = Kubelet(
            folder, plane,
            lambda life: script(histories[life.cronjob], life, origin, lives(life.cronjob)),
        )  # fmt: skip
        stack.callback(kubelet.stop)
        nights = stack.enter_context(Nights(folder, plane, origin))
        stack.callback(nights.shutdown)
        for night in range(NIGHTS):
            for history in histories.values():
                prepare_night(plane, history, night)
            for second in MORNING, EVENING:
                sleep_until(origin + 60 * night + second)
                nights.now = time.time()
                rows = json.loads(runs(nights.kubeconfig, "-A", "--output=json").stdout)["jobs"]
                assert sorted(row["name"] for row in rows) == sorted(histories)
                time.sleep(0.7)  # the kubelet notices what has happened meanwhile
                for row in rows:
                    history, ledger = histories[row["name"]], lives(row["name"])
                    verdict = judge(history, ledger, row, origin, nights.now)
                    counts[verdict] += 1
                    if verdict.startswith("false"):
                        wrong.append(f"{verdict} at {nights.now}: {history}\n{row}\n{ledger}")
    print(f"seed {SEED}, from {origin}:", *sorted(counts.items()), *wrong, sep="\n")
    assert not kubelet.errors
    assert (counts["false green"], counts["false alarm"]) == (0, 0)
    assert min(counts["right: done"], counts["right: missing"]) > counts.total() / 8
