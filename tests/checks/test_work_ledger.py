"""The rules that judge the ledger of the real-pod tests find what they are there to find."""

import runpy

import pytest
import tree


@pytest.fixture
def judge():
    return runpy.run_path(tree.ROOT / "tests/cluster/work_ledger.py")


@pytest.fixture
def read(judge, tmp_path):
    def rows(*lines):
        ledger = judge["Ledger"](tmp_path)
        (tmp_path / "rows").write_text("\n".join([*lines, "99 half a li"]))
        return ledger.rows()

    return rows


def test_work_after_a_successor_began_overlaps(judge, read):
    rows = read("1 start 0 5 a", "2 start 1 6 b", "3 work 0 5 a", "4 start 0 7 b", "5 work 0 5 a")
    assert judge["overlaps"](rows) == [rows[4]]
    assert judge["overlaps"](rows, one_lock=True) == [rows[2], rows[4]]


def test_two_pods_with_one_generation_overlap(judge, read):
    rows = read("1 start 0 5 a", "2 start 0 5 b")
    assert judge["overlaps"](rows) == [rows[1]]


def test_a_freeze_excuses_only_its_pod_and_its_time(judge, read):
    rows = read("5 work 0 5 a", "5 work 1 5 b", "9 work 0 5 a")
    assert judge["unexcused"](rows, [("a", 4, 6)]) == rows[1:]


def test_the_summary_counts_excused_writes_too_and_excuses_only_one_second(judge, read):
    rows = read("6.01 work 0 5 a", "7 work 0 5 a", "7.01 work 0 5 a")
    summary = judge["stale_summary"](rows, [("a", 4, 6)])
    assert summary == "stale writes: 3 in all, 1 not excused; freezes: 1"


def test_a_lost_sidecar_excuses_only_a_tick_that_started(judge, read):
    rows = read("1 start 0 5 a", "2 end 0 5 a", "3 start 1 6 b", "4 start 2 7 c")
    assert judge["missed"](rows, range(4), held=[2, 3]) == [1, 3]


def test_a_start_after_a_completion_is_a_repeat_within_the_hold(judge, read):
    rows = read(
        *("1 start 0 5 a", "2 end 0 5 a", "3 start 0 6 b"),
        *("21 start 1 7 c", "22 start 1 8 d", "23 end 1 8 d", "35 start 1 9 e"),
    )
    assert judge["repeated"](rows, hold=10) == [0]
    assert judge["repeated"](rows, hold=float("inf")) == [0, 1]
