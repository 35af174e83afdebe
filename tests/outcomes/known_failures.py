"""The violations of the contract that the product is known to have.

When you fix one, delete its entry here and its line in docs/concepts/outcomes.md, and move its
witness to cover.SAMPLE.
"""

import dataclasses
import functools
import re
from collections.abc import Collection

from checker import Violation
from dimensions import Scenario, parse


@dataclasses.dataclass(frozen=True)
class KnownFailure:
    cause: str
    scope: str  # the values of the scenarios that may show it; `a|b` means either
    patterns: dict[str, str]  # of the violation's text, by rule
    witness: str = ""  # the scenario that must show it

    @functools.cached_property
    def choices(self) -> list[set[str]]:
        return [set(word.split("|")) for word in self.scope.split()]

    def explains(self, violation: Violation) -> bool:
        pattern = self.patterns.get(violation.rule)
        return bool(pattern and re.search(pattern, violation.text))


KNOWN_FAILURES: tuple[KnownFailure, ...] = ()
WITNESSES = {parse(known.witness): known for known in KNOWN_FAILURES if known.witness}


def expected_in(
    values: Collection[str], table: Collection[KnownFailure] = KNOWN_FAILURES
) -> list[KnownFailure]:
    """The failures that any scenario with these values may show."""
    return [known for known in table if not any(one.isdisjoint(values) for one in known.choices)]


def triage(
    scenario: Scenario, violations: list[Violation],
    table: Collection[KnownFailure] = KNOWN_FAILURES,
) -> tuple[list[str], list[str]]:  # fmt: skip
    """The causes of the known failures that showed, and the problems that fail the test."""
    expected = expected_in(scenario, table)
    shown = [known for known in expected if any(map(known.explains, violations))]
    problems = [str(one) for one in violations if not any(known.explains(one) for known in shown)]
    problems += [
        f"a known failure did not show; if it is fixed, see known_failures.py: {known.cause}"
        for known in expected
        if known.witness == str(scenario) and known not in shown
    ]
    return [known.cause for known in shown], problems
