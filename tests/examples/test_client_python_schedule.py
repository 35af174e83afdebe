"""clients/python: what only its schedule() has, and its test doubles."""

import asyncio
import concurrent.futures
import datetime
import math
import re
import signal
import sys
import threading
import zoneinfo
from unittest import mock

import pytest
import tenure
from scheduled_program import TIME, firing, queries, serve
from tenure import aio
from tenure.testing import AsyncFakeRun, FakeRun
from tests.harness.guarded_writers import PYTHON, Writer
from tests.harness.waiting import GENEROUS, eventually

BERLIN = zoneinfo.ZoneInfo("Europe/Berlin")
NIGHT = datetime.datetime(2026, 12, 27, 3, tzinfo=BERLIN)
PROGRAM = """
import os, signal, sys, time, tenure
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
def work(run):
    {}
try:
    tenure.schedule("bill", "@daily", work)
finally:
    print("left", flush=True)
"""


def codes(false):
    return [each["code"] for each in queries(false, "/v1/unlock")]


def start(false, tmp_path, started, body):
    serve(false, firing())
    command = [*PYTHON, "-c", PROGRAM.format(body)]
    started.append(made := Writer(command, tmp_path, {"TENURE_CONTROL_SOCKET": false.address}))
    return made


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
@pytest.mark.parametrize("first,code", [("pass", "143"), ("run.complete()", "0")])
def test_an_exit_by_signal_ends_the_loop(false, tmp_path, started, number, first, code):
    handler = "signal.signal(signal.SIGINT, signal.default_int_handler)"
    # One long sleep would put off a signal that comes just before its system call.
    body = f"{handler}; {first}; print('began', flush=True)\n    while True: time.sleep(0.05)"
    program = start(false, tmp_path, started, body)
    assert program.hear() == "began"
    program.signal(number)
    assert program.hear() == "left" and codes(false) == [code]


@pytest.mark.parametrize("parameters", ["number, frame", "*_"])
def test_an_exit_with_0_from_a_handler_that_replaces_itself_is_no_success(
    false, tmp_path, started, parameters
):
    handler = f"lambda {parameters}: (signal.signal(15, signal.SIG_IGN), sys.exit(0))"
    body = f"signal.signal(15, {handler}); os.kill(os.getpid(), 15); time.sleep(60)"
    assert start(false, tmp_path, started, body).hear() == "left"
    assert codes(false) == ["143"]


@pytest.mark.quick
def test_an_exit_with_0_in_the_main_thread_is_a_success(false, tmp_path, started):
    start(false, tmp_path, started, "sys.exit(0)")
    eventually(lambda: len(queries(false, "/v1/schedule")) == 2)
    assert codes(false) == ["0"]


@pytest.mark.parametrize("child", ["return", "sys.exit(0)"])
def test_a_forked_child_neither_reports_nor_schedules(false, tmp_path, started, child):
    program = start(false, tmp_path, started, f"if not os.fork(): {child}\n    os.wait()")
    assert program.hear() == "left"
    eventually(lambda: len(queries(false, "/v1/schedule")) == 2)
    assert program.is_silent(0.3)
    assert codes(false) == ["0"] and len(queries(false, "/v1/schedule")) == 2


def test_no_exit_ends_the_loop_of_a_thread_and_options_have_python_types(false):
    serve(false, firing(), firing())
    stop, runs = threading.Event(), []

    def work(run):
        runs.append(run)
        if len(runs) == 2:
            run.complete()
        sys.exit(0)

    with concurrent.futures.ThreadPoolExecutor() as threads:
        job = threads.submit(
            tenure.schedule, "bill", "@daily", work, stop=stop, control_socket=false.address,
            time_zone=BERLIN, start_deadline=math.inf, retry_pause="2h",
            max_runtime=datetime.timedelta(days=1),
        )  # fmt: skip
        try:
            eventually(lambda: len(queries(false, "/v1/schedule")) == 3)
        finally:
            stop.set()
    assert job.result() is None and codes(false) == ["0", "0"]
    assert runs[0].scheduled_time.isoformat() == "2026-12-27T02:00:00+00:00"
    sent = queries(false, "/v1/schedule")[0]
    names = "timeZone", "startDeadline", "retryPause", "maxRuntime"
    assert [sent[name] for name in names] == ["Europe/Berlin", "none", "2h", "86400000ms"]


@pytest.mark.parametrize("wrong", [{"retries": 1.5}, {"time_zone": 1}, {"max_runtime": []}])
def test_a_wrong_type_fails_before_any_request(false, wrong):
    with pytest.raises(TypeError, match=next(iter(wrong))):
        tenure.schedule("bill", "@daily", print, control_socket=false.address, **wrong)
    assert not false.requests


def cancel_during(false, work, cancellations=1, **options):
    """Runs aio.schedule(), and cancels it once `work(run, ready)` has set `ready`."""

    async def main():
        ready = asyncio.Event()
        job = asyncio.create_task(
            aio.schedule(
                "bill", "@daily", lambda run: work(run, ready), control_socket=false.address,
                **options,
            )
        )  # fmt: skip
        await asyncio.wait_for(ready.wait(), GENEROUS)
        for _ in range(cancellations):
            assert job.cancel()
            await asyncio.sleep(0.05)
        await asyncio.wait([job], timeout=GENEROUS)
        assert job.cancelled()

    asyncio.run(main())
    return codes(false)


def test_work_can_neither_swallow_a_stop_nor_cancel_the_loop(false):
    async def work(run, ready):
        if run.attempt == 1:
            raise asyncio.CancelledError
        ready.set()
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            return

    serve(false, firing(), firing(attempt=2))
    assert cancel_during(false, work) == ["1", "143"]


@pytest.mark.parametrize("cancellations,code", [(1, "0"), (2, "143")])
def test_without_cancel_only_a_second_cancellation_reaches_the_work(false, cancellations, code):
    async def work(run, ready):
        ready.set()
        await run.ended.wait()
        await asyncio.sleep(0.2 if cancellations == 1 else 600)
        run.complete()

    serve(false, firing())
    assert cancel_during(false, work, cancellations, cancel=False) == [code]


def test_a_fake_run_has_its_arguments_and_can_be_fired_again():
    run = FakeRun(NIGHT, generation=7)
    for _ in range(2):
        failed = run.fire(lambda run: int(f"{run.id} {run.generation()}"))
        assert failed.status == "failed" and re.match(f"ValueError: .*'{TIME} 7'", failed.text)
    with pytest.raises(ValueError, match="time zone"):
        FakeRun(NIGHT.replace(tzinfo=None))


def test_the_loss_of_a_fake_run_cancels_asyncio_work():
    async def write(run):
        async with run.fenced(mock.Mock()):
            assert await run.generation() == 1

    async def outlast(run):
        run.lose()
        await asyncio.sleep(0.01)
        run.complete()

    async def main():
        lost = AsyncFakeRun(NIGHT)
        lost.lose()
        return [
            await AsyncFakeRun(NIGHT).fire(write),
            await AsyncFakeRun(NIGHT, generation=2).fire(write),
            await lost.fire(write),
            await AsyncFakeRun(NIGHT).fire(outlast),
            await AsyncFakeRun(NIGHT).fire(outlast, cancel=False),
        ]

    statuses = [each.status for each in asyncio.run(main())]
    assert statuses == ["succeeded", "failed", "interrupted", "interrupted", "succeeded"]
