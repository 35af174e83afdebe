"""The manual's commands for PostgreSQL, on a real server."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import re  # noqa: E402

import pytest  # noqa: E402
from psycopg2.extensions import parse_dsn  # noqa: E402
from tests.harness.manual import ROOT, Terminal, shown  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402

GUIDE = "docs/guides/fence-a-table.md"


@pytest.fixture(scope="module")
def url():
    with store_server.running(PostgresqlServer) as server:
        yield server.url


@pytest.fixture
def terminal(tmp_path, started, url):
    made = Terminal(tmp_path, started)
    parts = parse_dsn(url)
    parts["database"] = parts.pop("dbname")
    made.environment |= {f"PG{name.upper()}": value for name, value in parts.items()}
    made.environment["DATABASE_URL"] = url
    return made


def test_a_fenced_table_accepts_the_holder_and_rejects_its_predecessor(terminal):
    terminal.start("tenure run --embedded --group shop")
    terminal.follow(GUIDE, "Install the fence")
    terminal.follow(GUIDE, "Run the program")
    said = terminal.follow(GUIDE, "Try a stale write", code=1)
    assert re.sub(r"\d+", "N", *shown(GUIDE, "Try a stale write")) in re.sub(r"\d+", "N", said)
    assert "has no generation" in terminal.follow(GUIDE, "Try a write without the lock", code=1)
    said = terminal.follow(GUIDE, "Test the fence")
    assert set(shown(GUIDE, "Test the fence")) <= set(said.splitlines())

    terminal.follow(GUIDE, "Share a table with other writers")
    terminal.follow(GUIDE, "Remove the fence")
    assert terminal.run("psql -Atc 'SELECT * FROM invoice'") == "anna\ncarl\n"
    assert terminal.run("psql -Atc \"SELECT to_regnamespace('tenure')\"") == "\n"


def test_the_clients_page_prepares_the_database_for_its_example(terminal):
    pytest.importorskip("psycopg")
    page = "clients/README.md"
    terminal.environment["PYTHONPATH"] = str(ROOT / "clients/python/src")
    terminal.run("psql -c 'CREATE DATABASE billing'")
    assert "ERROR" not in terminal.follow(page, "Run the examples")
    terminal.start("tenure run --embedded --lease billing")
    terminal.create_files("clients/python/README.md", "asyncio")
    terminal.run("python3 billing_asyncio.py")
    assert terminal.run("psql -d billing -Atc 'SELECT * FROM invoice'") == "anna\nbert\n"


def test_recovery_reads_the_stored_token(terminal):
    terminal.run("psql -f examples/fences/postgresql/fence.sql")
    terminal.run("psql -c \"SELECT fence_pass('ledger', 48211374, 'ledger-0')\"")
    query = "SELECT fencing_token FROM fence WHERE resource = 'ledger'"
    assert query in (ROOT / "docs/operations/restore-and-migration.md").read_text()
    assert terminal.run(f'psql -Atc "{query}"') == "48211374\n"
    install = "tenure fence postgres --lease ledger"  # links the resource
    reset = f"{install} --remove; echo 'DELETE FROM fence;'; {install}"
    terminal.run(f"({install}; {reset}) | psql -v ON_ERROR_STOP=1")
    terminal.run("psql -c \"SELECT fence_pass('ledger', 3, 'laptop')\"")
    terminal.run(f"{install} --remove | psql -v ON_ERROR_STOP=1")


def test_the_drill_passes_on_the_readers_database(terminal):
    said = terminal.follow("docs/guides/test-your-store.md", "Use your own store")
    assert "the adapter's own fence" in said
    assert "10000000000" in terminal.run("psql -Atc 'SELECT fencing_token FROM fence'")
