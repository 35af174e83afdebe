"""clients/python: once_per()."""

import asyncio
import datetime
import inspect
import json
import pathlib
import pickle
import random
import re
import threading
import time
import zoneinfo
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
import tenure
from tenure import _schedule, _ticks, aio

TICKS = json.loads(pathlib.Path(__file__).with_name("ticks.json").read_bytes())
TWO_O_CLOCK = 1_798_336_800  # 2026-12-27T02:00:00Z


@pytest.fixture(autouse=True)
def no_sidecar(monkeypatch: pytest.MonkeyPatch, tmp_path: pathlib.Path) -> None:
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", f"{tmp_path}/none/control.sock")


@pytest.fixture
def set_clock(monkeypatch: pytest.MonkeyPatch) -> Callable[[int], None]:
    return lambda seconds: monkeypatch.setattr(time, "time_ns", lambda: seconds * 10**9)


@pytest.fixture
def socket(member: Any, monkeypatch: pytest.MonkeyPatch) -> str:
    path = str(member("one").control_socket)
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", path)
    return path


def test_the_ids_are_those_of_the_other_clients() -> None:
    ids = [
        _ticks.tick_id(case["period"], _ticks.parse_zone(case["zone"] or "UTC"), case["now"])
        for case in TICKS
    ]
    assert ids == [case["id"] for case in TICKS]


def test_a_period_is_accepted_only_in_its_grammar_and_range() -> None:
    seed, accepted = 36, 0
    generator = random.Random(seed)
    pieces = [*"0123456789" * 2, *"smhd" * 4, *"wH.-+ \n_٣", "366", "86400"]
    for _ in range(20_000):
        text = "".join(generator.choices(pieces, k=generator.randrange(6)))
        match = re.fullmatch("([1-9][0-9]*)([smhd])", text)
        seconds = int(match[1]) * {"s": 1, "m": 60, "h": 3600, "d": 86400}[match[2]] if match else 0
        try:
            parsed = _ticks.parse_period(text)
            accepted += 1
        except ValueError as error:
            parsed = None
            if suggestion := re.search('write "(.*)"', str(error)):
                _ticks.parse_period(suggestion[1])
        assert parsed == (seconds if 0 < seconds <= 366 * 86400 else None), (seed, text)
    assert accepted > 500


@pytest.mark.parametrize("api", [tenure, aio])
@pytest.mark.parametrize(
    ("period", "options", "error", "words"),
    [
        ("1h30m", {}, ValueError, 'write "90m"'),
        ("3600", {}, ValueError, "one unit"),
        ("9" * 5000 + "s", {}, ValueError, "one unit"),
        (3600, {}, TypeError, 'write @once_per("1h")'),
        (print, {}, TypeError, 'write @once_per("1h")'),
        ("367d", {}, ValueError, "1s to 366d"),
        (datetime.timedelta(seconds=1.5), {}, ValueError, "whole seconds"),
        (datetime.timedelta(hours=-1), {}, ValueError, "1s to 366d"),
        ("1h", {"time_zone": "Berlin"}, ValueError, '"Europe/Berlin"'),
        ("1d", {"time_zone": "Europe"}, ValueError, '"Europe/Berlin"'),
        ("1d", {"time_zone": ""}, ValueError, '"Europe/Berlin"'),
        ("1d", {"time_zone": "localtime"}, ValueError, "differ between pods"),
        ("1d", {"time_zone": 1}, TypeError, '"Europe/Berlin"'),
        ("61m", {}, TypeError, "needs the scheduler's time_zone"),
        ("1d", {}, TypeError, '"UTC" keeps its ticks, and another zone needs a new key'),
        ("1h", {"key": ""}, ValueError, "1 to 512 bytes"),
        ("1h", {"key": None}, TypeError, "must be a str"),
        ("1h", {"key": 7}, TypeError, "must be a str"),
        ("1h", {"timeout": "1h"}, TypeError, "number of seconds"),
        ("1h", {"control_socket": 7}, TypeError, "a path"),
    ],
    ids=lambda value: str(value)[:20] if isinstance(value, str) else "",
)
def test_a_wrong_option_fails_at_the_declaration(
    api: Any, period: Any, options: dict[str, Any], error: type[Exception], words: str
) -> None:
    with pytest.raises(error, match=re.escape(words)):
        api.once_per(period, **{"key": "bill", **options})


