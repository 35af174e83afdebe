"""Runs scenarios several at a time, each in a namespace of one API server."""

import concurrent.futures
import dataclasses
import os
import pathlib
import shutil
import tempfile
import threading

import checker
import programs
from dimensions import DIMENSIONS, Scenario
from play import Play
from servers import Servers
from stage import Stage, Sufficient
from stalls import KILLS
from tests.harness import binaries, releases

AT_ONCE = int(os.environ.get("TENURE_OUTCOMES_AT_ONCE", "16"))


@dataclasses.dataclass
class Outcome:
    violations: list[checker.Violation]
    unmet: list[str]  # what the scenario waited for in vain
    folder: pathlib.Path  # has the ledger and the logs

    def discard(self) -> None:
        if not os.environ.get("TENURE_KEEP"):
            shutil.rmtree(self.folder)


def _start_order(scenario: Scenario) -> tuple[bool, bool, bool]:
    """Rollbacks go together, to share a replica. The longest scenarios go next."""
    longest = (
        scenario.stalls
        or scenario.pods in ("slow", "crowded")
        or scenario.fault in ("slow_api", "dependency")
    )
    short = scenario.fault in ("rollout", *KILLS) and scenario.pods != "ticks"
    return scenario.fault != "rollback", not longest, short


class Runner:
    def __init__(self, servers: Servers) -> None:
        self._servers = servers
        self._pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
        self._building = {entry: threading.Lock() for entry in DIMENSIONS["entry"]}
        self._stopping = threading.Event()

    def close(self) -> None:
        self._stopping.set()
        self._pool.shutdown(cancel_futures=True)

    def start(self, scenarios: list[Scenario]) -> dict[Scenario, concurrent.futures.Future]:
        ordered = sorted(scenarios, key=_start_order)
        return {scenario: self._pool.submit(self.play, scenario) for scenario in ordered}

    def play(
        self, scenario: Scenario, program: programs.Program | None = None,
        sufficient: Sufficient = bool,
    ) -> Outcome:  # fmt: skip
        """Raises binaries.Missing or releases.Unavailable if it cannot run here."""
        released = None
        with self._building[scenario.entry]:
            program = program or programs.program(scenario.entry)
        if scenario.pods == "mixed":
            released = releases.program()
        if scenario.fault == "container_killed" and os.geteuid():
            raise binaries.Missing("a PID namespace needs root")
        folder = pathlib.Path(tempfile.mkdtemp(prefix="outcome-"))
        (folder / "scenario").write_text(f"{scenario}\n")
        with Stage(
            scenario, self._servers, folder, program, released, self._stopping, sufficient
        ) as stage:
            Play(stage).run()
        return Outcome(checker.violations_of(stage.history), stage.unmet, folder)
