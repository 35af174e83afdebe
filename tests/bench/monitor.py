#!/usr/bin/env python3
"""Measures `tenure monitor` on a kube-apiserver of its own, and prints a Markdown table.

Every job has a full history, and each row has one namespace, which needs the most memory."""

import argparse
import json
import pathlib
import re
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from subject import LEASES, ControlPlane  # first: sets sys.path

import process_cost
import yaml
from tests.harness.full_runs import departed_nonce
from tests.harness.job_records import job_lease, stamp
from tests.harness.manifests import pod_template, workload
from tests.harness.monitor import Monitor
from tests.harness.process import BINARY
from tests.harness.waiting import eventually

DAY = 86_400
NIGHTS = [int(time.time() - 600) // DAY * DAY - DAY * ago for ago in range(16)]
READINGS = 2


def add_schedule(plane: ControlPlane, namespace: str, number: int) -> None:
    results = [
        {"outcome": "succeeded", "attempt": 1, "holder": departed_nonce(number), "code": 0}
        | dict.fromkeys(("scheduled", "started", "ended"), stamp(night))
        for night in NIGHTS
    ]
    lease = job_lease(f"nightly-report-{number}", time.time() + DAY, results=results)
    plane.request("POST", LEASES.format(namespace), lease)


def injected_cronjob() -> str:
    notes = {"lease": "stand-in", "exec": "app", "exec-flags": "--once"}
    cronjob = workload("CronJob", pod_template(notes), "stand-in")
    cronjob["spec"]["schedule"] = "0 0 * * *"
    command = [str(BINARY), "inject", "--image=tenure:1", "--rbac=none", "--accept=missing-gate"]
    text = subprocess.check_output(command, input=json.dumps(cronjob), text=True)
    return json.dumps(yaml.safe_load(text))


def add_cronjob(plane: ControlPlane, namespace: str, number: int, injected: str) -> None:
    """With its Lease, and the three finished Jobs that Kubernetes keeps."""
    name, batch = f"nightly-report-{number}", f"/apis/batch/v1/namespaces/{namespace}"
    cronjob = json.loads(injected.replace("stand-in", name))
    cronjob["metadata"].pop("namespace", None)
    uid = plane.request("POST", f"{batch}/cronjobs", cronjob)["metadata"]["uid"]
    owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": uid}
    jobs = [f"{name}-{night // 60}" for night in NIGHTS]
    for job, night in zip(jobs[:3], NIGHTS, strict=False):
        metadata = {"name": job, "ownerReferences": [owner]}
        spec = cronjob["spec"]["jobTemplate"]["spec"]
        made = plane.request("POST", f"{batch}/jobs", {"metadata": metadata, "spec": spec})
        end = {"status": "True", "lastTransitionTime": stamp(night + 9)}
        made["status"] = {
            "startTime": stamp(night), "completionTime": stamp(night + 9), "succeeded": 1,
            "conditions": [end | {"type": kind} for kind in ("SuccessCriteriaMet", "Complete")],
        }  # fmt: skip
        plane.request("PUT", f"{batch}/jobs/{job}/status", made)
    runs = (f"{job} {stamp(at + 8)} {job}-x7k2p 0" for job, at in zip(jobs, NIGHTS, strict=True))
    metadata = {"name": name, "annotations": {"tenure.dev/runs": "\n".join(runs)}}
    plane.request("POST", LEASES.format(namespace), {"metadata": metadata})


def fill(plane: ControlPlane, namespace: str, kind: str, count: int) -> None:
    plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
    injected = injected_cronjob()

    def add(number: int) -> None:
        if kind == "schedules":
            add_schedule(plane, namespace, number)
        else:
            add_cronjob(plane, namespace, number, injected)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(add, range(count)))


def lists(plane: ControlPlane) -> int:
    """By the server's own count."""
    lines = r'^apiserver_request_total.*"(?:leases|cronjobs|jobs)".*"LIST".* (\d+)$'
    return sum(map(int, re.findall(lines, plane.request("GET", "/metrics")["message"], re.M)))


def measure(plane: ControlPlane, namespace: str, count: int) -> list[Any]:
    with tempfile.TemporaryDirectory() as folder:
        before, began = lists(plane), time.monotonic()
        monitor = Monitor(pathlib.Path(folder), plane.admin, f"-n{namespace}", "--interval=5s")
        try:
            eventually(monitor.ready, 600, pause=0.05)
            seconds, cpu = time.monotonic() - began, process_cost.cpu_seconds(monitor.pid)
            requests = lists(plane) - before
            assert len(monitor.states()) == count, monitor.stderr
            seen: set[str] = set()
            scrapes, expired = [], 0
            while len(seen) < READINGS:
                began = time.monotonic()
                text = monitor.text()
                scrapes.append(time.monotonic() - began)
                expired += "tenure_job_state" not in text
                seen.update(re.findall(r"^tenure_monitor_last_read.*", text, re.M))
                time.sleep(1)
            status = pathlib.Path(f"/proc/{monitor.pid}/status").read_text(encoding="ascii")
            peak = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
            return [
                f"{peak:.0f}", requests, f"{seconds:.1f}", f"{cpu:.1f}",
                f"{text.count('source='):,}", f"{statistics.median(scrapes) * 1000:.0f}",
                f"{expired} of {len(scrapes)}",
            ]  # fmt: skip
        finally:
            monitor.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, nargs="+", default=[50, 5000])
    counts = parser.parse_args().jobs
    print("| Jobs | Peak memory, MiB | Requests | Reading, s | Its CPU time, s | Series "
          "| Scrape, median ms | Scrapes without jobs |\n" + "|---" * 8 + "|")  # fmt: skip
    with ControlPlane(audit_level="None") as plane:
        for count in counts:
            for kind in ("schedules", "CronJobs"):
                namespace = f"{kind.lower()}-{count}"
                fill(plane, namespace, kind, count)
                cells = [f"{count:,} {kind}", *measure(plane, namespace, count)]
                print("| " + " | ".join(map(str, cells)) + " |", flush=True)


if __name__ == "__main__":
    main()
