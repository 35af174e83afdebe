"""FakeSidecar, and its connections in memory. All else in the client works as with a real one."""

import json
import math
import os
import socket
import threading
import urllib.parse
from typing import Any

from . import _fake_addresses, _FakeAddress, _now
from ._fake_grants import CLOSED, Answer, Grants, seconds

CHECK_HOLD_EVERY = 0.05  # seconds

_changed = threading.Condition()  # guards all fakes and their connections
if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_changed.acquire, after_in_parent=_changed.release, after_in_child=_changed.release
    )


class _Connection:
    """The methods of a socket that the client uses."""

    def __init__(self, server: "_Server") -> None:
        self._server = server
        self._timeout = math.inf
        self._unread = b""
        self.path = ""
        self.fields: dict[str, str] = {}
        self.waits_until = math.inf
        self.has_ended = False  # nothing more will come

    def __enter__(self) -> "_Connection":
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def settimeout(self, timeout: float) -> None:
        self._timeout = timeout

    def setblocking(self, blocks: bool) -> None:
        self._timeout = math.inf if blocks else 0

    def connect(self, peer: object) -> None:
        """It is connected from the start."""

    def sendall(self, message: bytes) -> None:
        self.path, _, query = message.split(b" ")[1].decode().partition("?")
        self.fields = dict(urllib.parse.parse_qsl(query))
        self.waits_until = _now() + seconds(self.fields.get("wait", "forever"))
        with _changed:
            self._server.waiting.append(self)
            self._server.settle()

    def respond(self, answer: Answer) -> None:
        status, body = answer[0], json.dumps(answer[1]).encode()
        self._unread = b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)
        self.has_ended = status != 200 or "bind" not in self.fields

    def recv(self, size: int, flags: int = 0) -> bytes:
        timeout = 0 if flags else self._timeout
        deadline = _now() + timeout
        with _changed:
            while True:
                self._server.serve(self)  # its wait or a hold may be over
                if self._unread or self.has_ended or self._server.is_closed:
                    break
                if (left := deadline - _now()) <= 0:
                    raise TimeoutError if timeout else BlockingIOError
                _changed.wait(min(left, CHECK_HOLD_EVERY))
            part = self._unread[:size]
            if not flags & socket.MSG_PEEK:
                self._unread = self._unread[size:]
            return part

    def shutdown(self, how: int) -> None:
        self.close()

    def close(self) -> None:
        with _changed:
            if not self.has_ended:
                self.has_ended = True
                self._server.disconnect(self)


class _Server:
    """The caller holds _changed."""

    def __init__(self) -> None:
        self.grants = Grants()
        self.waiting: list[_Connection] = []  # in the order of their requests
        self.is_closed = False
        self.users = 1
        self.address = _FakeAddress(lambda: _Connection(self))

    def serve(self, connection: _Connection) -> None:
        if connection not in self.waiting:
            return
        now, answer = _now(), CLOSED
        if not self.is_closed:
            answer = self.grants.answer(connection, connection.path, connection.fields, now)
        if answer[1].get("reason") != "busy" or now >= connection.waits_until:
            self.waiting.remove(connection)
            connection.respond(answer)
            _changed.notify_all()

    def settle(self) -> None:
        """A newcomer must not pass those who wait, and may be the unlock that they wait for."""
        for connection in self.waiting * 2:
            self.serve(connection)

    def disconnect(self, connection: _Connection) -> None:
        if connection in self.waiting:
            self.waiting.remove(connection)
        self.grants.disconnect(connection)
        self.settle()


_servers: list[_Server] = []  # as _fake_addresses


class FakeSidecar:
    """Answers all calls of this process in memory, from install() until close().

    It is the only pod of its group, and holds every lease. Its schedules never fire."""

    def __init__(self, server: _Server) -> None:
        self._server = server
        self._is_closed = False

    @classmethod
    def install(cls) -> "FakeSidecar":
        """Installs an empty fake, which hides an earlier one until it is closed."""
        with _changed:
            _servers.append(server := _Server())
            _fake_addresses.append(server.address)
        return cls(server)

    @classmethod
    def _share(cls) -> "FakeSidecar":
        """The installed fake, or a new one. It lasts until all its users have closed it."""
        with _changed:
            if not _servers:
                return cls.install()
            _servers[-1].users += 1
            return cls(_servers[-1])

    def lose(self, name: str | None = None) -> None:
        """Ends the open handles of this key or lease, or else all, as in a takeover."""
        with _changed:
            self._server.grants.lose(name)

    def close(self) -> None:
        """Removes the fake. Its open handles are lost, and its waiting calls fail."""
        server = self._server
        with _changed:
            if self._is_closed:
                return
            self._is_closed = True
            server.users -= 1
            if not server.users:
                _servers.remove(server)
                _fake_addresses.remove(server.address)
                server.is_closed = True
                server.settle()

    def __enter__(self) -> "FakeSidecar":
        return self

    def __exit__(self, *error: Any) -> None:
        self.close()
