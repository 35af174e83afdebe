"""The periods of once_per(), and the id of the tick at a given time.

All clients must compute the same ids. tests/examples/ticks.json has the cases."""

import datetime
import re
import zoneinfo

UNITS = {"d": 86_400, "h": 3_600, "m": 60, "s": 1}
LONGEST_PERIOD = 366 * UNITS["d"]
LONGEST_LEAD = 30_000  # milliseconds
FIRST_MONDAY = datetime.datetime(1970, 1, 5)

_PART = re.compile(r"([0-9]{1,9})([smhd])")
_EXAMPLES = 'such as "30s", "15m", "1h" or "1d"'


def _seconds_of_text(period: str) -> int:
    parts = _PART.findall(period)
    if not parts or "".join(number + unit for number, unit in parts) != period:
        raise ValueError(f"the period must be a number and one unit, {_EXAMPLES}, not {period!r}")
    seconds = sum(int(number) * UNITS[unit] for number, unit in parts)
    if (len(parts) > 1 or period.startswith("0")) and 0 < seconds <= LONGEST_PERIOD:
        unit = next(unit for unit, size in UNITS.items() if seconds % size == 0)
        raise ValueError(
            f"the period must be a number and one unit, not {period!r}: "
            f'write "{seconds // UNITS[unit]}{unit}"'
        )
    return seconds


def parse_period(period: str | datetime.timedelta) -> int:
    """In seconds."""
    if isinstance(period, str):
        seconds = _seconds_of_text(period)
    elif isinstance(period, datetime.timedelta):
        seconds = 0 if period.microseconds else int(period.total_seconds())
    else:
        raise TypeError(
            f"the period must be a timedelta or a str {_EXAMPLES}, not {type(period).__name__}: "
            'write @once_per("1h")'
        )
    if not 0 < seconds <= LONGEST_PERIOD:
        raise ValueError(f"the period must be whole seconds from 1s to 366d, not {period}")
    return seconds


def parse_zone(zone: str | datetime.tzinfo) -> datetime.tzinfo:
    if isinstance(zone, datetime.tzinfo):
        return zone
    if not isinstance(zone, str):
        raise TypeError(
            f'time_zone must be a tzinfo or a name such as "Europe/Berlin", not {zone!r}'
        )
    if zone == "UTC":  # needs no time zone database
        return datetime.timezone.utc
    if zone == "localtime":
        raise ValueError('"localtime" can differ between pods: give a name such as "Europe/Berlin"')
    try:
        return zoneinfo.ZoneInfo(zone)
    except (KeyError, ValueError, OSError):
        raise ValueError(
            f'unknown time zone {zone!r}: give a name such as "Europe/Berlin", '
            "and install tzdata if the image has no time zone database"
        ) from None


def tick_id(period: int, zone: datetime.tzinfo, now_ms: int) -> str:
    """`now_ms` is Unix time. A call that comes slightly early belongs to the coming tick, so that
    replicas whose timers fire around the edge of a period agree."""
    lead_ms = min(LONGEST_LEAD, period * 1000 * 3 // 8)
    is_utc = period <= UNITS["h"]  # an hour that a clock change repeats is two ticks
    wall = datetime.datetime.fromtimestamp(
        (now_ms + lead_ms) // 1000, datetime.timezone.utc if is_utc else zone
    ).replace(tzinfo=None)
    start = wall - (wall - FIRST_MONDAY) % datetime.timedelta(seconds=period)
    if period % UNITS["d"] == 0:
        return start.date().isoformat()
    return start.isoformat() + ("Z" if is_utc else "")
