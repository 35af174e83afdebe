"""Each page that needs no cluster works twice in a row, for a user other than root. The second
pass finds the first one's files, tables and generations. Other tests check the pages' output."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import contextlib  # noqa: E402
import re  # noqa: E402

import pytest  # noqa: E402
from psycopg2.extensions import parse_dsn  # noqa: E402
from tests.harness.free_port import free_port  # noqa: E402
from tests.harness.manual import ROOT, commands, shown  # noqa: E402
from tests.harness.ordinary_user import OrdinaryTerminal  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

TUTORIAL, LOCKS = "docs/getting-started.md", "docs/guides/locks.md"
ACCOUNTS = "docs/guides/fence-a-database.md"
SIDECAR = "tenure run --embedded --lease billing --group shop"


@pytest.fixture(scope="module")
def url():
    with store_server.running(PostgresqlServer) as server:
        yield server.url


@pytest.fixture
def terminal(tmp_path_factory, started, url):
    """With the Python client and a new database. The sockets need a short path."""
    made = OrdinaryTerminal(tmp_path_factory.mktemp("u"), started)
    parts = parse_dsn(url)
    parts["database"] = parts.pop("dbname")
    made.environment |= {f"PG{name.upper()}": value for name, value in parts.items()}
    made.run("psql -c 'DROP DATABASE IF EXISTS guide WITH (FORCE)' -c 'CREATE DATABASE guide'")
    made.environment |= {
        "PGDATABASE": "guide",
        "DATABASE_URL": f"{url.rpartition('/')[0]}/guide",
        "PYTHONPATH": str(ROOT / "clients/python/src"),
    }
    assert made.run("id -u") != "0\n"
    return made


def stop(process):
    process.terminate()
    assert process.wait() == 0, process.stderr


@contextlib.contextmanager
def sidecar(terminal):
    process = terminal.start(SIDECAR)
    terminal.run("tenure wait --for held")
    yield
    stop(process)


def readme(terminal):
    _, jobs = commands("README.md", "Tenure")
    output = terminal.run(jobs.replace("$PWD/build/dev/sidecar/cli", "bin"))
    assert len(re.findall(r"(?m)^billing in [ab]$", output)) == 1
    assert shown("README.md", "Tenure")[1] in output


def tutorial(terminal):
    """Without "See readiness fail", which needs the default port."""
    terminal.follow(TUTORIAL, "Read the fencing token")
    terminal.follow(TUTORIAL, "Run a command under the lease")
    assert terminal.follow(TUTORIAL, "Run a job once").count("sending invoices") == 1


def locks(terminal):
    for heading in "Take a lock from Python", "Run a command under a lock", "Fence the table":
        terminal.follow(LOCKS, heading)
    assert terminal.follow(LOCKS, "Write under the lock") == "123\n456\n"
    assert terminal.follow(LOCKS, "Skip work that is under way") == "refreshing\nskipped\n"
    assert terminal.follow(LOCKS, "Run work once").count("sending") == 1


def shards(terminal):
    page = "docs/guides/shards.md"
    terminal.follow(page, "Fence the table")
    terminal.create_files(page, "Run the workers")
    fewest = "psql -Atc 'SELECT min(settled) FROM account'"
    before = int(terminal.run(fewest))
    worker = terminal.start(*commands(page, "Run the workers"))
    eventually(lambda: int(terminal.run(fewest)) > before, 60, pause=0.5)
    stop(worker)


def generation(terminal):
    for heading in "Send it with each write", "Fence a transaction":
        terminal.follow("docs/guides/read-the-generation.md", heading)


def table(terminal):
    page = "docs/guides/fence-a-table.md"
    terminal.follow(page, "Install the fence")
    terminal.follow(page, "Run the program")
    assert "stale generation" in terminal.follow(page, "Try a stale write", code=1)
    assert "no generation" in terminal.follow(page, "Try a write without the lock", code=1)
    for heading in "Test the fence", "Share a table with other writers", "Remove the fence":
        terminal.follow(page, heading)


def from_the_fence(heading):
    """The commands of a section of the account fence's guide, as it says to repeat them."""
    script = "".join(commands(ACCOUNTS, heading))
    return script[script.index("tenure fence") :]


