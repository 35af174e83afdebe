"""`tenure fence postgres`: which writes a guarded table refuses."""

import io
import random

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import psycopg2  # noqa: E402
import pytest  # noqa: E402

pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)

INSERT = "INSERT INTO invoice VALUES (1)"
LEVELS = "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"
WRITES = (
    INSERT,
    "INSERT INTO invoice VALUES (1) ON CONFLICT DO NOTHING",
    "UPDATE invoice SET n = 2",
    "DELETE FROM invoice",
    "TRUNCATE invoice",
    "MERGE INTO invoice USING (SELECT 1) s ON false WHEN NOT MATCHED THEN INSERT VALUES (1)",
    "WITH written AS (INSERT INTO invoice VALUES (1)) SELECT 1",
    "INSERT INTO open_invoice VALUES (1)",
    "SELECT bill()",
    "DELETE FROM customer",
    "TRUNCATE customer CASCADE",
    "COPY",
)


def attempt(session, level, write):
    session(f"BEGIN ISOLATION LEVEL {level}")
    try:
        if write != "COPY":
            return session.outcome(write)
        session.connection.cursor().copy_expert("COPY invoice (n) FROM STDIN", io.StringIO("1\n"))
        return "ok"
    except psycopg2.Error as error:
        return error.pgcode
    finally:
        session("ROLLBACK")


@pytest.mark.parametrize(("mode", "no_term"), [("exclusive", "FE002"), ("shared", "ok")])
def test_every_kind_of_write_is_checked_at_every_isolation_level(db, mode, no_term):
    db.owner(
        "CREATE TABLE customer (id int PRIMARY KEY); INSERT INTO customer VALUES (1);"
        "ALTER TABLE invoice ADD customer int REFERENCES customer ON DELETE CASCADE;"
        "CREATE VIEW open_invoice AS TABLE invoice;"
        f"CREATE FUNCTION bill() RETURNS void SECURITY DEFINER LANGUAGE sql AS '{INSERT}'"
    )
    db.fence("--mode", mode)
    writers = [
        (db.begin(43), "ok"), (db.writer(42), "FE001"), (db.writer(43, "twin"), "FE001"),
        (db.writer(44), "FE003"), (db.connect(), no_term), (db.admin, no_term),
        (db.writer(43, lease="reports"), no_term),
    ]  # fmt: skip
    for level in LEVELS:
        for write in WRITES:
            found = [attempt(session, level, write) for session, _ in writers]
            assert found == [expected for _, expected in writers], (level, write)


def test_errors_name_the_stores_generation_and_a_remedy(db):
    db.fence()
    assert "the store has none" in db.writer(1).error(INSERT).diag.message_primary
    db.begin(43)
    stale = db.writer(42).error(INSERT).diag
    assert stale.message_primary == "stale generation 42 of billing; the store has 43"
    assert stale.message_detail == "The store has generation 43, held by pod-43."
    early = db.writer(44).error(INSERT).diag
    assert "the store has 43" in early.message_primary and "--on-acquire" in early.message_hint
    none = db.connect().error(INSERT).diag
    assert "generation 43" in none.message_detail and "--fence postgres" in none.message_hint
    assert db.connect().outcome("SELECT tenure.begin_term('billing', 42, 'a')") == "FE001"
    assert db.connect().outcome("SELECT tenure.begin_term('biling', 44, 'a')") == "FE005"


@pytest.mark.parametrize("level", LEVELS)
def test_an_old_snapshot_does_not_hide_a_new_term(db, level):
    db.fence()
    old = db.begin(42)
    old(f"BEGIN ISOLATION LEVEL {level}; SELECT * FROM invoice")
    db.begin(43)
    assert old.outcome(INSERT) == ("FE001" if level == "READ COMMITTED" else "40001")
    old("ROLLBACK")
    assert old.outcome(f"BEGIN ISOLATION LEVEL {level}; {INSERT}") == "FE001"


@pytest.mark.parametrize("level", LEVELS)
def test_writers_of_one_term_do_not_wait_for_each_other(db, level):
    db.fence()
    db.begin(42)
    db.writer(43)("BEGIN; SELECT tenure.begin_terms(); ROLLBACK")  # leaves an xmax
    both = db.writer(42), db.writer(42)
    for session in both:
        session(f"BEGIN ISOLATION LEVEL {level}; {INSERT}")
    for session in both:
        session("COMMIT")
    assert db.rows() == [1, 1]


@pytest.mark.parametrize("level", LEVELS)
def test_pass_works_in_a_read_only_transaction_after_an_aborted_raise(db, level):
    db.fence()
    db.begin(42)
    db.writer(43)("BEGIN; SELECT tenure.begin_terms(); ROLLBACK")
    check = f"BEGIN ISOLATION LEVEL {level} READ ONLY; SELECT tenure.pass('billing', %s, 'pod-42')"
    assert [db.connect().outcome(check, generation) for generation in (42, 41)] == ["ok", "FE001"]


