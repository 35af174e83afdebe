"""clients/python: fenced() with each driver, a real PostgreSQL and a real sidecar."""

# ruff: noqa: F811

import contextlib
import sqlite3
from typing import Any
from unittest import mock

import pytest
from python_drivers import (  # noqa: F401
    ASYNCIO,
    LATEST,
    THREADS,
    Client,
    Database,
    beside_sidecar,
    database,
    entered,
    execute,
    in_loop,
    is_idle,
    name,
    psycopg,
    psycopg2,
    result_of,
    server,
    tenure,
    unguarded,
    write,
)

pytestmark = [pytest.mark.usefixtures("beside_sidecar"), pytest.mark.xdist_group("python_drivers")]
QUICK = "psycopg2", "asyncpg"
KINDS = ["term", "run", "lock", "run by key", "shard"]


@pytest.fixture(params=[
    pytest.param(driver, marks=() if driver in QUICK else pytest.mark.thorough)
    for driver in THREADS + ASYNCIO
])  # fmt: skip
def client(request: pytest.FixtureRequest) -> Client:
    return Client(request.param)


@pytest.fixture(scope="module")
def second(server: str) -> Database:
    return Database(server, "second")


def state_of(error: BaseException | None) -> str:
    return getattr(error, "sqlstate", None) or getattr(error, "pgcode", "")


@pytest.mark.parametrize("kind", KINDS)
@in_loop
async def test_each_handle_writes_until_a_successor_begins(
    client: Client, database: Database, kind: str, name: str
) -> None:
    begin = {
        "shard": "SELECT tenure.begin_shard('shop', 0, 1, %s, 'successor')",
        "term": "SELECT tenure.begin_term('billing', %s, 'successor')",
        "lock": f"SELECT tenure.begin_lock('shop', '{name}', %s, 'successor')",
    }[{"run": "term", "run by key": "lock"}.get(kind, kind)]

    async def work(handle: Any) -> None:
        async with client.connect(database) as connection:
            await write(handle, connection, f"{name} 1")
            await write(handle, connection, f"{name} 2")
            database.query(begin, LATEST)
            with pytest.raises(tenure.NotHeld, match="stale generation") as caught:
                await write(handle, connection, f"{name} stale")
            assert state_of(caught.value.__cause__) == "FE001"
            assert is_idle(connection)

    try:
        await client.hold(kind, name, work)
    finally:
        database.query("UPDATE tenure.lease SET generation = NULL; DELETE FROM tenure.lock")
    assert [line for line in database.lines() if name in line] == [f"{name} 1", f"{name} 2"]


@in_loop
async def test_a_replaced_holder_overwrites_its_successor_only_without_the_fence(
    client: Client, database: Database, unguarded: Database, name: str
) -> None:
    overwrite = f"UPDATE entry SET line = '{name} late' WHERE line = '{name} successor'"
    by_successor = f"INSERT INTO entry VALUES ('{name} successor');"
    async with client.lock(name) as replaced:
        database.query(
            f"SELECT tenure.begin_lock('shop', '{name}', {LATEST}, 'b');"
            f"SELECT tenure.pass_lock('shop', '{name}', {LATEST}, 'b'); {by_successor}"
        )
        unguarded.query(by_successor)
        async with client.connect(unguarded) as connection:
            await result_of(replaced.generation())  # the sidecar has not heard of the successor
            await execute(connection, f"{overwrite}; COMMIT")
        async with client.connect(database) as connection:
            with pytest.raises(tenure.NotHeld, match="stale generation"):
                async with entered(replaced.fenced(connection)):
                    await execute(connection, overwrite)
    assert [line for line in unguarded.lines() if name in line] == [f"{name} late"]
    assert [line for line in database.lines() if name in line] == [f"{name} successor"]


@in_loop
async def test_the_term_is_committed_before_the_block_and_the_key_stays_text(
    client: Client, database: Database, name: str
) -> None:
    key = f"{name} it's ü %s $1"
    stored = "SELECT generation FROM tenure.lock WHERE name = tenure.lock_name('shop', %s::text)"
    async with client.connect(database) as connection, client.lock(key) as lock:
        autocommit = getattr(connection, "autocommit", None)
        async with entered(lock.fenced(connection)) as given:
            assert given is connection
            assert database.query(stored, key) == [await result_of(lock.generation())]
        assert is_idle(connection)
        assert getattr(connection, "autocommit", None) == autocommit


@in_loop
async def test_a_block_that_fails_is_rolled_back_and_keeps_its_error(
    client: Client, database: Database, name: str
) -> None:
    conflict = "DO $$ BEGIN RAISE SQLSTATE '40001'; END $$"
    async with client.connect(database) as connection, client.lock(name) as lock:
        for sql, state in (conflict, "40001"), ("SELECT missing()", "42883"), ("SELECT 1", ""):
            with pytest.raises(Exception) as caught:  # noqa: B017
                async with entered(lock.fenced(connection)):
                    await execute(connection, f"INSERT INTO entry VALUES ('{name}')")
                    await execute(connection, sql)
                    raise KeyError
            assert state_of(caught.value) == state
            assert state or caught.type is KeyError
            assert is_idle(connection)
    assert name not in database.lines()


@in_loop
async def test_a_second_database_gets_its_own_term(
    client: Client, database: Database, second: Database, name: str
) -> None:
    async with client.lock(name) as lock:
        for each in database, second, database:
            async with client.connect(each) as connection:
                await write(lock, connection, name)
    assert (database.lines().count(name), second.lines().count(name)) == (2, 1)