def account_fence(terminal):
    if terminal.environment["PGDATABASE"] == "shop":
        terminal.run(from_the_fence("PostgreSQL"))
    else:
        terminal.follow(ACCOUNTS, "PostgreSQL")
        terminal.environment["PGDATABASE"] = "shop"
    terminal.follow(ACCOUNTS, "Test the fence")
    terminal.run(commands(ACCOUNTS, "Remove the fence")[0])


def drills(terminal):
    unfenced, fenced = commands(TUTORIAL, "See why the token matters")
    terminal.run(unfenced, code=1)
    terminal.run(fenced)
    for heading in "Test your store", "Use your own store":
        terminal.follow("docs/guides/test-your-store.md", heading)


def timings(terminal):
    for heading in "Calculate a duration", "Check existing timings":
        terminal.follow("docs/guides/lease-timings.md", heading)


SLOW = (pytest.param(one, marks=pytest.mark.thorough) for one in (table, account_fence, drills))


@pytest.mark.parametrize("follow", [readme, tutorial, locks, shards, generation, timings, *SLOW])
def test_a_page_works_again_with_a_new_sidecar(terminal, follow):
    for _ in range(2):
        with sidecar(terminal):
            follow(terminal)


@pytest.mark.thorough
@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_the_account_fence_works_again_on_mariadb(terminal, accounts):
    heading = "MySQL and MariaDB"
    (terminal.folder / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
    terminal.environment |= {"MYSQL_HOST": "127.0.0.1", "MYSQL_TCP_PORT": str(accounts.port)}
    for script in "".join(commands(ACCOUNTS, heading)), from_the_fence(heading):
        with sidecar(terminal):
            terminal.run(script + commands(ACCOUNTS, "Remove the fence")[1])
    assert len(accounts.admin("SELECT * FROM shop.invoice")) == 2


def contenders(terminal):
    servers, move = commands("docs/operations/maintenance.md", "Try it without a cluster")
    server, first, second = servers.splitlines()
    running = [terminal.start(server)]
    eventually(lambda: running[0].stdout)
    running.append(terminal.start(first))
    eventually(lambda: "held, generation" in terminal.run("tenure status --instance a || :"))
    running.append(terminal.start(second))
    eventually(lambda: "held by a" in terminal.run("tenure status --instance b || :"))
    assert "b holds lease demo" in terminal.run(move)
    for process in reversed(running):
        stop(process)


def examples(terminal):
    """In the order of their page, so that one cannot leave something in the way of the next."""
    page, port = "examples/README.md", str(free_port())
    terminal.run("cp examples/{flash-sale,leader-election,rate-limited-api}/*.* .")
    server = terminal.start(commands(page, "Run them locally")[0].replace("8001", "0"))
    eventually(lambda: server.stdout)
    assert "fenced leaves 4" in terminal.follow(page, "Flash sale")

    lines = commands(page, "Leader election")[0].splitlines()
    embedded, app = (terminal.start(f"env {line}") for line in lines)
    eventually(lambda: "generation" in app.stdout, 60, lambda: app.stderr)
    stop(app)
    stop(embedded)

    gateway = terminal.start(f"./upstream.py --limit 3 --port {port}")
    terminal.run(f"until curl -fs http://127.0.0.1:{port}/seen; do sleep 0.1; done")
    said = terminal.run(commands(page, "Rate-limited API")[0].replace("8080", port))
    assert len(re.findall(r"(?m)^200 in api-", said)) == 8 and '"overLimit": 0' in said, said
    gateway.stop()
    stop(server)


@pytest.mark.thorough
@pytest.mark.parametrize("follow", [contenders, examples])
def test_a_page_works_again_with_a_new_api_server(terminal, follow):
    for _ in range(2):
        follow(terminal)
