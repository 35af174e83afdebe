#!/usr/bin/python3
"""What the ring measured: a file for each row in build/dev/reports/cluster, and from
there into the table of docs/benchmarks.md:

    tests/cluster/figures.py
"""

import json
import os
import pathlib
import re
import shutil

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/benchmarks.md"
REPORTS = pathlib.Path(os.environ.get("TENURE_BUILD", ROOT / "build/dev"), "reports/cluster")
HEAD = "| Scenario | Tenure | client-go elector |\n|---|---|---|\n"
TABLE = re.compile(r"(<!-- measured -->\n).*?(<!-- end -->)", re.DOTALL)

BROKEN = "The only holder cannot work: slowest takeover by a healthy pod"
CUT_OFF = "The holder is cut off from the API server: failover time"
NO_POWER = "The holder's node loses power: failover time"
ALL_CUT_OFF = "All pods are cut off for 25 s: fewest ready Service endpoints"
FROZEN = "A frozen holder resumes: it reports holding while another pod holds"
STALE = "Stale writes accepted by fenced PostgreSQL and Redis"
UNFENCED = "Stale writes accepted by a table without a fence"
BILLING = "A billing job is triggered twice and hit by a fault: invoices"
DJANGO_FENCED = "A Django job is frozen, with `--fence postgres`"
DJANGO_UNFENCED = "The same job without the fence"
ACCOUNTS = {
    (server, fenced): f"A job on {server} is frozen, with an account for each term"
    if fenced else f"The same job on {server} without the fence"
    for server in ("PostgreSQL", "MariaDB", "MySQL") for fenced in (True, False)
}  # fmt: skip
SHARDS_CLIENT = "64 shards go through a rollout, a scale-out, a freeze and a node loss, in Python"
SHARDS_EXEC = "The same under `exec --shards`"
KILLED_LEASE = "A container is killed: lease durations until its successor works, median / worst"
KILLED_LOCK = "The same under a lock"
KILLED_SHARDS = "The same with 8 shards"
ROUNDS_TICKS = "Short-lived pods under a held-at-least lock go through random faults: ticks"
ROUNDS_SHARDS = "64 shards with one broken pod go through random faults"
OUTCOMES = "Tests in this run"
ROWS = (
    BROKEN, CUT_OFF, NO_POWER, ALL_CUT_OFF, FROZEN, STALE, UNFENCED, BILLING,
    DJANGO_FENCED, DJANGO_UNFENCED, *ACCOUNTS.values(),
    SHARDS_CLIENT, SHARDS_EXEC, KILLED_LEASE, KILLED_LOCK, KILLED_SHARDS, ROUNDS_TICKS,
    ROUNDS_SHARDS, OUTCOMES,
)  # fmt: skip


def billing_errors(nights, customers):
    """Duplicate and missing invoices. `nights`: for each, the customer of every invoice."""
    duplicates = sum(len(billed) - len(set(billed)) for billed in nights)
    return duplicates, sum(len(set(range(customers)) - set(billed)) for billed in nights)


def clear():
    """A test that fails early must not leave the figure of an earlier run."""
    shutil.rmtree(REPORTS, ignore_errors=True)


def note_outcomes(outcomes):
    """`outcomes`: by test, "passed", "failed" or "skipped"."""
    every = list(outcomes.values())
    counts = ", ".join(f"{every.count(kind)} {kind}" for kind in ("passed", "failed", "skipped"))
    failed = [f"failed: `{name}`" for name, kind in outcomes.items() if kind == "failed"]
    note(OUTCOMES, tenure="; ".join([counts, *failed]))


def note(row, **told):
    """`told`: by subject, `tenure` or `client_go`."""
    REPORTS.mkdir(parents=True, exist_ok=True)
    path = REPORTS / f"{ROWS.index(row)}.json"
    known = json.loads(path.read_text()) if path.exists() else {}
    path.write_text(json.dumps({**known, **told}))


def table():
    lines = HEAD
    for number, row in enumerate(ROWS):
        path = REPORTS / f"{number}.json"
        told = json.loads(path.read_text()) if path.exists() else {}
        cells = row, told.get("tenure", "no result"), told.get("client_go", "–")
        lines += f"| {' | '.join(cells)} |\n"
    return lines


if __name__ == "__main__":
    PAGE.write_text(TABLE.sub(lambda m: m[1] + table() + m[2], PAGE.read_text()))
