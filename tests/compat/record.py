#!/usr/bin/env python3
"""Writes the frozen records of the last release from a real build of it.

It adds what is missing, such as the work of a new row of programs.py, and changes nothing else."""

import concurrent.futures
import contextlib
import json
import pathlib
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

import source_interface
import work_done
from embedded_counter import write_counter
from group_interface import BusyGroup, GroupObserver
from job_history import JobObserver, Jobs
from job_marks import write_job_mark
from lease_queue import write_queue
from program_interface import RUNS, Observer
from programs import PROGRAMS, Program
from rig import LEASE, RAN, Rig
from run_history import write_digests, write_history
from tests.harness import releases
from trial_history import write_trials


def stored_data(rig: Rig, program: pathlib.Path) -> dict[str, Any]:
    """What the release writes after RUNS."""
    holder = rig.holder("--pod-uid", "uid", program=program)
    for run_id in RUNS:
        assert rig.once(holder, run_id, program=program) == RAN
    data = {"held": rig.dev.lease(LEASE), "status": holder.status()}
    holder.terminate()
    assert holder.wait() == 0
    flags = "--lease", LEASE, "--pod-name", "pod", "--pod-uid", "uid", "--print-config"
    config = rig.run("run", *flags, program=program).stdout.splitlines()
    return {**data, "released": rig.dev.lease(LEASE), "config": config}


@contextlib.contextmanager
def new_rig() -> Iterator[Rig]:
    with tempfile.TemporaryDirectory() as folder, Rig(pathlib.Path(folder)) as rig:
        yield rig


def record_interface(path: pathlib.Path) -> None:
    tree = releases.build()
    program = tree / releases.PROGRAM
    with new_rig() as rig:
        interface = Observer(rig, program).observe() | source_interface.observe(tree)
    with new_rig() as rig:
        stored, folder = stored_data(rig, program), str(rig.folder)
    with new_rig() as rig:
        interface |= GroupObserver(rig, program).observe()
    with new_rig() as rig:
        BusyGroup(rig, program, "8s")
        stored["group"] = rig.group_leases()
    with new_rig() as rig:
        stored["history"] = write_history(rig, program)
    with new_rig() as rig:
        stored["digests"] = write_digests(rig, program)
    with new_rig() as rig:
        stored["queue"] = write_queue(rig, program)
    with new_rig() as rig:
        stored["jobs"] = Jobs(rig, program).write()
    with new_rig() as rig:
        stored["monthly"] = Jobs(rig, program).write_monthly()
    with new_rig() as rig:
        stored["trials"] = write_trials(rig, program)
    with new_rig() as rig:
        stored["job_mark"] = write_job_mark(rig, program, stuck=False)
    with new_rig() as rig:
        stored["stuck_job_mark"] = write_job_mark(rig, program, stuck=True)
    with new_rig() as rig:
        stored["counter"] = write_counter(rig, program)
    with new_rig() as rig:
        interface |= JobObserver(rig, program).observe()
    text = json.dumps({"interface": interface, "stored": stored}, indent=1, sort_keys=True)
    path.write_text(text.replace(folder, "/run") + "\n", encoding="utf-8")


def work_of(program: Program) -> dict[str, int]:
    build = work_done.released_build()
    with tempfile.TemporaryDirectory() as folder:
        return work_done.run(program, [build], pathlib.Path(folder))[build].outcome


def record_work() -> None:
    work = releases.work() if releases.WORK.exists() else {}
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        runs = {threads.submit(work_of, one): one for one in PROGRAMS if one.name not in work}
        for run in concurrent.futures.as_completed(runs):
            print(runs[run], run.exception() or run.result(), flush=True)
            if not run.exception():
                work[runs[run].name] = run.result()
                text = json.dumps(work, indent=1, sort_keys=True)
                releases.WORK.write_text(text + "\n", encoding="utf-8")
    if len(work) < len(PROGRAMS):
        sys.exit("some programs have no record; mend the errors above, and run this again")


def main() -> None:
    if not (path := releases.record_path(releases.LAST)).exists():
        record_interface(path)
    record_work()


if __name__ == "__main__":
    if len(sys.argv) != 1:
        sys.exit(__doc__)
    main()
