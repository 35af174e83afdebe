"""clients/python: what only a fake sidecar does."""

# ruff: noqa: F811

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
from node_project import NO_SIDECAR
from python_drivers import (  # noqa: F401
    ASYNCIO,
    FRAMEWORKS,
    THREADS,
    Client,
    django,
    entered,
    execute,
    framework_connection,
    in_loop,
    name,
    server,
    sqlalchemy,
    unguarded,
    write,
)
from tenure import aio
from tenure.testing import AsyncFakeRun, FakeRun, FakeSidecar

NIGHT = datetime.datetime(2026, 12, 27, 1, tzinfo=datetime.timezone.utc)


@pytest.fixture(autouse=True)
def no_sidecar(monkeypatch):
    for variable, value in NO_SIDECAR.items():
        monkeypatch.setenv(variable, value)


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
            with pytest.raises(tenure.NotHeld), lock.fenced(mock.Mock()):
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


async def write_and_fail(client, fake, connection, name):
    """Only the first block's line stays."""
    with pytest.raises(tenure.NotHeld, match="lock ended"):
        async with client.lock("a") as lock:
            await write(lock, connection, name)
            for error in KeyError, tenure.NotHeld:
                with pytest.raises(error):
                    async with entered(lock.fenced(connection)):
                        await execute(connection, f"INSERT INTO entry VALUES ('{name}')")
                        if error is KeyError:
                            raise KeyError
                        fake.lose()


@contextlib.asynccontextmanager
async def own_transaction(client, connection):
    """As a test's own. It commits."""
    if client.driver == "django":
        block = django.db.transaction.atomic()
    elif client.driver in FRAMEWORKS:
        block = connection.begin()
    else:
        block = connection.transaction() if hasattr(connection, "transaction") else connection
    async with entered(block):
        yield


@pytest.mark.parametrize("driver", THREADS + ASYNCIO + FRAMEWORKS)
@in_loop
async def test_fenced_joins_the_transaction_of_a_test(fake, unguarded, name, driver):
    client = Client(driver)
    async with client.connect(unguarded) as connection, own_transaction(client, connection):
        async with client.lock("a") as lock:
            with pytest.raises(RuntimeError, match="caught an SQL error"):
                async with entered(lock.fenced(connection)):
                    with contextlib.suppress(Exception):
                        await execute(connection, "SELECT 1 / 0")
        await write_and_fail(client, fake, connection, name)
        assert name not in unguarded.lines()
    assert unguarded.lines().count(name) == 1


@pytest.mark.parametrize("driver", ["sqlite3", *FRAMEWORKS])
@in_loop
async def test_fenced_takes_sqlite(fake, tmp_path, driver):
    client, path = Client("psycopg2"), tmp_path / "test.db"
    with contextlib.ExitStack() as stack:
        other = stack.enter_context(contextlib.closing(sqlite3.connect(path)))
        other.execute("CREATE TABLE entry (line text)")
        url = f"{'sqlite3' if driver == 'django' else 'sqlite'}:///{path}"
        connection = stack.enter_context(
            framework_connection(driver, url)
            if driver in FRAMEWORKS
            else contextlib.closing(sqlite3.connect(path))
        )
        await write_and_fail(client, fake, connection, "a")
        with tenure.lock("a") as lock, pytest.raises(RuntimeError, match="ended its transaction"):
            with lock.fenced(connection):
                await execute(connection, "COMMIT")
        async with own_transaction(Client(driver), connection):
            await execute(connection, "INSERT INTO entry VALUES ('b')")
            await write_and_fail(client, fake, connection, "c")
            assert other.execute("SELECT * FROM entry").fetchall() == [("a",)]
        assert other.execute("SELECT * FROM entry").fetchall() == [("a",), ("b",), ("c",)]


@pytest.mark.parametrize("driver", ["psycopg2", "asyncpg"])
@in_loop
async def test_fenced_sends_nothing_to_a_mock(fake, driver):
    connection = mock.Mock(spec=sqlalchemy.orm.Session)
    async with Client(driver).lock("a") as lock, entered(lock.fenced(connection)):
        async with entered(lock.fenced(connection)) as given:
            assert given is connection
    assert connection.mock_calls == []
