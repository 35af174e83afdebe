"""once_per warns if its default, UTC, can differ from the scheduler's own time zone."""

import pytest
from guarded_writers import CLIENTS, call, need

PROGRAMS = {
    "python": lambda period, zone: [
        "/usr/bin/python3", "-B", "-c",
        f"import tenure; tenure.once_per({period!r}, time_zone={zone!r})",
    ],
    "node": lambda period, zone: [
        "node", "-e",
        f"require({str(CLIENTS / 'node')!r}).oncePer({period!r}, function job() {{}}, "
        f"{{timeZone: {repr(zone) if zone else 'undefined'}}})",
    ],
}  # fmt: skip


@pytest.mark.parametrize("language", PROGRAMS)
@pytest.mark.parametrize(
    ("local", "period", "zone", "warns"),
    [
        ("America/New_York", "1d", None, True),
        ("America/New_York", "1d", "UTC", False),
        ("America/New_York", "1h", None, False),
        ("Asia/Tokyo", "1d", None, False),
    ],
)
def test_a_daily_job_without_a_zone_warns_of_clock_changes(
    language, local, period, zone, warns, tmp_path
):
    command = PROGRAMS[language](period, zone)
    need(command[0], what="this client")
    variables = {"TZ": local, "PYTHONPATH": str(CLIENTS / "python/src")}
    assert ("counts in UTC" in call(*command, folder=tmp_path, environment=variables)) == warns
