"""What happens to three pods while the ledger counts their work.

A step ends when an amount of work is done, so that its counts do not depend on speed."""

import collections
import datetime
import re
import sys
import time

from job_history import FIRST, SECOND, Jobs
from ledger import Entry, Ledger
from three_pods import NAMES, PATIENCE, ThreePods

# Longer than --step-aside-after, so that a lease which moves without a reason shows.
QUIET = 7
TICKS = 3
TICK_ID = r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:Z|\+00:00)"


def together(pods: ThreePods) -> None:
    """Programs that end by themselves."""
    pods.ledger.begin("run")
    pods.start_programs()
    pods.wait_for_programs()


def in_turn(pods: ThreePods) -> None:
    """For a program that skips its work while another pod is working."""
    pods.ledger.begin("run")
    for pod in NAMES:
        pods.start_programs([pod])
        pods.wait_for_programs()


def with_upstream(pods: ThreePods) -> None:
    """Callers of the rate-limited API, whose port is in the file `port`."""
    arguments = str(pods.files / "upstream.py"), "--limit", "3"
    upstream = pods.start(*arguments, program=sys.executable)
    assert pods.ledger.wait(PATIENCE, lambda: upstream.stdout.endswith("\n")), upstream.stderr
    (pods.files / "port").write_text(upstream.stdout)
    together(pods)


def until_booked(pods: ThreePods) -> None:
    """Workers of the payments example, which are stopped when its queue is empty."""

    def is_booked() -> bool:
        pods.ledger.wait(1)
        return " 0 pending" in pods.administer("./payments.py report bank.db")

    pods.ledger.begin("run")
    pods.start_programs()
    pods.ledger.wait(PATIENCE, is_booked)
    for program in pods.programs.values():
        program.terminate()
    pods.wait_for_programs()


def _next_leader(ledger: Ledger, *earlier: str) -> str | None:
    def leader() -> str | None:
        return next((entry.pod for entry in ledger.work() if entry.pod not in earlier), None)

    ledger.wait(PATIENCE, leader)
    return leader()


def takeovers(pods: ThreePods) -> None:
    """A leader works undisturbed. Then its pod is deleted, and its successor's sidecar dies."""
    ledger = pods.ledger
    ledger.begin("start")
    pods.start_programs()
    if not (first := _next_leader(ledger)):
        return
    ledger.wait(QUIET)
    ledger.begin("deletion")
    pods.delete(first)
    if not (second := _next_leader(ledger, first)):
        return
    ledger.wait(1)
    ledger.begin("crash")
    pods.sidecars[second].kill()
    _next_leader(ledger, first, second)
    ledger.wait(4)  # the shell client reports a loss up to 3 s late


def within_one_tick(pods: ThreePods) -> None:
    """For hourly jobs, whose next tick can begin 30 s before any full hour."""
    remaining = -(time.time() + 30) % 3600
    if remaining < PATIENCE:
        pods.ledger.wait(remaining)
    together(pods)


def named_ticks(pods: ThreePods, period: int) -> None:
    """Counts the runs of consecutive ticks, from the first that ran. Their work is the run id."""
    ledger = pods.ledger

    def runs() -> list[Entry]:
        return [entry for entry in ledger.entries if re.fullmatch(TICK_ID, entry.work)]

    def numbers() -> list[int]:
        times = [datetime.datetime.fromisoformat(entry.work) for entry in runs()]
        return [(one - min(times)).seconds // period + 1 for one in times]

    ledger.begin("run")
    pods.start_programs()
    ledger.wait(PATIENCE + TICKS * period, lambda: max(numbers(), default=0) > TICKS)
    for entry, tick in zip(runs(), numbers(), strict=True):
        entry.work = f"tick {tick}"
        entry.step = entry.step if tick <= TICKS else None


def requested_runs(pods: ThreePods) -> None:
    """An operator starts two firings of the job `billing`, and then the programs are stopped."""
    ledger, jobs = pods.ledger, Jobs(pods, pods.build.sidecar)
    pods.start_programs()
    if not ledger.wait(PATIENCE, jobs.records):
        return
    jobs.change("billing", "pause")  # so that the time of day adds no firing
    ledger.begin("run")
    for firing in FIRST, SECOND:
        jobs.change("billing", "start", firing)
        ledger.wait(PATIENCE, lambda one=firing: jobs.listed("billing")["lastSuccess"] == one)
    ledger.wait(QUIET)
    job = jobs.listed("billing")
    results = [result["outcome"] for result in job["results"] if result["manual"]]
    ledger.note("record", [f"{job['schedule']} in {job['timeZone']}", *results])
    for program in pods.programs.values():
        program.terminate()
    pods.wait_for_programs()


def shards(pods: ThreePods, count: int, subjects: int) -> None:
    """Three pods share `count` shards, and then two do. The work has that many `subjects`."""
    ledger = pods.ledger

    def is_balanced() -> bool:
        metrics = "".join(one.probe("/metrics").text for one in pods.sidecars.values())
        held = [int(n) for n in re.findall(r"^tenure_shards_held\S* (\d+)", metrics, re.MULTILINE)]
        return sum(held) == count and max(held) - min(held) <= 1

    def all_were_served_twice() -> bool:
        served = collections.Counter(entry.subject for entry in ledger.work())
        return len(served) == subjects and min(served.values()) >= 2

    def observe(step: str) -> None:
        if ledger.wait(PATIENCE, is_balanced):
            ledger.begin(step)
            ledger.wait(PATIENCE, all_were_served_twice)
            ledger.begin(None)

    pods.start_programs()
    observe("three pods")
    pods.delete(NAMES[0])
    observe("two pods")
