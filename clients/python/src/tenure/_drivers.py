"""Recognizes the connections of PostgreSQL drivers, without importing one."""

import contextlib
import enum
from collections.abc import Iterator
from typing import Any


class Driver(enum.Enum):
    PSYCOPG2 = enum.auto()
    PSYCOPG = enum.auto()
    PSYCOPG_ASYNC = enum.auto()
    ASYNCPG = enum.auto()


IN_TRANSACTION = (
    "the connection is already in a transaction, and fenced() must open its own: commit or roll "
    "back first, do not nest fenced(), and give each thread or task its own connection"
)

_CLASSES = {
    ("psycopg2", "connection"): Driver.PSYCOPG2,
    ("psycopg", "Connection"): Driver.PSYCOPG,
    ("psycopg", "AsyncConnection"): Driver.PSYCOPG_ASYNC,
    ("asyncpg", "Connection"): Driver.ASYNCPG,
    ("asyncpg", "PoolConnectionProxy"): Driver.ASYNCPG,
}
_AWAITED = Driver.PSYCOPG_ASYNC, Driver.ASYNCPG
_users: dict[int, object] = {}  # by the id of each connection that is inside fenced()


def classes_of(connection: object) -> list[tuple[str, str]]:
    """The package and name of its class and of each base."""
    # Unlike type(), __class__ sees through a tracing proxy.
    bases = connection.__class__.__mro__
    return [(base.__module__.partition(".")[0], base.__name__) for base in bases]


def driver_of(connection: object, awaited: bool) -> Driver:
    """Raises TypeError unless it is a connection for threads, or with `awaited` for asyncio."""
    kind, classes = connection.__class__, classes_of(connection)
    driver = next((_CLASSES[one] for one in classes if one in _CLASSES), None)
    if driver and (driver in _AWAITED) == awaited:
        return driver
    remedy = "pass one connection, not a pool, a cursor or a URL"
    if driver:
        remedy = f"use this connection with the handles of {'tenure' if awaited else 'tenure.aio'}"
    wanted = "psycopg2, psycopg 3, Django or SQLAlchemy"
    if awaited:
        wanted = "asyncpg or psycopg's AsyncConnection"
    raise TypeError(
        f"fenced() needs a PostgreSQL connection of {wanted}, "
        f"not {kind.__module__}.{kind.__name__}: {remedy}"
    )


def check_vendor(vendor: str, is_fake: bool) -> None:
    """For the name that Django or SQLAlchemy gives to a kind of database."""
    if vendor != "postgresql" and not (is_fake and vendor == "sqlite"):
        raise TypeError(f"fenced() needs a PostgreSQL connection, not {vendor}")


def execute(connection: Any, sql: str, arguments: tuple[object, ...]) -> bool:
    """Whether the statement has returned a row on this DB-API connection."""
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(sql, *[arguments] if arguments else [])
        return sql.startswith("SELECT") and bool(cursor.fetchall())


@contextlib.contextmanager
def reserved(connection: object) -> Iterator[None]:
    """A connection looks idle while fenced() queries the sidecar, so a second call must not rely
    on its status."""
    user = object()
    if _users.setdefault(id(connection), user) is not user:
        raise ValueError(IN_TRANSACTION)
    try:
        yield
    finally:
        del _users[id(connection)]
