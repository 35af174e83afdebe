"""One history of a shared database, with the guide's fence and without it.

Whatever works without the fence must work with it, except for a replaced holder's writes."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from shared_database import SharedMysql, SharedPostgres  # noqa: E402
from tests.harness.account_database import ERRORS  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.manual import commands  # noqa: E402

pytestmark = pytest.mark.thorough


def insert(customer, table="invoice"):
    return f"INSERT INTO {table} (customer) VALUES ('{customer}')"


class Life:
    def __init__(self, db):
        self.db, self.steps, self.failures = db, 0, {}
        self.stale_attempts = self.stale_writes = 0

    def step(self, name, action, *arguments):
        self.steps += 1
        try:
            action(*arguments)
        except (AssertionError, *ERRORS) as error:
            self.failures[name] = str(error)[-1000:]

    def count(self, customer):
        sql = f"SELECT count(*) FROM invoice WHERE customer = '{customer}'"
        return int(self.db.sql("shop", sql))

    def both_write(self, table="invoice"):
        self.db.run_job(insert("job", table))
        self.db.sql("shop", insert("web", table))

    def release(self, first, statements, table="invoice"):
        self.db.migrate(first, statements)
        self.both_write(table)

    def install(self, with_login=True):
        db = self.db
        if db.fenced:
            if with_login:
                db.run("admin", db.create_login)
            said = db.run("admin", db.install)
            assert "WARNING" not in said
            assert objections(db, db.dev) == {}

    def frozen_holder(self, meanwhile=lambda: None):
        """The web application's transaction spans the takeover."""
        old = self.db.start_job()
        answer = old(insert("job"))
        old.lose_lease()
        assert answer == "ok"
        meanwhile()
        web, before = self.db.connect(), self.count("stale")
        web("BEGIN")
        web(insert("web"))
        self.db.run_job(insert("job"))
        web("COMMIT")
        web.connection.close()
        for _ in range(4):  # on its old connection, and then on new ones
            self.stale_attempts += 1
            old(insert("stale"))
        self.stale_writes += self.count("stale") - before

    def rotate_passwords(self):
        job = self.db.start_job()
        try:
            assert job(insert("job")) == "ok"
            self.db.set_password("shop", "rotated")
            if self.db.fenced:
                self.db.set_password("billing_job", "rotated-too")
            assert job(insert("job")) == "ok"
        finally:
            job.process.popen.stdin.close()
            job.process.wait()
        self.both_write()

    def dump(self):
        self.dumped = self.count("job"), self.count("web")
        self.db.run("backup", self.db.DUMP)

    def restore(self):
        self.db.run("shop", self.db.restore)
        assert (self.count("job"), self.count("web")) == self.dumped
        self.db.sql("shop", "SELECT * FROM unpaid")

    def restore_in_new_database(self):
        self.db.recreate()
        self.restore()
        self.install(with_login=False)

    def restore_on_new_server(self):
        db = self.db
        db.passwords["shop"], db.secret[db.PASSWORD] = "web-secret", "change-me"
        db.move_to_new_server()
        self.restore()
        if db.fenced:
            db.run("admin", db.create_login)
            refused = db.start_job().process
            assert refused.wait() == 125 and "tenure fence" in refused.stderr, refused.stderr
        self.install(with_login=False)

    def remove(self):
        db = self.db
        if db.fenced:
            db.fenced = False
            db.run("admin", db.remove)
        schemas = db.sql("admin", "SELECT schema_name FROM information_schema.schemata")
        assert "tenure_account" not in schemas
        self.both_write("unpaid")

    def live(self):
        db, step = self.db, self.step
        db.move_to_new_server()
        step("installation", self.install)
        if db.fenced and db.STORE == "postgres":  # the web application has a fence of its own
            db.run("shop", *commands("docs/guides/read-the-generation.md", "Fence a transaction"))
        for first, own, other in ("job", "receipt", "invoice"), ("web", "refund", "receipt"):
            table = f"CREATE TABLE {own} ({db.SERIAL}, customer text)"
            step(f"the {first} adds a table", self.release, first, table, own)
            column = f"ALTER TABLE {other} ADD note text"
            step(f"the {first} alters the other's table", self.release, first, column, other)
        view = "CREATE OR REPLACE VIEW unpaid AS SELECT customer FROM invoice"
        step("the job adds a view", self.release, "job", view, "unpaid")
        step("a slow migration", self.release, "job", db.SLEEP.format(12))
        step("a frozen holder", self.frozen_holder)
        step("a password rotation", self.rotate_passwords)
        step("a dump", self.dump)
        step("a restore in place", self.frozen_holder, self.restore)
        step("a restore in a new database", self.frozen_holder, self.restore_in_new_database)
        step("a restore on a new server", self.restore_on_new_server)
        step("a frozen holder on that server", self.frozen_holder)
        step("the job replaces the restored view", self.release, "job", view, "unpaid")
        step("the removal", self.remove)
        step("the web replaces the job's view", self.release, "web", view, "unpaid")


@pytest.mark.parametrize("server", ["postgres18", "mysql84", "postgres15", "mariadb"])
def test_the_fence_stops_stale_writes_and_nothing_else(server, dev, tmp_path, shared_folder):
    def lived(fenced):
        folder = tmp_path / ("fenced" if fenced else "control")
        folder.mkdir()
        kind = SharedPostgres if server.startswith("postgres") else SharedMysql
        life = Life(kind(server, fenced, dev, folder, shared_folder))
        with life.db.running:
            life.live()
        print(
            f"{server}, {folder.name}: {len(life.failures)} of {life.steps} steps failed, "
            f"{life.stale_writes} of {life.stale_attempts} stale writes passed"
        )
        return life

    fenced, control = lived(True), lived(False)
    assert control.failures == {}
    assert control.stale_writes > 0
    assert fenced.failures == {}, "these steps work only without the fence"
    assert (fenced.stale_writes, fenced.stale_attempts) == (0, control.stale_attempts)
