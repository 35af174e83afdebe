"""The commands of the guide to the fence with an account for each term."""

import re

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES  # noqa: E402
from tests.harness.guarded_database import Session  # noqa: E402
from tests.harness.manual import Terminal, commands, shown  # noqa: E402

GUIDE = "docs/guides/fence-a-database.md"
JOB = "PGUSER=billing_job PGPASSWORD=change-me"


@pytest.fixture
def terminal(tmp_path, started):
    made = Terminal(tmp_path, started)
    made.start("tenure run --embedded --lease billing")
    return made


@pytest.fixture
def administrator(terminal, account_server):
    """Points the terminal at PostgreSQL, as an administrator who is no superuser."""
    port = account_server.args[0].port
    root = Session(user="postgres", port=port)
    root("CREATE ROLE admin LOGIN CREATEROLE CREATEDB PASSWORD 'a'")
    terminal.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(port), "PGDATABASE": "shop"}
    terminal.environment |= {"PGUSER": "admin", "PGPASSWORD": "a"}
    yield root
    root("DROP DATABASE shop WITH (FORCE)")
    roles = "SELECT rolname FROM pg_roles WHERE rolname !~ '^(pg_|postgres$)' ORDER BY oid DESC"
    for (role,) in root(roles):
        root(f"DROP ROLE {role}")
    root.connection.close()


@pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)
@pytest.mark.usefixtures("administrator")
class TestOnPostgresql:
    def test_the_job_writes_only_under_exec(self, terminal):
        said = terminal.follow(GUIDE, "PostgreSQL")
        assert "warning" not in said.lower()
        assert "denied" in terminal.run(f"{JOB} psql -c 'DELETE FROM invoice'", code=1)
        said = terminal.follow(GUIDE, "Test the fence")
        assert set(shown(GUIDE, "Test the fence")) <= {"...", *said.splitlines()}
        terminal.create_files(GUIDE, "Test it in the cluster")
        assert terminal.run("tenure inject --image t:1 test-fence.yaml").count("--test-fence") > 1
        terminal.run(commands(GUIDE, "Remove the fence")[0])
        assert terminal.run("psql -Atc 'SELECT * FROM invoice'") == "anna\n"
        assert "tenure" not in terminal.run(r"psql -c '\du' -c '\dn'")

    def test_with_the_secret_the_job_never_starts_as_the_standing_account(
        self, terminal, administrator
    ):
        secret = commands(GUIDE, "Pass the account to your program")[0]
        variables = dict(re.findall(r"--from-literal=(\w+)=(\S+)", secret))
        without_psql = 'env PATH=/nowhere "$(command -v tenure)" exec --fence postgres'
        terminal.follow(GUIDE, "PostgreSQL")
        terminal.environment |= variables | {"PGHOST": "127.0.0.1"}
        assert "8 of 8" in terminal.run(f"{without_psql} --test-fence")
        job = f"{without_psql} -- /usr/bin/printenv PGUSER"
        assert terminal.run(job).startswith("tenure_")
        administrator("ALTER ROLE billing_job NOLOGIN")
        assert "not permitted to log in" in terminal.run(job, code=125)

    @pytest.mark.parametrize("owner", ["shop", "admin"])
    def test_with_a_separate_role_each_side_uses_the_others_tables(self, terminal, owner):
        application, setup, _ = commands(GUIDE, "PostgreSQL")
        (role,) = commands("docs/reference/account-fence.md", "A separate role")
        web, job = "PGUSER=shop PGPASSWORD=web-secret", f"{JOB} tenure exec --fence postgres --"
        if owner == "admin":
            application, web = "psql -d postgres -c 'CREATE DATABASE shop'\n", ""
            role = re.sub(r".*omit this.*\n", "", role).replace("shop", "admin")
        terminal.run(application + role + setup.replace("shop", "billing_writer"))
        for creator, user, table in (web, job, "refund"), (job, web, "receipt"):
            terminal.run(f"{creator} psql -c 'CREATE TABLE {table} (id serial)'")
            terminal.run(f"{user} psql -c 'INSERT INTO {table} DEFAULT VALUES'")
        terminal.run(f"{web} psql -c 'ALTER TABLE receipt ADD note text'")
        assert "8 of 8" in terminal.run(f"{JOB} tenure exec --fence postgres --test-fence")


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_on_mariadb_the_job_writes_under_exec(terminal, accounts):
    (terminal.folder / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
    terminal.environment |= {"MYSQL_HOST": "127.0.0.1", "MYSQL_TCP_PORT": str(accounts.port)}
    assert "warning" not in terminal.follow(GUIDE, "MySQL and MariaDB").lower()
    assert accounts.admin("SELECT * FROM shop.invoice") == [("1",)]
