"""Grants for threads: sends the requests of _grant, and makes a Term of a grant."""

import contextlib
import socket
import threading
import time

from . import (
    _LEFT,
    ANSWER_WITHIN,
    CHECK_STOP_EVERY,
    LARGEST_ANSWER,
    Claim,
    NotHeld,
    Reader,
    Term,
    _now,
    _parse,
    _peer,
    _raise_if_from_signal,
    _sleep,
    _socket_for,
)
from ._grant import FAILED, MIN_POLL_INTERVAL, Grant, Request, Response, is_complete
from ._grant_kinds import LockGrant, TermRequest
from ._turns import turns_for


def _receive(
    connection: socket.socket,
    received: bytearray,
    deadline: float,
    stop: threading.Event | None,
    largest: int = LARGEST_ANSWER,
) -> Response:
    """Reads the rest of a response. Setting `stop` acts like the deadline."""
    try:
        while not is_complete(received, largest):
            step = CHECK_STOP_EVERY if stop else ANSWER_WITHIN
            connection.settimeout(max(0.001, min(step, deadline - _now())))
            try:
                part = connection.recv(LARGEST_ANSWER)
            except TimeoutError as error:
                _raise_if_from_signal(error)
                if _now() >= deadline or (stop and stop.is_set()):
                    raise
                continue
            if not part:
                break
            received += part
        return Response(*_parse(bytes(received), largest))
    except (OSError, ValueError) as error:
        _raise_if_from_signal(error)
        return Response(error=error)


def _exchange(
    grant: Grant,
    connection: socket.socket,
    message: bytes,
    deadline: float | None,
    stop: threading.Event | None,
) -> Response:
    """Leaves the connection open."""
    try:
        connection.settimeout(ANSWER_WITHIN)
        connection.connect(_peer(grant._address))
        connection.sendall(message)
    except (OSError, ValueError) as error:
        _raise_if_from_signal(error)
        return Response(error=error)
    grant.asked_at = _now()
    if deadline is None:
        deadline = grant.asked_at + ANSWER_WITHIN
    if connection is grant.connection:
        return _receive(connection, grant.received, deadline, stop)
    return _receive(connection, bytearray(), deadline, stop, grant.largest_response)


def send(
    grant: Grant, message: bytes, deadline: float | None, stop: threading.Event | None = None
) -> Response:
    """A request about a grant, on a connection of its own. Without a deadline the sidecar gets a
    second from the moment of sending, so a stall before that does not count against it."""
    try:
        with _socket_for(grant._address) as connection:
            return _exchange(grant, connection, message, deadline, stop)
    except OSError as error:  # out of descriptors
        _raise_if_from_signal(error)
        return Response(error=error)


def abandon(grant: Grant) -> None:
    """Ends the hold of a lock that the caller never got, so that a later try does not skip."""
    grant.hang_up()
    response = _receive(grant.connection, grant.received, _now() + ANSWER_WITHIN, None)
    if grant.accept(response, _now()):
        send(grant, *grant.unlock_message(FAILED))


def _withdraw(grant: Grant) -> None:
    if withdrawal := grant.withdrawal():
        send(grant, *withdrawal)


def _attempt(request: Request, grant: Grant, stop: threading.Event | None) -> Response:
    """One request for the grant. A long wait is logged meanwhile."""
    message, deadline = request.message()
    until = min(deadline, request.inspect_at())
    response = _exchange(grant, grant.connection, message, until, stop)
    while until < deadline and isinstance(response.error, TimeoutError) and _now() >= until:
        if request.take_log():
            with turns_for(request.address, "inspections").take(ANSWER_WITHIN) as admitted:
                if admitted:
                    request.log_inspected(send(grant, *request.inspection_message()))
        until = min(deadline, request.inspect_at())
        response = _receive(grant.connection, grant.received, until, stop)
    return response


