#!/usr/bin/env python3
"""A scheduled job that appends what it does to the ledger, as the script of its test does."""

import datetime
import os
import signal
import socket
import threading
import time

import tenure

STEPS = 4


def work(run: tenure.ScheduledRun) -> None:
    attempt = f"{run.scheduled_time.timestamp():.0f} {run.generation()} {socket.gethostname()}"

    def say(event: str) -> None:
        with open("/ledger/rows", "a", encoding="ascii") as rows:
            rows.write(f"{time.clock_gettime(time.CLOCK_BOOTTIME):.2f} {event} {attempt}\n")

    say("start")
    for _ in range(STEPS):
        if run.ended.wait(0.2):
            return
        say("work")
    say("end")
    run.complete()


def main() -> None:
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    tenure.schedule(
        "program",
        os.environ["SCHEDULE"],
        work,
        time_zone="Europe/Berlin",
        retry_pause=datetime.timedelta(milliseconds=100),
        stop=stop,
    )


if __name__ == "__main__":
    main()
