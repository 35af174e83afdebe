"""Transactions on a connection of psycopg2 or psycopg 3."""

import contextlib
from typing import Any

from ._django import refuse_atomic
from ._drivers import IN_TRANSACTION, Driver, driver_of, execute


class Session:
    """The drivers' own transaction blocks work with and without autocommit, and change no
    setting."""

    def __init__(self, connection: Any) -> None:
        self._driver = driver_of(connection, awaited=False)
        refuse_atomic(connection)
        self.connection = connection
        self._transaction: Any = None

    def is_closed(self) -> bool:
        return bool(self.connection.closed)

    def is_busy(self) -> bool:
        return not self.is_closed() and self.connection.info.transaction_status != 0

    def begin(self) -> None:
        connection = self.connection
        transaction = connection if self._driver is Driver.PSYCOPG2 else connection.transaction()
        try:
            transaction.__enter__()
        except connection.ProgrammingError as error:  # inside psycopg2's `with connection`
            raise ValueError(IN_TRANSACTION) from error
        self._transaction = transaction

    def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        return execute(self.connection, sql, arguments)

    def commit(self) -> None:
        transaction, self._transaction = self._transaction, None
        transaction.__exit__(None, None, None)

    def roll_back(self, error: BaseException) -> None:
        """If that fails, as in the middle of a statement, closing the connection has its effect."""
        transaction, self._transaction = self._transaction, None
        if transaction is not None:
            with contextlib.suppress(Exception):
                transaction.__exit__(type(error), error, error.__traceback__)
            if self.is_busy():
                self.connection.close()
