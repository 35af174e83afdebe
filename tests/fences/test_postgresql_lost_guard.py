"""A term does not begin while a table that was guarded admits stale writers."""

import re

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Group  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, fence_sql  # noqa: E402
from tests.harness.process import run  # noqa: E402

BEGIN = "SELECT tenure.begin_terms()"
REBUILD = "DROP TABLE invoice; CREATE TABLE invoice (n int)"
# A change, and a write that the change leaves unchecked.
LOSSES = {
    "rebuilt": (REBUILD, "invoice"),
    "swapped": ("""CREATE TABLE copy (LIKE invoice INCLUDING ALL);
        ALTER TABLE invoice RENAME TO old; ALTER TABLE copy RENAME TO invoice""", "invoice"),
    "disabled": ("ALTER TABLE invoice DISABLE TRIGGER USER", "invoice"),
    "attached": ("""CREATE TABLE parent (n int) PARTITION BY LIST (n);
        ALTER TABLE parent ATTACH PARTITION invoice DEFAULT""", "parent"),
    "inherits": ("CREATE TABLE parent (n int); ALTER TABLE invoice INHERIT parent", "parent"),
}  # fmt: skip


@pytest.fixture
def old(db):
    db.owner("CREATE TABLE payment (n int)")
    db.fence("--table", "payment")
    return db.begin(7)


@pytest.mark.parametrize("loss", LOSSES)
def test_no_term_begins_until_the_guard_is_back(db, old, loss):
    change, through = LOSSES[loss]
    db.owner(change)
    db.fence(table="payment")  # must not forget the other table
    db.owner("SET tenure.term = 'billing/7/pod-7'; INSERT INTO invoice VALUES (0)")
    write = f"UPDATE {through} SET n = 6"
    assert (db.writer(6).outcome(write), db.rows()) == ("ok", [6])
    error = db.writer(8).error(BEGIN)
    assert error.pgcode == "FE006" and "public.invoice" in error.diag.message_primary
    assert old.outcome("SELECT tenure.begin_term('billing', 7, 'pod-7')") == "FE006"
    db.fence()
    assert [db.begin(8).outcome(write), old.outcome(write)] == ["ok", "FE001"]


@pytest.mark.parametrize("change", [
    "DROP TABLE invoice",
    "ALTER TABLE invoice RENAME TO bill; CREATE VIEW invoice AS TABLE bill",
    "CREATE TABLE child () INHERITS (invoice)",
    "ALTER TABLE invoice INHERIT payment",
])  # fmt: skip
def test_a_change_that_loses_no_guard_stops_no_term(db, old, change):
    db.owner(change)
    db.begin(8)
    assert old.outcome("DELETE FROM payment") == "FE001"


def test_a_table_that_needs_no_guard_any_more_is_removed(db, old):
    db.owner(REBUILD)
    assert "--remove" in db.writer(8).error(BEGIN).diag.message_hint
    db.fence("--remove")
    assert db.writer(6).outcome(BEGIN) == "FE001"
    db.begin(8)


def test_removing_the_other_table_keeps_the_generation_for_the_lost_one(db, old):
    db.owner(REBUILD)
    db.fence("--remove", table="payment")
    db.fence()
    assert db.writer(6).outcome(BEGIN) == "FE001"
    db.owner(f"{REBUILD}; {fence_sql('--lease', 'billing', '--remove')}")
    assert db.admin("SELECT to_regnamespace('tenure')") == [(None,)]


def test_a_lost_guard_stops_the_locks_and_shards_of_its_group_only(db):
    group = Group(db)
    db.owner("CREATE TABLE report (n int)")
    db.fence(table="report")
    db.owner(REBUILD)
    assert [group.holder(what, 7).begin() for what in ("key", (0, 2))] == ["FE006", "FE006"]
    db.begin(7)


def test_a_linked_fence_pass_still_replaces_its_holder(db):
    db.owner(FENCE_PASS.read_text())
    db.fence()
    db.owner(REBUILD)
    passing = "SELECT fence_pass('billing', %s, 'pod')"
    assert [db.connect().outcome(passing, token) for token in (7, 8, 7)] == ["ok", "ok", "FE001"]


def test_an_upgrade_records_the_tables_of_every_lease(db):
    db.owner(released("20951ecf", "install.sql") + "CREATE TABLE report (n int)")
    db.fence(lease="reports", table="report")
    db.owner(REBUILD)
    assert db.writer(8).outcome(BEGIN) == "FE006"


@pytest.mark.usefixtures("old")
def test_exec_names_the_table_and_runs_nothing(db, dev):
    db.owner(REBUILD)
    done = run(
        "exec", "--direct", "--kubeconfig", str(dev.kubeconfig), "--absent-lease=take",
        "--lease=billing", "--fence=postgres", "--on-acquire=true", "--", "echo", "ran",
        environment=db.environment, seconds=60,
    )  # fmt: skip
    assert (done.returncode, done.stdout) == (125, "") and "public.invoice" in done.stderr


@pytest.mark.parametrize("release", [None, *releases.RELEASES[3:]])
def test_the_advised_repair_keeps_each_tables_mode(db, release):
    if release:
        db.owner(released(release, "install.sql").replace("E'exclusive'", "E'shared'"))
    else:
        db.fence("--mode=shared")
    db.owner("CREATE TABLE payment (n int); CREATE TABLE report (n int)")
    db.fence(table="payment")
    db.owner(f"{REBUILD}; ALTER TABLE payment DISABLE TRIGGER USER")
    db.fence(table="report")  # must not forget the modes
    hint = db.writer(8).error(BEGIN).diag.message_hint
    for flags in re.findall(r"--table \S+ --mode \w+", hint):
        assert "WARNING" not in db.psql(fence_sql("--lease=billing", *flags.split())).stderr
    db.begin(8)
    web = [db.connect().outcome(f"DELETE FROM {table}") for table in ("invoice", "payment")]
    assert web == ["ok", "FE002"]


@pytest.mark.parametrize("change", ["SELECT", REBUILD])
def test_a_change_of_the_mode_gets_a_warning(db, change):
    db.fence("--mode=shared")
    db.owner(change)
    said = db.psql(fence_sql("--lease=billing", "--table=invoice")).stderr
    assert "mode of invoice changes to exclusive" in said and "--mode shared" in said
    assert db.connect().outcome("DELETE FROM invoice") == "FE002"
