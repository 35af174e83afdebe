"""A sidecar that answers as it is told to, also as no sidecar should."""

import contextlib
import json
import os
import select
import socket
import threading
import time

HOUR_MS = 3_600_000
HOLDER = r'pod"0\_1"'  # of the characters that --pod-name may have
BETWEEN_DRIPS = 0.1  # a whole answer takes longer than any test waits


def document(certainty, generation="42", left=HOUR_MS, identity=HOLDER, lease="job"):
    told = {"lease": lease, "identity": identity, "certainty": certainty}
    if certainty == "held":
        told |= {"generation": generation, "grant": "g-1", "holder": identity}
    else:
        told |= {"error": certainty, "reason": certainty}
    told["remainingMs"] = {"toRenewBy": left, "toValidUntil": left + 1000}
    # A name that somebody chose to look like fields.
    told["wantedBy"] = '","identity":"x","generation":"99","remainingMs":{"toRenewBy":9999},'
    return json.dumps(told, separators=(",", ":")).encode()


def answer(status, body, missing=0):
    return (
        f"HTTP/1.1 {status} X\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(body) + missing}\r\nConnection: close\r\n\r\n"
    ).encode() + body


def held(generation="42", left=HOUR_MS, identity=HOLDER, lease="job"):
    return answer(200, document("held", generation, left, identity, lease))


def standby():
    return answer(409, document("standby"))


def refused(error):
    told = {"error": error, "reason": "lease"}
    return answer(404, json.dumps(told, separators=(",", ":")).encode())


def granted(generation="42", left=10_000, waited=0, draining=False, grant="g-1"):
    told = {
        "grant": grant, "generation": generation, "holder": HOLDER, "lease": "job",
        "remainingMs": {"toRenewBy": left, "toValidUntil": left + 1000},
        "waitedMs": waited, "draining": draining,
    }  # fmt: skip
    return answer(200, json.dumps(told, separators=(",", ":")).encode())


def denied(status, reason):
    told = {"error": reason, "reason": reason}
    return answer(status, json.dumps(told, separators=(",", ":")).encode())


def done(ended_ago_ms):
    told = {"error": "done", "reason": "done", "endedAgoMs": ended_ago_ms}
    return answer(409, json.dumps(told, separators=(",", ":")).encode())


def bound(reply):
    """Keeps the connection open until the client closes it."""

    def act(connection):
        connection.sendall(reply)
        connection.recv(1)

    return act


def whole(reply):
    return lambda connection: connection.sendall(reply)


def late(seconds, reply):
    def act(connection):
        time.sleep(seconds)
        connection.sendall(reply)

    return act


def silent(connection):
    connection.recv(1)  # until the reader gives up


def dripping(connection):
    for byte in held():
        connection.sendall(bytes([byte]))
        time.sleep(BETWEEN_DRIPS)


def endless(connection):
    connection.sendall(b"HTTP/1.1 200 X\r\nConnection: close\r\n\r\n")
    while True:
        connection.sendall(b" " * 65536)


def cut_in_the_generation():
    body = document("held", generation="4200000")
    end = body.index(b"4200") + 2
    return answer(200, body[:end], missing=len(body) - end)


# Answers that give no authority, though their status is 200 but for the last.
NOTHING_CLEAR = (
    cut_in_the_generation(),
    answer(200, document("held")[:-60], missing=60),
    answer(200, b'{"identity":"a","remainingMs":{"toRenewBy":5000}}'),
    answer(200, b'{"identity":"a","generation":"42"}'),
    answer(200, b'{"identity":"a","generation":"42","remainingMs":{"toRenewBy":"5000"}}'),
    answer(200, b'{"generation":"42","remainingMs":{"toRenewBy":5000}}'),
    held(identity=""),
    held(left=0),
    held(left=-5),
    held(generation="4x"),
    held(generation=""),
    held(generation="0"),
    held(generation="9" * 30),
    held(generation=42),
    held(left=10**30),
    held(left=10**10),
    answer(200, document("held"), missing=10),
    answer(200, b"42\n"),
    answer(200, b""),
    b"42\n",
)


class _Binding:
    """The connection of a request for a term. As a real one, it stays open after a 200."""

    def __init__(self, connection):
        self.recv = connection.recv
        self._connection = connection

    def sendall(self, reply):
        self._connection.sendall(reply)
        if reply.startswith(b"HTTP/1.1 200"):
            self.recv(1)


class FalseSidecar:
    """`act` is what it does with a question, a request for a term or a query of a grant;
    `feed` what the streams get."""

    def __init__(self, folder):
        self.act = whole(held())
        self.asked = 0
        # What it does on other paths.
        self.routes = {}
        self.poll = None  # if set, what it does with a query of a grant that may wait
        self.requests = []
        self.targets = []  # of all requests
        self.address = str(folder / "false.sock")
        self._streams = []
        self._lock = threading.Lock()
        self.open()

    def open(self):
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self._listener.bind(self.address)
        self._listener.listen()
        threading.Thread(
            target=self._accept, args=(self._listener,), daemon=True
        ).start()

    def close(self):
        """From here on connections are refused."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        os.unlink(self.address)
        self.end_streams()

    def _accept(self, listener):
        while True:
            try:
                connection, _ = listener.accept()
            except OSError:
                return
            threading.Thread(
                target=self._serve, args=(connection,), daemon=True
            ).start()

    def _serve(self, connection):
        try:
            request = b""
            while b"\r\n\r\n" not in request:
                if not (part := connection.recv(4096)):
                    raise ConnectionError
                request += part
            target = request.split(b" ")[1]
            self.requests.append(request)
            self.targets.append(target.decode())
            if b"/v1/watch" in request:
                self._stream(connection)
                return
            path = target.partition(b"?")[0]
            if act := self.routes.get(path):
                act(connection)
            elif self.poll and path == b"/v1/grant" and b"wait=" in target:
                self.poll(connection)
            else:
                self.asked += 1
                self.act(_Binding(connection) if path == b"/v1/term" else connection)
        except OSError:
            pass  # the reader did not wait
        connection.close()

    def _stream(self, connection):
        with self._lock:  # whoever has heard the first event hears the next, too
            connection.sendall(
                b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n"
                b"Connection: close\r\n\r\n" + self._event()
            )
            self._streams.append(connection)

    def _event(self):
        return b"event: status\ndata: " + document("held", "99") + b"\n\n"

    def count(self, path):
        """Of the requests so far."""
        return sum(target.partition("?")[0] == path for target in self.targets)

    def streams(self):
        with self._lock:
            return len(self._streams)

    def open_streams(self):
        """Those that the client has not closed."""
        with self._lock:
            closed = select.poll()
            for stream in self._streams:
                closed.register(stream, select.POLLIN)
            return len(self._streams) - len(closed.poll(0))

    def feed(self):
        """An event, and it says held, whatever a question would be told."""
        with self._lock:
            for stream in self._streams:
                with contextlib.suppress(ConnectionError):  # the client closed it
                    stream.sendall(self._event())

    def end_streams(self):
        with self._lock:
            for stream in self._streams:
                stream.close()
            self._streams = []

    def stop(self):
        try:
            self.close()
        except OSError:
            pass  # closed already
