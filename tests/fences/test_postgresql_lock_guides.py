"""The programs for locks and shards in the guides and the clients' READMEs, on a real server."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import signal  # noqa: E402

import pytest  # noqa: E402
from psycopg2.extensions import parse_dsn  # noqa: E402
from tests.harness.manual import ROOT, Terminal, commands  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.thorough

LOCKS, SHARDS = "docs/guides/locks.md", "docs/guides/shards.md"
SHELL = "clients/shell/README.md"


@pytest.fixture(scope="module")
def url():
    with store_server.running(PostgresqlServer) as server:
        yield server.url


@pytest.fixture
def terminal(tmp_path, started, url):
    """With the clients, a new database and the guide's sidecar."""
    made = Terminal(tmp_path, started)
    parts = parse_dsn(url)
    parts["database"] = parts.pop("dbname")
    made.environment |= {f"PG{name.upper()}": value for name, value in parts.items()}
    made.run("psql -c 'DROP DATABASE IF EXISTS guide WITH (FORCE)' -c 'CREATE DATABASE guide'")
    made.environment |= {"PGDATABASE": "guide", "PYTHONPATH": str(ROOT / "clients/python/src")}
    (tmp_path / "tenure.sh").symlink_to(ROOT / "clients/shell/tenure.sh")
    made.start(*commands(LOCKS, "Start a sidecar"))
    eventually((tmp_path / "tenure/control.sock").exists)
    return made


def test_the_guides_fence_leaves_other_writers_alone(terminal):
    terminal.follow(LOCKS, "Fence the table")
    assert terminal.run("psql -qc 'UPDATE export SET total = 0' -c 'TRUNCATE export'") == ""


def test_the_guides_callers_take_turns_and_skip(terminal):
    terminal.follow(LOCKS, "Fence the table")
    assert terminal.follow(LOCKS, "Write under the lock") == "123\n456\n"
    said = terminal.follow("docs/guides/locks.md", "Skip work that is under way")
    assert said == "refreshing\nskipped\n"


@pytest.mark.parametrize(
    ("page", "heading", "command"),
    [
        (LOCKS, "Write under the lock", "python3 export.py"),
        (SHELL, "Locks", "sh export.sh"),
    ],
    ids=["python", "shell"],
)
def test_a_lock_program_inserts_once_and_is_fenced(terminal, page, heading, command):
    terminal.follow(LOCKS, "Fence the table")
    terminal.create_files(page, heading)
    assert terminal.run(f"for _ in 1 2 3; do {command} \"it's ü\" & done; wait") == ""
    assert terminal.run("psql -Atc 'SELECT id FROM export'") == "it's ü\n"
    terminal.run("psql -c \"SELECT tenure.begin_lock('shop', 'export:1', 1000000000000000, 'b')\"")
    assert "stale generation" in terminal.run(f"! {command} 1")


@pytest.mark.parametrize("stop", [signal.SIGTERM, signal.SIGINT])
def test_the_shard_program_settles_every_account_and_drains(terminal, stop):
    def fewest():
        return int(terminal.run("psql -Atc 'SELECT min(settled) FROM account'"))

    terminal.follow(SHARDS, "Fence the table")
    terminal.create_files(SHARDS, "Run the workers")
    worker = terminal.start(commands(SHARDS, "Run the workers")[0])
    eventually(lambda: fewest() > 0)
    worker.signal(stop)
    assert worker.wait() == (0 if stop == signal.SIGTERM else -signal.SIGINT)
    assert "shard " not in worker.stderr.replace("shards", ""), worker.stderr
    assert fewest() > 1