def test_a_check_ends_with_its_savepoint(db):
    db.fence()
    old = db.begin(42)
    old(f"BEGIN; SAVEPOINT s; {INSERT}; ROLLBACK TO s")
    db.begin(43, user="other")  # could not terminate the old session
    assert old.outcome(INSERT) == "FE001"


def test_a_check_is_not_reused_for_another_term_or_lease(db):
    db.owner("CREATE TABLE report (n int)")
    db.fence()
    db.fence(lease="reports", table="report")
    session = db.begin(42)
    for then, expected in (
        ("INSERT INTO report VALUES (1)", "FE002"),
        (f"SET LOCAL tenure.term = 'billing/41/a'; {INSERT}", "FE001"),
        (f"SELECT tenure.begin_term('billing', 43, 'b'); {INSERT}", "FE001"),
    ):
        assert session.outcome(f"BEGIN; {INSERT}; {then}") == expected
        session("ROLLBACK")


def test_pass_lasts_for_one_transaction(db):
    db.fence()
    db.begin(43)
    session = db.connect()
    session(f"BEGIN; SELECT tenure.pass('billing', 43, 'pod-43'); {INSERT}; COMMIT")
    assert session.outcome(INSERT) == "FE002"
    session("SELECT tenure.pass('billing', 43, 'pod-43')")  # autocommit
    assert session.outcome(INSERT) == "FE002"
    assert session.outcome("SELECT tenure.pass('billing', 42, 'pod-42')") == "FE001"
    assert db.rows() == [1]


def test_malformed_terms_are_errors_in_shared_mode_too(db):
    db.fence("--mode", "shared")
    session = db.begin(43)
    for term in ("billing", "billing//a", "billing/NaN/a", "billing/-1/a", "billing/43", "x",
                 "billing/43.0/pod-43", f"billing/{'9' * 19}/a", "/43/a"):  # fmt: skip
        session("SELECT set_config('tenure.term', %s, false)", term)
        assert session.outcome(INSERT) == "22023", term
    for values in ((None, 44, "a"), ("billing", None, "a"), ("billing", 44, None), ("", 44, "a")):
        for function in ("begin_term", "pass"):
            assert session.outcome(f"SELECT tenure.{function}(%s, %s, %s)", *values) == "22023"
    assert db.admin("SELECT generation FROM tenure.lease") == [(43,)]


def test_any_lease_and_holder_text_stays_text(db):
    seed = 24
    pieces = ["/", " ", "\\", ",", "%", "%2C", "%2F", "%25", "'", '"', "$$", "é", "a", "1"]
    chance = random.Random(seed)
    session = db.connect()
    db.fence()
    for generation in range(1, 41):
        lease, holder = ("".join(chance.choices(pieces, k=5)) for _ in range(2))
        term = lease, generation, holder
        db.owner("SELECT tenure.guard(%s, 'exclusive', 'invoice')", lease)
        text = session("SELECT tenure.term_text(%s, %s, %s)", *term)[0][0]
        assert session("SELECT * FROM tenure.parse_terms(%s)", text) == [term], seed
        session("SELECT tenure.begin_term(%s, %s, %s)", *term)
        session(f"SELECT tenure.pass(%s, %s, %s); {INSERT}", *term)
        other = session.outcome("SELECT tenure.pass(%s, %s, %s)", lease, generation, holder + "/")
        assert other == "FE001", (seed, term)
    assert len(db.rows()) == 40


def test_a_table_of_several_leases_needs_one_and_checks_all_that_are_named(db):
    db.fence(lease="eu,us")
    db.fence(lease="asia")
    db.begin(7, lease="eu")(INSERT)
    db.begin(9, lease="us")(INSERT)
    db.begin(3, lease="asia")(INSERT)
    both = db.connect(options="-c tenure.term=eu/7/pod-7,us/9/pod-9")
    both(INSERT)
    db.begin(10, lease="us")
    assert both.outcome(INSERT) == "FE001"
    both(f"SELECT tenure.pass('us', 10, 'pod-10'); {INSERT}")
    db.fence("--remove", lease="eu")
    assert db.writer(7, lease="eu").outcome(INSERT) == "FE002"
    assert db.writer(3, lease="asia").outcome(INSERT) == "ok"


def test_only_a_role_that_writes_the_tables_begins_a_term(db):
    db.fence()
    assert db.writer(43, user="reader").outcome("SELECT tenure.begin_terms()") == "42501"
    db.owner("GRANT UPDATE ON tenure.lease TO reader")
    db.begin(43, user="reader")


