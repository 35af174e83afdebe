"""A driver's connection in the fenced() of a fake, which also takes SQLite and mocks.

Tests often run inside a transaction of their own. There, and in SQLite, the savepoint that stands
for the fence is the whole transaction."""

import contextlib
from collections.abc import Iterator
from typing import Any

from . import _LEFT, _STOPPED, NotHeld, _aio_session, _session
from ._drivers import classes_of, driver_of, execute
from ._fence import RELEASE, SAVEPOINT, UNDO, Fenceable


def is_mock(connection: object) -> bool:
    """With a spec, only its type() tells it from a real connection."""
    return any(base.__name__ == "NonCallableMock" for base in type(connection).__mro__)


@contextlib.contextmanager
def only_loss(handle: Fenceable) -> Iterator[None]:
    """A successor ends an open transaction, but the program's own stop lets it commit."""
    try:
        yield
    except NotHeld:
        if handle._why not in (_STOPPED, _LEFT):
            raise


class FakeSession:
    def __init__(self, connection: Any) -> None:
        self._is_mock = is_mock(connection)
        is_other = self._is_mock or ("sqlite3", "Connection") in classes_of(connection)
        self._is_postgresql = not is_other
        if self._is_postgresql:
            driver_of(connection, awaited=False)
        self.connection: Any = object() if self._is_mock else connection  # threads may share a mock
        self._own: _session.Session | None = None  # if the transaction is not the test's
        self._has_savepoint = False

    def is_closed(self) -> bool:
        return self._is_postgresql and bool(self.connection.closed)

    def is_busy(self) -> bool:
        """It joins an open transaction."""
        return False

    def begin(self) -> None:
        with contextlib.suppress(ValueError):  # for a transaction that has no statement yet
            if self._is_postgresql and not (own := _session.Session(self.connection)).is_busy():
                own.begin()
                self._own = own

    def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        found = not self._is_mock and execute(self.connection, sql, arguments)
        self._has_savepoint = sql == SAVEPOINT
        return found

    def commit(self) -> None:
        if self._own:
            self._own.commit()

    def roll_back(self, error: BaseException) -> None:
        if self._own:
            self._own.roll_back(error)
        elif self._has_savepoint:
            with contextlib.suppress(Exception):
                self.execute(UNDO)
                self.execute(RELEASE)


class AsyncFakeSession:
    is_asyncpg = False  # only the fence's statements have parameters

    def __init__(self, connection: Any) -> None:
        self._is_mock = is_mock(connection)
        is_other = self._is_mock or ("aiosqlite", "Connection") in classes_of(connection)
        self._postgresql = None if is_other else _aio_session.Session(connection)
        self.connection: Any = object() if self._is_mock else connection  # tasks may share a mock
        self._own: _aio_session.Session | None = None  # if the transaction is not the test's
        self._has_savepoint = False

    def is_closed(self) -> bool:
        return bool(self._postgresql and self._postgresql.is_closed())

    def is_busy(self) -> bool:
        """It joins an open transaction."""
        return False

    async def begin(self) -> None:
        if self._postgresql and not self._postgresql.is_busy():
            self._own = self._postgresql
            await self._own.begin()

    async def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        if self._postgresql:
            await self._postgresql.execute(sql, arguments)
        elif not self._is_mock:
            await self.connection.execute(sql, arguments)
        self._has_savepoint = sql == SAVEPOINT
        return False

    async def commit(self) -> None:
        if self._own:
            await self._own.commit()

    async def roll_back(self, error: BaseException) -> None:
        if self._own:
            await self._own.roll_back(error)
        elif self._has_savepoint:
            with contextlib.suppress(Exception):
                await self.execute(UNDO)
                await self.execute(RELEASE)
