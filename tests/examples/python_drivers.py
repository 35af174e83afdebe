"""The Python client and each PostgreSQL driver behind one asynchronous interface, so that one test
covers threads and asyncio."""

import asyncio
import contextlib
import functools
import inspect
import pathlib
import threading
import urllib.parse
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

import pytest
from tests.harness import store_server
from tests.harness.dev_server import DevServer
from tests.harness.process import run as run_tenure
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

MODULES = ["psycopg2", "psycopg", "asyncpg", "django", "sqlalchemy"]
store_server.need("postgresql", ["initdb", "postgres"], MODULES)

import asyncpg  # noqa: E402
import django.apps  # noqa: E402
import django.conf  # noqa: E402
import django.db.transaction  # noqa: E402
import psycopg  # noqa: E402
import psycopg2  # noqa: E402
import sqlalchemy.ext.asyncio  # noqa: E402
import sqlalchemy.orm  # noqa: E402
import tenure  # noqa: E402
from tenure import aio  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402

THREADS = ["psycopg2", "psycopg2-autocommit", "psycopg", "psycopg-autocommit"]
ASYNCIO = ["async-psycopg", "async-psycopg-autocommit", "asyncpg", "asyncpg-pool"]
FRAMEWORKS = ["django", "sqlalchemy-session", "sqlalchemy-connection"]
LATEST = 2**53 - 1  # no sidecar gives a higher generation
Work = Callable[[Any], Awaitable[None]]


class Database:
    """Has the table `entry`, which the lease `billing` and the group `shop` may guard."""

    def __init__(self, server_url: str, name: str, is_guarded: bool = True) -> None:
        with psycopg.connect(server_url, autocommit=True) as server:
            server.execute(f"CREATE DATABASE {name}")
        self.url = server_url.removesuffix("postgres") + name
        self.query("CREATE TABLE entry (line text)")
        if is_guarded:
            flags = "--lease", "billing", "--group", "shop", "--table", "entry"
            self.query(run_tenure("fence", "postgres", *flags).stdout)

    def query(self, sql: str, *arguments: object) -> list[Any]:
        """The first column."""
        with psycopg.connect(self.url, autocommit=True) as connection:
            cursor = connection.execute(sql, arguments or None)
            return [row[0] for row in cursor] if cursor.description else []

    def lines(self) -> list[str]:
        return self.query("SELECT line FROM entry ORDER BY line")


def in_loop(test: Callable[..., Awaitable[None]]) -> Callable[..., None]:
    return functools.wraps(test)(lambda **fixtures: asyncio.run(test(**fixtures)))


