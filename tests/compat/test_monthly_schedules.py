"""L and #, as releases stored them, and beside members of 0.3.0, which cannot read them."""

import datetime
import json
import pathlib
import time
from typing import Any

import pytest
from job_history import FIRST, MONTHLY, SECOND, Jobs, attempt
from rig import Rig
from tests.harness import releases
from tests.harness.dev_server import LEASES
from tests.harness.fixtures import dev, started  # noqa: F401
from tests.harness.job_pods import JobPod, overview
from tests.harness.job_records import job_lease, stamp
from tests.harness.process import Process
from tests.harness.waiting import eventually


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


@pytest.mark.thorough
@pytest.mark.parametrize("expression", ["0 0 L * *", "0 0 * * TUE#2", "0 0 * * FRIL"])
@releases.skipped_without_history()
def test_a_monthly_job_fires_beside_an_old_member_and_survives_a_rollback(
    tmp_path: pathlib.Path, started: list[Any], dev: Any, expression: str  # noqa: F811
) -> None:
    def successes(key: str) -> int:
        recent = overview(dev.kubeconfig).get(key, {}).get("recent", [])
        return sum(one["outcome"] == "succeeded" for one in recent)

    program = releases.build("295eebd6") / releases.PROGRAM
    flags = f"--kubeconfig={dev.kubeconfig}", "--group=shop"
    old = JobPod(tmp_path, started, "old", *flags, program=program)
    new = JobPod(tmp_path, started, "new", *flags)
    old.schedule("other", "@every 2s", program=program)
    refused = old.schedule("bill", expression)
    assert refused.wait() == 64 and "day of" in refused.stderr

    # Declared 40 days ago, so that a firing is due.
    since = time.time() - 40 * 86_400
    lease = job_lease("bill", since, schedule=expression, since=stamp(since))
    assert dev.request("POST", LEASES.format("default"), lease).status == 201
    script = f"echo $TENURE_SCHEDULED_TIME >> {tmp_path}/fired"
    monthly = new.schedule("bill", expression, script, "--start-deadline=none")
    eventually(lambda: successes("bill") and successes("other"), pause=0.3)
    listed = Process(tmp_path, "runs", ["runs", *flags, "--check", "-o", "json"], program=program)
    assert listed.wait() == 0, listed.stderr
    job = json.loads(listed.stdout)["jobs"][0]
    assert job["schedule"] == expression
    assert job["nextFiring"] == overview(dev.kubeconfig)["bill"]["nextFiring"]

    old.schedule("bill", "@every 2s", script, program=program)
    eventually(lambda: successes("bill") >= 2, pause=0.3)
    monthly.stop()
    new.sidecar.stop()
    before = (tmp_path / "fired").read_text()
    eventually(lambda: (tmp_path / "fired").read_text() != before)
    fired = (tmp_path / "fired").read_text().split()
    assert fired == sorted(set(fired)) and fired[0] == job["lastSuccess"]