@pytest.mark.parametrize("is_lost", [True, False])
@pytest.mark.parametrize("writes_again", [True, False])
@in_loop
async def test_a_terminated_session_is_not_held_only_after_a_loss(
    client: Client, database: Database, name: str, is_lost: bool, writes_again: bool
) -> None:
    terminate = (
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = %s"
    )
    async with client.connect(database) as connection, contextlib.AsyncExitStack() as holding:
        lock = await holding.enter_async_context(client.lock(name))
        with pytest.raises(Exception) as caught:  # noqa: B017
            async with entered(lock.fenced(connection)):
                await execute(connection, f"SET LOCAL application_name = {name}")
                await execute(connection, f"INSERT INTO entry VALUES ('{name}')")
                if is_lost:
                    await holding.aclose()
                assert database.query(terminate, name) == [True]
                if writes_again:
                    await execute(connection, f"INSERT INTO entry VALUES ('{name}')")
    assert isinstance(caught.value, tenure.NotHeld) == is_lost
    assert "pg" in type(caught.value.__cause__ if is_lost else caught.value).__module__
    assert name not in database.lines()


@pytest.mark.parametrize("state", ["FE001", "57P01"])
@in_loop
async def test_a_failed_commit_keeps_its_error_unless_it_is_stale(
    client: Client, database: Database, name: str, state: str
) -> None:
    fails_at_commit = f"""
        CREATE TABLE {name} ();
        CREATE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql
          AS $$ BEGIN RAISE SQLSTATE '{state}'; END $$;
        CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON {name} INITIALLY DEFERRED
          FOR EACH ROW EXECUTE FUNCTION {name}();
        INSERT INTO {name} DEFAULT VALUES"""
    async with client.connect(database) as connection, contextlib.AsyncExitStack() as holding:
        lock = await holding.enter_async_context(client.lock(name))
        with pytest.raises(Exception) as caught:  # noqa: B017
            async with entered(lock.fenced(connection)):
                await execute(connection, fails_at_commit)
                await holding.aclose()
    assert isinstance(caught.value, tenure.NotHeld) == (state == "FE001")
    assert state_of(caught.value.__cause__ if state == "FE001" else caught.value) == state


@pytest.mark.thorough
@in_loop
async def test_a_takeover_outlasts_a_short_statement_timeout(
    client: Client, database: Database, name: str
) -> None:
    with contextlib.closing(psycopg.connect(database.url)) as frozen:
        frozen.execute("SELECT tenure.begin_lock('shop', %s, 0, 'frozen')", (name,))
        frozen.commit()
        frozen.execute("SELECT tenure.pass_lock('shop', %s, 0, 'frozen')", (name,))
        async with client.connect(database) as connection, client.lock(name) as lock:
            await execute(connection, "SET statement_timeout = 900")  # a takeover waits 1 s
            if not is_idle(connection):
                await result_of(connection.commit())
            await write(lock, connection, name)
            await execute(connection, """DO $$ BEGIN
                ASSERT current_setting('statement_timeout') = '900ms'; END $$""")  # fmt: skip
    assert name in database.lines()


@pytest.mark.thorough
@pytest.mark.parametrize("client", QUICK, indirect=True)
@pytest.mark.parametrize(
    ("damage", "state"),
    [
        ("DROP SCHEMA tenure CASCADE", "3F000"),
        ("DROP FUNCTION tenure.begin_term, tenure.begin_lock", "42883"),
        ("DROP TABLE entry; DELETE FROM tenure.lease", "FE005"),
        ("ALTER TABLE entry DISABLE TRIGGER ALL", "FE006"),
    ],
)
@in_loop
async def test_a_missing_fence_is_a_setup_error_with_the_command(
    client: Client, server: str, name: str, damage: str, state: str
) -> None:
    broken = Database(server, name)
    broken.query(damage)
    async with client.connect(broken) as connection:
        for block, flag in (
            (client.lock(name), "--group shop"),
            (entered(client.api.held("billing", 60)), "--lease billing"),
        ):
            async with block as handle:
                table = " --table TABLE" if "DISABLE" in damage else ""
                command = rf"tenure fence postgres {flag}{table} \|"
                with pytest.raises(tenure.SetupError, match=command) as caught:
                    await write(handle, connection, name)
            assert state_of(caught.value.__cause__) == state
            assert is_idle(connection)


@in_loop
async def test_an_open_transaction_is_refused_and_left_as_it_was(
    client: Client, unguarded: Database, name: str
) -> None:
    async with client.lock(name) as lock:
        async with client.connect(unguarded) as connection:
            await execute(connection, f"BEGIN; INSERT INTO entry VALUES ('{name}')")
            with pytest.raises(ValueError, match="already in a transaction.*commit or roll back"):
                await write(lock, connection, "refused")
            assert name not in unguarded.lines()
            await execute(connection, "COMMIT")
            assert name in unguarded.lines()


@in_loop
async def test_sqlite_and_mocks_are_refused(client: Client, name: str) -> None:
    async with client.lock(name) as lock:
        with contextlib.closing(sqlite3.connect(":memory:")) as lite:
            for wrong in lite, mock.Mock():
                with pytest.raises(TypeError, match="needs a PostgreSQL connection of .*psycopg"):
                    lock.fenced(wrong)


def test_the_transaction_block_of_psycopg2_counts_as_open(database: Database, name: str) -> None:
    with contextlib.closing(psycopg2.connect(database.url)) as connection, connection:
        with tenure.lock(name) as lock, pytest.raises(ValueError, match="already in a transaction"):
            with lock.fenced(connection):
                pass
