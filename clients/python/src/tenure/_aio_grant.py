"""Grants for asyncio: sends the requests of _grant."""

import asyncio
import contextlib
import os
import socket
import threading
import time

from tenure import (
    ANSWER_WITHIN,
    CHECK_STOP_EVERY,
    LARGEST_ANSWER,
    Claim,
    _FakeAddress,
    _granted_term,
    _now,
    _parse,
    _peer,
    _Registry,
    _Reminder,
    _socket_for,
)
from tenure._aio_executor import ExecutorCalls, log_running
from tenure._aio_sidecar import TICKS, finish, query
from tenure._grant import FAILED, MOST_QUERIES, Grant, Request, Response, is_complete

READ_FAKE_EVERY = 0.01  # seconds

_turns = _Registry[asyncio.Semaphore]()
os.register_at_fork(after_in_child=_turns.reset)


def turns_for(address: str, purpose: str) -> asyncio.Semaphore:
    """Limits how many tasks of this loop send such requests at once."""
    key = asyncio.get_running_loop(), address, purpose
    return _turns.get(key, lambda: asyncio.Semaphore(MOST_QUERIES))


async def _read(connection: socket.socket, is_fake: bool) -> bytes:
    """Unlike loop.sock_recv(), it loses no data when it is cancelled."""
    loop, readable = asyncio.get_running_loop(), asyncio.Event()
    while True:
        with contextlib.suppress(BlockingIOError):
            return connection.recv(LARGEST_ANSWER)
        readable.clear()
        if is_fake:
            loop.call_later(READ_FAKE_EVERY, readable.set)
            await readable.wait()
            continue
        descriptor = connection.fileno()
        loop.add_reader(descriptor, readable.set)
        try:
            await readable.wait()
        finally:
            loop.remove_reader(descriptor)


async def _transfer(grant: Grant, connection: socket.socket, message: bytes) -> Response:
    """Without a message, it reads the rest of an earlier response."""
    loop, received, largest = asyncio.get_running_loop(), grant.received, LARGEST_ANSWER
    if connection is not grant.connection:
        received, largest = bytearray(), grant.largest_response
    is_fake = isinstance(grant._address, _FakeAddress)
    try:
        connection.setblocking(False)
        if message and is_fake:
            connection.sendall(message)
        elif message:
            await loop.sock_connect(connection, _peer(grant._address))
            await loop.sock_sendall(connection, message)
        while not is_complete(received, largest):
            if not (part := await _read(connection, is_fake)):
                break
            received += part
        return Response(*_parse(bytes(received), largest))
    except (OSError, ValueError) as error:
        return Response(error=error)


async def _exchange(
    grant: Grant, connection: socket.socket, message: bytes, deadline: float
) -> Response:
    """Leaves the connection open. The last second is counted in ticks, so that a blocked
    loop does not turn a response into a timeout."""
    transfer = asyncio.create_task(_transfer(grant, connection, message))
    try:
        early = deadline - ANSWER_WITHIN - _now()
        await asyncio.wait([transfer], timeout=None if early == float("inf") else max(0.0, early))
        for _ in range(TICKS):
            if not transfer.done():
                await asyncio.wait([transfer], timeout=ANSWER_WITHIN / TICKS)
        if transfer.done() and not transfer.cancelled():
            return transfer.result()
        return Response(error=TimeoutError())
    finally:
        await finish(transfer)


async def send(grant: Grant, message: bytes, deadline: float) -> Response:
    """A request about a grant, on a connection of its own."""
    try:
        with _socket_for(grant._address) as connection:
            return await _exchange(grant, connection, message, deadline)
    except OSError as error:  # out of descriptors
        return Response(error=error)


async def _abandon(grant: Grant) -> None:
    """Ends the hold of a lock that the caller never got, so that a later try does not skip."""
    grant.hang_up()
    if grant.accept(await _exchange(grant, grant.connection, b"", _now()), _now()):
        await unlock(grant, FAILED)


async def _withdraw(grant: Grant) -> None:
    if withdrawal := grant.withdrawal():
        await send(grant, *withdrawal)


async def _log_waits(request: Request, grant: Grant) -> None:
    """Runs beside an open attempt."""
    while True:
        await asyncio.sleep(request.inspect_at() - _now())
        if request.take_log():
            async with turns_for(request.address, "inspections"):
                request.log_inspected(await send(grant, *request.inspection_message()))


async def _attempt(request: Request, grant: Grant) -> Response:
    message, deadline = request.message()
    if deadline <= request.inspect_at():
        return await _exchange(grant, grant.connection, message, deadline)
    logger = asyncio.create_task(_log_waits(request, grant))
    try:
        return await _exchange(grant, grant.connection, message, deadline)
    finally:
        await finish(logger)


async def acquire(request: Request) -> Grant | None:
    """Waits for a valid grant, which the caller must close. None after a final refusal."""
    while True:
        async with contextlib.AsyncExitStack() as cleanup:
            grant = cleanup.enter_context(contextlib.closing(request.grant_type(request.address)))
            cleanup.push_async_callback(_abandon if request.has_hold else _withdraw, grant)
            asked = _now()
            response = await _attempt(request, grant)
            if grant.accept(response, asked):
                if request.needs_query or grant.expires_soon():
                    grant.claim = await query(grant)
                if grant.claim.seconds_left():
                    cleanup.pop_all()
                    return grant
                pause = request.retry_after(response, grant.claim._why or "the grant expired")
            elif request.is_final(response):
                return None
            else:
                pause = request.retry_after(response)
        await asyncio.sleep(pause)


async def poll(grant: Grant, known: Claim) -> Claim:
    """The grant's claim after its next change, or before `known` expires."""
    asked = _now()
    return grant.claim_of(await send(grant, *grant.poll_message(known)), asked)


async def unlock(grant: Grant, code: int | None = None) -> Response:
    return await send(grant, *grant.unlock_message(code))


async def leave(
    grant: Grant, calls: ExecutorCalls, subject: str, unlocks: bool, code: int | None = None
) -> None:
    """Closes the grant of a block, once its `calls` have returned. It does not wait for them,
    because the code after the block may be what stops them."""

    def keep() -> None:  # in a thread, because the calls can outlast the loop
        with contextlib.closing(grant):
            reminder, next_query = _Reminder(), _now()
            while calls.running():
                if _now() >= next_query:
                    grant._ask()  # else the grant would lapse
                    next_query = _now() + grant.pause_after_end
                log_running(subject, reminder)
                time.sleep(CHECK_STOP_EVERY)
            if unlocks:
                _granted_term.send(grant, *grant.unlock_message(code))

    if calls.running() and not grant.is_inherited():
        threading.Thread(target=keep, name="tenure", daemon=True).start()
        return
    with contextlib.closing(grant):
        if unlocks and not grant.is_inherited():
            await unlock(grant, code)


async def record(grant: Grant, code: int = 0) -> tuple[Response, asyncio.CancelledError | None]:
    """Unlocks a run with its outcome. A cancellation is returned for the caller to raise."""
    cancellation = None
    while True:
        unlocking = asyncio.create_task(unlock(grant, code))
        while not unlocking.done():
            try:
                await asyncio.wait([unlocking])
            except asyncio.CancelledError as error:
                cancellation = error
        if unlocking.cancelled():  # a program that shuts down may cancel all tasks
            continue
        if cancellation or not grant.repeats_unlock(code, unlocking.result()):
            return unlocking.result(), cancellation
