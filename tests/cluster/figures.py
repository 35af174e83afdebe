#!/usr/bin/env python3
"""What the ring measured: a file for each row in build/dev/reports/cluster, and from
there into the tables of docs/development/benchmarks.md:

    tests/cluster/figures.py [measured] [rounds] [firings]    without a name, all tables
"""

import json
import os
import pathlib
import re
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/development/benchmarks.md"
REPORTS = pathlib.Path(os.environ.get("TENURE_BUILD", ROOT / "build/dev"), "reports/cluster")
COLUMNS = {"tenure": ("Tenure", "no result"), "client_go": ("client-go elector", "–")}

BROKEN = "The only holder cannot work: longest time until a healthy pod holds"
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
ROUNDS_TICKS = "Short-lived pods under a held-at-least lock go through random faults"
ROUNDS_RUNS = "Runs by key go through random faults, starting with full records"
ROUNDS_SHARDS = "64 shards with one broken pod go through random faults"
FIRINGS_SCRIPT = "Three replicas of a script, under `exec --schedule`"
FIRINGS_PYTHON = "Three replicas of a Python program"
OUTCOMES = "Not every test passed"  # a table has this row only then
ROWS = (
    BROKEN, CUT_OFF, NO_POWER, ALL_CUT_OFF, FROZEN, STALE, UNFENCED, BILLING,
    DJANGO_FENCED, DJANGO_UNFENCED, *ACCOUNTS.values(),
    SHARDS_CLIENT, SHARDS_EXEC, KILLED_LEASE, KILLED_LOCK, KILLED_SHARDS, ROUNDS_TICKS,
    ROUNDS_RUNS, ROUNDS_SHARDS, FIRINGS_SCRIPT, FIRINGS_PYTHON, OUTCOMES,
)  # fmt: skip
ROUNDS = ROUNDS_TICKS, ROUNDS_RUNS, ROUNDS_SHARDS
FIRINGS = FIRINGS_SCRIPT, FIRINGS_PYTHON
# The rows and columns of each table, by its marker in the page. Each table shows one run.
TABLES = {
    "measured": ([row for row in ROWS if row not in ROUNDS + FIRINGS], list(COLUMNS)),
    "rounds": ([*ROUNDS, OUTCOMES], ["tenure"]),
    "firings": ([*FIRINGS, OUTCOMES], ["tenure"]),
}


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
    if set(every) == {"passed"}:
        return
    counts = ", ".join(f"{every.count(kind)} {kind}" for kind in ("passed", "failed", "skipped"))
    failed = [f"failed: `{name}`" for name, kind in outcomes.items() if kind == "failed"]
    note(OUTCOMES, tenure="; ".join([counts, *failed]))


def note(row, **told):
    """`told`: by subject, `tenure` or `client_go`."""
    REPORTS.mkdir(parents=True, exist_ok=True)
    path = REPORTS / f"{ROWS.index(row)}.json"
    known = json.loads(path.read_text()) if path.exists() else {}
    path.write_text(json.dumps({**known, **told}))


def table(name="measured"):
    rows, columns = TABLES[name]
    lines = f"| Scenario | {' | '.join(COLUMNS[one][0] for one in columns)} |\n"
    lines += "|---" * (1 + len(columns)) + "|\n"
    for row in rows:
        path = REPORTS / f"{ROWS.index(row)}.json"
        if row == OUTCOMES and not path.exists():
            continue
        told = json.loads(path.read_text()) if path.exists() else {}
        cells = row, *(told.get(one, COLUMNS[one][1]) for one in columns)
        lines += f"| {' | '.join(cells)} |\n"
    return lines


def rewritten(page, names):
    marked = rf"(<!-- ({'|'.join(names)}) -->\n).*?(<!-- end -->)"
    return re.sub(marked, lambda m: m[1] + table(m[2]) + m[3], page, flags=re.DOTALL)


if __name__ == "__main__":
    if not set(sys.argv[1:]) <= TABLES.keys():
        sys.exit(__doc__)
    PAGE.write_text(rewritten(PAGE.read_text(), sys.argv[1:] or TABLES))
