"""Django and Flyway on the guide's fence: ten terms, a frozen holder, and a restore."""

import contextlib
import itertools
import subprocess
import types

from tests.harness import store_server

store_server.need("frameworks", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql", "django"])

import pytest  # noqa: E402
from test_accounts_drivers import PROGRAMS, Job, django, installed  # noqa: E402
from tests.harness.account_database import serving  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.guarded_database import find_tool  # noqa: E402
from tests.harness.manual import Terminal, commands  # noqa: E402

GUIDE = "docs/guides/fence-a-database.md"


def flyway(folder):
    path = f"{folder}:{find_tool('flyway').parent}/*:/usr/share/java/postgresql.jar"
    subprocess.run(
        [installed("javac"), "-cp", path, "-d", folder, PROGRAMS / "WithFlyway.java"], check=True
    )
    (folder / "sql").mkdir()
    for n in range(1, 13):
        view = "CREATE VIEW billing_bill AS SELECT * FROM invoice;" * (n == 1)
        (folder / f"sql/V{n}__bill.sql").write_text(
            f"{view} INSERT INTO billing_bill VALUES ('{n}');"
        )
    return [installed("java"), "-XX:TieredStopAtLevel=1", "-cp", path, "WithFlyway"]


@contextlib.contextmanager
def prepared_by_the_guide(name, terminal):
    """Yields what Job needs of a database, and the command that installs the fence."""
    with serving(name, terminal.folder, logged=False) as make:
        port, postgres = str(make.args[0].port), name != "mariadb"
        address = {
            "PGHOST": "127.0.0.1",
            "PGPORT": port,
            "PGDATABASE": "postgres",
            "MYSQL_HOST": "127.0.0.1",
            "MYSQL_TCP_PORT": port,
        }
        terminal.environment |= address | {"PGUSER": "postgres"}
        script = commands(GUIDE, "PostgreSQL" if postgres else "MySQL and MariaDB")[0]
        terminal.run(script)
        if postgres:
            terminal.follow(GUIDE, "Revoke on PostgreSQL")
        url = (
            f"postgresql://127.0.0.1:{port}/postgres"
            if postgres
            else f"mariadb://127.0.0.1:{port}/shop"
        )
        variables = address | {
            "PGUSER": "billing_job", "PGPASSWORD": "change-me",
            "TENURE_MYSQL_USER": "billing_job", "TENURE_MYSQL_PASSWORD": "change-me",
            "FLYWAY_URL": f"jdbc:{url}", "FLYWAY_LOCATIONS": f"filesystem:{terminal.folder}/sql",
            "FLYWAY_USER": "TENURE_DB_USER", "FLYWAY_PASSWORD": "TENURE_DB_PASSWORD",
            "FLYWAY_BASELINE_ON_MIGRATE": "true", "FLYWAY_BASELINE_VERSION": "0",
        }  # fmt: skip
        yield types.SimpleNamespace(
            STORE="postgres" if postgres else "mysql", PASSWORD="PGPASSWORD", mariadb=True,
            port=port, name="shop", environment=variables, install=script.splitlines()[-1],
        )  # fmt: skip


@pytest.mark.parametrize(
    "server, program", [("postgres15", django), ("postgres15", flyway), ("mariadb", flyway)]
)
def test_ten_terms_a_frozen_holder_and_a_restore(server, program, dev, tmp_path, started):
    terminal, command, names = Terminal(tmp_path, started), program(tmp_path), itertools.count()
    (tmp_path / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
    dump, restore, query = "pg_dump -c --if-exists", "psql -v ON_ERROR_STOP=1", "psql -Atc"
    if server == "mariadb":
        dump, restore, query = "mysqldump -h127.0.0.1 shop", "mysql shop", "mysql shop -Ne"

    def bill(job, number):
        return job("manage.py bill 1" if program is django else str(number))

    def term(db, number):
        started.append(job := Job(db, dev, tmp_path, f"job{next(names)}", command))
        if program is django:
            assert job("manage.py migrate") == "ok"
        assert bill(job, number) == "ok"
        return job

    def finish(job):
        job.process.popen.stdin.close()
        assert job.process.wait() == 0

    with prepared_by_the_guide(server, terminal) as db:
        for number in range(1, 10):
            finish(term(db, number))
        frozen = term(db, 10)
        frozen.lose_lease()
        finish(term(db, 11))
        assert all(bill(frozen, 12).startswith("failed") for _ in range(2))
        terminal.run(f"{dump} > dump.sql")
    with prepared_by_the_guide(server, terminal) as db:
        terminal.run(f"{restore} < dump.sql; {db.install}")
        finish(term(db, 12))
        assert terminal.run(f"{query} 'SELECT count(*) FROM billing_bill'") == "12\n"
        assert objections(db, dev) == {}
