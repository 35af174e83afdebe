"""fenced() on a Session or Connection of SQLAlchemy, which must see its transaction begin and end.

Otherwise a Session would keep objects that another holder has changed since."""

import contextlib
from typing import Any

from ._drivers import check_vendor, classes_of

_SESSION, _SCOPED = ("sqlalchemy", "Session"), ("sqlalchemy", "scoped_session")
_CLASSES = {_SESSION, _SCOPED, ("sqlalchemy", "Connection")}


def is_sqlalchemy(connection: object) -> bool:
    return not _CLASSES.isdisjoint(classes_of(connection))


class SqlAlchemySession:
    def __init__(self, connection: Any, is_fake: bool) -> None:
        self.connection: Any = connection() if _SCOPED in classes_of(connection) else connection
        self._is_orm = _SESSION in classes_of(self.connection)
        bind = self.connection.get_bind() if self._is_orm else self.connection
        check_vendor(bind.dialect.name, is_fake)
        self._transaction: Any = None
        self._joins = is_fake  # a test's transaction
        self._is_nested = False
        self._last_used: Any = None

    def is_closed(self) -> bool:
        return self._last_used is not None and bool(self._last_used.invalidated)

    def is_busy(self) -> bool:
        return not self._joins and bool(self.connection.in_transaction())

    def begin(self) -> None:
        self._is_nested = self._joins and self.connection.in_transaction()
        begin = self.connection.begin_nested if self._is_nested else self.connection.begin
        self._transaction = begin()
        if self._is_orm:
            self.connection.expire_all()  # even with expire_on_commit=False

    def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        if self._is_orm:
            self.connection.flush()
        self._last_used = self.connection.connection() if self._is_orm else self.connection
        result = self._last_used.exec_driver_sql(sql, arguments or None)
        return sql.startswith("SELECT") and bool(result.fetchall())

    def commit(self) -> None:
        self._transaction.commit()
        self._transaction = None

    def roll_back(self, error: BaseException) -> None:
        """After a commit by the block, the open transaction is another one."""
        if self._transaction is not None:
            nested = self._is_nested and self.connection.get_nested_transaction()
            with contextlib.suppress(Exception):
                (nested or self.connection.get_transaction() or self._transaction).rollback()
            self._transaction = None
