"""Writers with session_replication_role = replica, which skips ordinary triggers."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Group  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness.guarded_database import fence_sql  # noqa: E402

DELETE = "DELETE FROM invoice"
INSERT = "INSERT INTO invoice VALUES (1)"
PARTITIONED = """CREATE TABLE sale (n int) PARTITION BY LIST (n);
    CREATE TABLE sale_1 PARTITION OF sale DEFAULT"""


def as_replica(db, term=""):
    options = f"-c session_replication_role=replica -c tenure.term={term}"
    return db.connect("postgres", options=options)


@pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)
def test_only_a_term_that_is_not_current_is_refused(db):
    db.owner(PARTITIONED)
    db.fence("--table", "sale")
    db.begin(8)
    expected = {
        "billing/7/pod-7": "FE001", "billing/9/pod-9": "FE003", "billing/8/pod-8": "ok",
        "reports/1/a": "ok", "": "ok",
    }  # fmt: skip
    writes = DELETE, INSERT, "TRUNCATE invoice", "UPDATE sale SET n = 1", "DELETE FROM sale_1"
    for term, outcome in expected.items():
        session = as_replica(db, term)
        assert {session.outcome(write) for write in writes} == {outcome}, term


def test_a_stale_lock_is_refused(db):
    Group(db).begun("a", 8)
    found = [as_replica(db, f"shop:lock:a/{n}/pod-{n}").outcome(DELETE) for n in (7, 8)]
    assert found == ["FE001", "ok"]


def test_a_frozen_writer_never_commits(db):
    db.fence()
    db.begin(7)
    frozen = as_replica(db, "billing/7/pod-7")
    frozen(f"BEGIN; {INSERT}")
    db.begin(8, user="postgres")
    assert (frozen.outcome("COMMIT"), db.rows()) == ("terminated", [])


def test_stale_ddl_is_refused_after_a_superusers_installation(db):
    db.fence(session=db.admin)
    db.begin(8)
    found = [as_replica(db, term).outcome("DROP TABLE invoice") for term in ("billing/7/a", "")]
    assert found == ["FE001", "ok"]


def test_the_check_stays_until_the_tables_last_lease_is_removed(db):
    db.fence("--lease", "reports")
    db.begin(8)
    db.fence("--remove", lease="reports")
    assert as_replica(db, "billing/7/a").outcome(DELETE) == "FE001"
    db.owner("DROP TRIGGER tenure_guard ON invoice")
    db.owner(fence_sql("--lease", "billing", "--remove"))
    assert db.admin("SELECT to_regnamespace('tenure')") == [(None,)]


def test_an_upgrade_leaves_a_busy_table_for_its_next_run(db):
    db.owner(released("20951ecf", "install.sql"))
    writer = db.begin(8)
    writer(f"BEGIN; {INSERT}")
    db.fence()
    assert "session_replication_role" in db.owner.connection.notices[-1]
    writer("COMMIT")
    for change in ("SELECT", "ALTER TABLE invoice ENABLE TRIGGER USER"):
        db.owner(change)
        db.fence()
        assert as_replica(db, "billing/7/a").outcome(DELETE) == "FE001"


def test_replication_is_accepted_also_after_an_earlier_releases_migration(db):
    db.fence()
    db.owner(released("20951ecf", "install.sql"))
    assert as_replica(db).outcome("TRUNCATE invoice") == "ok"
