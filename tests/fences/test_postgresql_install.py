"""`tenure fence postgres`: installing and removing."""

import os
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from psycopg2.extensions import quote_ident  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, Database, fence_sql  # noqa: E402

FLAGS = "--lease", "billing", "--table", "invoice"
INSERT = "INSERT INTO invoice VALUES (1)"
PARTITIONED = """
CREATE TABLE sale (n int) PARTITION BY LIST (n);
CREATE TABLE sale_1 PARTITION OF sale DEFAULT
"""


def dump(db, *flags):
    text = subprocess.check_output(
        [db.server.program("pg_dump"), *flags], text=True,
        env={**os.environ, **db.environment, "PGUSER": "postgres"},
    )  # fmt: skip
    # These lines carry a random key.
    lines = text.splitlines(keepends=True)
    return "".join(line for line in lines if not line.startswith(("\\restrict", "\\unrestrict")))


@pytest.mark.parametrize("user", ["owner", "postgres"])
def test_psql_installs_and_removes_it_and_repeating_either_changes_nothing(db, user):
    db.owner(FENCE_PASS.read_text())
    db.owner("CREATE TABLE child () INHERITS (invoice)")
    before = dump(db, "--schema-only")
    assert db.psql(fence_sql(*FLAGS), user).returncode == 0
    db.begin(43)
    installed = dump(db)
    assert db.psql(fence_sql(*FLAGS), user).returncode == 0
    assert dump(db) == installed
    for _ in range(2):
        done = db.psql(fence_sql(*FLAGS, "--remove"), user)
        assert done.returncode == 0
        _, remaining = done.stderr.splitlines()
        assert remaining == "NOTICE:  fences that remain in this database: none"
        assert dump(db, "--schema-only") == before


def test_repeating_it_does_not_wait_for_a_writer(db):
    db.fence()
    writer = db.begin(43)
    writer(f"BEGIN; {INSERT}")
    db.fence()
    writer("COMMIT")
    assert db.rows() == [1]


def test_it_is_part_of_a_migrations_transaction(db):
    db.owner(f"BEGIN; {fence_sql(*FLAGS)} ROLLBACK")
    assert db.owner("SELECT to_regnamespace('tenure')") == [(None,)]


def test_a_missing_table_leaves_nothing_installed(db):
    done = db.psql(fence_sql(*FLAGS, "--table", "invoyce"))
    assert done.returncode == 3 and "table invoyce does not exist" in done.stderr
    assert db.owner("SELECT to_regnamespace('tenure')") == [(None,)]


def test_a_view_and_an_ambiguous_name_are_refused(db):
    db.owner('CREATE VIEW open_invoice AS TABLE invoice; CREATE TABLE "Invoice" (n int)')
    for table, message in (("open_invoice", "is not a table"), ("Invoice", "can mean")):
        assert message in str(db.owner.error(fence_sql("-l", "billing", "--table", table)))
    db.fence(table='"Invoice"')
    assert db.connect().outcome('INSERT INTO "Invoice" VALUES (1)') == "FE002"
    assert db.connect().outcome(INSERT) == "ok"


@pytest.mark.parametrize("conforming", ["on", "off"])
def test_odd_names_stay_text(db, conforming):
    db.owner(f'CREATE SCHEMA "Odd schema"; SET standard_conforming_strings = {conforming}')
    nobody, tables = db.connect(), {}
    for name in ("Order", "select", "a b", "a.b", "it's", 'say "x"', "back\\slash", "50%s :name ?",
                 "$tenure$", "x'); DROP TABLE invoice; --", "Größe", "[a,b]", "1"):  # fmt: skip
        quoted = quote_ident(name, nobody.connection)
        for given, table in ((name, quoted), (f"Odd schema.{name}", f'"Odd schema".{quoted}')):
            db.owner(f"CREATE TABLE {table} (n int)")
            tables[given] = table
    for spellings in (tables.keys(), tables.values()):
        # For any two tables, some round guards only one, so a swap of their names shows.
        for bit in range(len(tables).bit_length()):
            chosen = [one for number, one in enumerate(spellings, 1) if number >> bit & 1]
            flags = [word for spelling in chosen for word in ("--table", spelling)]
            for more, guarded in (([], chosen), (["--remove"], [])):
                db.owner(fence_sql("--lease", "a/b \\'c", *flags, *more))
                for spelling, table in zip(spellings, tables.values(), strict=True):
                    expected = "FE002" if spelling in guarded else "ok"
                    assert nobody.outcome(f"DELETE FROM {table}") == expected, spelling
    assert db.rows() == []


def test_the_mode_of_a_table_can_be_changed_while_it_is_read(db):
    db.owner(PARTITIONED)
    db.connect()("BEGIN; TABLE sale; TABLE invoice")
    for mode, expected in (("exclusive", "FE002"), ("shared", "ok"), ("exclusive", "FE002")):
        db.fence("--mode", mode, "--table", "sale")
        for table in ("invoice", "sale", "sale_1"):
            assert db.connect().outcome(f"INSERT INTO {table} VALUES (1)") == expected


def test_removing_gives_up_behind_a_reader_and_changes_nothing(db):
    db.fence()
    db.connect()("BEGIN; TABLE invoice")
    error = db.owner.error(fence_sql(*FLAGS, "--remove"))
    assert error.pgcode == "55P03" and "invoice" in error.diag.message_detail
    assert "lock_timeout" in error.diag.message_hint
    assert db.connect().outcome(INSERT) == "FE002"


