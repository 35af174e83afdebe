"""A holder that is frozen in a transaction neither blocks its successor nor commits.

A frozen client is one that sends nothing more. How long the successor waits is
measured by tests/bench/postgres_fence.py; here a wait without end fails."""

import concurrent.futures
import contextlib

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2", "psycopg"])

import psycopg  # noqa: E402
import pytest  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)

BEGIN = "SELECT tenure.begin_terms()"
LOCK = "BEGIN; SELECT * FROM invoice FOR UPDATE"


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(16) as threads:
        yield threads


@pytest.fixture
def old(db):
    db.owner("ALTER TABLE invoice ADD PRIMARY KEY (n); INSERT INTO invoice VALUES (0)")
    db.fence()
    return db.begin(42)


def succeeds(db, frozen, **how):
    db.begin(43, **how)("UPDATE invoice SET n = 43")
    assert frozen.outcome("COMMIT") == "terminated"
    assert db.rows() == [43]


@pytest.mark.parametrize(
    "transaction",
    [
        "BEGIN; UPDATE invoice SET n = 42",
        "BEGIN ISOLATION LEVEL SERIALIZABLE; TRUNCATE invoice",
        "BEGIN; SELECT tenure.pass('billing', 42, 'pod-42'); SELECT * FROM invoice FOR UPDATE",
        "BEGIN; SELECT tenure.pass('billing', 42, 'pod-42'); LOCK invoice",
    ],
)
def test_frozen_in_a_transaction(db, old, transaction):
    old(transaction)
    succeeds(db, old)


def test_frozen_in_the_middle_of_copy(db, old):
    options = "-c tenure.term=billing/42/pod-42"
    where = {"host": "127.0.0.1", "port": db.port, "dbname": db.name, "user": "app"}
    with contextlib.closing(psycopg.connect(**where, options=options, autocommit=True)) as frozen:
        with pytest.raises(psycopg.OperationalError):
            with frozen.cursor().copy("COPY invoice FROM STDIN") as copy:
                copy.write("".join(f"{n}\n" for n in range(1, 9000)))
                db.begin(43)("INSERT INTO invoice VALUES (43)")
    assert db.rows() == [0, 43]


@pytest.mark.parametrize("check", ["", "PERFORM tenure.pass('billing', 42, 'pod-42');"])
def test_frozen_after_its_cursor_failed(db, old, check):
    """PostgreSQL releases the locks of a failed cursor, and keeps its writes."""
    db.owner(f"""CREATE TABLE note (n int);
        CREATE FUNCTION bill(i int) RETURNS void LANGUAGE plpgsql AS $$BEGIN {check}
        INSERT INTO {"note" if check else "invoice"} VALUES (i / (2 - i)); END$$""")
    old("BEGIN; DECLARE c CURSOR FOR SELECT bill(i) FROM generate_series(1, 2) i; FETCH c")
    assert old.outcome("SAVEPOINT s; FETCH c") == "22012"
    old("ROLLBACK TO s")
    succeeds(db, old)
    assert db.rows("note") == []


def test_frozen_before_its_own_term_was_committed(db, old):
    old("BEGIN; SELECT tenure.begin_term('billing', 43, 'pod-43')")
    db.begin(44)("UPDATE invoice SET n = 44")
    assert old.outcome("COMMIT") == "terminated"


def test_frozen_with_many_connections_that_wait_for_each_other(db, old, pool):
    old, *others = (db.writer(42, application_name="tenure billing/42") for _ in range(7))
    old(LOCK)
    for session, sql in zip(others, [LOCK, "BEGIN; UPDATE invoice SET n = 1"] * 3, strict=True):
        pool.submit(session.outcome, sql)
        eventually(lambda session=session: db.waits(session))
    succeeds(db, old)


def test_a_session_named_by_exec_is_found_whatever_it_has_locked(db, old):
    db.owner("CREATE TABLE unguarded AS SELECT 0 AS n")
    db.fence("--mode", "shared")
    named = db.writer(42, application_name="tenure reports/99 billing/42")
    named("BEGIN; UPDATE unguarded SET n = 1; LOCK invoice")
    succeeds(db, named)
    assert db.rows("unguarded") == [0]


def test_an_idle_session_named_by_exec_loses_its_advisory_lock(db, old):
    frozen, current, unnamed = (
        db.connect(application_name=name) for name in ("tenure billing/42", "tenure billing/43", "")
    )
    for key, session in enumerate((frozen, current, unnamed)):
        session("SELECT pg_advisory_lock(%s)", key)
    db.begin(43)("SET lock_timeout = '5s'; SELECT pg_advisory_lock(0)")
    found = [session.outcome("SELECT") for session in (frozen, current, unnamed)]
    assert found == ["terminated", "ok", "ok"]


