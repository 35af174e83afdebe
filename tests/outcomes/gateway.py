"""An HTTP relay between one pod and the API server, which can fail, delay or throttle it.

It ends TLS itself, because a 429 needs to see requests. All gateways share one thread, in the
process of `Gateways`.
"""

import asyncio
import contextlib
import functools
import json
import multiprocessing.managers
import os
import pathlib
import re
import ssl
import threading
import time
from collections.abc import Callable

from tests.harness.process import die_with_parent, favour_session

RETRY_AFTER = 6  # seconds
IN_FLIGHT = 1.5  # seconds in which a request may have left before the 429 was read
SETTLING = 12  # seconds after a write of a lease in which its holder reads without waiting in full
_STATUS = json.dumps({"kind": "Status", "status": "Failure", "code": 429}).encode()
TOO_MANY = (
    b"HTTP/1.1 429 Too Many Requests\r\nContent-Type: application/json\r\n"
    b"Retry-After: %d\r\nContent-Length: %d\r\n\r\n%b" % (RETRY_AFTER, len(_STATUS), _STATUS)
)
RENEWAL = re.compile(r"PUT \S*/leases/(job|shop\.member\.\w+)")


@functools.cache
def _loop() -> asyncio.AbstractEventLoop:
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


@functools.cache
def _client_tls(ca_bundle: pathlib.Path) -> ssl.SSLContext:
    return ssl.create_default_context(cafile=ca_bundle)


class _ServerTls(ssl.SSLContext):
    silent = False

    def wrap_bio(self, incoming: ssl.MemoryBIO, *others, **options) -> ssl.SSLObject:
        return super().wrap_bio(ssl.MemoryBIO() if self.silent else incoming, *others, **options)


class Gateway:
    """Thread safety: one thread may call the methods."""

    def __init__(self, target: int, pki: pathlib.Path, ca_bundle: pathlib.Path) -> None:
        self.target = target  # the API server's port
        self.down = False
        self.delay = 0.0  # of each response and watch event
        self.request_delay = 0.0  # of each request but a watch
        self.throttled = False  # 429 for everything but renewals
        self._early: list[str] = []
        self._refused: dict[str, float] = {}
        self._wrote_lease = float("-inf")
        self._open: set[asyncio.StreamWriter] = set()
        self._silenced: set[asyncio.StreamWriter] = set()
        self._client = _client_tls(ca_bundle)
        self._tls = _ServerTls(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(pki / "apiserver.crt", pki / "apiserver.key")
        starting = asyncio.start_server(self._serve, "127.0.0.1", 0, ssl=self._tls)
        self._server = asyncio.run_coroutine_threadsafe(starting, _loop()).result()

    def url(self) -> str:
        return f"https://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"

    def configure(self, **settings: object) -> None:
        """Sets public attributes, which a proxy cannot reach."""
        assert settings.keys() <= vars(self).keys(), settings
        vars(self).update(settings)

    def early_requests(self) -> list[str]:
        """Those that were repeated before their Retry-After."""
        return self._early

    def silence_handshakes(self, silent: bool) -> None:
        """A handshake that begins while this is set never sees the client's bytes."""
        self._tls.silent = silent

    def disconnect(self) -> None:
        _loop().call_soon_threadsafe(lambda: [one.transport.abort() for one in list(self._open)])

    def silence_connections(self) -> None:
        """The open connections stay open, and never pass anything again."""
        _loop().call_soon_threadsafe(self._silenced.update, self._open)

    def new_client(self) -> None:
        """A new process does not know of earlier Retry-After headers."""
        self._refused = {}

    def close(self) -> None:
        _loop().call_soon_threadsafe(self._server.close)
        self.disconnect()

    async def _serve(self, reader: asyncio.StreamReader, near: asyncio.StreamWriter) -> None:
        ends = [near]
        self._open.add(near)
        try:
            with contextlib.suppress(OSError, EOFError):
                responses, far = await asyncio.open_connection(
                    "127.0.0.1", self.target, ssl=self._client
                )
                ends.append(far)
                passing = asyncio.create_task(self._pass_responses(responses, near))
                try:
                    await self._pass_requests(reader, near, far)
                finally:
                    passing.cancel()
        finally:
            self._open.discard(near)
            for end in ends:
                end.transport.abort()

    async def _pass_requests(
        self, reader: asyncio.StreamReader, near: asyncio.StreamWriter, far: asyncio.StreamWriter
    ) -> None:
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"(?i)\ncontent-length: *(\d+)", head)
            body = await reader.readexactly(int(length[1]) if length else 0)
            if self.down:
                return
            if near in self._silenced:
                continue
            method, target = head.decode().split(" ", 2)[:2]
            request = f"{'WATCH' if 'watch=' in target else method} {target.partition('?')[0]}"
            if method == "PUT" and request.endswith("/job") and "dryRun" not in target:
                self._wrote_lease = time.monotonic()
            if self.throttled and not RENEWAL.fullmatch(request):
                self._note_refusal(request)
                near.write(TOO_MANY)
                continue
            if self.request_delay and not request.startswith("WATCH"):
                await asyncio.sleep(self.request_delay)
            far.write(head + body)

    def _note_refusal(self, request: str) -> None:
        now = time.monotonic()
        since = now - self._refused.get(request, now - RETRY_AFTER)
        if since > RETRY_AFTER - 0.5:
            self._refused[request] = now
        elif since > IN_FLIGHT and now - self._wrote_lease > SETTLING:
            self._early.append(request)

    async def _pass_responses(
        self, responses: asyncio.StreamReader, near: asyncio.StreamWriter
    ) -> None:
        def deliver(data: bytes) -> None:
            if not near.is_closing() and near not in self._silenced:
                near.write(data)

        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError):
            while data := await responses.read(65536):
                if self.delay:
                    loop.call_later(self.delay, deliver, data)
                else:
                    deliver(data)
        await asyncio.sleep(self.delay)
        near.close()


def _prepare_process() -> None:
    die_with_parent()
    os.setsid()
    favour_session(os.getpid(), nice=-20)
    _loop()  # before several threads can each create one


class Gateways(multiprocessing.managers.BaseManager):
    """A process with the highest priority, whose `open` returns the proxy of a new `Gateway`.

    Once the relay lags by a few seconds, all sidecars reconnect, and their handshakes keep it
    behind. It therefore must not wait for the CPU, or for the scenarios' interpreter lock.
    The process dies with the thread that creates this object.
    """

    open: Callable[[int, pathlib.Path, pathlib.Path], Gateway]

    def __init__(self) -> None:
        super().__init__(ctx=multiprocessing.get_context("spawn"))
        self.start(_prepare_process)


Gateways.register("open", Gateway)
