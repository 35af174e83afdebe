"""Real applications run a schedule by the guide, and --test-command finds the unfenced ones."""

import re
import shlex
import shutil
import signal
import sys

from tests.harness import store_server

store_server.need(
    "applications",
    ["initdb", "psql", "mariadbd", "pgbouncer", "php", "node"],
    ["psycopg2", "pymysql", "django", "sqlalchemy"],
    "more-stores",
)

import pytest  # noqa: E402
from test_postgresql_drivers import PROGRAMS  # noqa: E402
from test_setups_postgresql import pooler  # noqa: E402
from tests.harness.account_database import STANDING, serving  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.guarded_database import fence_sql, find_tool  # noqa: E402
from tests.harness.manual import ROOT, Terminal, commands  # noqa: E402
from tests.harness.process_tree import descendants, send  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.thorough

GUIDE = "docs/guides/fence-a-database.md"
PATIENCE = 180
# The folder, the first migration, the job, and how the job reports a database error.
APPLICATIONS = {
    "Django": ("django_job", "./manage.py migrate", "./manage.py bill", "OperationalError"),
    "Laravel": ("laravel", "php artisan migrate:install", "php artisan bill", "SQLSTATE"),
    "Knex": ("knex", "npx knex migrate:currentVersion", "node bill.cjs", "severity"),
}


class Shop:
    """An application with the web user's credentials, whose schedule the guide has fenced."""

    def __init__(self, name, db, terminal, port):
        folder, migrate, job, self.error = APPLICATIONS[name]
        postgres = db.STORE == "postgres"
        database = db.name if postgres else "shop"
        address = f"127.0.0.1:{port}/{database}"
        web = {
            "DB_CONNECTION": "pgsql" if postgres else "mysql", "DB_HOST": "127.0.0.1",
            "DB_PORT": port, "DB_DATABASE": database, "DB_NAME": database, "DB_USER": db.other,
            "DB_USERNAME": db.other, "DB_PASSWORD": "x",
            "DATABASE_URL": f"postgres://{db.other}:x@{address}",
        }  # fmt: skip
        shutil.copytree(PROGRAMS / folder, terminal.folder, dirs_exist_ok=True)
        (terminal.folder / "node_modules").symlink_to(find_tool("knex").parent)
        (terminal.folder / ".env").write_text("".join(f"{k}={v}\n" for k, v in web.items()))
        (terminal.folder / ".npmrc").write_text("offline=true\nupdate-notifier=false\n")
        (terminal.folder / ".my.cnf").write_text("[client]\nuser=root\nprotocol=tcp\n")
        terminal.environment |= db.environment | (web if name == "Django" else {})

        row = re.search(rf"(?m)^\| {name}.*`(.*)` \| `(.*)` \|$", (ROOT / GUIDE).read_text())
        given = row[1].replace("db.shop.svc/shop", address)
        self.variables = dict(one.split("=") for one in given.split())
        steps = "".join(commands(GUIDE, "Fence a schedule"))
        steps = steps.replace("./manage.py showmigrations", row[2]).replace("./manage.py bill", job)
        if not postgres:
            steps = re.sub("postgres|psql.*", "mysql", steps)
        steps = steps.replace("--role shop", f"--role {db.other if postgres else 'billing_writer'}")
        install, self.test, self.schedule = steps.splitlines()

        sample, setup, _ = commands(GUIDE, "PostgreSQL" if postgres else "MySQL and MariaDB")
        setup = setup.partition("tenure fence")[0]
        if postgres:
            db.admin(f"DROP TABLE invoice; GRANT CREATE ON SCHEMA public TO {db.other}")
            db.connect(db.other)("CREATE TABLE invoice (customer text)")
            setup = setup.replace("shop", db.other)
            terminal.run(f"{migrate}; export PGUSER=postgres; {setup}{install}")
        else:
            db.admin(f"GRANT ALL ON shop.* TO {db.other}")
            terminal.run(f"{sample}{setup}{install}; {migrate}")
            db.admin("USE shop")
        user = "PGUSER" if postgres else "TENURE_MYSQL_USER"
        terminal.environment |= {user: "billing_job", db.PASSWORD: "change-me", db.PORT: port}


