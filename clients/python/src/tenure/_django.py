"""Django's connections, whose transactions Django must begin and end itself.

Django is not a dependency: a program that has such a connection has loaded it."""

import contextlib
import importlib
import sys
from typing import Any

from ._drivers import check_vendor, classes_of, execute

IN_ATOMIC = (
    "fenced() commits its own transaction, so it cannot join Django's: pass it "
    "django.db.connection, use it in place of atomic(), and mark a view with non_atomic_requests"
)
_CLASSES = {("django", "BaseDatabaseWrapper"), ("django", "ConnectionProxy")}


def is_django(connection: object) -> bool:
    return not _CLASSES.isdisjoint(classes_of(connection))


def refuse_atomic(connection: object) -> None:
    """Before its first query, Django's transaction looks idle to the driver's connection."""
    if "django.db" in sys.modules and sys.modules["django.conf"].settings.configured:
        for wrapper in sys.modules["django.db"].connections.all():
            if wrapper.connection is connection and wrapper.in_atomic_block:
                raise ValueError(IN_ATOMIC)


def close_broken_connections() -> None:
    """Makes this thread reconnect after a database restart. Django does that only in requests."""
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    if connections is None or not sys.modules["django.conf"].settings.configured:
        return
    for alias in connections:
        with contextlib.suppress(Exception):  # such as a missing driver for an unused database
            wrapper = connections[alias]
            if wrapper.connection and not wrapper.in_atomic_block and not wrapper.is_usable():
                wrapper.close()


class DjangoSession:
    def __init__(self, connection: Any, is_fake: bool) -> None:
        check_vendor(connection.vendor, is_fake)
        # django.db.connection is one object for all threads.
        is_proxy = ("django", "ConnectionProxy") in classes_of(connection)
        connections = sys.modules["django.db"].connections
        self.connection: Any = connections[connection.alias] if is_proxy else connection
        self._joins = is_fake  # a test's transaction
        self._atomic: Any = None

    def is_closed(self) -> bool:
        of_driver = self.connection.connection
        return of_driver is None or bool(getattr(of_driver, "closed", False))  # SQLite's lacks it

    def is_busy(self) -> bool:
        if self._joins:
            return False
        if self.connection.in_atomic_block or not self.connection.get_autocommit():
            raise ValueError(IN_ATOMIC)
        return not self.is_closed() and self.connection.connection.info.transaction_status != 0

    def begin(self) -> None:
        atomic = importlib.import_module("django.db.transaction").atomic(self.connection.alias)
        atomic.__enter__()
        self._atomic = atomic

    def execute(self, sql: str, arguments: tuple[object, ...] = ()) -> bool:
        return execute(self.connection, sql, arguments)

    def commit(self) -> None:
        atomic, self._atomic = self._atomic, None
        atomic.__exit__(None, None, None)

    def roll_back(self, error: BaseException) -> None:
        atomic, self._atomic = self._atomic, None
        if atomic is not None:
            with contextlib.suppress(Exception):  # Django then closes the connection
                atomic.__exit__(type(error), error, error.__traceback__)
