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
from stage import Stage
from tests.harness import binaries, releases

AT_ONCE = int(os.environ.get("TENURE_OUTCOMES_AT_ONCE", "12"))


@dataclasses.dataclass
class Outcome:
    violations: list[checker.Violation]
    unmet: list[str]  # what the scenario waited for in vain
    folder: pathlib.Path  # has the ledger and the logs, unless all went well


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
        """Rollbacks go together, to share a replica. The longest scenarios go next."""
        ordered = sorted(scenarios, key=lambda one: (one.fault != "rollback", not one.stalls))
        return {scenario: self._pool.submit(self.play, scenario) for scenario in ordered}

    def play(self, scenario: Scenario, program: programs.Program | None = None) -> Outcome:
        """Raises binaries.Missing or releases.Unavailable if it cannot run here."""
        released = None
        with self._building[scenario.entry]:
            program = program or programs.program(scenario.entry)
        if scenario.pods == "mixed":
            released = releases.build(releases.RELEASES[-1]) / releases.PROGRAM
        if scenario.fault == "container_killed" and os.geteuid():
            raise binaries.Missing("a PID namespace needs root")
        folder = pathlib.Path(tempfile.mkdtemp(prefix="outcome-"))
        (folder / "scenario").write_text(f"{scenario}\n")
        with Stage(scenario, self._servers, folder, program, released, self._stopping) as stage:
            Play(stage).run()
        outcome = Outcome(checker.check(stage.ledger.rows), stage.unmet, folder)
        if not (outcome.violations or outcome.unmet or os.environ.get("TENURE_KEEP")):
            shutil.rmtree(folder)
        return outcome
