"""Scheduled jobs, as each release stored them, continue where they were."""

import select
from typing import Any

import pytest
from job_history import (
    FAILURE,
    FIRST,
    PAUSED,
    RESUMED,
    RETRIED,
    SECOND,
    THIRD,
    TICKING,
    Jobs,
    attempt,
)
from rig import Rig
from tests.harness import releases

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("release", releases.WITH_SCHEDULES)]
DEPEND_ON_THE_CLOCK = {"overdue", "nextFiring", "dueSince"}


@pytest.fixture
def listed(release: str) -> Any:
    return releases.record(release)["stored"]["jobs"]["listed"]


@pytest.fixture
def jobs(rig: Rig, release: str) -> Jobs:
    for lease in releases.record(release)["stored"]["jobs"]["leases"]:
        rig.restore(lease)
    return Jobs(rig)


def assert_kept(expected: Any, found: Any) -> None:
    """A later build may add fields."""
    if isinstance(expected, dict):
        for name in expected.keys() - DEPEND_ON_THE_CLOCK:
            assert_kept(expected[name], found[name])
    elif isinstance(expected, list):
        for pair in zip(expected, found, strict=True):
            assert_kept(*pair)
    else:
        assert found == expected


def firing(grant: Any) -> tuple[str, int, str]:
    return grant["scheduledTime"], grant["attempt"], grant["lastSuccess"]


def test_every_job_is_listed_as_the_release_listed_it(jobs: Jobs, listed: Any) -> None:
    outcomes = {result["outcome"] for result in listed[TICKING]["results"]}
    assert outcomes == {"succeeded", "failed", "interrupted", "missed"}
    assert_kept(listed, {key: jobs.listed(key) for key in listed})


def test_a_rewritten_record_keeps_every_field_that_the_release_reads(jobs: Jobs) -> None:
    expected = jobs.records()
    for key in (TICKING, PAUSED, RESUMED):
        jobs.change(key, "start", THIRD)
        expected[key]["requested"] = expected[RETRIED]["requested"]
    assert_kept(expected, jobs.records())


def test_a_job_keeps_its_results_and_accounts_for_the_gap(
    rig: Rig, jobs: Jobs, listed: Any
) -> None:
    before, first_missed = listed[TICKING], jobs.records()[TICKING]["next"]
    scheduled, *rest = firing(attempt(rig.member(), TICKING))
    assert rest == [1, before["lastSuccess"]]
    success, gap, interruption, *earlier = jobs.listed(TICKING)["results"]
    assert_kept({"outcome": "succeeded", "scheduledTime": scheduled}, success)
    assert_kept({"outcome": "missed", "firstMissed": first_missed}, gap)
    running = before["current"]["scheduledTime"]
    assert_kept({"outcome": "interrupted", "scheduledTime": running}, interruption)
    assert_kept(before["results"], earlier)


def test_a_paused_job_fires_only_after_it_is_resumed(rig: Rig, jobs: Jobs, listed: Any) -> None:
    waiting = jobs.declare(rig.member(), PAUSED)
    assert not select.select([waiting.socket], [], [], 2.5)[0]
    jobs.change(PAUSED, "resume")
    assert waiting.read().json()["lastSuccess"] == listed[PAUSED]["lastSuccess"]


def test_a_failed_run_gets_its_last_retry_before_the_next_request(rig: Rig, jobs: Jobs) -> None:
    member = rig.member()
    assert firing(attempt(member, RETRIED, FAILURE)) == (SECOND, 2, FIRST)
    assert firing(attempt(member, RETRIED)) == (THIRD, 1, FIRST)


def test_the_run_of_a_dead_pod_is_resumed(rig: Rig, jobs: Jobs) -> None:
    assert firing(attempt(rig.member(), RESUMED)) == (SECOND, 2, FIRST)


@pytest.mark.thorough
def test_both_builds_take_turns_at_a_job(rig: Rig, jobs: Jobs, old: Any, listed: Any) -> None:
    last = listed[TICKING]["lastSuccess"]
    for member in [rig.member(), rig.member(program=old)] * 2:
        scheduled, *rest = firing(attempt(member, TICKING))
        assert scheduled > last and rest == [1, last]
        last = scheduled
    assert_kept(Jobs(rig, old).listed(TICKING)["results"], jobs.listed(TICKING)["results"])