def test_transactions_of_others_are_left_alone(db, old):
    db.owner("CREATE TABLE line (n int REFERENCES invoice); CREATE TABLE note AS SELECT 0 AS n")
    db.fence("--mode", "shared", table="note")
    bystanders = [
        (db.connect(), "SELECT * FROM invoice"),
        (db.connect(), "INSERT INTO line VALUES (0)"),
        (db.connect(), "UPDATE note SET n = 1"),
        (db.connect("other"), "SELECT * FROM invoice FOR SHARE"),
        (db.connect(application_name="tenure billing/43"), "SELECT * FROM invoice FOR SHARE"),
        (db.connect(application_name="tenure billing-eu/1"), "SELECT 1"),
    ]
    for session, sql in bystanders:
        session(f"BEGIN; {sql}")
    idle = db.writer(42, application_name="tenure billing/42")
    old("BEGIN; INSERT INTO invoice VALUES (42)")
    db.begin(43)
    assert [session.outcome("COMMIT") for session, _ in bystanders] == ["ok"] * len(bystanders)
    assert idle.outcome("DELETE FROM invoice") == "FE001"


def test_locks_on_a_guarded_table_are_no_reason_to_terminate_a_session(db, old):
    db.owner(
        "CREATE TABLE sale (n int PRIMARY KEY) PARTITION BY LIST (n);"
        "CREATE TABLE sale_1 PARTITION OF sale DEFAULT; INSERT INTO sale VALUES (0);"
        "CREATE TABLE line (n int REFERENCES sale) PARTITION BY LIST (n);"
        "CREATE TABLE line_1 PARTITION OF line DEFAULT"
    )
    db.fence(table="sale")
    other_lease = db.writer(1, lease="other", application_name="tenure other/1")
    bystanders = [
        (db.connect(), "INSERT INTO line_1 VALUES (0)"),
        (db.connect(), "EXPLAIN UPDATE invoice SET n = 1"),
        (db.connect(), "PREPARE later AS UPDATE invoice SET n = 1"),
        (other_lease, "SELECT * FROM invoice FOR KEY SHARE"),
        (db.writer(43, application_name="shop"), "SELECT * FROM invoice FOR SHARE"),
    ]
    for session, sql in bystanders:
        session(f"BEGIN; {sql}")
    db.begin(43)
    assert [session.outcome("COMMIT") for session, _ in bystanders] == ["ok"] * len(bystanders)


def test_a_migration_that_adds_foreign_keys_is_left_alone(db, old):
    db.owner("CREATE TABLE payment AS SELECT 0 AS n")
    migration = db.connect("owner")
    migration(
        "BEGIN; ALTER TABLE payment ADD FOREIGN KEY (n) REFERENCES invoice;"
        "CREATE TABLE line (n int REFERENCES invoice); INSERT INTO line VALUES (0)"
    )
    db.begin(43, user="owner")
    assert migration.outcome("COMMIT") == "ok"


def test_an_old_holder_that_cannot_be_recognized_still_cannot_write(db, old):
    old(LOCK)
    db.begin(43)
    assert old.outcome("UPDATE invoice SET n = 42") == "FE001"


def test_a_transaction_that_ends_in_time_commits_before_the_new_term(db, old, pool):
    old("BEGIN; INSERT INTO invoice VALUES (42)")
    # Another role cannot terminate it, so a slow machine does not change the outcome.
    new = db.writer(43, user="other")
    begun = pool.submit(new, BEGIN)
    eventually(lambda: db.waits(new))
    old("COMMIT")
    begun.result()
    assert new("SELECT max(n) FROM invoice") == [(42,)]


def test_a_writer_that_queued_behind_the_takeover_gets_time_to_finish(db, old, pool):
    """Behind a pooler, its process may serve another client by the time of the signal."""
    old("BEGIN; UPDATE invoice SET n = 42")
    new, queued = db.writer(43), db.writer(42)
    begun = pool.submit(new, BEGIN)
    eventually(lambda: db.waits(new))
    short = "BEGIN; INSERT INTO invoice VALUES (1); SELECT pg_sleep(0.05); COMMIT"
    assert queued.outcome(short) in ("ok", "FE001")
    begun.result()
    assert [queued.outcome("SELECT"), old.outcome("COMMIT")] == ["ok", "terminated"]