@pytest.mark.parametrize("ddl", [
    "DROP TABLE invoice; CREATE TABLE invoice (n int)",
    "ALTER TABLE invoice DISABLE TRIGGER USER; TRUNCATE invoice",
])  # fmt: skip
def test_a_superusers_installation_refuses_the_ddl_of_a_stale_holder(db, ddl):
    db.fence()
    db.begin(43)(INSERT)
    stale = db.writer(42, user="owner")
    assert stale(f"BEGIN; {ddl}; TABLE invoice") == []  # without the event trigger
    stale("ROLLBACK")
    db.fence(session=db.admin)
    assert (stale.outcome(ddl), db.rows()) == ("FE001", [1])
    for session in (db.owner, db.writer(43, user="owner"), db.writer(44, user="owner"),
                    db.writer(1, lease="reports", user="owner")):  # fmt: skip
        session(f"BEGIN; {ddl}; ROLLBACK")
    frozen = db.writer(43, user="owner")
    frozen(f"BEGIN; {ddl}")
    db.begin(44)
    assert (frozen.outcome("COMMIT"), db.rows()) == ("terminated", [1])


PARTITIONED = """
CREATE TABLE sale (n int) PARTITION BY RANGE (n);
CREATE TABLE sale_a PARTITION OF sale FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (n);
CREATE TABLE sale_a1 PARTITION OF sale_a FOR VALUES FROM (0) TO (10);
"""
LATER = """
CREATE TABLE sale_b PARTITION OF sale FOR VALUES FROM (10) TO (20);
CREATE TABLE sale_c (n int);
ALTER TABLE sale ATTACH PARTITION sale_c FOR VALUES FROM (20) TO (30);
CREATE TABLE late_child () INHERITS (invoice);
"""


def only_the_holder_writes(db, *writes):
    holder, stale, nobody = db.begin(43), db.writer(42), db.connect()
    for write in writes:
        found = [session.outcome(write) for session in (stale, nobody, holder)]
        assert found == ["FE001", "FE002", "ok"], write


def row_writes(table, n):
    return f"INSERT INTO {table} VALUES ({n})", f"UPDATE {table} SET n = n", f"DELETE FROM {table}"


def test_partitions_and_children_are_guarded(db):
    db.owner(PARTITIONED + "CREATE TABLE child () INHERITS (invoice)")
    db.fence("--table", "sale")
    for table in ("sale", "sale_a", "sale_a1", "child"):
        only_the_holder_writes(db, *row_writes(table, 1), f"TRUNCATE {table}")


def test_later_partitions_are_guarded_without_a_superuser(db):
    db.owner(PARTITIONED)
    db.fence("--table", "sale")
    assert "run this again after adding a partition" in db.owner.connection.notices[-1]
    db.owner(LATER)
    only_the_holder_writes(db, *row_writes("sale_b", 11), *row_writes("sale_c", 21))
    db.fence("--table", "sale")
    only_the_holder_writes(db, "TRUNCATE sale_b", *row_writes("late_child", 1))


def test_a_superusers_installation_guards_all_later_children(db):
    db.owner(PARTITIONED)
    db.fence("--table", "sale", session=db.admin)
    db.owner(LATER + "CREATE TABLE grandchild () INHERITS (late_child); CREATE TABLE free (n int)")
    only_the_holder_writes(
        db, "TRUNCATE sale_b", "TRUNCATE sale_c", *row_writes("late_child", 1),
        *row_writes("grandchild", 1),
    )  # fmt: skip
    assert db.connect().outcome("INSERT INTO free VALUES (1)") == "ok"


def test_unrelated_ddl_does_not_read_the_guards_of_all_partitions(db):
    db.owner(PARTITIONED)
    db.fence("--table", "sale", session=db.admin)
    session = db.connect("owner")
    scans = "SELECT seq_scan + idx_scan FROM pg_stat_xact_sys_tables WHERE relname = 'pg_trigger'"
    session("BEGIN; CREATE TEMP TABLE first (n int)")  # fills the session's caches
    before = session(scans)
    assert session(f"CREATE TEMP TABLE second (n int); {scans}") == before
    session("CREATE SCHEMA late CREATE TABLE child () INHERITS (public.invoice)")
    assert session(scans) > before
    session("COMMIT")
    only_the_holder_writes(db, "TRUNCATE late.child")


def test_an_unguarded_parent_is_no_way_around_a_guarded_child(db):
    db.owner(PARTITIONED + LATER)
    db.fence("--table", "late_child", table="sale_a1")
    db.begin(43)("INSERT INTO late_child VALUES (1)")
    only_the_holder_writes(db, *row_writes("sale", 1), "UPDATE invoice SET n = 2", "TRUNCATE sale")
    assert db.connect().outcome("INSERT INTO sale VALUES (11)") == "ok"
