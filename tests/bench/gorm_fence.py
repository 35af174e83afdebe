#!/usr/bin/env python3
"""Times the Go client's FencedWith on GORM beside hand-written calls of the fence, and prints a
Markdown table. The ways alternate within one process; CPU time is that process's."""

import argparse
import contextlib
import json
import pathlib
import statistics
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS.parent))

from tests.examples.go_programs import build  # noqa: E402
from tests.harness import store_server  # noqa: E402
from tests.harness.dev_server import DevServer  # noqa: E402
from tests.harness.guarded_writers import call  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.process import require_binary, run  # noqa: E402
from tests.harness.sidecar import Sidecar  # noqa: E402

# The title, the kind of lock, the callers, and the calls in each round.
CASES = (
    ("One begun lock", "begun", 1, 100), ("One begun lock", "begun", 200, 400),
    ("A new lock for each call", "new", 1, 20), ("A new lock for each call", "new", 200, 200),
)  # fmt: skip
EARLIER_LOCKS = (
    "INSERT INTO tenure.lock SELECT 'shop:lock:earlier-' || i, 'shop', NULL, NULL, 1, 'pod', now() "
    "FROM generate_series(1, 10000) i; ANALYZE"
)
Round = dict[str, dict[str, float]]


def ratio(rounds: list[Round], way: str, clock: str) -> str:
    ratios = [one["FencedWith"][clock] / one[way][clock] for one in rounds]
    low, median, high = statistics.quantiles(ratios)
    return f"{median:.2f} ({low:.2f}–{high:.2f})"


def report(command: list[str], socket: str, count: int) -> None:
    print("Ratios are medians, with their quartiles.\n\n| Lock | Callers | ms for each call "
          "| Time / literals | CPU / literals | Time / parameters | CPU / parameters |\n"
          + "|---" * 7 + "|")  # fmt: skip
    for title, kind, callers, calls in CASES:
        said = call(*command, kind, callers, calls, count + 1, folder="/", seconds=1800,
                    environment={"TENURE_CONTROL_SOCKET": socket})  # fmt: skip
        _warm_up, *rounds = (json.loads(line) for line in said.splitlines() if line[0] == "{")
        each = 1000 * statistics.median(one["FencedWith"]["wall"] for one in rounds)
        ratios = (
            ratio(rounds, way, clock)
            for way in ("literals", "parameters")
            for clock in ("wall", "cpu")
        )
        print(f"| {title} | {callers} | {each:.2f} | {' | '.join(ratios)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=21)
    rounds = parser.parse_args().rounds
    require_binary()
    with contextlib.ExitStack() as running:
        folder = pathlib.Path(running.enter_context(tempfile.TemporaryDirectory()))
        program = build("timing", folder)
        url = running.enter_context(store_server.running(PostgresqlServer)).url
        fence = run("fence", "postgres", "--group", "shop", "--table", "note").stdout
        for statement in ("CREATE TABLE note (body text)", fence, EARLIER_LOCKS):
            call(store_server.find("psql"), "-Xq", url, "-c", statement, folder=folder)
        running.callback((dev := DevServer(folder)).stop)
        flags = ["--kubeconfig", str(dev.kubeconfig), "--group", "shop", "--lock-rate=0"]
        pod = Sidecar(folder, "one", flags, times=("--preset", "default"))
        running.callback(pod.stop)
        report([program, url], pod.control_socket, rounds)


if __name__ == "__main__":
    main()
