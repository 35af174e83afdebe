"""`tenure fence postgres` without --table: only the clients' `fenced` is checked."""

import subprocess
import sys

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Holder  # noqa: E402
from released_fences import released  # noqa: E402
from test_postgresql_install import dump  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.guarded_database import ROOT, Database, fence_sql  # noqa: E402
from tests.harness.process import Process, run  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)

NAMES = "--group=shop", "--lease=billing"
INSERT = "INSERT INTO invoice VALUES (1)"
TRIGGERS = """SELECT tgname FROM pg_trigger WHERE tgrelid = 'invoice'::regclass
    UNION SELECT evtname FROM pg_event_trigger"""
# Inserts its first argument, and commits after the next line of input.
WRITER = """
import os, sys, psycopg2, tenure

def work(handle):
    database = psycopg2.connect("")
    try:
        with handle.fenced(database), database.cursor() as sql:
            sql.execute("INSERT INTO invoice VALUES (%s)", (sys.argv[1],))
            print("inside", flush=True)
            sys.stdin.readline()
    except tenure.NotHeld:
        os._exit(79)
    os._exit(0)

if sys.argv[2] == "schedule":
    tenure.schedule("a", "@every 1s", work)
elif sys.argv[2] == "shard":
    tenure.shards(1, work)
else:
    with tenure.lock("a") if sys.argv[2] == "lock" else tenure.held("billing") as handle:
        work(handle)
"""


def holder(db, what, generation, user="app"):
    return Holder(db.connect(user), what, generation, f"pod-{generation}")


def assert_fenced(db, generation):
    """A lock, a shard and a lease each accept this generation, and refuse the one before."""
    for what in "a", (0, 2):
        new, old = holder(db, what, generation), holder(db, what, generation - 1)
        assert [new.begin(), new.write(), old.begin(), old.write()] == ["ok"] * 2 + ["FE001"] * 2
    app = db.connect()
    app("SELECT tenure.begin_term('billing', %s, 'a')", generation)
    assert app.outcome("SELECT tenure.pass('billing', %s, 'a')", generation - 1) == "FE001"


@pytest.mark.parametrize("installer", ["owner", "admin"])
def test_other_writers_and_migrations_are_left_alone(db, installer):
    db.owner("""CREATE TABLE customer (id int PRIMARY KEY); INSERT INTO customer VALUES (1), (7);
        ALTER TABLE invoice ADD customer int REFERENCES customer ON DELETE CASCADE""")
    getattr(db, installer)(fence_sql(*NAMES))
    assert_fenced(db, 7)
    for sql in (
        "DELETE FROM customer WHERE id = 1", "UPDATE invoice SET n = 0",
        "TRUNCATE customer CASCADE", "DROP TABLE invoice; CREATE TABLE invoice (n int)",
    ):  # fmt: skip
        db.owner(sql)
    assert_fenced(db, 8)
    assert db.admin(TRIGGERS) == []


@pytest.mark.parametrize("kind", ["lock", "schedule", "shard", "lease"])
def test_a_frozen_holder_does_not_commit(db, sidecar, tmp_path, started, kind):
    def inside(number):
        pod = sidecar(f"pod{number}", "--lease", "billing", "--group=shop", "--absent-lease=take")
        variables = db.environment | {
            "PYTHONPATH": str(ROOT / "clients/python/src"),
            "TENURE_CONTROL_SOCKET": str(pod.control_socket),
            "TENURE_STATUS_SOCKET": str(pod.status_socket),
        }
        program = Process(
            tmp_path, f"writer{number}", ["-c", WRITER, number, kind], variables,
            program=sys.executable, stdin=subprocess.PIPE,
        )  # fmt: skip
        started.append(program)
        eventually(lambda: "inside" in program.stdout, 60, lambda: program.stderr)
        return pod, program

    db.owner(fence_sql(*NAMES))
    old_pod, old = inside(1)
    old.freeze()
    old_pod.freeze()
    _, new = inside(2)
    new.popen.stdin.close()
    assert new.wait() == 0
    old.popen.stdin.close()
    old_pod.thaw()
    old.thaw()
    assert (old.wait(), db.rows()) == (79, [2]), old.stderr


def test_it_is_a_repeatable_migration_whose_removal_leaves_nothing(db):
    before = dump(db)
    db.owner(f"BEGIN; {fence_sql(*NAMES)} ROLLBACK")
    assert dump(db) == before
    db.owner(f"BEGIN; {fence_sql(*NAMES)} {fence_sql(*NAMES)} COMMIT")
    assert_fenced(db, 7)
    installed = dump(db)
    assert db.psql(fence_sql(*NAMES)).stderr == "" and dump(db) == installed
    assert db.connect()("SELECT tenure.prune_locks('shop', '0')") == [(1,)]
    assert holder(db, "a", 6).begin() == "FE001"
    assert "no tables (--lease billing)" in db.psql(fence_sql("--group=shop", "--remove")).stderr
    assert holder(db, "a", 8).begin() == "FE005"
    db.owner(f"{fence_sql('--lease=billing', '--remove')} TRUNCATE invoice")
    assert dump(db) == before


