"""A Job that asks reads the marks that each release stored."""

import json

import pytest
from job_marks import JOB
from tests.harness import releases
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("release", releases.WITH_JOB_MARKS)]


def ask_until(rig, job, accept):
    """Polls in a new pod of `job`, beside the living holder."""
    pod = rig.sidecar("--await-decision", JOB_NAME=job)
    pod.wait_for("standby")
    replies = []

    def is_accepted():
        rig.renew()
        replies.append(pod.get("/v1/generation"))
        return accept(replies[-1])

    eventually(is_accepted, what=lambda: replies[-1], pause=0.5)
    return {reply.status for reply in replies}


def test_only_a_pod_of_another_job_may_skip_its_work(rig, release):
    """The record precedes the renewal that reports the holder's 200."""
    lease = releases.record(release)["stored"]["job_mark"]
    lease = json.loads(json.dumps(lease).replace(" idle 0 ", " watch 1 "))
    rig.restore(lease)
    assert ask_until(rig, JOB, lambda reply: "another pod of this Job" in reply.text) == {503}
    assert ask_until(rig, "other", lambda reply: reply.status == 409) <= {409, 503}


def test_no_pod_skips_its_work_for_a_holder_that_has_not_asked(rig, release):
    rig.restore(releases.record(release)["stored"]["job_mark"])
    assert ask_until(rig, "other", lambda reply: "holder is starting" in reply.text) == {503}


def test_a_job_requests_the_lease_from_a_stuck_holder(rig, release):
    rig.restore(releases.record(release)["stored"]["stuck_job_mark"])
    assert ask_until(rig, "other", lambda _: rig.annotations().get("tenure.dev/wanted")) == {503}
