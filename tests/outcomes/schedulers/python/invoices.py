"""The work of both Python programs. tick_checker.py describes the ledger."""

import os
import time

PERIOD = int(os.environ["PERIOD"])


def note(event: str, run_id: str = "-") -> None:
    with open(os.environ["LEDGER"], "a", encoding="ascii") as ledger:
        ledger.write(f"{time.time()} {os.environ['POD']} {event} {run_id}\n")


def send(run_id: str) -> None:
    note("start", run_id)
    time.sleep(float(os.environ["JOB_SECONDS"]))
    while os.path.exists(os.environ["PIN"]):
        time.sleep(0.05)
    note("end", run_id)
