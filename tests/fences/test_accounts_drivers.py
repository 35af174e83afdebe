"""Programs that know nothing of Tenure, on real drivers and pools, under the account fence."""

import contextlib
import os
import select
import shutil
import signal
import subprocess
import sys

from tests.harness import store_server

store_server.need(
    "postgresql",
    ["initdb", "psql", "mariadbd"],
    ["psycopg2", "psycopg", "asyncpg", "django", "pymysql"],
)

import pytest  # noqa: E402
from test_postgresql_drivers import PROGRAMS, go_program, installed, java_program  # noqa: E402
from test_postgresql_frozen_job import MANAGE, PATIENCE, process_tree  # noqa: E402
from tests.harness.account_database import MYSQL  # noqa: E402
from tests.harness.guarded_database import find_tool  # noqa: E402
from tests.harness.process import Process  # noqa: E402
from tests.harness.process_tree import send  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.thorough

ENV = shutil.which("env")


def python(driver):
    return lambda _: [sys.executable, PROGRAMS / "each_line.py", driver]


def django(_):
    return [sys.executable, "-B", MANAGE, "each_line"]


def node(driver):
    def command(_):
        modules = find_tool(f"node-{driver}").parent
        return [ENV, f"NODE_PATH={modules}", installed("node"), PROGRAMS / "each_line.cjs", driver]

    return command


def go(folder):
    return go_program(folder, "gomysql")


def hikari(folder):
    return java_program(folder, "WithHikari", f"{find_tool('hikari').parent}/*")


ON_POSTGRES = {
    "psycopg": python("psycopg"), "asyncpg": python("asyncpg"), "django": django,
    "hikari": hikari, "node-pg": node("pg"),
}  # fmt: skip
ON_MYSQL = {"mysql2": node("mysql2"), "pymysql": python("pymysql"), "go": go, "hikari": hikari}
CASES = [
    pytest.param(server, command, id=f"{server}-{name}")
    for server, drivers in [("postgres15", ON_POSTGRES), *((one, ON_MYSQL) for one in MYSQL)]
    for name, command in drivers.items()
]


def urls(db, user, password):
    """The variables of the programs that do not read PG*."""
    scheme = "postgresql" if db.STORE == "postgres" else "mariadb" if db.mariadb else "mysql"
    host = f"127.0.0.1:{db.port}"
    tls = "&sslMode=disable" if scheme == "mariadb" else ""  # its driver defaults to TLS
    key = "allowPublicKeyRetrieval=true"  # without TLS, mysql2 needs it for every account
    return {
        "DATABASE_URL": f"mysql://{user}:{password}@{host}/{db.name}?{key}",
        "DATABASE_DSN": f"{user}:{password}@tcp({host})/{db.name}",
        "JDBC_URL": f"jdbc:{scheme}://{host}/{db.name}?user={user}&password={password}{tls}",
    }


class Job:
    """A program under `tenure exec --fence`, which answers each line with "ok" or "failed ..."."""

    def __init__(self, db, dev, folder, name, command, fence=None):
        """`fence` replaces the flag --fence."""
        self.dev, self.frozen = dev, []
        flags = ["--direct", f"--kubeconfig={dev.kubeconfig}", "--lease=billing"]
        flags += ["--absent-lease=take", f"--pod-name={name}"]
        flags += [f"--fence={db.STORE}"] if fence is None else fence
        variables = {**urls(db, "TENURE_DB_USER", "TENURE_DB_PASSWORD"), **db.environment}
        self.process = Process(
            folder, name, ["exec", *flags, "--", *command],
            {**variables, "PATH": "/nowhere", "RUN": name},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        )  # fmt: skip

    def __call__(self, line):
        popen = self.process.popen
        os.write(popen.stdin.fileno(), f"{line}\n".encode())
        assert select.select([popen.stdout], [], [], PATIENCE)[0], self.process.stderr
        answer = popen.stdout.readline().decode().strip()
        assert answer, self.process.stderr
        return answer

    def lose_lease(self):
        """Freezes exec and its watchdog, so that nothing stops the program, and frees the Lease."""
        pod = process_tree(self.process.pid)
        self.frozen = [p for p in pod if os.path.samefile(f"/proc/{p}/exe", f"/proc/{pod[0]}/exe")]
        send(self.frozen, signal.SIGSTOP)

        def freed():  # a renewal may still be on its way
            lease = self.dev.lease("billing")
            if not lease["spec"].pop("holderIdentity", None):
                return True
            with contextlib.suppress(AssertionError):
                self.dev.put(lease)
            return False

        eventually(freed)

    def stop(self):
        self.process.popen.stdin.close()
        send(self.frozen, signal.SIGCONT)
        self.process.stop()
        self.process.popen.stdout.close()


