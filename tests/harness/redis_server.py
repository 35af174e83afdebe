"""A redis-server of the test's own."""

import redis
from tests.harness.free_port import free_port
from tests.harness.store_server import StoreServer, find


class RedisServer(StoreServer):
    def __init__(self, folder, name="redis", environment=None, address="127.0.0.1"):
        self.port = free_port()
        self.url = f"redis://{address}:{self.port}/0"
        super().__init__(
            folder,
            name,
            [find("redis-server"), "--port", self.port, "--bind", address]
            + ["--protected-mode", "no"]  # all that reach the address
            + ["--dir", folder, "--save", "", "--daemonize", "no"],
            environment,
        )
        self.wait_until(lambda: redis.Redis.from_url(self.url).ping())
