"""The table of real-pod figures shows failures."""

import runpy

import pytest
import tree


@pytest.fixture
def figures(tmp_path, monkeypatch):
    monkeypatch.setenv("TENURE_BUILD", str(tmp_path))
    return runpy.run_path(tree.ROOT / "tests/cluster/figures.py")


def test_duplicate_and_missing_invoices_are_counted(figures):
    nights = [[0, 1, 2], [0, 0, 0, 1], []]
    assert figures["billing_errors"](nights, 3) == (2, 4)


def test_a_failed_run_does_not_show_the_figures_of_an_earlier_one(figures):
    figures["note"](figures["CUT_OFF"], tenure="13.5 s")
    assert "13.5 s" in figures["table"]()
    figures["clear"]()
    figures["note_outcomes"]({"test_a": "failed", "test_b": "passed"})
    assert "13.5 s" not in figures["table"]()
    assert "1 passed, 1 failed, 0 skipped; failed: `test_a`" in figures["table"]()


@pytest.mark.parametrize(("outcome", "shown"), [("passed", False), ("skipped", True)])
def test_the_count_of_tests_is_shown_unless_all_passed(figures, outcome, shown):
    figures["note_outcomes"]({"test_a": "passed", "test_b": outcome})
    assert (figures["OUTCOMES"] in figures["table"]()) == shown


def test_a_run_of_the_random_faults_rewrites_only_their_table(figures):
    figures["note"](figures["ROUNDS_SHARDS"], tenure="a new result")
    page = figures["PAGE"].read_text()
    before, rounds = figures["rewritten"](page, ["rounds"]).split("<!-- rounds -->")
    assert page.startswith(before) and "| a new result |" in rounds
