"""A known failure excuses one kind of violation in its own scenarios, and only while it lasts."""

from checker import Violation
from dimensions import DIMENSIONS, parse
from known_failures import KNOWN_FAILURES, WITNESSES, KnownFailure, expected_in, triage

KNOWN = KnownFailure("A cause.", "lease|run slow", {"O4": "behind"}, "go-lease-slow-fails-none")
WITNESS = parse(KNOWN.witness)
STARVES = Violation("O4", 1, "a.1 waited behind 9 grants")


def test_the_table_has_valid_values_and_witnesses():
    values = set().union(*DIMENSIONS.values())
    for known in KNOWN_FAILURES:
        assert set().union(*known.choices) <= values
    for witness, known in WITNESSES.items():
        assert known in expected_in(witness) and str(witness) == known.witness


def test_any_other_violation_still_fails():
    others = [Violation("O3", 1, STARVES.text), Violation("O4", 1, "job was idle")]
    assert triage(WITNESS, [STARVES], [KNOWN]) == ([KNOWN.cause], [])
    assert triage(WITNESS, [STARVES, *others], [KNOWN])[1] == list(map(str, others))


def test_the_same_violation_fails_outside_the_scope():
    assert triage(WITNESS._replace(subject="run"), [STARVES], [KNOWN]) == ([KNOWN.cause], [])
    assert triage(WITNESS._replace(subject="lock"), [STARVES], [KNOWN]) == ([], [str(STARVES)])


def test_only_the_witness_fails_when_the_failure_is_gone():
    assert "did not show" in triage(WITNESS, [], [KNOWN])[1][0]
    assert triage(WITNESS._replace(entry="node"), [], [KNOWN]) == ([], [])