def test_a_migration_keeps_its_lock_timeout(db):
    for flags in ([], ["--remove"], ["--remove"]):
        assert db.owner(f"BEGIN; {fence_sql(*FLAGS, *flags)} SHOW lock_timeout") == [("0",)]
        db.owner("COMMIT")


def test_repeating_it_enables_disabled_triggers(db):
    db.owner(PARTITIONED)
    db.fence("--table", "sale")
    db.owner("ALTER TABLE invoice DISABLE TRIGGER USER; ALTER TABLE sale_1 DISABLE TRIGGER USER")
    db.fence("--table", "sale")
    assert any("tenure_guard on invoice" in notice for notice in db.owner.connection.notices)
    assert db.connect().outcome(INSERT) == "FE002"
    others = "SELECT DISTINCT tgname, tgenabled FROM pg_trigger WHERE tgenabled <> 'O' ORDER BY 1"
    assert db.owner(others) == [("tenure_guard_replica", "R"), ("tenure_replicated", "R")]


@pytest.mark.parametrize("flag", ["--mode=shared", "--remove"])
def test_a_partition_cannot_be_opened_without_its_parent(db, flag):
    db.owner(PARTITIONED)
    db.fence(table="sale")
    error = db.owner.error(fence_sql("--lease", "billing", "--table", "sale_1", flag))
    assert error.diag.message_primary == "sale_1 is guarded as a partition of sale"
    db.fence(flag, "--table", "sale", table="sale_1")
    assert db.connect().outcome("INSERT INTO sale_1 VALUES (1)") == "ok"


def test_removing_one_table_keeps_the_others_and_the_generation(db):
    db.owner("CREATE TABLE payment (n int)")
    db.fence("--table", "payment")
    db.begin(43)
    db.fence("--remove")
    assert db.connect().outcome(INSERT) == "ok"
    assert db.writer(42).outcome("DELETE FROM payment") == "FE001"
    db.owner("DROP TABLE payment")
    db.owner(fence_sql("--lease", "billing", "--remove"))
    assert db.owner("SELECT to_regnamespace('tenure')") == [(None,)]


def test_removing_keeps_the_users_objects_in_the_schema(db):
    db.owner("CREATE SCHEMA tenure; CREATE TABLE tenure.mine AS SELECT 5 AS n")
    db.fence()
    db.fence("--remove")
    assert db.rows("tenure.mine") == [5]
    assert db.owner("SELECT * FROM pg_proc WHERE pronamespace = 'tenure'::regnamespace") == []


def test_writers_need_no_default_privileges(db):
    db.owner(
        "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;"
        "ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM app;"
        "ALTER DEFAULT PRIVILEGES REVOKE ALL ON SCHEMAS FROM PUBLIC"
    )
    db.fence()
    old = db.begin(42)
    old(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {INSERT}")
    db.begin(43)(INSERT)
    assert db.connect().outcome("UPDATE tenure.lease SET generation = 1") == "42501"
    assert db.rows() == [1]


def test_a_restored_dump_is_guarded(db):
    db.fence(session=db.admin)
    db.begin(43)(INSERT)
    copy = Database(db.server)
    try:
        copy.owner("DROP TABLE invoice")
        restored = copy.psql(dump(db), "postgres")
        assert restored.returncode == 0, restored.stderr
        assert [copy.writer(g).outcome(INSERT) for g in (42, 43)] == ["FE001", "ok"]
    finally:
        copy.close()


def test_a_schema_only_dump_is_guarded_and_its_terms_begin(db):
    db.owner("CREATE TABLE report (n int)")
    db.fence("--group", "shop")
    db.fence(lease="reports", table="report")
    copy = Database(db.server)
    try:
        copy.owner("DROP TABLE invoice")
        assert copy.psql(dump(db, "--schema-only"), "postgres").returncode == 0
        assert copy.writer(43, user="reader").outcome("SELECT tenure.begin_terms()") == "42501"
        copy.owner(fence_sql("--lease", "gone", "--remove"))
        removed, remaining = copy.owner.connection.notices
        assert "from no table" in removed and "--lease billing" in remaining
        assert copy.connect()("SELECT tenure.prune_locks('shop', '0')") == [(0,)]
        for lease in ("billing", "shop:lock:a"):
            assert copy.writer(43, lease=lease).outcome(INSERT) == "FE003"
            copy.begin(43, lease=lease)(INSERT)
            assert copy.writer(42, lease=lease).outcome(INSERT) == "FE001"
        copy.owner("DROP TABLE report; CREATE TABLE report (n int)")
        begin = "SELECT tenure.begin_term(%s, 1, 'a')"
        assert [copy.owner.outcome(begin, one) for one in ("reports", "x")] == ["FE006", "FE005"]
        assert copy.writer(1, lease="reports").outcome("SELECT tenure.begin_terms()") == "FE006"
    finally:
        copy.close()


def test_a_writer_without_a_term_needs_no_access_to_the_schema(db):
    db.owner(PARTITIONED)
    for mode, expected in (("shared", "ok"), ("exclusive", "FE002")):
        db.fence("--mode", mode, "--table", "sale")
        db.owner("REVOKE ALL ON SCHEMA tenure FROM PUBLIC")  # as after pg_dump --no-acl
        for table in ("invoice", "sale"):
            assert db.connect().outcome(f"INSERT INTO {table} VALUES (1)") == expected


def test_the_login_trigger_says_which_version_it_needs(db):
    if db.owner.connection.server_version >= 170000:
        pytest.skip("this server has login triggers")
    done = db.psql(fence_sql(*FLAGS, "--login-trigger"), "postgres")
    assert done.returncode == 3 and "needs PostgreSQL 17 or later" in done.stderr
