"""A Node application that has the client installed, and a database for it."""

import pathlib
import shutil
import subprocess

import pytest
from tests.harness import store_server
from tests.harness.guarded_writers import CLIENTS, build_once, call, need
from tests.harness.process import run as run_tenure

PROGRAMS = pathlib.Path(__file__).resolve().parent / "node_programs"
NO_SIDECAR = {"TENURE_SOCKET": "/dev/null", "TENURE_CONTROL_SOCKET": "none"}
NO_TELEMETRY = {"DO_NOT_TRACK": "1", "CHECKPOINT_DISABLE": "1"}
ORMS = "prisma8", "prisma7", "drizzle", "typeorm"


def find_tool(name: str) -> pathlib.Path:
    need("npm", what=f"the test with {name}")
    finder = CLIENTS.parent / "tools/find_tool.sh"
    return pathlib.Path(subprocess.check_output([finder, name], text=True).strip())


def create(folder: pathlib.Path, *packages: str) -> pathlib.Path:
    """Installs the client, node_programs/ and `packages` from npm."""
    need("node", what="the client for node")
    if packages:
        need("npm", what=f"the test with {packages[0]}")
        call("npm", "install", "--no-audit", "--prefer-offline", "--prefix", folder, *packages,
             folder=folder)  # fmt: skip
    shutil.copytree(CLIENTS / "node", folder / "node_modules/tenure")
    shutil.copytree(PROGRAMS, folder, dirs_exist_ok=True)
    return folder


def add_driver(folder: pathlib.Path) -> None:
    (folder / "node_modules/pg").symlink_to(find_tool("node-pg"))


def create_with_orm(folder: pathlib.Path, orm: str) -> pathlib.Path:
    """Also installs one of ORMS, and generates its client."""
    prisma = find_tool("prisma8" if orm == "prisma8" else "prisma7")
    modules = create(folder) / "node_modules"
    for package in prisma.parent.iterdir():
        (modules / package.name).symlink_to(package)
    (folder / "package.json").write_text('{"type": "module"}')
    if orm.startswith("prisma"):
        words = ("contract", "emit") if orm == "prisma8" else ("generate",)
        # Prisma 7 would download an engine that only its migrations need.
        offline = NO_TELEMETRY | {"PRISMA_SCHEMA_ENGINE_BINARY": shutil.which("false")}
        call(modules / ".bin/prisma", *words, folder=folder / "orms" / orm, environment=offline)
    return folder


def beside(pod, database) -> dict[str, str]:
    """The environment of a program in this pod."""
    sockets = {"TENURE_SOCKET": pod.status_socket, "TENURE_CONTROL_SOCKET": pod.control_socket}
    return sockets | database.environment


class Database:
    """A new database with the table `account`, fenced for the lease `job` and the group `shop`.
    Unless it is `guarded`, the table has no trigger."""

    def __init__(self, port: int, name: str = "billing", guarded: bool = True) -> None:
        self.environment = {
            "PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": "postgres",
            "PGDATABASE": "postgres", "PGSSLMODE": "disable",
        }  # fmt: skip
        self.sql(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)", f"CREATE DATABASE {name}")
        self.environment["PGDATABASE"] = name
        guard = "fence", "postgres", "--lease", "job", "--group", "shop"
        guard += ("--table", "account") if guarded else ()
        self.sql("CREATE TABLE account AS SELECT 1 id, 0 settled", run_tenure(*guard).stdout)

    def sql(self, *statements: str) -> str:
        words = [word for statement in statements for word in ("-c", statement)]
        psql = store_server.find("psql"), "-XAtq", "-v", "ON_ERROR_STOP=1"
        return call(*psql, *words, folder="/", environment=self.environment).strip()


@pytest.fixture
def orm_project(orm, shared_folder):
    return build_once(shared_folder / f"node-{orm}", lambda out: create_with_orm(out, orm))


@pytest.fixture(scope="module")
def postgres_port():
    store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"], "clients")
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as running:
        yield running.port
