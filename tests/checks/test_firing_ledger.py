"""The rules that judge a scheduled job's ledger allow a case only for its fault."""

import importlib
import types

import pytest
import tree

WRONG = "NOT ALLOWED"


@pytest.fixture
def rules(monkeypatch):
    monkeypatch.syspath_prepend(tree.ROOT / "tests/cluster")
    return importlib.import_module("firing_ledger")


def attempt(firing, pod="a", at=None, last=None, event="end"):
    began = firing + 0.1 if at is None else at
    return types.SimpleNamespace(
        firing=firing, pod=pod, began=began, last=last or began + 1, event=event
    )


def usual(*without):
    return [attempt(firing) for firing in range(4, 100, 4) if firing not in without]


@pytest.fixture
def judged(rules):
    def judge(attempts, *faults, versions=((4, 0, 100),), epoch=0):
        rows = []
        for generation, one in enumerate(sorted(attempts, key=lambda one: one.began)):
            for time, event in ((one.began, "start"), (one.last, one.event)):
                rows.append(rules.Row(time - epoch, event, one.firing, generation, one.pod))
        cases = rules.Judge(
            sorted(rows, key=lambda row: row.time),
            [rules.Version(*one) for one in versions],
            [rules.Fault(kind, frozenset(pods), *times) for kind, pods, *times in faults],
            epoch,
        ).cases(until=96 - epoch)
        return [(one.problem, one.firing, one.cause) for one in cases]

    return judge


def test_each_firing_once_is_no_case_on_any_clock(judged):
    assert judged(usual()) == []
    assert judged(usual(8), versions=[(4, -50, 50)], epoch=50) == [("missed", 8, WRONG)]


def test_an_empty_ledger_has_missed_everything(judged):
    assert len(judged([])) == 25


def test_a_killed_attempt_must_be_resumed_if_there_is_time(judged):
    killed, fault = attempt(8, last=8.3, event="work"), ("container killed", "a", 8.3, 8.4)
    assert judged([*usual(8), killed], fault) == [("missed", 8, WRONG)]
    resumed = [*usual(8), killed, attempt(8, "b", at=8.6)]
    assert judged(resumed, fault) == [("resumed", 8, "container killed")]
    assert judged(resumed) == [("resumed", 8, WRONG)]
    late = attempt(8, at=10.5, last=11, event="work")
    assert judged([*usual(8), late], ("rollout", "ab", 5, 30)) == [("missed", 8, "rollout")]


def test_a_rollout_allows_no_miss_of_a_firing_that_never_began(judged):
    assert judged(usual(12), ("rollout", "ab", 5, 30)) == [("missed", 12, WRONG)]


def test_a_silent_holder_allows_misses_only_until_the_takeover(judged):
    found = judged(usual(12, 16, 20, 24), ("cut off", "a", 8.5, 60))
    assert [cause for _, _, cause in found] == ["cut off"] * 3 + [WRONG]
    assert judged(usual(12), ("cut off", "b", 8.5, 60)) == [("missed", 12, WRONG)]
    assert judged(usual(12), ("frozen", "a", 8.5, 13)) == [("missed", 12, WRONG)]
    assert judged(usual(12), ("frozen", "a", 8.5, 16)) == [("missed", 12, "frozen")]


def test_an_outage_allows_misses_only_around_it(judged):
    found = judged(usual(12, 24, 60), ("API outage", "ab", 20, 40))
    assert [cause for _, _, cause in found] == [WRONG, "API outage", WRONG]


@pytest.mark.parametrize(
    ("pod", "began", "cause"), [("a", 9.2, "sidecar killed"), ("b", 9.2, WRONG), ("a", 11, WRONG)]
)
def test_a_repeat_needs_a_fault_before_the_result_was_stored(judged, pod, began, cause):
    twice = [*usual(), attempt(8, "b", at=10)]
    assert judged(twice, ("sidecar killed", pod, began, began)) == [("repeated", 8, cause)]


@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        (("frozen", "b", 8.5, 13), "frozen"),
        (("frozen", "b", 8.5, 12), WRONG),
        (("frozen", "a", 8.5, 13), WRONG),
        (("cut off", "b", 8.5, 13), WRONG),
    ],
)
def test_only_a_pod_that_has_just_thawed_may_overlap(judged, fault, cause):
    assert judged([*usual(8), attempt(8, "b", last=13.5)], fault) == [("overlapping", 8, cause)]


def test_an_edit_allows_either_schedule_only_while_both_are_deployed(judged):
    versions = (4, 0, 50), (3, 41, 100)
    old = [attempt(firing) for firing in range(4, 45, 4)]
    new = [attempt(firing) for firing in range(48, 100, 3)]
    assert judged(old + new, versions=versions) == [("missed", 42, "edit"), ("missed", 45, "edit")]
    assert ("missed", 44, WRONG) in judged(old[:-1] + new, versions=versions)
    late = attempt(52, at=52.5)
    assert ("undeclared", 52, WRONG) in judged([*old, *new, late], versions=versions)


def test_an_early_start_and_a_return_to_an_older_firing_are_found(judged):
    assert judged([*usual(8), attempt(8, at=7.5)]) == [("undeclared", 8, WRONG)]
    assert judged([*usual(8), attempt(8, at=14)]) == [("reordered", 8, WRONG)]


def test_the_summary_counts_by_cause(rules):
    cases = [rules.Case("missed", 0, cause) for cause in ("edit", "frozen", "frozen")]
    assert rules.summary([*cases, rules.Case("reordered", 0, WRONG)]) == (
        "missed: 3 (frozen 2, edit 1); repeated: 0; overlapping: 0; resumed: 0; "
        "reordered: 1 (NOT ALLOWED 1)"
    )