async def result_of(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


@contextlib.asynccontextmanager
async def entered(manager: Any) -> AsyncIterator[Any]:
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(manager, "__aenter__"):
            yield await stack.enter_async_context(manager)
        else:
            yield stack.enter_context(manager)


async def execute(connection: Any, sql: str) -> None:
    runner = connection if hasattr(connection, "execute") else connection.cursor()
    is_sqlalchemy = hasattr(connection, "get_transaction")
    await result_of(runner.execute(sqlalchemy.text(sql) if is_sqlalchemy else sql))


def is_idle(connection: Any) -> bool:
    if hasattr(connection, "get_transaction"):
        return not connection.in_transaction()
    if hasattr(connection, "in_atomic_block"):
        return not connection.in_atomic_block and is_idle(connection.connection)
    if hasattr(connection, "is_in_transaction"):
        return not connection.is_closed() and not connection.is_in_transaction()
    return connection.info.transaction_status == 0


async def write(handle: Any, connection: Any, line: str) -> None:
    async with entered(handle.fenced(connection)):
        await execute(connection, f"INSERT INTO entry VALUES ('{line}')")


@contextlib.contextmanager
def django_connection(url: str) -> Iterator[Any]:
    """Configures Django only meanwhile."""
    parts = urllib.parse.urlsplit(url)
    default = {
        "ENGINE": f"django.db.backends.{parts.scheme}", "NAME": parts.path[1:],
        "USER": parts.username, "HOST": parts.hostname, "PORT": parts.port,
    }  # fmt: skip
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DJANGO_ALLOW_ASYNC_UNSAFE", "true")  # the tests run in an event loop
        patch.setattr(django.apps.apps, "ready", True)  # there are none to load
        django.conf.settings.configure(DATABASES={"default": default})
        try:
            yield django.db.connection
        finally:
            django.db.connection.close()
            django.conf.settings._wrapped = django.conf.empty
            vars(django.db.connections).clear()
            django.db.connections.__init__()


@contextlib.contextmanager
def framework_connection(framework: str, url: str) -> Iterator[Any]:
    if framework == "django":
        with django_connection(url) as connection:
            yield connection
        return
    engine = sqlalchemy.create_engine(url, poolclass=sqlalchemy.NullPool)
    with sqlalchemy.orm.Session(engine) if "session" in framework else engine.connect() as made:
        yield made


class Client:
    """The client that belongs to a driver. No loss cancels its work."""

    def __init__(self, driver: str) -> None:
        self.driver = driver
        self.is_async = driver in ASYNCIO
        self.api: Any = aio if self.is_async else tenure
        self.options = {"cancel": False} if self.is_async else {}

    @contextlib.asynccontextmanager
    async def connect(self, database: Database) -> AsyncIterator[Any]:
        autocommit = self.driver.endswith("autocommit")
        if self.driver in FRAMEWORKS:
            with framework_connection(self.driver, database.url) as one:
                yield one
            return
        if self.driver == "asyncpg-pool":
            async with asyncpg.create_pool(database.url, min_size=1) as pool, pool.acquire() as one:
                yield one
            return
        if self.driver == "asyncpg":
            connection = await asyncpg.connect(database.url)
        elif self.is_async:
            connection = await psycopg.AsyncConnection.connect(database.url, autocommit=autocommit)
        else:
            connection = (psycopg2 if "2" in self.driver else psycopg).connect(database.url)
            connection.autocommit = autocommit
        try:
            yield connection
        finally:
            await result_of(connection.close())

    def lock(self, key: str) -> contextlib.AbstractAsyncContextManager[Any]:
        return entered(self.api.lock(key, 60, **self.options))

    async def call(self, start: Callable[[Any], Any], work: Work) -> Any:
        """Gives `start` the work as a function of this client's kind."""
        if self.is_async:
            return await start(work)
        return await asyncio.to_thread(start, lambda handle: asyncio.run(work(handle)))

    async def hold(self, kind: str, name: str, work: Work) -> None:
        """Calls `work` with a handle of that kind. `name` is its key or run id."""
        if kind in ("term", "lock"):
            block = self.api.lock if kind == "lock" else self.api.held
            subject = name if kind == "lock" else "billing"
            async with entered(block(subject, 60, **self.options)) as handle:
                await work(handle)
        elif kind == "shard":
            await self._hold_draining_shard(work)
        else:
            where = {"key": name} if kind == "run by key" else {"lease": "billing"}
            options = {"timeout": 60, **where, **self.options}
            await self.call(lambda each: self.api.once(name, each, **options), work)

    async def _hold_draining_shard(self, work: Work) -> None:
        stop, errors = threading.Event(), []

        async def drain(shard: Any) -> None:
            worker.cancel() if self.is_async else stop.set()
            await result_of(shard.stopping.wait())
            try:
                await work(shard)
            except BaseException as error:  # shards() would only log it
                errors.append(error)

        options = {} if self.is_async else {"stop": stop}
        worker = asyncio.create_task(
            self.call(lambda each: self.api.shards(1, each, **options), drain)
        )
        with contextlib.suppress(asyncio.CancelledError):
            await worker
        if errors:
            raise errors[0]


@pytest.fixture
def name() -> str:
    """For a key, a run, a row or a database."""
    return f"n{uuid.uuid4().hex}"


@pytest.fixture(scope="module")
def server() -> Iterator[str]:
    with store_server.running(PostgresqlServer) as running:
        yield running.url


@pytest.fixture(scope="module")
def database(server: str) -> Database:
    return Database(server, "guarded")


@pytest.fixture(scope="module")
def unguarded(server: str) -> Database:
    return Database(server, "unguarded", is_guarded=False)


@pytest.fixture(scope="module")
def beside_sidecar(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Points the client of this process at a sidecar with the lease and the group."""
    folder: pathlib.Path = tmp_path_factory.mktemp("pod")
    with contextlib.ExitStack() as stack:
        dev = DevServer(folder)
        stack.callback(dev.stop)
        flags = "--lease", "billing", "--absent-lease", "take", "--group", "shop"
        given = ["--kubeconfig", str(dev.kubeconfig), *flags, "--rebalance-delay", "1s"]
        sidecar = Sidecar(folder, "one", given, None, times=("--preset", "default"))
        stack.callback(sidecar.stop)
        sidecar.wait_for("held")
        eventually(lambda: sidecar.get("/v1/locks").json()["fresh"])
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        patch.setenv("TENURE_SOCKET", str(sidecar.status_socket))
        patch.setenv("TENURE_CONTROL_SOCKET", str(sidecar.control_socket))
        yield
