"""The fenced writes in the READMEs of clients/, with real drivers and a real PostgreSQL."""

import os
import pathlib
import signal
import subprocess

import pytest
from tests.harness import store_server
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import (
    CLIENTS,
    JAVAC,
    NEEDS,
    OFFLINE_GO,
    PYTHON,
    call,
    need,
    path,
)
from tests.harness.process import run as run_tenure
from tests.harness.shedlock_jars import shedlock_jars
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

JDBC = pathlib.Path("/usr/share/java/postgresql.jar")
DRIVERS = {
    "cpp": pathlib.Path("/usr/include/pqxx"),
    "java": JDBC,
    "shedlock": JDBC,
}
GUARD = "fence", "postgres", "--lease", "billing", "--table", "invoice"
TAKE_OVER = "SELECT tenure.begin_term('billing', 9007199254740991, 'later')"


@pytest.fixture(scope="module")
def server():
    store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"], "clients")
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as running:
        yield running.url


def psql(url, *statements):
    words = [word for statement in statements for word in ("-c", statement)]
    return call("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", url, *words, folder="/").split()


@pytest.fixture
def database(server):
    """The URL of a new database with the fence."""
    psql(server, "DROP DATABASE IF EXISTS billing WITH (FORCE)", "CREATE DATABASE billing")
    url = server.removesuffix("postgres") + "billing"
    psql(url, "CREATE TABLE invoice (customer text)", run_tenure(*GUARD).stdout)
    return url


@pytest.fixture
def environment(database, sidecar):
    flags = "--lease", "billing", "--absent-lease", "take"
    return beside(sidecar("holder", *flags, times=("--preset", "default")), database)


@pytest.fixture
def group_environment(database, member):
    """Also creates the table `account`, fenced for the group."""
    fence = run_tenure("fence", "postgres", "--group", "shop", "--table", "account").stdout
    psql(database, "CREATE TABLE account AS SELECT generate_series(1, 8) id, 0 settled", fence)
    return beside(member("one"), database)


def beside(holder, database):
    return {
        **os.environ, "PATH": path(), "TENURE_SOCKET": holder.status_socket,
        "TENURE_CONTROL_SOCKET": holder.control_socket,
        "PGHOST": "127.0.0.1", "PGPORT": port_of(database), "PGUSER": "postgres",
        "PGSSLMODE": "disable",
    }  # fmt: skip


def port_of(url):
    return url.rpartition(":")[2].partition("/")[0]


def build(variant, folder, database, heading):
    """The command that runs the README's program."""
    files = Page("python" if variant == "asyncio" else variant).files_under(heading)
    ((name, code),) = files.items()
    (folder / name).write_text(code, encoding="utf-8")
    if variant == "node":
        need("npm", what="the program for node")
        (folder / "package.json").write_text("{}")
        call("npm", "install", "--no-audit", "--install-links", "pg@8.23.1",
             CLIENTS / "node", folder=folder)  # fmt: skip
        return ["node", name]
    if variant == "go":
        (folder / "go.mod").write_text(
            "module example.com/billing\ngo 1.27\nrequire github.com/lib/pq v1.12.3\n"
            f"require tenure.dev/tenure v0.0.0\nreplace tenure.dev/tenure => {CLIENTS / 'go'}\n"
        )
        online = {key: value for key, value in OFFLINE_GO.items() if key != "GOPROXY"}
        call("go", "build", "-mod=mod", "-o", "billing", ".", folder=folder, environment=online)
        return ["./billing"]
    if variant in ("java", "shedlock"):
        jars = shedlock_jars() if variant == "shedlock" else []
        class_path = os.pathsep.join(map(str, [".", JDBC, *jars]))
        sources = {*CLIENTS.glob("java/src/**/*.java"), *CLIENTS.glob(f"{variant}/src/**/*.java")}
        call(*JAVAC, "-cp", class_path, "-d", ".", name, *sources, folder=folder)
        main = name.removesuffix(".java")
        url = f"jdbc:postgresql://127.0.0.1:{port_of(database)}/billing?user=postgres"
        return ["java", "-XX:TieredStopAtLevel=1", "-cp", class_path, main, url]
    if variant == "cpp":
        compiler = "g++", "-std=c++23", "-pthread", "-I", CLIENTS / "cpp/include"
        for source in (name, *CLIENTS.glob("cpp/src/*.cc")):
            call("ccache", *compiler, "-c", source, folder=folder)
        call(*compiler, "-o", "billing", *folder.glob("*.o"), "-lpqxx", "-lpq", folder=folder)
        return ["./billing"]
    return [*PYTHON, name]


