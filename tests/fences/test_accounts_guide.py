"""The commands of the guide to the fence with an account for each term."""

import re

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, serving  # noqa: E402
from tests.harness.manual import Terminal, commands, shown  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402

GUIDE = "docs/guides/fence-a-database.md"


@pytest.fixture
def terminal(tmp_path, started):
    made = Terminal(tmp_path, started)
    made.start("tenure run --embedded --lease billing")
    return made


def test_on_postgresql_the_job_writes_only_under_exec(terminal):
    with store_server.running(PostgresqlServer) as server:
        terminal.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(server.port)}
        terminal.environment |= {"PGUSER": "postgres", "PGDATABASE": "postgres"}
        assert "warning" not in terminal.follow(GUIDE, "PostgreSQL").lower()
        assert "denied" in terminal.run("psql -U billing_job -c 'DELETE FROM invoice'", code=1)
        terminal.run("psql -c 'ALTER DATABASE postgres OWNER TO billing_job'")
        terminal.run("psql -c 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC'")
        terminal.follow(GUIDE, "Revoke on PostgreSQL")
        said = terminal.follow(GUIDE, "Test the fence")
        assert set(shown(GUIDE, "Test the fence")) <= {"...", *said.splitlines()}
        terminal.create_files(GUIDE, "Test it in the cluster")
        assert terminal.run("tenure inject --image t:1 test-fence.yaml").count("--test-fence") > 1
        terminal.follow(GUIDE, "Remove the fence")
        assert terminal.run("psql -Atc 'SELECT * FROM invoice'") == "anna\n"
        assert "tenure" not in terminal.run(r"psql -c '\du' -c '\dn'")


def test_with_the_secret_the_job_never_starts_as_the_standing_account(terminal):
    secret = commands(GUIDE, "Pass the account to your program")[0]
    variables = dict(re.findall(r"--from-literal=(\w+)=(\S+)", secret))
    without_psql = 'env PATH=/nowhere "$(command -v tenure)" exec --fence postgres'
    with store_server.running(PostgresqlServer) as server:
        local = {"PGHOST": "127.0.0.1", "PGPORT": str(server.port), "PGDATABASE": "postgres"}
        terminal.environment |= local | {"PGUSER": "postgres"}
        terminal.follow(GUIDE, "PostgreSQL")
        terminal.environment |= variables | local
        assert "8 of 8" in terminal.run(f"{without_psql} --test-fence")
        job = f"{without_psql} -- /usr/bin/printenv PGUSER"
        assert terminal.run(job).startswith("tenure_")
        terminal.run("psql -U postgres -c 'ALTER ROLE billing_job NOLOGIN'")
        assert "not permitted to log in" in terminal.run(job, code=125)


@pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)
def test_an_administrator_who_is_no_superuser_converts_a_job(terminal, accounts):
    db = accounts
    db.admin(f"DROP TABLE invoice; ALTER DATABASE {db.name} OWNER TO {db.installer}")
    db.admin(f"ALTER SCHEMA public OWNER TO {db.installer}")
    terminal.environment |= db.environment | {"PGUSER": db.installer, "PGPASSWORD": "x"}
    terminal.follow(GUIDE, "PostgreSQL")
    db.admin("CREATE TABLE rate (); ALTER TABLE rate OWNER TO billing_job")
    terminal.follow(GUIDE, "Revoke on PostgreSQL")
    assert "8 of 8" in terminal.follow(GUIDE, "Test the fence")


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_on_mariadb_the_job_writes_under_exec(terminal, accounts):
    (terminal.folder / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
    terminal.environment |= {"MYSQL_HOST": "127.0.0.1", "MYSQL_TCP_PORT": str(accounts.port)}
    assert "warning" not in terminal.follow(GUIDE, "MySQL and MariaDB").lower()
    assert accounts.admin("SELECT * FROM shop.invoice") == [("1",)]


@pytest.mark.parametrize("kind", ["mariadb", pytest.param("mysql", marks=pytest.mark.thorough)])
def test_a_converted_job_keeps_its_view(tmp_path, started, dev, kind):
    terminal = Terminal(tmp_path, started)
    (tmp_path / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
    view = "VIEW billed AS SELECT * FROM invoice"
    with serving(kind, tmp_path) as make:
        terminal.environment |= {
            "MYSQL_HOST": "127.0.0.1",
            "MYSQL_TCP_PORT": str(make.args[0].port),
            "KUBECONFIG": str(dev.kubeconfig),
        }
        setup, install = commands(GUIDE, "MySQL and MariaDB")[0].rstrip().rsplit("\n", 1)
        terminal.run(setup)
        terminal.run("mysql -e 'GRANT ALL ON shop.* TO billing_job'")
        terminal.run(f"mysql shop -e 'CREATE DEFINER=billing_job {view}'")
        assert "billed" in terminal.run(install)

        (tmp_path / "objects.sql").write_text(f"DROP VIEW billed; CREATE {view}")
        listed = terminal.follow(GUIDE, "Revoke on MySQL and MariaDB")
        assert "`shop`.*" in listed and "`tenure_account`" in listed
        terminal.run("mysql -e 'REVOKE ALL ON shop.* FROM billing_job'")

        (tmp_path / "objects.sql").write_text("INSERT INTO billed VALUES ('anna')")
        assert "warning" not in terminal.follow(GUIDE, "Revoke on MySQL and MariaDB").lower()
        assert terminal.run("mysql shop -Ne 'SELECT * FROM billed'") == "anna\n"
