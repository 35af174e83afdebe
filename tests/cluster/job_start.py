#!/usr/bin/env python3
"""Measures on real pods how much later a guarded Job starts and completes than a plain one, and
prints a Markdown table. TENURE_POD_BINARY names the program. A Job that fails ends the run."""

import argparse
import json
import os
import random
import statistics
import subprocess
import sys
import time
from typing import Any

import cluster as whole
import guide_images
import images
from pods import Shop
from tests.harness import binaries
from tests.harness.manifests import ACCEPT_BARE, container, pod_template, workload
from tests.harness.project import IMAGE, VERSION
from tests.harness.waiting import boot_now_ns, eventually

ASK = 'curl -fsS --max-time 1 -o /dev/null --unix-socket "$TENURE_SOCKET" localhost/v1/generation'
WORK = "cat /proc/uptime"  # the boot clock, which the node shares
# The annotations and the script.
SUBJECTS: dict[str, tuple[dict[str, str], str]] = {
    "Plain": ({}, WORK),
    "Asks the sidecar": ({"lease": "timed"}, f"{ASK} && {WORK}"),
    "Guarded": ({"lease": "timed", "exec": "app", "exec-flags": "--once"}, WORK),
}


def prepare(shop: Shop, notes: dict[str, str], script: str) -> dict[str, Any]:
    """Applies the Job's permissions, and returns the Job."""
    app = container(image="curl:1", command=["sh", "-c", script])
    job = workload("Job", pod_template(notes, app))
    job["spec"]["backoffLimit"] = 0
    if notes:
        items = {"apiVersion": "v1", "kind": "List", "items": [job]}
        command = [shop.cluster.tenure, "inject", f"--image={IMAGE}", ACCEPT_BARE, "-"]
        items = json.loads(subprocess.check_output(command, input=json.dumps(items), text=True))
        job = items["items"].pop()
        shop.kubectl("apply", "-f", "-", stdin=json.dumps(items))
    return {**job, "metadata": {"generateName": "timed-"}}


def measure(shop: Shop, job: dict[str, Any]) -> tuple[float, float]:
    """Seconds from the Job's creation to its command, and to its completion."""
    time.sleep(1 + random.random())  # the kubelet polls its containers once a second
    created = boot_now_ns() / 1e9
    path = f"/apis/batch/v1/namespaces/{shop.name}/jobs"
    name = shop.cluster.request("POST", path, job)["metadata"]["name"]
    eventually(lambda: "completionTime" in shop.get("job", name)["status"], 180, shop.story, 0.05)
    completed = boot_now_ns() / 1e9
    log = shop.kubectl("logs", f"job/{name}", "-c", "app").stdout
    (stamp,) = (line.split()[0] for line in log.splitlines() if line[:1].isdigit())
    return float(stamp) - created, completed - created


def print_table(times: dict[str, list[tuple[float, float]]]) -> None:
    print("| Job | Start, median / worst, s | Beyond plain | Completion | Beyond plain |")
    print("|---" * 5 + "|")
    for subject, rounds in times.items():
        cells = [subject]
        for column in (0, 1):
            own = [one[column] for one in rounds]
            median = statistics.median(own)
            plain = statistics.median(one[column] for one in times["Plain"])
            cells += [f"{median:.2f} / {max(own):.2f}", f"{median - plain:.2f}"]
        print(f"| {' | '.join(cells)} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=11)
    rounds = parser.parse_args().rounds
    if rounds < 1 or not images.OWN_BINARY:
        parser.error("set TENURE_POD_BINARY, and give at least one round")
    if reason := whole.unavailable():
        sys.exit(reason)
    with whole.Cluster() as cluster:
        images.build_and_push(cluster, "empty:1", images.empty)
        images.build_and_push(cluster, "library/curl:1", guide_images.curl)
        images.build_and_push(cluster, f"tenure:{VERSION}", images.own_tenure)
        shop = Shop(cluster, "default")
        jobs = {subject: prepare(shop, *given) for subject, given in SUBJECTS.items()}
        measure(shop, jobs["Guarded"])  # pulls the images, and waits for the new Lease
        times: dict[str, list[tuple[float, float]]] = {subject: [] for subject in jobs}
        for _ in range(rounds):
            for subject, job in jobs.items():
                times[subject].append(measure(shop, job))
        print_table(times)
        print(f"\nKubernetes 1.{binaries.minor()}, {rounds} rounds, load {os.getloadavg()[0]:.1f}")


if __name__ == "__main__":
    main()
