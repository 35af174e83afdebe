"""Requests to a Service whose pods respond with their own names."""

import contextlib
import http.client
import itertools
import json
import threading
from collections.abc import Iterator

import network
from pods import Shop

# For two minutes after a request to a deleted pod, conntrack sends every connection from its port
# to that pod. The kernel may reuse a port at once, so take them in turn, below those of free_port.
# Each Service is asked from an address of its own, and so has all of these ports.
SOURCE_PORTS = range(11000, 20000)
SOURCE_HOSTS = itertools.cycle(range(100, 250))


class Traffic:
    def __init__(self, shop: Shop, service: str) -> None:
        spec = json.loads(shop.kubectl("get", "service", service, "-o=json").stdout)["spec"]
        self._address = spec["clusterIP"], spec["ports"][0]["port"]
        network.ip("route", "replace", network.SERVICES, "via", network.host(1))
        self._host = f"{network.PREFIX}.{next(SOURCE_HOSTS)}"
        self._ports = itertools.cycle(SOURCE_PORTS)
        network.ip("address", "replace", f"{self._host}/24", "dev", network.BRIDGE)

    def request(self) -> str | None:
        """The pod that served it, or None."""
        return self.get("/", {})

    def get(self, path: str, headers: dict[str, str]) -> str | None:
        source = self._host, next(self._ports)
        server = http.client.HTTPConnection(*self._address, timeout=5, source_address=source)
        with contextlib.closing(server):
            try:
                server.request("GET", path, headers=headers)
                response = server.getresponse()
                return response.read().decode().strip() if response.status == 200 else None
            except (OSError, http.client.HTTPException):
                return None

    def servers(self) -> set[str | None]:
        """The results of 20 requests, or of those up to the first failure."""
        found: set[str | None] = set()
        for _ in range(20):
            found.add(self.request())
            if None in found:
                break
        return found

    @contextlib.contextmanager
    def flowing(self) -> Iterator[list[str | None]]:
        """Yields a list that gets the results of five requests a second."""
        results, stop = [self.request()], threading.Event()

        def send() -> None:
            while not stop.wait(0.2):
                results.append(self.request())

        thread = threading.Thread(target=send)
        thread.start()
        try:
            yield results
        finally:
            stop.set()
            thread.join()