def acquire(request: Request, stop: threading.Event | None) -> Grant | None:
    """Waits for a valid grant, which the caller must close. None after a final refusal."""
    pause = 0.0
    while not _sleep(pause, stop):
        with contextlib.ExitStack() as cleanup:
            grant = cleanup.enter_context(contextlib.closing(request.grant_type(request.address)))
            cleanup.callback(abandon if request.has_hold else _withdraw, grant)
            asked = _now()
            response = _attempt(request, grant, stop)
            if stop and stop.is_set():
                break
            if grant.accept(response, asked):
                if request.needs_query or grant.expires_soon():
                    grant.claim = grant._ask()
                if grant.claim.seconds_left():
                    cleanup.pop_all()
                    return grant
                pause = request.retry_after(response, grant.claim._why or "the grant expired")
            elif request.is_final(response):
                return None
            else:
                pause = request.retry_after(response)
    raise NotHeld("the wait was stopped")


class GrantedTerm(Term):
    """A term that the sidecar counts as work until it is left."""

    def __init__(self, grant: Grant, stop: threading.Event | None) -> None:
        self._grant = grant
        try:
            super().__init__(grant, grant.claim, stop)
        except BaseException:
            with contextlib.closing(grant):
                if isinstance(grant, LockGrant):
                    abandon(grant)
            raise

    def _poll(self) -> Claim:
        grant, asked = self._grant, _now()
        if not (pause := grant.pause(self._claim.seconds_left())):
            return grant.claim_of(send(grant, *grant.poll_message(self._claim), self._stop), asked)
        if _sleep(pause, self._stop) if self._stop else self.ended.wait(pause):
            return Claim()
        grant.asked_at = _now()
        with turns_for(grant._address, "locks").take(self._claim.seconds_left()) as admitted:
            return grant._ask(limit=self._claim._until) if admitted else Claim()

    def _renew(self) -> None:
        claim = self._poll()
        if not claim._status and not claim.seconds_left():
            self._hear(Claim())  # notices `stop` and the expiry
            if not self.ended.is_set():
                claim = self._grant._ask(limit=self._claim._until)
        self._hear(claim)

    def _follow(self) -> None:
        grant = self._grant
        while not self.ended.is_set():
            asked = _now()
            self._renew()
            time.sleep(max(0.0, asked + MIN_POLL_INTERVAL - _now()))
        # Even a lost grant keeps other callers out, while queries show that its block lives.
        while self._why != _LEFT and not grant.is_disconnected():
            with turns_for(grant._address, "locks").take():
                grant._ask()
            time.sleep(grant.pause_after_end)

    def _follow_creator(self, is_parent: bool) -> None:
        if self._grant.kept_by_children:
            self._follow()
        else:
            super()._follow_creator(is_parent)

    def _outlive_creator(self) -> None:
        with self._lock:
            self._end("the parent process has ended or is frozen")

    def _leave(self) -> None:
        super()._leave()
        self._grant.close()

    def _unlock(self, code: int | None = None) -> Response:
        """Leaves a term normally, so that the pod keeps the lease, or a run with its outcome."""
        try:
            Term._leave(self)
            if self._grant.is_inherited():
                return Response(409, b'{"error":"only the parent process can record it"}')
            while True:
                response = send(self._grant, *self._grant.unlock_message(code))
                if not self._grant.repeats_unlock(code, response):
                    return response
        finally:
            self._grant.close()


class _LeaseTerm(GrantedTerm):
    """A term of held(). A forked child that does not keep the grant queries the pod's lease."""

    def __init__(self, reader: Reader, grant: Grant, stop: threading.Event | None) -> None:
        self._lease_reader = reader
        super().__init__(grant, stop)

    def _after_fork(self) -> None:
        if not self._grant.kept_by_children:
            self._reader = self._lease_reader
        super()._after_fork()

    def _outlive_creator(self) -> None:
        Term._outlive_creator(self)


def begin(reader: Reader, timeout: float, stop: threading.Event | None) -> GrantedTerm:
    """Waits for a term."""
    grant = acquire(TermRequest(reader, timeout), stop)
    assert grant
    return _LeaseTerm(reader, grant, stop)
