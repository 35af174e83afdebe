#!/usr/bin/env python3
"""Measures the fence with an account for each term on servers of its own, and prints Markdown
tables: throughput relative to a fixed account, and the time from the start of a begin to the
first write, while the old holder is frozen in a transaction."""

import argparse
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS.parent))

from tests.harness import account_database  # noqa: E402
from tests.harness import store_server  # noqa: E402
from tests.harness.process import require_binary  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"
UPDATE = "UPDATE invoice SET n = n + 1"


def rate(db, account, connections, statements):
    """Of one INSERT in autocommit, the cheapest write."""
    user, password = account
    db.admin("TRUNCATE invoice")
    if db.STORE == "postgres":
        command = [store_server.find("pgbench"), "-n", "-f-", f"-c{connections}"]
        command += [f"-t{statements // connections}"]
    else:
        command = ["mariadb-slap", "--no-defaults", "-h127.0.0.1", f"-P{db.port}", f"-u{user}"]
        command += [f"--create-schema={db.name}", f"--query={INSERT}", f"-c{connections}"]
        command += [f"--number-of-queries={statements}"]
    variables = {**os.environ, **db.environment, "PGUSER": user}
    variables |= dict.fromkeys(("PGPASSWORD", "MYSQL_PWD"), password)
    done = subprocess.run(command, input=INSERT, capture_output=True, text=True, env=variables)
    written = db.admin("SELECT count(*) FROM invoice")[0][0]
    if done.returncode != 0 or written < statements - connections:
        sys.exit(f"{command[0]} wrote {written} rows: {done.stderr}")
    if db.STORE == "postgres":
        return float(re.search(r"^tps = ([\d.]+)", done.stdout, re.MULTILINE)[1])
    return written / float(re.search(r"Average .*: ([\d.]+) seconds", done.stdout)[1])


def throughput(db, connections, rounds, seconds):
    plain, fenced = (db.other, "x"), db.begin(1).args
    statements = max(int(rate(db, plain, connections, 1600) * seconds), 16)
    rates = {plain: [], fenced: []}
    for turn in range(rounds):  # alternating, so that drift hits both alike
        for account in (plain, fenced) if turn % 2 else (fenced, plain):
            rates[account].append(rate(db, account, connections, statements))
    ratios = [f / p for f, p in zip(rates[fenced], rates[plain], strict=True)]
    medians = " | ".join(f"{statistics.median(each):,.0f}" for each in rates.values())
    return f"{medians} | {statistics.median(ratios):.2f} ({min(ratios):.2f}–{max(ratios):.2f})"


def takeovers(db, rounds):
    db.admin("TRUNCATE invoice")
    db.admin(INSERT)
    session, times = db.begin(1)(), []
    for generation in range(2, rounds + 2):
        session("BEGIN")
        session(UPDATE)
        began = time.monotonic()
        session = db.begin(generation)()
        session(UPDATE)
        times.append(time.monotonic() - began)
    return f"{statistics.median(times):.2f} s | {max(times):.2f} s"


def main():
    every = account_database.POSTGRES + account_database.MYSQL
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--servers", default=",".join(every))
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--seconds", type=float, default=0.5, help="of each run")
    options = parser.parse_args()
    servers = options.servers.split(",")
    if options.rounds < 1 or options.seconds <= 0 or not set(servers) <= set(every):
        parser.error(f"expected positive numbers, and servers among {', '.join(every)}")
    require_binary()
    print("| Server | Connections | Fixed account, per second | Term's account "
          "| Ratio: median (range) |\n|---|---|---|---|---|")  # fmt: skip
    gaps = []
    for name in servers:
        with contextlib.ExitStack() as stack:
            folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            make = stack.enter_context(account_database.serving(name, folder, logged=False))
            db = stack.enter_context(contextlib.closing(make()))
            db.install()
            for connections in (1, 16):
                row = throughput(db, connections, options.rounds, options.seconds)
                print(f"| {name} | {connections} | {row} |", flush=True)
            gaps.append(f"| {name} | {takeovers(db, options.rounds)} |")
    print("\n| Server | First write of the successor: median | Worst |\n|---|---|---|")
    print("\n".join(gaps))
    print(f"\n{os.cpu_count()} cores at load {os.getloadavg()[1]:.1f}")


if __name__ == "__main__":
    main()
