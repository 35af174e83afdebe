"""fenced() for threads."""

import contextlib
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from . import NotHeld
from ._django import DjangoSession, is_django, refuse_atomic
from ._drivers import IN_TRANSACTION, Driver, driver_of, execute, reserved
from ._fence import (
    ENDED_EARLY,
    IS_INTACT,
    NOT_BEGUN,
    Fence,
    Fenceable,
    Step,
    may_be_takeover,
    sqlstate,
    taken_over,
)
from ._sqlalchemy import SqlAlchemySession, is_sqlalchemy
from ._unfenced import unfenced

_Connection = TypeVar("_Connection")


class _Session:
    """A connection of psycopg2 or psycopg 3. Their own transaction blocks work with and without
    autocommit, and change no setting."""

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


def _session_of(connection: object) -> _Session | DjangoSession | SqlAlchemySession:
    if is_django(connection):
        return DjangoSession(connection)
    return SqlAlchemySession(connection) if is_sqlalchemy(connection) else _Session(connection)


def fenced(
    handle: Fenceable, generation: Callable[[], int], connection: _Connection
) -> contextlib.AbstractContextManager[_Connection]:
    if handle._is_fake:
        return unfenced(generation, connection)
    session, fence = _session_of(connection), Fence(handle)

    def begin_term() -> None:
        statements = fence.to_begin(generation())
        session.begin()
        for statement in statements:
            session.execute(*statement)
        session.commit()
        handle._has_begun = True

    def pass_fence() -> None:
        statement = fence.to_pass(generation())
        session.begin()
        session.execute(*statement)

    def open_transaction() -> None:
        if not handle._has_begun:
            begin_term()
        try:
            pass_fence()
        except Exception as error:
            if sqlstate(error) != NOT_BEGUN:  # as in a second database
                raise
            session.roll_back(error)
            begin_term()
            pass_fence()

    @contextlib.contextmanager
    def transaction() -> Iterator[_Connection]:
        with reserved(session.connection):
            if session.is_busy():
                raise ValueError(IN_TRANSACTION)
            step = Step.OPEN
            try:
                open_transaction()
                step = Step.BLOCK
                yield connection
                step = Step.CHECK
                if not session.execute(IS_INTACT):
                    raise RuntimeError(ENDED_EARLY)
                step = Step.COMMIT
                session.commit()
            except BaseException as error:
                is_suspect = may_be_takeover(error, step, session.is_closed())
                session.roll_back(error)
                fence.explain(error, step)
                if is_suspect:
                    try:
                        generation()
                    except NotHeld as loss:
                        raise taken_over(loss) from error
                raise

    return transaction()
