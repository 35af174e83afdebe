"""Records of scheduled jobs, as members leave them."""

import datetime
import json
from typing import Any

from tests.harness.full_runs import digest


def stamp(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def job_name(key: str, group: str = "shop") -> str:
    return f"{group}.job.{digest(key)}"


def job_lease(key: str, owed: float, group: str = "shop", **fields: Any) -> dict[str, Any]:
    """A job whose first firing after its last success is at `owed`."""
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
            "name": job_name(key, group),
            "labels": {"tenure.dev/group": group},
            "annotations": {"tenure.dev/job": json.dumps(record)},
        }
    }
