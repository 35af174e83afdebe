"""clients/python: each behaviour holds under the fake, and beside a sidecar with the fence."""

# ruff: noqa: F811

import asyncio
import contextlib
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest
from node_project import NO_SIDECAR
from python_drivers import (  # noqa: F401
    ASYNCIO,
    FRAMEWORKS,
    THREADS,
    Client,
    Database,
    asyncpg,
    database,
    entered,
    execute,
    in_loop,
    is_idle,
    name,
    psycopg,
    result_of,
    server,
    sqlalchemy,
    tenure,
    unguarded,
    write,
)
from python_worlds import Fake, Real, World
from tenure.testing import FakeSidecar
from tests.harness.guarded_writers import variants

pytestmark = pytest.mark.xdist_group("python_drivers")
QUICK = "psycopg2", "asyncpg", "django", "sqlalchemy-session"
each_api = pytest.mark.parametrize("client", ["psycopg2", "asyncpg"], indirect=True)


@pytest.fixture(params=variants(*THREADS, *ASYNCIO, *FRAMEWORKS, quick=QUICK))
def client(request: pytest.FixtureRequest) -> Client:
    return Client(request.param)


@pytest.fixture(params=["fake", "real"])
def world(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[World]:
    get = request.getfixturevalue
    for variable, value in NO_SIDECAR.items():
        monkeypatch.setenv(variable, value)
    if request.param == "fake":
        with FakeSidecar.install() as fake:
            yield Fake(fake, get("unguarded"))
        return
    flags = "--lease", "billing", "--absent-lease", "take", "--rebalance-delay", "1s"
    pod = get("member")("one", *flags)
    monkeypatch.setenv("TENURE_SOCKET", str(pod.status_socket))
    monkeypatch.setenv("TENURE_CONTROL_SOCKET", str(pod.control_socket))
    yield Real(get("dev"), get("database"))


async def succeed(_: Any) -> None:
    pass


async def fail(_: Any) -> None:
    raise KeyError


async def take(client: Client, key: str, *options: float) -> Any:
    async with entered(client.api.lock(key, *options)) as lock:
        return lock


async def once(client: Client, run_id: str, work: Any = succeed, **options: Any) -> bool:
    return await client.call(lambda each: client.api.once(run_id, each, **options), work)


def written(world: World, name: str) -> list[str]:
    return [line.removeprefix(name) for line in world.database.lines() if line.startswith(name)]


@each_api
@in_loop
async def test_a_lock_excludes_and_its_generations_rise(world: World, client: Client) -> None:
    count, generations = 0, []

    async def add(lock: Any) -> None:
        nonlocal count
        before = count
        generations.append(await result_of(lock.generation()))
        await asyncio.sleep(0.01)
        count = before + 1

    def caller() -> Any:
        held = client.hold("lock", "count", add)
        return held if client.is_async else asyncio.to_thread(asyncio.run, held)

    await asyncio.gather(*(caller() for _ in range(8)))
    assert count == 8 and generations == sorted(set(generations))


@each_api
@in_loop
async def test_a_key_is_busy_while_it_is_locked_or_held(world: World, client: Client) -> None:
    key = 'a "ü"'
    async with client.lock(key):
        began = time.monotonic()
        with pytest.raises(tenure.Busy):
            await take(client, key, 0.3)
        assert time.monotonic() - began > 0.25
        with pytest.raises(tenure.Busy, match="do not nest"):
            await take(client, key, 0)
        with pytest.raises(tenure.Busy):
            await once(client, "1", key=key, timeout=0)
        await take(client, "other", 0)
    await take(client, key, 0, 2)
    with pytest.raises(tenure.Busy):
        await take(client, key, 0)
    await take(client, key, 30)


@each_api
@pytest.mark.parametrize("where", [{"key": "mail"}, {"lease": "billing"}], ids=["key", "lease"])
@in_loop
async def test_a_run_succeeds_once(world: World, client: Client, where: dict[str, str]) -> None:
    with pytest.raises(KeyError):
        await once(client, "day:1", fail, **where)
    assert sum(await asyncio.gather(*(once(client, "day:1", **where) for _ in range(4)))) == 1
    assert await once(client, "day:1", key="other")
    assert await once(client, "day:1") == ("key" in where)
    with pytest.raises(tenure.SetupError):
        await once(client, "a b", **where)


@each_api
@in_loop
async def test_terms_share_their_generation(world: World, client: Client) -> None:
    async with entered(client.api.held("billing")) as one, entered(client.api.held()) as other:
        claim = await result_of(client.api.ask("billing"))
        generations = {await result_of(each.generation()) for each in (one, other, claim)}
        assert (one.lease, other.lease, len(generations)) == ("billing", "billing", 1)


@each_api
@in_loop
async def test_a_single_pod_gets_every_shard(world: World, client: Client) -> None:
    stop, seen = threading.Event(), set()

    async def work(shard: Any) -> None:
        seen.add((shard.number, shard.count))
        if len(seen) == 3:
            worker.cancel() if client.is_async else stop.set()
        await result_of(shard.stopping.wait())

    options = {} if client.is_async else {"stop": stop}
    worker = asyncio.create_task(
        client.call(lambda each: client.api.shards(3, each, **options), work)
    )
    await asyncio.wait([worker])
    assert seen == {(0, 3), (1, 3), (2, 3)}


@each_api
@pytest.mark.parametrize("kind", ["term", "run", "lock", "run by key"])
@in_loop
async def test_a_lost_handle_ends_and_cannot_write(
    world: World, client: Client, kind: str, name: str
) -> None:
    refused = []

    async def work(handle: Any) -> None:
        await world.take_over(handle)
        await result_of(handle.ended.wait())
        async with client.connect(world.database) as connection:
            with pytest.raises(tenure.NotHeld) as caught:
                await write(handle, connection, name)
            refused.append(caught)

    with contextlib.nullcontext() if kind == "term" else pytest.raises(tenure.NotHeld):
        await client.hold(kind, name, work)
    assert refused and not written(world, name)


async def commit_and_roll_back(world: World, client: Client, handle: Any, name: str) -> None:
    async with client.connect(world.database) as connection:
        async with entered(handle.fenced(connection)) as given:
            assert given is connection
            await execute(connection, f"INSERT INTO entry VALUES ('{name}kept')")
            assert not written(world, name)
        assert written(world, name) == ["kept"]
        for sql, error in ("SELECT 1", "KeyError"), ("SELECT missing()", "missing"):
            with pytest.raises(Exception) as caught:  # noqa: B017
                async with entered(handle.fenced(connection)):
                    await execute(connection, f"INSERT INTO entry VALUES ('{name}failed')")
                    await execute(connection, sql)
                    raise KeyError
            assert error in caught.exconly() and is_idle(connection)


@pytest.mark.parametrize("kind", ["term", "run", "lock", "run by key", "shard", "firing"])
@in_loop
async def test_a_block_commits_unless_it_fails(
    world: World, client: Client, kind: str, name: str
) -> None:
    async def work(handle: Any) -> None:
        await commit_and_roll_back(world, client, handle, name)

    if kind == "firing":
        outcome = await world.fire(client, name, work)
        assert outcome.status == "succeeded", outcome.text
    else:
        await client.hold(kind, name, work)
    assert written(world, name) == ["kept"]


@in_loop
async def test_a_block_that_hides_the_end_of_its_transaction_fails(
    world: World, client: Client, name: str
) -> None:
    mistakes = {"SELECT 1 / 0": "caught an SQL error", "ROLLBACK": "ended", "COMMIT": "ended"}
    async with client.connect(world.database) as connection, client.lock(name) as lock:
        for sql, words in mistakes.items():
            with pytest.raises(RuntimeError, match=words):
                async with entered(lock.fenced(connection)):
                    await execute(connection, f"INSERT INTO entry VALUES ('{name}{sql}')")
                    with contextlib.suppress(Exception):
                        await execute(connection, sql)
            assert is_idle(connection)
    assert written(world, name) == ["COMMIT"]


@in_loop
async def test_fenced_does_not_nest(world: World, client: Client, name: str) -> None:
    async with client.connect(world.database) as connection, client.lock(name) as lock:
        async with entered(lock.fenced(connection)):
            await execute(connection, f"INSERT INTO entry VALUES ('{name}outer')")
            with pytest.raises(ValueError, match="do not nest"):
                await write(lock, connection, f"{name}inner")
    assert written(world, name) == ["outer"]


@in_loop
async def test_leaving_lets_an_open_block_commit_but_no_other_begin(
    world: World, client: Client, name: str
) -> None:
    async with client.connect(world.database) as connection, contextlib.AsyncExitStack() as holding:
        lock = await holding.enter_async_context(client.lock(name))
        async with entered(lock.fenced(connection)):
            await execute(connection, f"INSERT INTO entry VALUES ('{name}open')")
            await holding.aclose()
        with pytest.raises(tenure.NotHeld, match="left"):
            await write(lock, connection, f"{name}late")
        assert is_idle(connection)
    assert written(world, name) == ["open"]


@pytest.mark.parametrize("kind", ["lock", "firing"])
@in_loop
async def test_a_takeover_rolls_an_open_block_back(
    world: World, client: Client, kind: str, name: str
) -> None:
    async def work(handle: Any) -> None:
        async with client.connect(world.database) as sql, entered(handle.fenced(sql)):
            await execute(sql, f"INSERT INTO entry VALUES ('{name}')")
            await world.take_over(handle)

    if kind == "firing":
        outcome = await world.fire(client, name, work)
        assert (outcome.status, type(outcome.error)) == ("interrupted", tenure.NotHeld)
    else:
        with pytest.raises(tenure.NotHeld):
            await client.hold(kind, name, work)
    assert not written(world, name)


@each_api
@pytest.mark.parametrize("end,status", [
    ("return", "succeeded"), ("fail", "failed"), ("lose", "interrupted"),
    ("lose and complete", "succeeded"),
])  # fmt: skip
@in_loop
async def test_a_firing_has_its_outcome_and_then_ends(
    world: World, client: Client, end: str, status: str, name: str
) -> None:
    runs = []

    async def work(run: Any) -> None:
        runs.append(run)
        if "lose" in end:
            await world.take_over(run)
        if "complete" in end:
            run.complete()
        if end == "fail":
            raise KeyError

    assert (await world.fire(client, name, work)).status == status
    (run,) = runs
    assert (run.key, run.attempt, run.last_success) == (name, 1, None)
    assert run.id == run.scheduled_time.strftime("%Y-%m-%dT%H:%M:%SZ")
    assert run.ended.is_set()
    with pytest.raises(tenure.NotHeld):
        await result_of(run.generation())


@each_api
@pytest.mark.parametrize("kind", ["lock", "firing"])
@in_loop
async def test_another_object_is_refused_at_the_call(
    world: World, client: Client, kind: str, name: str
) -> None:
    async def work(handle: Any) -> None:
        url = world.database.url
        pool, engine = asyncpg.create_pool(url), sqlalchemy.create_engine(url)
        with psycopg.connect(url) as plain:
            session = sqlalchemy.ext.asyncio.AsyncSession()
            for wrong in None, object(), url, pool, engine, plain.cursor(), session:
                with pytest.raises(TypeError, match="needs a PostgreSQL connection of .*psycopg"):
                    handle.fenced(wrong)
        other = Client("psycopg" if client.is_async else "asyncpg")
        async with other.connect(world.database) as of_other_client:
            with pytest.raises(TypeError, match="use this connection with the handles of tenure"):
                handle.fenced(of_other_client)
        mysql = sqlalchemy.orm.Session(sqlalchemy.create_engine("mysql+pymysql://"))
        with pytest.raises(TypeError, match="needs a PostgreSQL connection"):
            handle.fenced(mysql)

    if kind == "firing":
        outcome = await world.fire(client, name, work)
        assert outcome.status == "succeeded", outcome.text
    else:
        await client.hold(kind, name, work)


@pytest.mark.parametrize("client", ["async-psycopg", "asyncpg"], indirect=True)
@in_loop
async def test_first_calls_can_overlap_but_not_on_one_connection(
    world: World, client: Client, name: str
) -> None:
    async with client.lock(name) as lock, contextlib.AsyncExitStack() as stack:
        each = [await stack.enter_async_context(client.connect(world.database)) for _ in range(4)]
        calls = [write(lock, connection, name) for connection in [*each, each[0]]]
        *results, shared = await asyncio.gather(*calls, return_exceptions=True)
    assert results == [None] * 4
    assert isinstance(shared, ValueError)
    assert len(written(world, name)) == 4
