"""Transactions on a connection of asyncpg or psycopg that survive a cancellation.

Both drivers can lose track of a transaction whose BEGIN is cancelled, and older releases of
psycopg of any statement. So a cancellation lets the statement finish. If that takes too long, the
connection is closed, and the server rolls back."""

import asyncio
import contextlib
from collections.abc import Coroutine
from typing import Any, TypeVar

from tenure import CHECK_STOP_EVERY
from tenure._drivers import Driver, driver_of

FINISHES_WITHIN = 2.0  # seconds, for a rollback, or for another statement after a cancellation

_Result = TypeVar("_Result")


class Session:
    def __init__(self, connection: Any) -> None:
        self.is_asyncpg = driver_of(connection, awaited=True) is Driver.ASYNCPG
        self.connection = connection
        self._transaction: Any = None

    def is_closed(self) -> bool:
        if not self.is_asyncpg:
            return bool(self.connection.closed)
        try:
            return bool(self.connection.is_closed())
        except Exception:  # a pool takes a broken connection back at once
            return True

    def is_busy(self) -> bool:
        if self.is_closed():
            return False
        if self.is_asyncpg:
            return bool(self.connection.is_in_transaction())
        return bool(self.connection.info.transaction_status != 0)

    async def begin(self) -> None:
        async def enter() -> None:
            transaction = self.connection.transaction()
            await transaction.__aenter__()
            self._transaction = transaction

        await self._finish(enter())

    async def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        """Whether it has returned a row."""

        async def fetch() -> bool:
            if self.is_asyncpg:
                return bool(await self.connection.fetch(sql, *arguments))
            async with self.connection.cursor() as cursor:
                await cursor.execute(sql, arguments or None)
                return sql.startswith("SELECT") and bool(await cursor.fetchall())

        return await self._finish(fetch())

    async def commit(self) -> None:
        transaction, self._transaction = self._transaction, None
        await self._finish(transaction.__aexit__(None, None, None))

    async def roll_back(self, error: BaseException) -> None:
        transaction, self._transaction = self._transaction, None
        if transaction is None:
            return
        try:
            with contextlib.suppress(Exception):
                leave = transaction.__aexit__(type(error), error, error.__traceback__)
                await self._finish(leave, FINISHES_WITHIN)
        finally:
            if self.is_busy():
                await self._close()

    async def _finish(
        self, step: Coroutine[Any, Any, _Result], timeout: float | None = None
    ) -> _Result:
        task = asyncio.create_task(step)
        # After a cancellation, nothing else retrieves its error, and asyncio would log that.
        task.add_done_callback(lambda _: task.cancelled() or task.exception())
        try:
            if not (await asyncio.wait([task], timeout=timeout))[0]:
                raise TimeoutError
        except asyncio.CancelledError:
            await asyncio.wait([task], timeout=FINISHES_WITHIN)
            raise
        finally:
            if not task.done() or task.cancelled():
                await self._abandon(task)
        return task.result()

    async def _abandon(self, task: asyncio.Task[Any]) -> None:
        task.cancel()
        try:  # the driver stops watching the socket before it is closed
            await asyncio.wait([task], timeout=CHECK_STOP_EVERY)
        finally:
            await self._close()

    async def _close(self) -> None:
        if self.is_closed():
            return
        if self.is_asyncpg:
            self.connection.terminate()
        else:
            await self.connection.close()
