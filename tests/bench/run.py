#!/usr/bin/env python3
"""Measures the sidecar beside a client-go sidecar on a real kube-apiserver.

    tests/bench/run.py [--quick] [--rows NAME,...] [--earlier TENURE] [--json FILE]

Both run at 15 s / 10 s / 2 s in one run on one machine. Prints a table and
writes every figure as JSON. It judges nothing: docs/development/benchmarks.md says what the
figures mean. Takes about 20 minutes; --quick takes a few minutes, for
trying only.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import platform
import sys
import traceback

from subject import SUBJECTS, ControlPlane, Earlier, Tenure  # first: finds the ring

from tests.harness import binaries
import cgroup_rows
import fault_rows
from tests.harness import network_cut
import scale_rows
import steady_rows
import work_rows
from table import print_table

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent


@dataclasses.dataclass(frozen=True)
class Sizes:
    steady_seconds: float = 120
    start_trials: int = 21
    handover_trials: int = 20
    crowd_handover_trials: int = 10
    fault_trials: int = 20
    load_seconds: float = 5
    crowds: tuple = (50, 100, 200)
    crowd_seconds: float = 30
    work_trials: int = 10


QUICK = Sizes(20, 5, 4, 2, 3, 1, (10,), 5, 2)


def rows(plane, subjects, sizes, load):
    """Name -> a function that measures it, in the order of the table."""
    builds = [s for s in subjects if issubclass(s, Tenure)]

    def each(measure, *arguments):
        return lambda: {s.kind: measure(plane, s, *arguments) for s in subjects}

    measured = {
        "steady": lambda: steady_rows.steady(plane, subjects, sizes.steady_seconds),
        "cgroup": each(cgroup_rows.charged),
        "work": each(work_rows.without_work, sizes.work_trials),
        "start": each(steady_rows.start_to_held, sizes.start_trials),
        "handover2": each(fault_rows.hand_over, 2, sizes.handover_trials),
        "handover20": each(fault_rows.hand_over, 20, sizes.crowd_handover_trials),
        "takeover": each(fault_rows.take_over, sizes.fault_trials),
        "frozen": each(fault_rows.frozen_past_expiry, sizes.fault_trials),
        "loop-stopped": lambda: {
            build.kind: fault_rows.frozen_past_expiry(
                plane, build, sizes.fault_trials, loop_only=True
            )
            for build in builds
        },
        "cut": each(fault_rows.cut_off, sizes.fault_trials),
        "load": lambda: steady_rows.generation_route(
            plane, subjects, load, sizes.load_seconds
        ),
        "crowd": lambda: {
            str(n): {
                b.kind: scale_rows.crowd(plane, n, sizes.crowd_seconds, subject=b)
                for b in builds
            }
            for n in sizes.crowds
        },
    }
    if network_cut.unavailable():
        del measured["cut"]
    if not cgroup_rows.available():
        del measured["cgroup"]
    if not load:
        del measured["load"]
    if not builds:
        del measured["loop-stopped"], measured["crowd"]
    return measured


def machine():
    model = "unknown"
    with open("/proc/cpuinfo", encoding="utf-8") as info:
        for line in info:
            if line.startswith("model name"):
                model = line.split(":", 1)[1].strip()
                break
    return {
        "cpus": os.cpu_count(),
        "cpu": model,
        "kernel": platform.release(),
        "kubernetes": binaries.server_version(),
    }


def find_load():
    path = pathlib.Path(
        os.environ.get("TENURE_HTTP_LOAD", ROOT / "build/release/tests/bench/http_load")
    )
    return str(path) if os.access(path, os.X_OK) else None


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--quick", action="store_true", help="few trials, for trying")
    parser.add_argument("--rows", help="only these, separated by commas")
    parser.add_argument("--subject", choices=[s.kind for s in SUBJECTS])
    parser.add_argument("--earlier", help="a tenure of another commit, to compare with")
    parser.add_argument("--json", default=str(ROOT / "build/benchmarks.json"))
    options = parser.parse_args(arguments)

    binaries.find("peer")  # compiled before anything is measured
    load = find_load()
    if not load:
        print("bench: no http_load; that row is left out", file=sys.stderr)
    results = {"machine": machine(), "quick": options.quick, "loadAverage": {}, "failed": {}}
    with ControlPlane(audit_level="RequestResponse") as plane:
        subjects = [s for s in SUBJECTS if options.subject in (None, s.kind)]
        if options.earlier:
            Earlier.program = os.path.abspath(options.earlier)
            subjects.append(Earlier)
        sizes = QUICK if options.quick else Sizes()
        measured = rows(plane, subjects, sizes, load)
        wanted = options.rows.split(",") if options.rows else list(measured)
        if unknown := set(wanted) - set(measured):
            parser.error(f"no row {min(unknown)!r} here; choose from {','.join(measured)}")
        for name in wanted:
            print(f"measuring {name} ...", file=sys.stderr, flush=True)
            try:
                results[name] = measured[name]()
            except Exception as error:  # reported in the table; the other rows still run
                traceback.print_exc()
                results["failed"][name] = repr(error)
            results["loadAverage"][name] = os.getloadavg()[0]
            pathlib.Path(options.json).write_text(json.dumps(results, indent=1))
    print_table(results)
    print(f"\nevery figure: {options.json}")
    return 1 if results["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