@pytest.fixture
def job(fenced_accounts, dev, tmp_path, started):
    def start(name, command):
        started.append(Job(fenced_accounts, dev, tmp_path, name, command))
        return started[-1]

    return start


def tables(db):
    schema = "public" if db.STORE == "postgres" else db.name
    sql = "SELECT table_name FROM information_schema.tables WHERE table_schema = %s"
    return {name for (name,) in db.admin(sql, schema)}


def work_and_lose_lease(old):
    assert old("INSERT INTO invoice VALUES (1)") == "ok"
    assert old("CREATE TABLE early (n int)") == "ok"
    old.lose_lease()


@pytest.mark.parametrize(
    "account_server, driver", CASES, indirect=["account_server"], scope="module"
)
class TestAfterATakeover:
    def test_the_program_can_neither_write_nor_run_ddl(
        self, fenced_accounts, job, driver, shared_folder
    ):
        db, command = fenced_accounts, driver(shared_folder)
        old = job("old", command)
        work_and_lose_lease(old)
        (account,) = db.accounts()
        assert job("new", command)("INSERT INTO invoice VALUES (2)") == "ok"

        def is_denied_a_new_connection():
            answer = old("INSERT INTO invoice VALUES (3)")
            assert answer.startswith("failed")
            answers.append(answer)
            # MySQL 8.4 answers some unknown user names with the second message.
            return account in answer or "'mysql_native_password' is not loaded" in answer

        answers = []
        eventually(is_denied_a_new_connection, what=lambda: answers[-1])
        assert old("TRUNCATE TABLE invoice").startswith("failed")
        assert old("CREATE TABLE late (n int)").startswith("failed")
        assert (db.rows(), tables(db)) == ([1, 2], {"invoice", "early"})

    def test_with_a_fixed_account_it_does_both(self, fenced_accounts, job, driver, shared_folder):
        db = fenced_accounts
        if db.STORE == "postgres":
            db.admin(f"GRANT CREATE ON SCHEMA public TO {db.other}")
            db.admin(f"ALTER ROLE {db.other} PASSWORD 'x'")  # JDBC demands 4096 SCRAM iterations
        fixed = {"PGUSER": db.other, "PGPASSWORD": "x", **urls(db, db.other, "x")}
        old = job("old", [ENV, *map("=".join, fixed.items()), *driver(shared_folder)])
        work_and_lose_lease(old)
        before = db.accounts()
        assert job("new", [shutil.which("cat")])("begun") == "begun"
        assert db.accounts() != before
        assert old("INSERT INTO invoice VALUES (3)") == "ok"
        assert old("CREATE TABLE late (n int)") == "ok"
        assert (db.rows(), tables(db)) == ([1, 3], {"invoice", "early", "late"})


@pytest.mark.ci
@pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)
def test_a_later_term_builds_on_a_django_migration(fenced_accounts, job):
    db = fenced_accounts
    applied = "SELECT name FROM django_migrations ORDER BY id"
    old = job("old", django(None))
    assert old("manage.py migrate billing 0001") == old("manage.py bill 1") == "ok"
    old.lose_lease()
    new = job("new", django(None))
    assert new("SELECT 1") == "ok"
    for command in ("migrate", "migrate billing zero", "bill 1"):
        assert old(f"manage.py {command}").startswith("failed")
    assert db.admin(applied) == [("0001_initial",)]

    assert new("manage.py migrate") == new("manage.py bill 1") == "ok"
    assert db.admin(applied) == [("0001_initial",), ("0002_wider_number",)]
    bills = db.admin("SELECT number, run, pg_typeof(number)::text FROM billing_bill ORDER BY id")
    assert bills == [(1, "old", "integer"), (2, "new", "integer")]
    owners = db.admin("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'")
    assert owners == [(db.role,)]
