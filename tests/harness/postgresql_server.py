"""A PostgreSQL cluster of the test's own."""

import signal

import psycopg2
from tests.harness.free_port import free_port
from tests.harness.store_server import StoreServer, as_user, find, initialize

SETTINGS = {
    "unix_socket_directories": "",
    "fsync": "off",  # no test here cuts the power
    "shared_buffers": "16MB",
    "log_min_messages": "fatal",
}


class PostgresqlServer(StoreServer):
    USER = "postgres"  # the server refuses to run as root
    gentle = signal.SIGINT  # ends its sessions, too

    def program(self, name):
        return find(name)

    def __init__(self, folder, address="127.0.0.1", settings=None):
        data = folder / "data"
        initdb = [str(self.program("initdb")), "-D", "data", "-U", self.USER, "-A", "trust"]
        initialize(folder, [*initdb, "--no-sync", "--encoding=UTF8", "--locale=C"], self.USER)
        with open(data / "pg_hba.conf", "a", encoding="utf-8") as rules:
            rules.write("host all all all trust\n")  # all that reach the address
        self.port = port = free_port()
        self.url = f"postgresql://{self.USER}@{address}:{port}/postgres"
        command = [self.program("postgres"), "-D", data, "-p", port, "-h", address]
        for name, value in (SETTINGS | (settings or {})).items():
            command += ["-c", f"{name}={value}"]
        self._folder, self._command = folder, as_user(self.USER, command)
        self.start()

    def start(self):
        """Also after stop(), with the same data and port."""
        super().__init__(self._folder, "postgresql", self._command)
        self.wait_until(lambda: psycopg2.connect(self.url).close() or True)