def freeze_the_first_holder(shop, db, terminal):
    def replica(name):
        sidecar = terminal.start(f"tenure run --group shop --instance {name} --pod-name {name}")
        return sidecar, terminal.start(f"env RUN={name} TENURE_INSTANCE={name} {shop.schedule}")

    def rows():
        return [customer for (customer,) in db.admin("SELECT customer FROM invoice")]

    sidecar, first = replica("old")
    runs = "tenure runs --group shop --lock billing"
    eventually(lambda: "0 2 * * *" in terminal.run(f"{runs} || true"), PATIENCE, pause=1)
    terminal.run(f"{runs} start")
    eventually(lambda: rows() == ["old"], PATIENCE, lambda: first.stderr)
    *_, program = pod = [sidecar.pid, first.pid, *descendants(first.pid)]
    send(pod, signal.SIGSTOP)
    try:
        terminal.run("touch old new")
        _, second = replica("new")
        eventually(lambda: rows() == ["new done"] * 2, PATIENCE, lambda: second.stderr)
        send([program], signal.SIGCONT)
        eventually(
            lambda: "old done" in rows() or shop.error in first.stdout + first.stderr,
            PATIENCE,
            lambda: first.stdout + first.stderr,
        )
        assert rows() == ["new done"] * 2
    finally:
        send(pod, signal.SIGCONT)


@pytest.mark.parametrize(
    "name, server, pooled",
    [
        ("Django", "postgres15", False),
        ("Knex", "postgres15", True),
        ("Laravel", "mysql", False),
        ("Laravel", "mariadb", False),
        ("Laravel", "postgres15", False),
    ],
)
def test_a_schedule_is_fenced_by_the_guide_alone(name, server, pooled, dev, tmp_path, started):
    terminal = Terminal(tmp_path, started)
    terminal.environment["KUBECONFIG"] = str(dev.kubeconfig)
    with serving(server, tmp_path, logged=False) as make:
        db = make()
        # By default, PgBouncer lets each stale statement wait for two minutes.
        port = pooler(db, started, "query_wait_timeout = 10") if pooled else str(db.port)
        shop = Shop(name, db, terminal, port)
        terminal.start("tenure run --group shop --pod-name test")
        as_the_web_user = terminal.run(shop.test, code=1)
        assert re.findall(r"(?m)^(\S+) +(?:fail|untested) ", as_the_web_user) == ["program"]
        assert "still succeeded" in as_the_web_user
        terminal.environment |= shop.variables
        assert "worked in both terms" in terminal.run(shop.test)
        freeze_the_first_holder(shop, db, terminal)
        db.close_sessions()


WRITE = "DELETE FROM invoice WHERE false"
SQLALCHEMY = f"""import os, sqlalchemy
with sqlalchemy.create_engine(os.environ['DATABASE_URL']).begin() as db:
    db.execute(sqlalchemy.text('{WRITE}'))"""
KNEX = f"""const db = require('knex')({{client: 'pg', connection: process.env.DATABASE_URL}});
db.raw('{WRITE}').finally(() => db.destroy())"""
DRIZZLE = f"""const client = require('postgres').default(process.env.DATABASE_URL);
const db = require('drizzle-orm/postgres-js').drizzle({{client}});
db.execute('{WRITE}').finally(() => db.$client.end())"""
NO_ROWS = {
    "sqlalchemy": [sys.executable, "-c", SQLALCHEMY],
    "knex": [shutil.which("node"), "-e", KNEX],
    "drizzle": [shutil.which("node"), "-e", DRIZZLE],
}


@pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)
@pytest.mark.parametrize(
    "driver, setup, fenced",
    [
        ("sqlalchemy", "plain", True),
        ("knex", "plain", True),
        ("drizzle", "plain", False),
        ("sqlalchemy", "options", False),
        ("knex", "options", False),
        ("sqlalchemy", "pooler", False),
    ],
)
def test_a_driver_that_loses_the_term_is_caught(accounts, dev, started, driver, setup, fenced):
    db, port = accounts, accounts.port
    db.admin(f"GRANT ALL ON invoice TO {db.login}")
    db.admin(fence_sql("--group=shop", "--table=invoice", "--mode=shared"))
    if setup == "pooler":
        port = pooler(db, started, "ignore_startup_parameters = options")
    url = f"postgresql://{db.login}:{STANDING}@127.0.0.1:{port}/{db.name}"
    url += "?options=-csearch_path%3Dpublic" * (setup == "options")
    flags = "--group=shop", "--lock=k", f"--test-command={shlex.join(NO_ROWS[driver])}"
    found = objections(db, dev, *flags, DATABASE_URL=url, NODE_PATH=str(find_tool("knex").parent))
    assert fenced or "still succeeded" in found.pop("program")
    assert not found
