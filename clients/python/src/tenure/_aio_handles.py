"""The interfaces of terms, locks, runs and shards in asyncio, which a unit test can implement."""

from asyncio import Event
from contextlib import AbstractAsyncContextManager
from datetime import datetime
from typing import Protocol, TypeVar

_Connection = TypeVar("_Connection")


class Handle(Protocol):
    """What every term, lock, run and shard has."""

    @property
    def holder(self) -> str: ...

    async def generation(self) -> int: ...

    def fenced(self, connection: _Connection) -> AbstractAsyncContextManager[_Connection]: ...


class TermHandle(Handle, Protocol):
    @property
    def lease(self) -> str: ...

    @property
    def ended(self) -> Event: ...


class LockHandle(Handle, Protocol):
    @property
    def key(self) -> str: ...

    @property
    def ended(self) -> Event: ...


class RunHandle(Handle, Protocol):
    @property
    def id(self) -> str: ...

    @property
    def key(self) -> str | None: ...

    @property
    def ended(self) -> Event: ...

    def complete(self) -> None: ...


class ScheduledRunHandle(RunHandle, Protocol):
    @property
    def scheduled_time(self) -> datetime: ...

    @property
    def last_success(self) -> datetime | None: ...

    @property
    def attempt(self) -> int: ...


class ShardHandle(Handle, Protocol):
    @property
    def number(self) -> int: ...

    @property
    def count(self) -> int: ...

    @property
    def stopping(self) -> Event: ...
