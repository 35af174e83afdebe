#!/usr/bin/env python3
"""Measures the PostgreSQL fence on a server of its own, and prints Markdown tables:
pgbench throughput relative to unguarded tables, and the time that the successor of a
frozen holder needs for its first write."""

import argparse
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS.parent))

from tests.harness import guarded_database  # noqa: E402
from tests.harness import store_server  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, Database  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.process import require_binary  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

TABLES = "pgbench_accounts", "pgbench_branches", "pgbench_tellers", "pgbench_history"
INSERT = "INSERT INTO invoice VALUES (1);"
WORKLOADS = {"pgbench's default (TPC-B)": None, "one `INSERT`": INSERT}
OPTIONS = "-c tenure.term=billing/42/pod-42"


class DurableServer(PostgresqlServer):
    def __init__(self, folder):
        super().__init__(folder, settings={"fsync": "on", "shared_buffers": "512MB"})


def pgbench(db, *flags, script=None, options=""):
    variables = {**os.environ, **db.environment, "PGUSER": "owner", "PGOPTIONS": options}
    command = [store_server.find("pgbench"), *map(str, flags), *(["-f", "-"] if script else [])]
    done = subprocess.run(command, input=script, capture_output=True, text=True, env=variables)
    if done.returncode != 0:
        sys.exit(f"pgbench failed: {done.stderr}")
    return done.stdout


def rate(db, script, connections, commit, seconds):
    options = f"{OPTIONS} -c synchronous_commit={commit}"
    report = pgbench(db, "-n", "-c", connections, "-T", seconds, script=script, options=options)
    return float(re.search(r"^tps = ([\d.]+)", report, re.MULTILINE)[1])


def throughput(server, rounds, seconds):
    plain, fenced = Database(server), Database(server)
    for db in plain, fenced:
        pgbench(db, "--initialize", "--scale=16")
    fenced.fence(*(f"--table={table}" for table in TABLES))
    fenced.begin(42)
    plain.admin("CHECKPOINT")
    print("| Workload | `synchronous_commit` | Connections | Unfenced, per second | Fenced "
          "| Ratio: median (range) |\n|---|---|---|---|---|---|")  # fmt: skip
    cases = [(name, c, n) for name in WORKLOADS for c in ("on", "off") for n in (1, 16)]
    for name, commit, connections in cases:
        rates = {plain: [], fenced: []}
        for turn in range(rounds):  # alternating, so that drift hits both alike
            for db in (plain, fenced) if turn % 2 else (fenced, plain):
                rates[db].append(rate(db, WORKLOADS[name], connections, commit, seconds))
        ratios = [f / p for f, p in zip(rates[fenced], rates[plain], strict=True)]
        medians = " | ".join(f"{statistics.median(each):,.0f}" for each in rates.values())
        print(f"| {name} | {commit} | {connections} | {medians} | {statistics.median(ratios):.2f} "
              f"({min(ratios):.2f}–{max(ratios):.2f}) |", flush=True)  # fmt: skip


# What the old holder has sent when it freezes, and how its successor begins.
BEGIN = "SELECT tenure.begin_term('billing', {0}, 'pod-{0}');"
PASS = "SELECT fence_pass('invoices', {0}, 'pod-{0}');"
FREEZES = {
    "After `UPDATE`": (BEGIN, "UPDATE invoice SET n = 1;"),
    "After `SELECT … FOR UPDATE`": (BEGIN, "SELECT FROM invoice FOR UPDATE;"),
    "In the middle of `COPY`": (BEGIN, "COPY invoice FROM STDIN;\n1"),
    "After `fence_pass`": (PASS, PASS),
}
STALLED = """
SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND usename = 'app'
  AND xact_start IS NOT NULL AND wait_event = 'ClientRead' AND query NOT LIKE 'BEGIN%'
"""


def takeover(db, generation, begin, last):
    variables = {**os.environ, **db.environment}
    variables["PGOPTIONS"] = f"-c tenure.term=billing/{generation}/pod-{generation}"
    variables["PGAPPNAME"] = f"tenure billing/{generation}"  # as under tenure exec
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(["psql", "-X"], stdin=subprocess.PIPE, env=variables, **quiet) as old:
        old.stdin.write(f"{begin}\nBEGIN;\n{last}\n".format(generation).encode())
        old.stdin.flush()
        eventually(lambda: db.admin(STALLED))
        began = time.monotonic()
        new = db.writer(generation + 1)
        new(begin.format(generation + 1))
        new("UPDATE invoice SET n = 2")
        new.connection.close()
        return time.monotonic() - began


def takeovers(server, rounds):
    print("\n| The old holder is frozen | First write of the successor: median | Worst |")
    print("|---|---|---|")
    for name, (begin, last) in FREEZES.items():
        with contextlib.closing(Database(server)) as db:
            db.owner(INSERT)
            db.owner(FENCE_PASS.read_text()) if begin == PASS else db.fence()
            times = [takeover(db, 2 * turn + 1, begin, last) for turn in range(rounds)]
        print(f"| {name} | {statistics.median(times):.2f} s | {max(times):.2f} s |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=5, help="of each pgbench run")
    options = parser.parse_args()
    if min(options.rounds, options.seconds) < 1:
        parser.error("--rounds and --seconds must be at least 1")
    require_binary()
    with guarded_database.serving(DurableServer) as server:
        throughput(server, options.rounds, options.seconds)
        takeovers(server, options.rounds)
        version = subprocess.check_output([server.program("postgres"), "-V"], text=True).strip()
    print(f"\n{version}; {os.cpu_count()} cores at load {os.getloadavg()[1]:.1f}")


if __name__ == "__main__":
    main()