def test_wrong_work_fails_at_the_declaration() -> None:
    def for_customer(run: object, customer: str) -> None: ...
    def method(self: object) -> None: ...
    def keyword(*, customer: str) -> None: ...
    async def coroutine() -> None: ...

    for api, work, words in (
        (tenure, for_customer, "also needs customer.*its own key"),
        (tenure, keyword, "also needs customer"),
        (tenure, method, "cannot decorate a method"),
        (tenure, coroutine, "use tenure.aio"),
        (tenure, "bill", "must be a function"),
        (aio, for_customer, "plain function"),
    ):
        with pytest.raises((TypeError, ValueError), match=words):
            api.once_per("1h", key="bill")(work)


@pytest.mark.parametrize("api", [tenure, aio])
def test_a_job_needs_a_key(api: Any) -> None:
    with pytest.raises(TypeError, match="key"):
        api.once_per("1h")


@tenure.once_per("1h", key="bill")
def nightly(run: object) -> object:
    """Its text."""
    return run


def test_a_job_has_the_name_of_its_work_but_no_parameters() -> None:
    assert pickle.loads(pickle.dumps(nightly)) is nightly
    assert (nightly.__name__, nightly.__doc__) == ("nightly", "Its text.")
    assert not inspect.signature(nightly).parameters
    assert nightly.work("a fake") == "a fake"
    with pytest.raises(tenure.SetupError, match="no control socket"):
        nightly()


def test_the_default_timeout_is_the_period_and_at_least_a_minute() -> None:
    timeouts = [
        _schedule.Schedule(period, "k", "UTC", timeout, False, "").request(print)._timeout
        for period, timeout in (("1s", None), ("1h", None), ("1h", 0))
    ]
    assert timeouts == [60, 3600, 0]


@pytest.mark.usefixtures("socket")
def test_calls_around_the_edge_of_a_period_share_a_tick(set_clock, caplog) -> None:
    caplog.set_level("DEBUG", "tenure")
    runs = []

    @tenure.once_per("1h", key="bill")
    def bill(run: tenure.RunHandle) -> None:
        runs.append((run.key, run.id))

    @aio.once_per(datetime.timedelta(hours=1), key="bill")
    async def in_asyncio(run: aio.RunHandle) -> None:
        runs.append((run.key, run.id))

    results = []
    for offset, job in (-3, bill), (3, in_asyncio), (3597, in_asyncio), (3603, bill):
        set_clock(TWO_O_CLOCK + offset)
        results.append(asyncio.run(job()) if job is in_asyncio else job())
    assert results == [True, False, True, False]
    assert runs == [("bill", "2026-12-27T02:00:00Z"), ("bill", "2026-12-27T03:00:00Z")]
    assert [(line.levelname, line.message) for line in caplog.records if line.name == "tenure"] == [
        ("DEBUG", f"Skipped the run {tick} of the key 'bill': it is recorded as done")
        for _, tick in runs
    ]


def test_options_reach_the_run(
    socket: str, set_clock: Callable[[int], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    set_clock(TWO_O_CLOCK)
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", "none")
    seen: list[object] = []
    stop = threading.Event()

    def job(key: str, work: Callable[..., object], **options: Any) -> bool:
        options.setdefault("time_zone", "UTC")
        return tenure.once_per("1d", key=key, control_socket=socket, **options)(work)()

    job("a", lambda run: seen.append(run.id), time_zone=zoneinfo.ZoneInfo("America/Chicago"))
    job("b", lambda: seen.append("no argument"))
    job("c", lambda dry_run=False: seen.append(dry_run))
    assert seen == ["2026-12-26", "no argument", False]
    with tenure.lock("d", control_socket=socket), pytest.raises(tenure.Busy):
        job("d", lambda: seen.append("ran"), timeout=0)
    with pytest.raises(tenure.NotHeld, match="stopped"):
        job("e", stop.set, stop=stop)


@pytest.mark.usefixtures("socket")
def test_a_waiting_caller_takes_over_a_failed_tick(set_clock: Callable[[int], None]) -> None:
    set_clock(TWO_O_CLOCK)
    attempts = []

    @tenure.once_per("1h", key="bill")
    def bill() -> None:
        attempts.append(None)
        if len(attempts) == 1:
            raise KeyError

    with ThreadPoolExecutor(4) as pool:
        calls = [pool.submit(bill) for _ in range(4)]
    outcomes = sorted(repr(call.exception() or call.result()) for call in calls)
    assert outcomes == ["False", "False", "KeyError()", "True"]


def test_a_run_under_a_lease_has_an_id_and_no_key(sockets: dict[str, str]) -> None:
    runs: list[tenure.RunHandle] = []
    tenure.once("day:1", runs.append, control_socket=sockets["TENURE_CONTROL_SOCKET"])
    assert [(run.id, run.key) for run in runs] == [("day:1", None)]
