"""clients/python: fenced() when its task is cancelled."""

# ruff: noqa: F811

import asyncio
import contextlib
from typing import Any

import pytest
from python_drivers import (  # noqa: F401
    Client,
    Database,
    beside_sidecar,
    database,
    execute,
    in_loop,
    is_idle,
    name,
    psycopg,
    server,
    write,
)
from tests.harness.waiting import eventually

pytestmark = [
    pytest.mark.xdist_group("python_drivers"),
    pytest.mark.usefixtures("beside_sidecar"),
    pytest.mark.parametrize("driver", ["async-psycopg", "asyncpg", "asyncpg-pool"]),
]
SESSIONS = (
    "SELECT pid FROM pg_stat_activity"
    " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() AND "
)
# BEGIN, two settings, begin_lock and COMMIT; then BEGIN, pass_lock, the check and COMMIT.
STATEMENTS = 9


def has_open_transaction(database: Database) -> bool:
    return bool(database.query(SESSIONS + "xact_start IS NOT NULL"))


def is_closed(connection: Any) -> bool:
    try:
        return connection.is_closed() if hasattr(connection, "is_closed") else connection.closed
    except Exception as error:
        return "released back to the pool" in str(error)


async def reach_statement(number: int, task: asyncio.Task[None]) -> None:
    """Each statement of fenced() runs in a task of its own. Returns when that one is sent."""
    seen: set[object] = set()
    while len(seen) <= number:
        assert not task.done()
        await asyncio.sleep(0)
        for one in asyncio.all_tasks():
            if any(word in one.get_coro().__qualname__ for word in ("Session.", "__aexit__")):
                seen.add(one)


@in_loop
async def test_a_cancellation_in_any_statement_leaves_the_connection_usable(
    driver: str, database: Database, name: str
) -> None:
    client = Client(driver)
    async with client.connect(database) as connection:
        for number in range(STATEMENTS):
            async with client.lock(name) as lock:
                task = asyncio.create_task(write(lock, connection, f"{name} {number}"))
                await reach_statement(number, task)
                task.cancel()
                with pytest.raises(asyncio.CancelledError):
                    await task
                assert is_idle(connection) and not has_open_transaction(database)
                await write(lock, connection, name)
    committed = [line for line in database.lines() if name in line]
    assert committed == [name] * STATEMENTS + [f"{name} {STATEMENTS - 1}"]


@in_loop
async def test_a_cancelled_block_is_rolled_back(driver: str, database: Database, name: str) -> None:
    client = Client(driver)
    async with client.connect(database) as connection, client.lock(name) as lock:
        for wait in asyncio.Event().wait, lambda: execute(connection, "SELECT pg_sleep(0.2)"):
            with pytest.raises(asyncio.CancelledError):
                async with lock.fenced(connection):
                    await execute(connection, f"INSERT INTO entry VALUES ('{name}')")
                    asyncio.get_running_loop().call_soon(asyncio.current_task().cancel)
                    await wait()
            assert is_closed(connection) or is_idle(connection)
            eventually(lambda: not has_open_transaction(database))
    assert name not in database.lines()


@pytest.mark.thorough
@pytest.mark.parametrize("times", [1, 2])
@in_loop
async def test_a_statement_that_hangs_after_a_cancellation_loses_its_connection(
    driver: str, times: int, database: Database, name: str
) -> None:
    client = Client(driver)
    async with client.connect(database) as connection, client.lock(name) as lock:
        with contextlib.closing(psycopg.connect(database.url)) as blocker:
            blocker.execute("LOCK TABLE tenure.lock")
            task = asyncio.create_task(write(lock, connection, name))
            while not database.query(SESSIONS + "wait_event_type = 'Lock'"):
                assert not task.done()
                await asyncio.sleep(0.01)
            for _ in range(times):
                task.cancel()
                await asyncio.sleep(0)
            with pytest.raises(asyncio.CancelledError):
                await task
            assert is_closed(connection)
    await asyncio.to_thread(eventually, lambda: not has_open_transaction(database))
    assert name not in database.lines()