@pytest.mark.parametrize(
    ("before", "after"), [("billing", "billing"), ("shop:shard:0-of-2", "shop:shard:0-of-3")]
)
def test_a_stream_of_slow_stale_writers_stops_neither_the_successor_nor_short_ones(
    db, pool, before, after
):
    """Behind a pooler, the signal for a short transaction would hit another client."""
    write = "BEGIN; DELETE FROM invoice WHERE false; SELECT pg_sleep({}); COMMIT"

    def slow():
        while db.writer(42, lease=before).outcome(write.format(20)) == "terminated":
            pass

    def short(session):
        while (outcome := session.outcome(write.format(0.02))) == "ok":
            pass
        return outcome

    db.fence("--group", "shop")
    db.begin(42, lease=before)("BEGIN; DELETE FROM invoice")
    named = {"lease": before, "application_name": f"tenure {before}/42"}
    quick = [pool.submit(short, db.writer(42, **named)) for _ in range(3)]
    begun = pool.submit(db.writer(43, lease=after), BEGIN)
    writers = []
    while len(writers) < 12 and not concurrent.futures.wait([begun], 0.15).done:
        writers.append(pool.submit(slow))
    begun.result()
    assert not concurrent.futures.wait(writers, 15).not_done
    assert [one.result() for one in quick] == ["FE001"] * 3


def test_another_role_needs_a_grant_and_the_error_names_it(db, old):
    old("BEGIN; UPDATE invoice SET n = 42")
    error = db.writer(43, user="other").error(BEGIN)
    assert error.pgcode == "FE004" and str(old.pid) in error.diag.message_detail
    assert "GRANT pg_signal_backend TO owner" in error.diag.message_hint
    db.admin("GRANT pg_signal_backend TO owner")
    try:
        succeeds(db, old, user="other")
    finally:
        db.admin("REVOKE pg_signal_backend FROM owner")


def test_holders_that_set_their_role(db, old):
    db.admin("GRANT other TO app")
    try:
        old("SET ROLE other; BEGIN; UPDATE invoice SET n = 42")
        db.writer(43)(f"SET ROLE other; {BEGIN}")
        succeeds(db, old)
    finally:
        db.admin("REVOKE other FROM app")


def test_a_prepared_transaction_is_reported(db, old):
    old(f"BEGIN; UPDATE invoice SET n = 42; PREPARE TRANSACTION '{db.name}'")
    error = db.writer(43).error(BEGIN)
    assert error.pgcode == "FE004" and "pg_prepared_xacts" in error.diag.message_hint
    old(f"ROLLBACK PREPARED '{db.name}'")
    db.begin(43)


def test_a_stale_holder_never_terminates_a_newer_one_that_has_not_committed(db, old):
    newest = db.writer(2**32 + 1)
    newest(f"BEGIN; {BEGIN}; UPDATE invoice SET n = 44")
    assert db.writer(2**32 - 1).outcome(BEGIN) == "FE004"
    newest("COMMIT")
    assert db.rows() == [44]


@pytest.mark.parametrize("level", ["READ COMMITTED", "REPEATABLE READ"])
def test_connections_of_the_new_holder_do_not_terminate_each_other(db, old, pool, level):
    def work(n):
        session = db.writer(43)
        while (begun := session.outcome(f"BEGIN ISOLATION LEVEL {level}; {BEGIN}")) == "40001":
            session("ROLLBACK")
        session("COMMIT")
        insert = f"BEGIN; INSERT INTO invoice VALUES ({n}); SELECT pg_sleep(0.4); COMMIT"
        return begun, session.outcome(insert)

    old("BEGIN; UPDATE invoice SET n = 42")
    assert list(pool.map(work, range(1, 7))) == [("ok", "ok")] * 6
    assert db.rows() == list(range(7))


def test_racing_terms_end_with_the_highest(db, old, pool):
    sessions = [db.connect() for _ in range(4)]
    for base in range(100, 200, 4):
        calls = [f"SELECT tenure.begin_term('billing', {base + i}, 'a')" for i in (1, 3, 0, 2)]
        found = list(pool.map(lambda session, sql: session.outcome(sql), sessions, calls))
        assert found[1] == "ok" and set(found) <= {"ok", "FE001", "terminated"}
        assert db.admin("SELECT generation FROM tenure.lease") == [(base + 3,)]
        sessions = [db.connect() if one.connection.closed else one for one in sessions]


def test_no_row_follows_the_beginning_of_the_next_term(db, pool):
    def write(session, generation, level):
        sql = f"BEGIN ISOLATION LEVEL {level}; INSERT INTO invoice VALUES ({generation}); COMMIT"
        while (outcome := session.outcome(sql)) == "ok":
            pass
        session.connection.close()
        return outcome

    db.fence()
    db.begin(1)
    for generation in range(1, 16):
        writers = [
            pool.submit(write, db.writer(generation), generation, level)
            for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
        ]
        eventually(lambda generation=generation: generation in db.rows())
        db.begin(generation + 1)
        seen = db.rows()
        assert {one.result() for one in writers} <= {"FE001", "40001", "terminated"}
        assert db.rows() == seen
