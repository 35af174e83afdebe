"""clients/python: what only a fake sidecar does."""

import asyncio
import contextlib
import datetime
import socket
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
import tenure
from node_project import NO_SIDECAR, postgres_port  # noqa: F401
from tenure import aio
from tenure.testing import AsyncFakeRun, FakeRun, FakeSidecar
from tests.harness.guarded_writers import PYTHON, call

NIGHT = datetime.datetime(2026, 12, 27, 1, tzinfo=datetime.timezone.utc)
INSERT = "INSERT INTO entry VALUES ('a')"


@pytest.fixture(autouse=True)
def no_sidecar(monkeypatch):
    for name, value in NO_SIDECAR.items():
        monkeypatch.setenv(name, value)


@pytest.fixture
def fake():
    with FakeSidecar.install() as installed:
        yield installed


@tenure.lock("a", 10)
def locked(work=lambda: None):
    return work()


@tenure.once_per("1d", key="job", time_zone="UTC")
def daily():
    pass


@pytest.mark.quick
def test_each_fake_is_empty_and_opens_no_socket_and_none_is_left(monkeypatch):
    monkeypatch.setattr(socket, "socket", None)
    for _ in range(2):
        with FakeSidecar.install(), tenure.lock("a", 0, 60), tenure.held() as term:
            assert [daily(), daily()] == [True, False]
            assert next(tenure.watch()).generation() == term.generation()
    with pytest.raises(tenure.SetupError, match="no control socket"):
        locked()


def test_no_address_reaches_a_fake_that_is_not_installed(fake, monkeypatch, tmp_path):
    address = str(tenure.Reader()._address)
    fake.close()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", address)
    with pytest.raises(tenure.SetupError, match="no control socket"):
        locked()


def test_a_loss_ends_only_the_handles_of_that_name(fake):
    with tenure.held("billing") as term:
        first = term.generation()
        with pytest.raises(tenure.NotHeld, match="lock ended"), tenure.lock("a") as lock:
            fake.lose("a")
            with pytest.raises(tenure.NotHeld), lock.fenced(None):
                pytest.fail("the block began")
        assert term.generation() == first
        fake.lose("billing")
        assert term.ended.wait(10)
    assert tenure.ask("billing").generation() > first


def test_each_of_many_locks_hears_of_its_loss(fake):
    with pytest.raises(tenure.NotHeld), contextlib.ExitStack() as blocks:
        locks = [blocks.enter_context(tenure.lock(str(key))) for key in range(20)]
        fake.lose()
        heard = [lock.ended.wait(5) for lock in locks]
    assert all(heard)


def test_a_loss_cancels_a_task_and_a_cancelled_wait_takes_nothing(fake):
    async def main():
        async with aio.lock("a"):
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(aio.lock("a", None, 60).__aenter__(), 0.1)
        with pytest.raises(tenure.NotHeld, match="lost"):
            async with aio.lock("a", 0):
                fake.lose()
                await asyncio.sleep(10)

    asyncio.run(main())


def test_overlapping_fires_share_a_fake_until_the_last_has_ended():
    both = threading.Barrier(2)

    def work(_):
        both.wait()
        locked(lambda: ran.append(daily()))

    ran = []
    with ThreadPoolExecutor(2) as threads:
        outcomes = threads.map(lambda _: FakeRun(NIGHT).fire(work).status, range(2))
    assert (list(outcomes), ran) == (["succeeded"] * 2, [True, False])
    assert asyncio.run(AsyncFakeRun(NIGHT).fire(lambda _: aio.once("1", print))).error is None
    with pytest.raises(tenure.SetupError):
        locked()


def test_a_fire_uses_the_installed_fake(fake):
    outcome = locked(lambda: FakeRun(NIGHT).fire(lambda _: tenure.lock("a", 0).__enter__()))
    assert (outcome.status, type(outcome.error)) == ("failed", tenure.Busy)


def test_a_schedule_waits_until_it_is_stopped_or_the_fake_is_closed(fake):
    stop = threading.Event()
    threading.Timer(0.1, stop.set).start()
    tenure.schedule("a", "@every 1s", pytest.fail, stop=stop)
    threading.Timer(0.5, fake.close).start()
    with pytest.raises(tenure.SetupError, match="the fake sidecar is closed"):
        tenure.schedule("a", "@every 1s", pytest.fail)


def write_and_fail(connection, execute):
    with tenure.lock("a") as lock:
        with lock.fenced(connection):
            execute(INSERT)
        with contextlib.suppress(KeyError), lock.fenced(connection):
            execute(INSERT)
            raise KeyError


@pytest.mark.parametrize("is_in_transaction", [False, True])
@pytest.mark.parametrize("driver", ["sqlite3", "psycopg2", "psycopg"])
def test_fenced_needs_no_fence(fake, postgres_port, driver, is_in_transaction):  # noqa: F811
    url = f"postgresql://postgres@127.0.0.1:{postgres_port}"
    connection = pytest.importorskip(driver).connect(":memory:" if driver == "sqlite3" else url)
    with contextlib.closing(connection):
        sql = connection.cursor()
        sql.execute("CREATE TEMPORARY TABLE entry (line text)")
        connection.commit()
        if is_in_transaction:
            sql.execute("DELETE FROM entry")
        write_and_fail(connection, sql.execute)
        connection.rollback()
        sql.execute("SELECT * FROM entry")
        assert len(sql.fetchall()) == (0 if is_in_transaction else 1)


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg"])
def test_fenced_of_asyncio_needs_no_fence(fake, postgres_port, driver):  # noqa: F811
    module = pytest.importorskip(driver)
    connect = module.connect if driver == "asyncpg" else module.AsyncConnection.connect

    async def main():
        sql = await connect(f"postgresql://postgres@127.0.0.1:{postgres_port}")
        async with aio.lock("a") as lock:
            async with lock.fenced(sql):
                await sql.execute("CREATE TEMPORARY TABLE entry (line text UNIQUE)")
            with contextlib.suppress(KeyError):
                async with lock.fenced(sql):
                    await sql.execute(INSERT)
                    raise KeyError
        await sql.execute(INSERT)  # the table is there, and the row is not
        await sql.close()

    asyncio.run(main())


def test_fenced_sends_nothing_to_a_mock(fake):
    connection = mock.Mock(spec=sqlite3.Connection)
    write_and_fail(connection, len)
    assert connection.mock_calls == []


WITH_FRAMEWORKS = """
import contextlib, django, django.conf, tenure, tenure.testing
from sqlalchemy import create_engine, orm, text
sqlite = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
django.conf.settings.configure(DATABASES={"default": sqlite})
django.setup()
from django.db import connection, transaction
session = orm.Session(create_engine("sqlite://", future=True), future=True)
with tenure.testing.FakeSidecar.install(), tenure.lock("a") as lock:
    for database, outer, execute in (
        (connection, transaction.atomic, connection.cursor().execute),
        (session, session.begin, lambda sql: session.execute(text(sql))),
    ):
        with lock.fenced(database):
            execute("CREATE TABLE entry AS SELECT 1")
        with outer():
            with contextlib.suppress(KeyError), lock.fenced(database):
                execute("DELETE FROM entry")
                raise KeyError
            print(len(execute("SELECT * FROM entry").fetchall()))
"""


def test_fenced_takes_django_and_sqlalchemy_on_sqlite(tmp_path):
    pytest.importorskip("django")
    pytest.importorskip("sqlalchemy")
    assert call(*PYTHON, "-Bc", WITH_FRAMEWORKS, folder=tmp_path) == "1\n1\n"
