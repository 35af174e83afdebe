"""Makes a build write the marks of a Job that asks."""

import pathlib
from typing import Any

from rig import LEASE, Rig
from tests.harness.waiting import eventually

JOB = "report"


def write_job_mark(rig: Rig, program: pathlib.Path, stuck: bool) -> Any:
    """The Lease of a pod that has not asked yet, or not for a minute."""
    pod = rig.sidecar("--await-decision", program=program, JOB_NAME=JOB)
    pod.wait_for("held")
    mark = f"{' stuck' * stuck} job={JOB}"
    eventually(lambda: rig.annotations().get("tenure.dev/activity", "").endswith(mark), 120)
    return rig.dev.lease(LEASE)
