"""L and #, as releases stored them."""

import datetime

import pytest
from job_history import FIRST, MONTHLY, SECOND, Jobs, attempt
from rig import Rig
from tests.harness import releases


@pytest.mark.parametrize("release", releases.WITH_MONTHLY_SCHEDULES)
def test_a_stored_monthly_job_keeps_its_day_and_its_last_success(rig: Rig, release: str) -> None:
    for lease in releases.record(release)["stored"]["monthly"]:
        rig.restore(lease)
    jobs, member, day = Jobs(rig), rig.member(), datetime.timedelta(days=1)
    assert {key: jobs.listed(key)["schedule"] for key in MONTHLY} == MONTHLY
    last, second, friday = (
        datetime.datetime.fromisoformat(jobs.listed(key)["nextFiring"]) for key in MONTHLY
    )
    assert (last + day).day == 1
    assert second.isoweekday() == 2 and 8 <= second.day <= 14
    assert friday.isoweekday() == 5 and (friday + 7 * day).month != friday.month
    for key in MONTHLY:
        jobs.change(key, "start", SECOND)
        assert attempt(member, key)["lastSuccess"] == FIRST
