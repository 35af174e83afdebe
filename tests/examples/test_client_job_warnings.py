"""once_per warns of declarations that would silently skip ticks."""

import pytest
from tests.harness.guarded_writers import CLIENTS, call, need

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
    logged = call(*command, folder=tmp_path, environment=variables)
    assert ("counts in UTC" in logged) == ("a new key" in logged) == warns


FACTORIES = {
    "python": """import tenure
def make(customer):
    @tenure.once_per("1h")
    def bill(): return customer
make("a"), print("first", flush=True), make("b")""",
    "node": f"""const {{ oncePer }} = require({str(CLIENTS / "node")!r});
const make = (customer) => oncePer('1h', function bill() {{ return customer; }});
make('a'); console.error('first'); make('b');""",
}


@pytest.mark.parametrize("language", FACTORIES)
def test_a_second_job_of_one_factory_warns_of_its_key(language, tmp_path):
    command = *PROGRAMS[language]("", None)[:-1], FACTORIES[language]
    need(command[0], what="this client")
    variables = {"PYTHONPATH": str(CLIENTS / "python/src")}
    first, warning = call(*command, folder=tmp_path, environment=variables).splitlines()
    assert first == "first" and "has the key 'bill'" in warning
