"""What goes on for hours is not written for hours."""

import collections
import json
import time

import pytest

pytestmark = pytest.mark.thorough

SECONDS = 10.0
MOST = 20

# What keeps a sidecar from the lease while the rest of the API server answers.
FAULTS = {
    "writes are refused": ("fail", {"status": 403}),
    "writes are slow": ("slowAdmission", {"delayMs": 5000}),
    "writes get no answer": ("silence", {}),
    "writes land and fail": ("fail", {"status": 500, "applied": True}),
}


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS.keys())
def test_a_fault_that_lasts_is_said_a_few_times(dev, sidecar, fault):
    action, fields = fault
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    dev.fault(action, "update", **fields)
    time.sleep(SECONDS)
    said = [json.loads(line) for line in one.said]
    lines = collections.Counter(line["msg"] for line in said)
    assert dev.strikes() > 3
    assert sum(lines.values()) <= MOST, lines
