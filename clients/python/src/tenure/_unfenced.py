"""fenced() under a fake sidecar: a transaction that needs neither the fence nor PostgreSQL.

Tests often run inside a transaction of their own, so it becomes a savepoint there."""

import contextlib
import importlib
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

from ._django import is_django
from ._drivers import classes_of
from ._sqlalchemy import is_sqlalchemy

_BEGIN, _UNDO, _END = "SAVEPOINT tenure", "ROLLBACK TO tenure", "RELEASE tenure"


def _is_from(package: str, connection: object) -> bool:
    return any(each == package for each, _ in classes_of(connection))


@contextlib.contextmanager
def _savepoint(connection: Any) -> Iterator[None]:
    """In SQLite, the outermost savepoint is a transaction."""
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(_BEGIN)
        try:
            yield
        except BaseException:
            with contextlib.suppress(Exception):
                cursor.execute(_UNDO)
                cursor.execute(_END)
            raise
        cursor.execute(_END)


def _transaction(connection: Any) -> contextlib.AbstractContextManager[object]:
    """Anything unknown, such as a mock, gets none."""
    if _is_mock(connection):
        return contextlib.nullcontext()
    if is_django(connection):
        return importlib.import_module("django.db.transaction").atomic(connection.alias)
    if is_sqlalchemy(connection):
        session = connection() if callable(connection) else connection  # a scoped_session
        return session.begin_nested() if session.in_transaction() else session.begin()
    if _is_from("psycopg", connection):
        return connection.transaction()
    if _is_from("psycopg2", connection):
        return _savepoint(connection) if connection.info.transaction_status else connection
    return _savepoint(connection) if _is_from("sqlite3", connection) else contextlib.nullcontext()


def _is_mock(connection: object) -> bool:
    """With a spec, it claims the class of a real connection."""
    return type(connection).__module__ == "unittest.mock"


@contextlib.contextmanager
def unfenced(generation: Callable[[], int], connection: Any) -> Iterator[Any]:
    generation()
    with _transaction(connection):
        yield connection


@contextlib.asynccontextmanager
async def _awaited_savepoint(connection: Any) -> AsyncIterator[None]:
    await connection.execute(_BEGIN)
    try:
        yield
    except BaseException:
        with contextlib.suppress(Exception):
            await connection.execute(_UNDO)
            await connection.execute(_END)
        raise
    await connection.execute(_END)


def _awaited_transaction(connection: Any) -> contextlib.AbstractAsyncContextManager[object]:
    if _is_mock(connection):
        return contextlib.nullcontext()
    if _is_from("psycopg", connection) or _is_from("asyncpg", connection):
        return connection.transaction()
    if _is_from("aiosqlite", connection):
        return _awaited_savepoint(connection)
    return contextlib.nullcontext()


@contextlib.asynccontextmanager
async def unfenced_awaited(
    generation: Callable[[], Awaitable[int]], connection: Any
) -> AsyncIterator[Any]:
    await generation()
    async with _awaited_transaction(connection):
        yield connection
