"""A MariaDB server of the test's own."""

import pymysql
from tests.harness.free_port import free_port
from tests.harness.store_server import StoreServer, as_user, find, initialize

SMALL_LOG = "--innodb-log-file-size=16M"  # each server gets a copy


class MariadbServer(StoreServer):
    USER = "mysql"  # the server refuses to run as root

    def __init__(self, folder, options=()):
        data = folder / "data"
        # Two that are made at once would meet in the usual one.
        place = {"TMPDIR": str(folder)}
        own = ["--no-defaults", f"--datadir={data}"]
        install = [find("mariadb-install-db"), "--no-defaults", "--datadir=./data"]
        install += ["--auth-root-authentication-method=normal", "--skip-test-db"]
        initialize(folder, [*install, SMALL_LOG], self.USER)
        self.port = free_port()
        self.url = f"mariadb://root@127.0.0.1:{self.port}/tenure"
        super().__init__(folder, "mariadb", as_user(self.USER, [
            find("mariadbd"), *own, f"--port={self.port}",
            "--bind-address=127.0.0.1", f"--socket={folder}/socket",
            f"--pid-file={folder}/pid",
            "--skip-log-bin", "--innodb-buffer-pool-size=32M", SMALL_LOG,
            "--innodb-flush-log-at-trx-commit=0",  # no test here cuts the power
            *options,
        ]), place)
        self.wait_until(self.make_database)

    def make_database(self):
        with pymysql.connect(host="127.0.0.1", port=self.port, user="root") as made:
            with made.cursor() as sql:
                sql.execute("CREATE DATABASE IF NOT EXISTS tenure")
        return True
