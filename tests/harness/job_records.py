"""Records of scheduled jobs, as members leave them."""

import datetime
import json
from typing import Any

from tests.harness.full_runs import digest


def stamp(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def job_name(key: str) -> str:
    return f"shop.job.{digest(key)}"


def job_lease(key: str, owed: float, **fields: Any) -> dict[str, Any]:
    """A job of the group "shop" whose first firing after its last success is at `owed`."""
    record = {
        "key": key,
        "schedule": "0 2 * * *",
        "timeZone": "UTC",
        "since": stamp(0),
        "overdueAfterMs": 3_600_000,
        "mark": stamp(0),
        "next": stamp(owed),
        "owed": stamp(owed),
        "results": [],
        **fields,
    }
    return {
        "metadata": {
            "name": job_name(key),
            "labels": {"tenure.dev/group": "shop"},
            "annotations": {"tenure.dev/job": json.dumps(record)},
        }
    }
