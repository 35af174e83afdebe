"""The picture of `tenure runs -A` shows what the program prints for a week of example records.

TENURE_REWRITE=1 redraws docs/images/runs.svg.
"""

import os
import time

from hazard_cases import guarded
from tests.harness.control_plane import ControlPlane
from tests.harness.dev_server import LEASES
from tests.harness.helm import ROOT
from tests.harness.job_records import job_lease, stamp
from tests.harness.terminal_picture import as_svg, on_terminal
from tests.harness.workload import Workload

PICTURE = ROOT / "docs/images/runs.svg"
COLUMNS = 120
HOUR, DAY = 3_600, 86_400
# NAMESPACE/GROUP/KEY, the hours since its last firing, and its results, with the newest last.
SCHEDULES = [
    ("billing/ledger/invoices", 6, "......F"),
    ("billing/ledger/payouts", 5, "......."),
    ("data/etl/backup", 31, "......."),
    ("data/etl/search-index", 4, "...F..."),
    ("shop/store/newsletter", 74, "...."),
    ("shop/store/sitemap", 3, "......."),
]
PAUSED = "newsletter"
CRONJOBS = [("billing", "statements", 7), ("shop", "stock-sync", 2)]


def daily_at(firing):
    return time.strftime("%-M %-H * * *", time.gmtime(firing))


def result(firing, failed):
    return {
        "outcome": "failed" if failed else "succeeded", "code": 3 if failed else 0, "attempt": 1,
        "scheduled": stamp(firing), "started": stamp(firing), "ended": stamp(firing + 90),
        "holder": "worker-0_uid_1:2", **({"error": "bill exited with 3"} if failed else {}),
    }  # fmt: skip


def add_schedule(server, name, last, history):
    namespace, group, key = name.split("/")
    results = [result(last - age * DAY, mark == "F") for age, mark in enumerate(history[::-1])]
    age = history[::-1].index(".")
    lease = job_lease(
        key, last + (1 - age) * DAY, group, schedule=daily_at(last), mark=stamp(last),
        next=stamp(last + DAY), results=results, lastSuccess=results[age], paused=key == PAUSED,
    )  # fmt: skip
    server.request("POST", LEASES.format(namespace), lease)


def add_cronjob(server, namespace, name, last):
    path = f"/apis/batch/v1/namespaces/{namespace}/cronjobs"
    cronjob = guarded("CronJob", {"lease": name}, name=name, spec={"schedule": daily_at(last)})
    server.request("POST", path, cronjob)
    status = {"lastScheduleTime": stamp(last), "lastSuccessfulTime": stamp(last + 90)}
    merge = "application/merge-patch+json"
    server.request("PATCH", f"{path}/{name}/status", {"status": status}, patch=merge)


def test_the_picture_is_what_the_program_prints(kubernetes):
    with ControlPlane(audit_level="None") as server:
        for namespace in ("billing", "data", "shop"):
            Workload(server, namespace, [], [])
        # Half an hour away from each full hour of age, so that a slow test prints the same.
        now = time.time() // 60 * 60 - HOUR / 2
        for name, hours, history in SCHEDULES:
            add_schedule(server, name, now - hours * HOUR, history)
        for namespace, name, hours in CRONJOBS:
            add_cronjob(server, namespace, name, now - hours * HOUR)
        shown = on_terminal(COLUMNS, "runs", "-A", "--timeout=60s", KUBECONFIG=str(server.admin))
    assert "8 jobs: 2 overdue, 1 paused, 5 ok" in shown, shown
    drawn = as_svg(COLUMNS, f"$ tenure runs -A\n{shown}")
    if os.environ.get("TENURE_REWRITE"):
        PICTURE.write_text(drawn)
    assert PICTURE.read_text() == drawn, shown