def test_a_role_that_writes_nothing_begins_no_term(db):
    db.owner(f"{fence_sql(*NAMES)} GRANT SELECT ON invoice TO reader")
    db.admin("""CREATE TABLE log (); ALTER EXTENSION plpgsql ADD TABLE log;
        GRANT DELETE ON log TO PUBLIC""")
    reader = holder(db, "a", 2**62, "reader")
    reader.session("CREATE TEMP TABLE own ()")
    assert reader.begin() == "42501"
    assert reader.session.outcome("SELECT tenure.prune_locks('shop', '0')") == "42501"


def test_it_survives_a_schema_only_dump_and_the_truncation_of_its_tables(db):
    db.owner(fence_sql(*NAMES))
    copy = Database(db.server)
    try:
        copy.owner("DROP TABLE invoice")
        assert copy.psql(dump(db, "--schema-only"), "postgres").returncode == 0
        assert_fenced(copy, 7)
        copy.owner("TRUNCATE tenure.lease, tenure.lock, tenure.resource")
        assert_fenced(copy, 3)
    finally:
        copy.close()


@pytest.mark.parametrize("installer", ["owner", "admin"])
def test_a_table_is_guarded_later_and_released_again(db, installer):
    session, plain = getattr(db, installer), db.connect()
    session(fence_sql(*NAMES))
    assert_fenced(db, 7)
    session(fence_sql(*NAMES, "--table=invoice"))
    session(fence_sql(*NAMES))
    assert "keep their triggers: invoice" in session.connection.notices[-1]
    assert plain.outcome(INSERT) == "FE002"
    session(fence_sql(*NAMES, "--table=invoice", "--remove"))
    assert (plain.outcome(INSERT), db.admin(TRIGGERS)) == ("ok", [])
    assert [holder(db, "a", generation).write() for generation in (6, 7)] == ["FE001", "ok"]


@pytest.mark.parametrize("release", releases.WITH_GROUPS)
def test_a_released_fence_loses_its_triggers_and_keeps_its_generations(db, release):
    db.admin(released(release, "install.sql"))
    assert_fenced(db, 7)
    db.admin(fence_sql(*NAMES))
    assert db.connect().outcome(INSERT) == "FE002"
    db.admin(fence_sql(*NAMES, "--table=invoice", "--remove"))
    assert (db.connect().outcome(INSERT), db.admin(TRIGGERS)) == ("ok", [])
    assert [holder(db, "a", generation).write() for generation in (6, 7)] == ["FE001", "ok"]


@pytest.mark.parametrize("release", releases.WITH_FENCE_WITHOUT_TABLES)
@pytest.mark.parametrize("installer", ["owner", "admin"])
def test_a_released_fence_without_tables_is_upgraded_and_removed(db, release, installer):
    session, saved = getattr(db, installer), released(release, "without_tables.sql")
    session(saved)
    assert_fenced(db, 7)
    for generation, sql in enumerate((fence_sql(*NAMES), saved, fence_sql(*NAMES)), 7):
        session(sql)
        for what in "a", (0, 2):
            assert holder(db, what, generation - 1).begin() == "FE001"
        stale = "SELECT tenure.begin_term('billing', %s, 'a')"
        assert db.connect().outcome(stale, generation - 1) == "FE001"
        assert (db.connect().outcome(INSERT), db.admin(TRIGGERS)) == ("ok", [])
        assert_fenced(db, generation + 1)
    session(fence_sql(*NAMES, "--remove"))
    assert db.admin("SELECT to_regnamespace('tenure')") == [(None,)]


@pytest.mark.parametrize(
    "flags",
    [["--lease=billing"], ["--group=shop", "--lock=a"],
     ["--group=shop", "--lock=a", "--schedule=@yearly"], ["--lease=billing", "--test-fence"]],
)  # fmt: skip
def test_exec_runs_no_command_that_nothing_would_check(db, dev, flags):
    db.owner(fence_sql(*NAMES))
    done = run(
        "exec", "--direct", "--kubeconfig", str(dev.kubeconfig), "--absent-lease=take", *flags,
        "--fence=postgres", "--", "touch", "/nowhere/ran", environment=db.environment,
    )  # fmt: skip
    assert done.returncode == (1 if "--test-fence" in flags else 125)
    assert "--table" in done.stdout + done.stderr and "/nowhere" not in done.stderr
