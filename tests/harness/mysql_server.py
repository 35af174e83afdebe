"""A MySQL server of the test's own, from tests/fences/install_servers.sh."""

import getpass
import pathlib
from collections.abc import Sequence

import pymysql
from tests.harness.free_port import free_port
from tests.harness.store_server import SERVERS, StoreServer, initialize

PROGRAM = SERVERS / "mysql/bin/mysqld"


class MysqlServer(StoreServer):
    def __init__(
        self, folder: pathlib.Path, options: Sequence[str] = (), program: pathlib.Path = PROGRAM
    ) -> None:
        # It runs as this user, because another one may be unable to enter the cache.
        command = [str(program), "--no-defaults", f"--user={getpass.getuser()}",
                   "--innodb-buffer-pool-size=32M"]  # fmt: skip
        initialize(folder, [*command, "--datadir=./data", "--initialize-insecure"])
        (folder / "data/auto.cnf").unlink()  # so that each server draws its own UUID
        command += [f"--datadir={folder}/data", f"--tmpdir={folder}"]
        self.port = free_port()
        command += [f"--port={self.port}", "--bind-address=127.0.0.1", "--socket=socket",
                    "--mysqlx=OFF", "--skip-log-bin", *options]  # fmt: skip
        super().__init__(folder, "mysql", command)
        self.wait_until(lambda: pymysql.connect(host="127.0.0.1", port=self.port, user="root"))
