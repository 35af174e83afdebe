"""Real programs under faults. TENURE_OUTCOMES is `all`, or names the scenarios to run."""

import concurrent.futures
import dataclasses
import os

import cover
import dimensions
import programs
import pytest
from dimensions import Scenario
from runner import Runner
from tests.harness import binaries, releases

Futures = dict[Scenario, concurrent.futures.Future]

CHOICE = os.environ.get("TENURE_OUTCOMES", "")
NAMED = cover.all_pairs() if CHOICE == "all" else list(map(dimensions.parse, CHOICE.split()))
SCENARIOS = NAMED or [
    pytest.param(scenario, marks=() if scenario in cover.SAMPLE else pytest.mark.thorough)
    for scenario in cover.all_pairs()
]


@pytest.fixture(scope="session")
def outcomes(request: pytest.FixtureRequest, runner: Runner) -> Futures:
    """Starts the scenarios of all selected tests."""
    selected = (item for item in request.session.items if hasattr(item, "callspec"))
    parameters = (item.callspec.params for item in selected)
    return runner.start([given["scenario"] for given in parameters if "scenario" in given])


@pytest.mark.usefixtures("outcomes")  # they run meanwhile
def test_a_worker_that_takes_no_lock_is_caught(runner: Runner) -> None:
    honest = programs.program("python")
    worker = (*honest.worker[:-1], programs.WORKERS / "lockless_worker.py")
    scenario = dimensions.parse("python-lock-replicas-succeeds-sidecar_killed")

    def caught(violations: list) -> bool:
        return {"O1", "O2"} <= {violation.rule for violation in violations}

    outcome = runner.play(scenario, dataclasses.replace(honest, worker=worker), caught)
    assert caught(outcome.violations)
    outcome.discard()


@pytest.mark.parametrize("scenario", SCENARIOS, ids=str)
def test_the_ledger_keeps_the_contract(scenario: Scenario, outcomes: Futures) -> None:
    try:
        outcome = outcomes[scenario].result()
    except (binaries.Missing, releases.Unavailable) as reason:
        pytest.skip(str(reason))
    problems = [str(one) for one in outcome.violations[:8]]
    problems += [f"waited in vain for {what}" for what in outcome.unmet]
    if problems:
        problems.append(f"ledger and logs: {outcome.folder}")
        problems.append(f"to repeat it: TENURE_OUTCOMES={scenario} make outcomes")
        pytest.fail("\n".join(problems), pytrace=False)
    outcome.discard()