def need_driver(variant):
    need(*NEEDS.get(variant, []), what=f"the program for {variant}")
    if variant in DRIVERS and not DRIVERS[variant].exists():
        pytest.skip(f"THE PROGRAM FOR {variant.upper()} DID NOT RUN: no {DRIVERS[variant]}; "
                    "tools/install_packages.sh clients installs it")  # fmt: skip


@pytest.mark.ci
def test_the_program_of_asyncio_raises_before_it_reads_and_fences_each_transaction(
    database, environment, tmp_path
):
    need_driver("asyncio")
    folder = tmp_path / "application"
    folder.mkdir()
    command = build("asyncio", folder, database, "asyncio")

    def run():
        return subprocess.run(
            command, cwd=folder, env=environment, capture_output=True, text=True, timeout=120
        )

    for _ in range(2):  # the second run reads the rows of the first
        done = run()
        assert done.returncode == 0, done.stderr
        assert psql(database, "SELECT customer FROM invoice") == ["anna", "bert"]

    # A program that read first would fail for the missing table.
    psql(database, TAKE_OVER, "ALTER TABLE invoice RENAME TO moved")
    done = run()
    assert done.returncode != 0
    assert "stale generation" in done.stderr


def settled(database):
    return [int(count) for count in psql(database, "SELECT settled FROM account ORDER BY id")]


@pytest.mark.parametrize(
    ("variant", "heading"),
    [("cpp", "Lock a key"), ("shedlock", "Lock a key")],
)
def test_the_lock_program_loses_no_update_and_a_stale_one_is_refused(
    variant, heading, database, group_environment, tmp_path
):
    need_driver(variant)
    folder = tmp_path / "application"
    folder.mkdir()
    command = build(variant, folder, database, heading)
    options = {"cwd": folder, "env": group_environment, "text": True}
    count = 1 if variant == "shedlock" else 3  # ShedLock skips a busy key
    workers = [subprocess.Popen(command, **options) for _ in range(count)]
    assert [worker.wait(120) for worker in workers] == [0] * count
    assert settled(database)[0] == count

    psql(database, "SELECT tenure.begin_lock('shop', 'account:1', 9007199254740991, 'later')")
    stale = subprocess.run(command, capture_output=True, timeout=120, **options)
    assert stale.returncode != 0
    assert "stale" in stale.stderr
    assert settled(database)[0] == count


@pytest.mark.parametrize("variant", ["node", "go", "java"])
def test_the_shard_program_writes_to_each_shard_and_once_more_after_sigterm(
    variant, database, group_environment, tmp_path
):
    need_driver(variant)
    folder = tmp_path / "application"
    folder.mkdir()
    command = build(variant, folder, database, "Run shards")
    with subprocess.Popen(
        command, cwd=folder, env=group_environment, stderr=subprocess.PIPE, text=True
    ) as worker:
        try:
            eventually(lambda: min(settled(database)) > 0)
            before = settled(database)
            worker.terminate()
            assert worker.communicate(timeout=120)[1] == ""
        finally:
            worker.kill()
    assert worker.returncode == (128 + signal.SIGTERM if variant == "java" else 0)
    assert all(now > then for now, then in zip(settled(database), before, strict=True))
