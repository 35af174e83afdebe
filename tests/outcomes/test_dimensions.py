"""The scenarios cover what the manual says."""

import dimensions
import pytest
from cover import SAMPLE, all_pairs
from dimensions import DIMENSIONS
from play import COMPANY, Play
from programs import ROOT

VALUES = [value for values in DIMENSIONS.values() for value in values]


def test_the_full_run_has_every_possible_pair() -> None:
    assert dimensions.pairs_of(all_pairs()) == dimensions.possible_pairs()


def test_each_scenario_can_be_repeated_by_its_name() -> None:
    assert [dimensions.parse(str(scenario)) for scenario in all_pairs()] == all_pairs()


def test_the_sample_has_every_value_that_needs_no_released_build() -> None:
    assert set(VALUES) - {value for scenario in SAMPLE for value in scenario} == {"mixed"}


def test_the_sample_has_a_distant_pod_for_every_subject() -> None:
    assert {one.subject for one in SAMPLE if one.pods == "distant"} == set(DIMENSIONS["subject"])


def test_every_value_is_unique_played_and_documented() -> None:
    manual = (ROOT / "docs/development/testing.md").read_text(encoding="utf-8")
    assert len(set(VALUES)) == len(VALUES)
    assert [value for value in VALUES if f"`{value}`" not in manual] == []
    assert [fault for fault in DIMENSIONS["fault"] if not hasattr(Play, fault)] == []
    assert tuple(COMPANY) == DIMENSIONS["pods"]


def test_the_account_gives_a_reason_for_what_did_not_run() -> None:
    lines = dimensions.account(SAMPLE[:1], {SAMPLE[1]: "no Go"})
    assert lines[0].startswith("ran 1 scenarios") and " with 21 of " in lines[0]
    assert "not run: 1 scenarios: no Go" in lines
    assert "not run: shell+shard: the shell client has no shards" in lines


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("go-lock", "is no scenario"),
        ("go-lock-slow-fails-none-old", "is no scenario"),
        ("go-lock-slow-fails-none-aged-fresh", "is no scenario"),
        ("shell-shard-slow-fails-none", "has no shards"),
    ],
)
def test_a_bad_name_is_refused(name: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dimensions.parse(name)
