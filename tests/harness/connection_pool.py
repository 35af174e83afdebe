"""Keeps HTTP connections open, because a TLS handshake costs several times as much as a request."""

import http.client
import select
import threading
import time
from collections.abc import Callable

# Seconds. Far below the servers' idle timeouts, so that none closes a connection as it is reused.
LONGEST_IDLE = 10.0


def _closed_by_server(connection: http.client.HTTPConnection) -> bool:
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))


class ConnectionPool:
    """Never repeats a request. Thread safety: any thread may call any method."""

    def __init__(self, connect: Callable[[float], http.client.HTTPConnection]) -> None:
        """`connect` makes a connection with the given timeout."""
        self._connect = connect
        self._idle: list[tuple[http.client.HTTPConnection, float]] = []
        self._lock = threading.Lock()

    def request(
        self, method: str, path: str, body: str | bytes | None, headers: dict[str, str],
        timeout: float,
    ) -> tuple[http.client.HTTPResponse, bytes]:  # fmt: skip
        connection = self._reuse(timeout) or self._connect(timeout)
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            content = response.read()
        except BaseException:
            connection.close()
            raise
        # After a timeout, kube-apiserver may drop the connection unannounced.
        if response.will_close or response.status == http.HTTPStatus.GATEWAY_TIMEOUT:
            connection.close()
        else:
            with self._lock:
                self._idle.append((connection, time.monotonic()))
        return response, content

    def close(self) -> None:
        with self._lock:
            while self._idle:
                self._idle.pop()[0].close()

    def _reuse(self, timeout: float) -> http.client.HTTPConnection | None:
        with self._lock:
            while self._idle:
                connection, since = self._idle.pop()
                if time.monotonic() - since < LONGEST_IDLE and not _closed_by_server(connection):
                    connection.sock.settimeout(timeout)
                    return connection
                connection.close()
        return None
