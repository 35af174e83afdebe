"""Judges the ledger of a scheduled job. Its rows have the form of rows.py.

| Event | Written by | NAME |
|---|---|---|
| up | program | A scheduler or worker has started |
| start, end | job | The run's id |
| fault | test | `stopped` before the pod gets SIGTERM, `killed` before it gets SIGKILL |

A program's rows have the time of its own clock, so only the order of the rows says what came first.
"""

import collections
import dataclasses
import datetime
from collections.abc import Iterable

from rows import Row

ID = "%Y-%m-%dT%H:%M:%SZ"


@dataclasses.dataclass
class Attempt:
    tick: str
    pod: str
    state: str = "open"  # or completed, or killed
    stopped: bool = False  # its pod got SIGTERM meanwhile


@dataclasses.dataclass
class Verdict:
    attempts: list[Attempt]
    ticks: list[str]  # from the first to the last that was attempted
    problems: dict[str, list[str]]  # by kind; a kind without a case is absent

    def having(self, state: str) -> list[Attempt]:
        return [attempt for attempt in self.attempts if attempt.state == state]

    def summary(self) -> str:
        missed, repeated, overlaps = (
            len(self.problems.get(kind, ())) for kind in ("missed", "repeated", "overlap")
        )
        stopped = sum(attempt.stopped for attempt in self.attempts)
        return (
            f"{len(self.ticks)} ticks, {missed} missed, {repeated} repeated, {overlaps} overlaps; "
            f"{len(self.attempts)} attempts, {len(self.having('killed'))} killed, "
            f"{stopped} through SIGTERM"
        )


def ticks_spanning(ids: Iterable[str], period: int) -> list[str]:
    """The ids of all multiples of the period from the earliest to the latest of `ids`."""
    times = [int(datetime.datetime.fromisoformat(one).timestamp()) for one in ids]
    seconds = range(min(times) // period * period, max(times) + 1, period) if times else ()
    return [datetime.datetime.fromtimestamp(one, datetime.UTC).strftime(ID) for one in seconds]


def judge(rows: Iterable[Row], period: int) -> Verdict:
    attempts: list[Attempt] = []
    problems = collections.defaultdict(list)
    for row in rows:
        running = [attempt for attempt in attempts if attempt.state == "open"]
        own = [attempt for attempt in running if attempt.pod == row.who]
        if row.event == "start":
            for other in running:
                problems["overlap"].append(f"{row.name} in {row.who} began during {other}")
            attempts.append(Attempt(row.name, row.who))
        elif row.event == "end":
            if begun := [attempt for attempt in own if attempt.tick == row.name]:
                begun[0].state = "completed"
            else:
                problems["stray"].append(f"{row.name} ended in {row.who}, where it was not running")
        elif row.event == "fault":
            for attempt in own:
                if row.name == "killed":
                    attempt.state = "killed"
                else:
                    attempt.stopped = True
    ticks = ticks_spanning((attempt.tick for attempt in attempts), period)
    completed = collections.Counter()
    for attempt in attempts:
        if attempt.tick not in ticks:
            problems["stray"].append(f"{attempt.tick} is not a tick")
        if attempt.state == "open":
            problems["unfinished"].append(f"{attempt.tick} in {attempt.pod}")
        if completed[attempt.tick]:
            problems["repeated"].append(f"{attempt.tick} in {attempt.pod}")
        completed[attempt.tick] += attempt.state == "completed"
    if missed := [tick for tick in ticks if not completed[tick]]:
        problems["missed"] = missed
    return Verdict(attempts, ticks, dict(problems))


def disagreements(verdict: Verdict, listing: dict) -> list[str]:
    """Between the ledger and the output of `tenure runs --output json`."""
    done = {(attempt.tick, attempt.pod) for attempt in verdict.having("completed")}
    recorded = {(run["id"], run["pod"]) for run in listing["runs"] if run["exitCode"] == 0}
    # A tick's success settles its other attempts, so none of them may be listed.
    others = [run for run in listing["runs"] if run["exitCode"]] + listing.get("attempts", [])
    return [
        *(f"completed, but not recorded: {tick} in {pod}" for tick, pod in sorted(done - recorded)),
        *(f"recorded, but not completed: {tick} in {pod}" for tick, pod in sorted(recorded - done)),
        *(f"completed, but listed as {one}" for one in others if one["id"] in dict(done)),
    ]
