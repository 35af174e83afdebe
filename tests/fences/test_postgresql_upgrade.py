"""Databases that an earlier release installed: their data and callers survive today's SQL."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Holder  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, Database, fence_sql  # noqa: E402
from tests.harness.process import run  # noqa: E402

FLAGS = "--lease", "billing", "--group", "shop", "--table", "invoice"
INSERT = "INSERT INTO invoice VALUES (1)"
STORED = "fence", "fence_operation", "tenure.lease", "tenure.lock", "tenure.resource"
# What `tenure exec --fence postgres` of a release sends through psql.
EXEC_BEGINS = """BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE;
SET LOCAL statement_timeout = '1min'; DO $$BEGIN PERFORM tenure.begin_terms(E'{}');
EXCEPTION WHEN invalid_schema_name OR undefined_function OR SQLSTATE 'FE005' THEN
RAISE USING MESSAGE = SQLERRM; END$$; COMMIT"""
INTERFACE = """
SELECT oid::regproc::text || '(' || pg_get_function_arguments(oid) || ') '
       || pg_get_function_result(oid)
FROM pg_proc WHERE pronamespace IN ('public'::regnamespace, to_regnamespace('tenure'))
UNION SELECT concat_ws(' ', table_schema, table_name, ordinal_position, column_name, data_type)
FROM information_schema.columns WHERE table_schema IN ('public', 'tenure')"""


@pytest.fixture(params=releases.WITH_GROUPS)
def release(request):
    """Each release that has the trigger fence."""
    return request.param


def install_release(db, release, session=None):
    db.owner(released(release if release == "20951ecf" else "34f421ad", "postgresql.sql"))
    (session or db.owner)(released(release, "install.sql"))


def upgrade(db, session=None):
    db.owner(FENCE_PASS.read_text())
    (session or db.owner)(fence_sql(*FLAGS))


def stored(db, tables=STORED):
    return [db.admin(f"SELECT * FROM {table} ORDER BY 1, 2") for table in tables]


def holder(db, what, generation):
    return Holder(db.connect(), what, generation, f"pod-{generation}")


@pytest.mark.parametrize("commit", ["0f8e0ab", "20951ecf", "34f421ad"])
def test_tokens_and_idempotency_records_survive(db, commit):
    job = db.connect()
    db.owner(released(commit, "postgresql.sql"))
    job("SELECT fence_first_time('invoices', 'done'), fence_pass('invoices', 7, 'a')")
    before = stored(db, STORED[:2])
    db.owner(FENCE_PASS.read_text())
    assert stored(db, STORED[:2]) == before
    passing = "SELECT fence_pass('invoices', %s, %s)"
    found = [job.outcome(passing, *term) for term in ((6, "a"), (7, "b"), (7, "a"), (8, "b"))]
    assert found == ["FE001", "FE001", "ok", "ok"]
    first_time = "SELECT fence_first_time('invoices', 'done'), fence_first_time('invoices', 'new')"
    assert job(first_time) == [(False, True)]


@pytest.mark.parametrize("installer", ["owner", "admin"])
def test_tables_terms_locks_and_shards_survive(db, release, installer):
    db.owner("CREATE TABLE child () INHERITS (invoice); CREATE TABLE report (n int)")
    install_release(db, release, getattr(db, installer))
    getattr(db, installer)("SELECT tenure.guard('reports', 'shared', 'report')")
    billing, reports = db.begin(7), db.begin(3, lease="reports")
    billing("SELECT fence_first_time('billing', 'done'), fence_pass('billing', 7, 'pod-7')")
    assert holder(db, "pruned", 10).begin() == "ok"
    billing("SELECT tenure.prune_locks('shop', '0')")
    lock, shard = holder(db, "export:1 é", 20), holder(db, (1, 4), 30)
    assert [lock.begin(), shard.begin()] == ["ok", "ok"]
    before = stored(db)
    billing(f"BEGIN; {INSERT}")  # the upgrade does not wait for a writer

    upgrade(db, getattr(db, installer))
    billing("COMMIT")
    assert stored(db) == before
    assert [lock.write(), shard.write(), reports.outcome("DELETE FROM report")] == ["ok"] * 3
    for table, stale in (("child", db.writer(6)), ("report", db.writer(2, lease="reports"))):
        assert stale.outcome(f"DELETE FROM {table}") == "FE001"
    assert [db.connect().outcome(sql) for sql in (INSERT, "DELETE FROM report")] == ["FE002", "ok"]
    for what, generation in (("export:1 é", 19), ((1, 4), 29), ((0, 2), 29), ("pruned", 10)):
        stale = holder(db, what, generation)
        assert [stale.begin(), stale.write()] == ["FE001", "FE001"], what

    db.connect()(EXEC_BEGINS.format("billing/8/pod-8,shop:shard:1-of-4/31/a"))
    assert [billing.outcome(INSERT), shard.write()] == ["FE001", "FE001"]
    db.writer(8)(INSERT)
    db.connect()("SELECT tenure.begin_term('billing', 9, 'a')")
    assert db.connect().outcome("SELECT fence_pass('billing', 8, 'pod-8')") == "FE001"
    assert db.rows() == [1, 1, 20, 30]


def test_every_released_function_and_column_is_still_installed(db, release):
    upgrade(db)
    current = set(db.admin(INTERFACE))
    old = Database(db.server)
    try:
        old.owner(released("0f8e0ab", "postgresql.sql"))
        first = set(old.admin(INTERFACE))
        install_release(old, release)
        assert (first | set(old.admin(INTERFACE))) - current == set()
    finally:
        old.close()


def test_todays_program_uses_and_removes_an_earlier_installation(db, release, dev):
    install_release(db, release)
    old = db.begin(0)
    done = run(
        "exec", "--direct", "--kubeconfig", str(dev.kubeconfig), "--absent-lease=take",
        "--lease=billing", "--fence=postgres", "--", "psql", "-Xc", INSERT,
        environment=db.environment, seconds=60,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    assert (old.outcome(INSERT), db.rows()) == ("FE001", [1])
    db.owner(fence_sql(*FLAGS, "--remove"))
    assert db.admin("SELECT to_regnamespace('tenure')") == [(None,)]


@pytest.mark.parametrize("installer", ["owner", "admin"])
def test_saved_migrations_of_an_earlier_release_still_run(db, release, installer):
    session = getattr(db, installer)
    upgrade(db, session)
    db.begin(7)
    install_release(db, release, session)
    assert [db.begin(8).outcome(INSERT), db.writer(7).outcome(INSERT)] == ["ok", "FE001"]
    upgrade(db, session)
    session(fence_sql(*FLAGS, "--remove"))
    left = db.admin("SELECT to_regnamespace('tenure'), count(*) FROM pg_event_trigger")
    assert left == [(None, 0)]
