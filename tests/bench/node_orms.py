#!/usr/bin/env python3
"""Times the Node client's fencedWith beside the same statements by hand, through each ORM, and
prints a Markdown table. The two alternate in one process, beside an embedded sidecar."""

import argparse
import json
import pathlib
import re
import shutil
import statistics
import sys
import tempfile

BENCH = pathlib.Path(__file__).resolve().parent
sys.path += [str(BENCH.parents[1]), str(BENCH.parent / "examples")]

import node_project  # noqa: E402
from tests.harness import store_server  # noqa: E402
from tests.harness.guarded_writers import call  # noqa: E402
from tests.harness.manual import Terminal  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.process import require_binary  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

OTHER_LOCKS = """INSERT INTO tenure.lock (name, lock_group, generation, holder, begun)
    SELECT 'shop:lock:other:' || n, 'shop', 1, 'other', now() FROM generate_series(1, 10000) n"""


def ratio(pairs, clock):
    ratios = [fenced[clock] / by_hand[clock] for by_hand, fenced in pairs]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f}–{max(ratios):.2f})"


def measure(orm, folder, port, rounds):
    database = node_project.Database(port, guarded=False)
    database.sql("CREATE TABLE entry (n int)", "SET session_replication_role = replica",
                 OTHER_LOCKS, "ANALYZE")  # fmt: skip
    project = node_project.create_with_orm(folder / orm, orm)
    shutil.copy(BENCH / "node_orms.mjs", project)
    environment = database.environment | {"XDG_RUNTIME_DIR": str(folder), "ORM": orm}
    said = call("node", "node_orms.mjs", rounds, folder=project, environment=environment,
                seconds=3600)  # fmt: skip
    for row in map(json.loads, re.findall(r'^{"term".*', said, re.MULTILINE)):
        pairs = row["pairs"]
        by_hand = statistics.median(pair[0]["wall"] for pair in pairs)
        print(f"| {orm} | {row['term']} | {row['callers']} | {by_hand:.2f} "
              f"| {ratio(pairs, 'wall')} | {ratio(pairs, 'cpu')} |", flush=True)  # fmt: skip


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("orms", nargs="*", choices=node_project.ORMS, help="default: all")
    options = parser.parse_args()
    require_binary()
    print("| ORM | Term | Callers | By hand, ms a call | Time ratio: median (range) "
          "| Node's CPU time ratio |\n|---|---|---|---|---|---|")  # fmt: skip
    with tempfile.TemporaryDirectory() as name, store_server.running(PostgresqlServer) as server:
        folder = pathlib.Path(name)
        sidecar = Terminal(folder, []).start("tenure run --embedded --group shop")
        try:
            eventually((folder / "tenure/control.sock").exists)
            for orm in options.orms or node_project.ORMS:
                measure(orm, folder, server.port, options.rounds)
        finally:
            sidecar.stop()


if __name__ == "__main__":
    main()
