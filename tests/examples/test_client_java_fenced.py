"""clients/java: fenced() and fencedWith() on PostgreSQL with a real sidecar.

test_client_java_contract.py has the behaviours that a fake sidecar shares.
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from java_programs import JAVA, PROGRAMS, compiled, libraries
from tests.harness import store_server
from tests.harness.guarded_writers import Writer
from tests.harness.process import run as run_tenure

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("java_fenced")]

PATIENCE = 120  # seconds for a reply
# The command that takes each kind of handle, and the name of its term in the fence.
HANDLES = {
    "term": "job",
    "run": "job",
    "lock it's ?ü": "shop:lock:it's%20?%C3%BC",
    "keyed-run mail": "shop:lock:mail",
    "tick bill": "shop:lock:bill",
    "shard": "shop:shard:2-of-4",
}


def insert(customer: str) -> str:
    return f"INSERT INTO invoice VALUES ('{customer}')"


class Database:
    """A new database with the table `invoice`."""

    def __init__(self, server: Any, name: str, *, guarded: bool = True) -> None:
        self._url = server.url
        self.query(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
        self.query(f"CREATE DATABASE {name}")
        self._url = server.url.removesuffix("postgres") + name
        self.jdbc = f"jdbc:postgresql://127.0.0.1:{server.port}/{name}?user=postgres"
        self.query("CREATE TABLE invoice (customer text)")
        if guarded:
            self.guard("--lease", "job")
            self.guard("--group", "shop")

    def guard(self, *flags: str) -> None:
        self.query(run_tenure("fence", "postgres", *flags, "--table", "invoice").stdout)

    def query(self, sql: str, *values: str) -> list[Any]:
        import psycopg2

        with contextlib.closing(psycopg2.connect(self._url)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(sql, values or None)
            return [row[0] for row in cursor] if cursor.description else []

    def customers(self) -> list[str]:
        return self.query("SELECT customer FROM invoice ORDER BY 1")

    def take_over(self, name: str) -> None:
        self.query("SELECT tenure.begin_term(%s, 9007199254740991, 'successor')", name)


class Program(Writer):
    """Runs java/Transactions.java."""

    def ask(self, command: str) -> str:
        return self.say(command, PATIENCE)

    def do(self, *commands: str) -> None:
        for command in commands:
            assert self.ask(command) == "ok", command


@pytest.fixture(scope="module")
def class_path(tmp_path_factory: pytest.TempPathFactory) -> str:
    folder = tmp_path_factory.mktemp("transactions")
    return compiled(folder, PROGRAMS / "Transactions.java", jars=libraries(folder))


@pytest.fixture(scope="module")
def server() -> Iterator[Any]:
    store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"], "clients")
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as running:
        yield running


@pytest.fixture
def database(server: Any) -> Database:
    return Database(server, "billing")


@pytest.fixture
def holder(member: Any) -> Any:
    return member("one", "--absent-lease", "take")


@pytest.fixture
def program(class_path: str, holder: Any, tmp_path: Path, started: list[Any]) -> Program:
    sockets = {
        "TENURE_SOCKET": holder.status_socket,
        "TENURE_CONTROL_SOCKET": holder.control_socket,
    }
    started.append(made := Program([*JAVA, "-cp", class_path, "Transactions"], tmp_path, sockets))
    made.hear_until("ready", PATIENCE)
    return made


@pytest.fixture(params=["connect", "orm"])
def connect(request: pytest.FixtureRequest) -> str:
    """The command that connects. After `orm`, the program calls fencedWith."""
    return str(request.param)


@pytest.mark.ci
def test_each_handle_writes_until_a_successor_begins(
    database: Database, program: Program, connect: str
) -> None:
    program.do(f"{connect} {database.jdbc}")
    assert " FE002 " in program.ask(f"sql {insert('unfenced')}")
    for take, name in HANDLES.items():
        program.do(take, f"fenced {insert('current')}")
        assert program.ask("value SELECT current_setting('tenure.term')").startswith(
            name.replace("%", "%25") + "/"
        )
        database.take_over(name)
        assert program.ask(f"fenced {insert('stale')}").startswith("NotHeld FE001"), take
        database.query("UPDATE tenure.lease SET generation = NULL")  # for the lease's next handle
    assert database.customers() == ["current"] * len(HANDLES)
    assert program.ask("state") == f"autocommit=true blocks={len(HANDLES)}"


@pytest.mark.parametrize("how", ["connect", "pool"])
def test_a_replaced_holder_cannot_commit_an_open_transaction(
    database: Database, program: Program, holder: Any, how: str
) -> None:
    program.do(f"{how} {database.jdbc}", "lock export")
    assert program.ask(f"pause {insert('stale')}") == "paused"
    holder.kill()
    database.take_over("shop:lock:export")
    assert program.ask("resume").startswith("NotHeld 57P01")
    assert program.ask(f"fenced {insert('stale')}").startswith("NotHeld")
    assert database.customers() == []


def test_without_the_fence_a_replaced_holder_commits(
    server: Any, program: Program, holder: Any
) -> None:
    database = Database(server, "billing", guarded=False)
    program.do(f"connect {database.jdbc}", "lock export", "autocommit false")
    program.do(f"sql {insert('stale')}")
    holder.kill()
    database.query(insert("successor"))
    program.do("commit")
    assert database.customers() == ["stale", "successor"]


def test_a_failed_commit_keeps_the_drivers_error_unless_it_is_stale(
    database: Database, program: Program, holder: Any, connect: str
) -> None:
    database.query("""
        CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN RAISE USING ERRCODE = NEW.customer; END $$;
        CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON invoice INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION fail()""")
    program.do(f"{connect} {database.jdbc}", "lock export")
    assert program.ask(f"fenced {insert('FE001')}").startswith("NotHeld FE001")
    assert program.ask(f"pause {insert('57P01')}") == "paused"
    holder.kill()
    error, state, *_ = program.ask("resume").split()
    assert error != "NotHeld" and state == "57P01"


def test_a_terminated_session_of_the_current_holder_is_no_loss(
    database: Database, program: Program
) -> None:
    program.do(f"connect {database.jdbc}", "term")
    error = program.ask("fenced SELECT pg_terminate_backend(pg_backend_pid())")
    assert error.startswith("PSQLException 57P01")


def test_the_term_begins_in_each_database_and_outlasts_a_statement_timeout(
    server: Any, database: Database, program: Program, connect: str
) -> None:
    program.do("term")
    for each in (database, Database(server, "archive")):
        each.query("""
            CREATE FUNCTION require_no_timeout() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN ASSERT current_setting('statement_timeout') = '0'; RETURN NEW; END $$;
            CREATE TRIGGER no_timeout BEFORE UPDATE ON tenure.lease
            FOR EACH ROW EXECUTE FUNCTION public.require_no_timeout()""")
        program.do(f"{connect} {each.jdbc}", "sql SET statement_timeout = '5min'")
        assert program.ask(f"throw {insert('lost')}").startswith("IOException")
        assert each.query("SELECT generation > 0 FROM tenure.lease WHERE name = 'job'") == [True]
    assert program.ask("state").endswith("blocks=2")


def test_a_missing_fence_names_the_command_that_installs_it(
    server: Any, program: Program, connect: str
) -> None:
    database = Database(server, "billing", guarded=False)
    program.do(f"{connect} {database.jdbc}")

    def check(state: str, flag: str) -> None:
        error = program.ask(f"fenced {insert('lost')}")
        assert error.startswith(f"SetupException {state}")
        assert f"tenure fence postgres {flag}`" in error

    program.do("term")
    check("3F000", "--lease job")
    database.query("CREATE SCHEMA tenure")
    check("42883", "--lease job")
    database.guard("--lease", "other")
    check("FE005", "--lease job")
    program.do("lock export")
    check("FE005", "--group shop")
    database.guard("--group", "shop")
    database.query("ALTER TABLE invoice DISABLE TRIGGER USER")
    check("FE006", "--group shop --table TABLE")
    assert program.ask("state") == "autocommit=true blocks=0"


def test_a_wrong_connection_is_refused_and_its_pending_work_stays(
    database: Database, program: Program
) -> None:
    database.query("CREATE TABLE note (id int)")
    write = "sql INSERT INTO note VALUES (1)"
    program.do("term")
    program.do("connect jdbc:h2:mem:")
    assert "needs a connection to PostgreSQL, not to H2" in program.ask("fenced SELECT 1")
    for how in ("connect", "pool"):
        program.do(f"{how} {database.jdbc}")
        for begin, end in (("sql BEGIN", "sql COMMIT"), ("autocommit false", "commit")):
            program.do(begin, write)
            assert "already in a transaction: commit or roll" in program.ask("fenced SELECT 1")
            assert database.query("SELECT id FROM note") == []
            program.do(end)
            assert database.query("DELETE FROM note RETURNING id") == [1]
    assert program.ask("state").endswith("blocks=0")


def test_an_orms_outer_transaction_is_noticed_without_spring(
    database: Database, program: Program
) -> None:
    program.do(f"orm {database.jdbc}", "term")
    error = program.ask(f"never-commit {insert('lost')}")
    assert error.startswith("IllegalArgumentException 22P02")
    program.do(f"fenced {insert('kept')}")
    assert database.customers() == ["kept"]


@pytest.mark.parametrize("how", ["pool", "orm"])
def test_springs_transaction_is_refused_even_before_its_first_statement(
    database: Database, program: Program, how: str
) -> None:
    database.query("CREATE TABLE note (id int)")
    program.do(f"{how} {database.jdbc}", "term")
    for statement in ("", "INSERT INTO note VALUES (1)"):
        error = program.ask(f"in-spring {statement}")
        assert error.startswith("IllegalArgumentException")
        assert "outside @Transactional" in error
    assert database.query("SELECT id FROM note") == []
    assert program.ask("state").endswith("blocks=0")
