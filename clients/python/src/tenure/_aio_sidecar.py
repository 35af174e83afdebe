"""Requests to the sidecar from an event loop, which may be busy or blocked."""

import asyncio
import contextlib
import math
import os
from typing import Any

import tenure
from tenure import ANSWER_WITHIN, LARGEST_ANSWER, REOPEN_AFTER, Claim, _now

# The timeout is counted in ticks, so that a blocked loop uses up only one of them.
TICKS = 10
MOST_ATTEMPTS = 3


async def finish(task: asyncio.Task[Any]) -> None:
    """Cancels a task and waits for its cleanup."""
    if task.cancel():
        await asyncio.wait([task])


async def _open(
    sidecar: tenure._Source, path: str, headers: str = ""
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    if "/" in sidecar._address:
        stream, writer = await asyncio.open_unix_connection(sidecar._address)
    else:
        host, _, port = sidecar._address.rpartition(":")
        stream, writer = await asyncio.open_connection(host, int(port))
    writer.write(sidecar._message(path, headers))
    return stream, writer


async def _exchange(sidecar: tenure._Source, headers: str) -> Claim:
    if isinstance(sidecar._address, tenure._FakeAddress):  # it answers at once
        return sidecar._request(headers, math.inf)
    asked = _now()  # before asking: the answer may be slow (S1)
    try:
        stream, writer = await _open(sidecar, sidecar._path, headers)
        with contextlib.closing(writer):
            answer = b""
            while len(answer) <= LARGEST_ANSWER and (part := await stream.read(LARGEST_ANSWER)):
                answer += part
        return sidecar._parse_claim(*tenure._parse(answer), asked)
    except (OSError, ValueError) as error:
        return sidecar._unreachable(error)


async def _attempt(sidecar: tenure._Source, headers: str) -> Claim | None:
    """None if the sidecar stays silent."""
    exchange = asyncio.create_task(_exchange(sidecar, headers))
    try:
        for _ in range(TICKS):
            await asyncio.wait([exchange], timeout=ANSWER_WITHIN / TICKS)
            if exchange.done():
                # A program that shuts down may cancel all tasks.
                return None if exchange.cancelled() else exchange.result()
        return None
    finally:
        await finish(exchange)


async def _request(sidecar: tenure._Source, headers: str) -> Claim:
    """An answer that was delayed by this loop is old, so it asks again. If the loop is
    always that slow, a delayed answer counts for as long as it is valid."""
    for attempt in range(MOST_ATTEMPTS):
        began = _now()
        claim = await _attempt(sidecar, headers)
        if not claim:
            break
        if _now() - began <= ANSWER_WITHIN or (attempt and claim.seconds_left() > 0):
            break
    return claim or Claim(why=tenure._NO_ANSWER)


class _SharedQuery:
    """tenure._SharedQuery for the tasks of one event loop."""

    def __init__(self) -> None:
        self._open: asyncio.Event | None = None  # is set when the open request ends
        self._started = 0  # requests so far
        self._answered = 0  # the number of the request that gave _claim
        self._answered_at = 0.0
        self._claim = Claim()

    async def ask(self, sidecar: tenure._Source, headers: str) -> Claim:
        needed = self._started + 1
        while self._open:
            await self._open.wait()
            # Tasks that resumed earlier may have blocked the loop since the answer came.
            if self._answered >= needed and _now() - self._answered_at <= ANSWER_WITHIN:
                return self._claim
        self._open = ended = asyncio.Event()
        self._started += 1
        try:
            self._claim = await _request(sidecar, headers)
            self._answered, self._answered_at = self._started, _now()
            return self._claim
        finally:  # if this task was cancelled, another one sends a new request
            self._open = None
            ended.set()


async def query(sidecar: tenure._Source, headers: str = tenure._SHORT_VALIDITY) -> Claim:
    """The answer to a request that starts after this call."""
    key = asyncio.get_running_loop(), sidecar._address, sidecar._query, headers
    return await _queries.get(key, _SharedQuery).ask(sidecar, headers)


_queries = tenure._Registry[_SharedQuery]()
os.register_at_fork(after_in_child=_queries.reset)


class Cues:
    """Tells when to query again: after an event of /v1/watch or the end of its stream."""

    def __init__(self, sidecar: tenure._Source) -> None:
        self._sidecar = sidecar
        self._cue = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    async def wait(self, seconds: float) -> None:
        """Until a cue comes, and not for longer."""
        self._task = self._task or asyncio.create_task(self._watch())
        timer = asyncio.get_running_loop().call_later(seconds, self._cue.set)
        try:
            await self._cue.wait()
        finally:
            timer.cancel()
        self._cue.clear()

    async def aclose(self) -> None:
        if self._task:
            await finish(self._task)

    async def _watch(self) -> None:
        """Without a permit or a stream, it gives a cue at each retry."""
        permits = tenure._watch_permits(self._sidecar)
        while True:
            if permits.acquire(blocking=False):
                try:
                    with contextlib.suppress(OSError, ValueError):
                        await self._read_stream()
                finally:
                    permits.release()
            self._cue.set()
            await asyncio.sleep(REOPEN_AFTER)

    async def _read_stream(self) -> None:
        if isinstance(self._sidecar._address, tenure._FakeAddress):
            return
        stream, writer = await _open(self._sidecar, "/v1/watch")
        try:
            while await stream.read(LARGEST_ANSWER):
                self._cue.set()
        finally:
            with contextlib.suppress(OSError, RuntimeError):
                writer.write_eof()  # even if a forked child has a copy of the socket
            writer.close()
