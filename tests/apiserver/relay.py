"""A relay between one sidecar and the API server, whose connections can go half
open: both ends stay connected, the kernel acknowledges every byte, and nothing
gets through. So does a load balancer that lost its other side. New connections
work."""

import socket
import threading
import time


class Relay:
    """With `with`. Bytes pass as they are, TLS included."""

    def __init__(self, target, delay=0):
        """`delay`: seconds that are added in each direction."""
        self._target = target
        self._delay = delay
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._lock = threading.Lock()
        self._generation = 0  # of connections; only the newest get through
        self._sockets = []

    def __enter__(self):
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        with self._lock:
            self._generation += 1
            for one in (self._listener, *self._sockets):
                _end(one)

    def go_silent(self):
        """Every connection that is open now."""
        with self._lock:
            self._generation += 1

    def _accept(self):
        while True:
            try:
                near, _ = self._listener.accept()
                far = socket.create_connection(self._target)
            except OSError:
                return
            with self._lock:
                generation = self._generation
                self._sockets += [near, far]
            for source, sink in ((near, far), (far, near)):
                threading.Thread(
                    target=self._pass, args=(source, sink, generation), daemon=True
                ).start()

    def _pass(self, source, sink, generation):
        try:
            while data := source.recv(65536):
                time.sleep(self._delay)
                with self._lock:
                    through = generation == self._generation
                if through:
                    sink.sendall(data)
        except OSError:
            pass
        with self._lock:
            silent = generation != self._generation
        if not silent:
            _end(sink)


def _end(one):
    try:
        one.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass
    one.close()
