"""The fence on both ends of logical replication."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Group  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, Database, fence_sql, serving  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"
PUBLISH = "CREATE PUBLICATION every FOR ALL TABLES"
FULL = "ALTER TABLE tenure.lease REPLICA IDENTITY FULL"
IDENTITY = "SELECT relreplident FROM pg_class WHERE oid = 'tenure.lease'::regclass"
on_18 = pytest.mark.parametrize("postgres", ["18"], indirect=True)


class Publisher(PostgresqlServer):
    def __init__(self, folder):
        settings = {"wal_level": "logical", "wal_retrieve_retry_interval": "100ms"}
        super().__init__(folder, settings=settings)


@pytest.fixture
def pair():
    with serving(Publisher) as first, serving(Publisher) as second:
        yield Database(first), Database(second)


def subscribe(source, replica):
    source.admin(PUBLISH)
    replica.admin(f"""CREATE SUBSCRIPTION copy CONNECTION 'host=127.0.0.1 port={source.port}
        dbname={source.name} user=postgres' PUBLICATION every""")


def follows(source, replica, generation):
    """Whether a new term and its write reach the subscriber, which then fences with it."""
    source.begin(generation)(f"INSERT INTO invoice VALUES ({generation})")
    copying = "SELECT 1 FROM pg_subscription_rel WHERE srsubstate <> 'r'"
    eventually(lambda: generation in replica.rows() and not replica.admin(copying), 60)
    found = [replica.writer(one).outcome(INSERT) for one in (generation - 1, generation)]
    return found == ["FE001", "ok"]


def test_the_rows_of_a_subscribers_installation_give_way_to_the_publishers(pair):
    source, replica = pair
    for db in pair:
        db.owner(FENCE_PASS.read_text())
        db.fence("--group", "shop")
    source.begin(7)(INSERT)
    subscribe(source, replica)
    assert follows(source, replica, 8)
    for db in (replica, source):  # this lease's rows arrive in the stream, not in the copy
        db.fence(lease="reports")
    source.begin(3, lease="reports")
    assert follows(source, replica, 9)
    for table in ("TABLE tenure.lease ORDER BY 1", "TABLE tenure.resource ORDER BY 1"):
        assert replica.admin(table) == source.admin(table)


@pytest.mark.thorough
def test_an_upgrade_repairs_a_subscriber_whose_copy_fails(pair):
    source, replica = pair
    for db in pair:
        db.owner(released("20951ecf", "install.sql"))
    subscribe(source, replica)
    errors = "SELECT 1 FROM pg_stat_subscription_stats WHERE sync_error_count > 0"
    eventually(lambda: replica.admin(errors), 60)
    for db in pair:
        db.fence()
    assert follows(source, replica, 8)


def test_a_replicated_insert_never_lowers_a_generation(db):
    db.fence()
    db.begin(7)
    db.admin("SET session_replication_role = replica")
    for generation, stored in ((None, 7), (6, 7), (8, 8)):
        db.admin("INSERT INTO tenure.lease VALUES ('billing', %s, 'a')", generation)
        assert db.admin("SELECT generation FROM tenure.lease") == [(stored,)]


@on_18
def test_a_full_replica_identity_stops_no_takeover_prune_or_removal(db):
    shop = Group(db)
    db.fence()
    shop.begun("a", 5)
    old = db.begin(7)
    db.admin(f"{PUBLISH}; {FULL}")
    old(f"BEGIN; {INSERT}")
    new = db.begin(8)
    assert [old.outcome("COMMIT"), new.outcome(INSERT)] == ["terminated", "ok"]
    assert "replica identity" in new.connection.notices[-1]
    db.admin(FULL)
    assert shop.prune() == 1
    db.admin(FULL)
    db.owner(fence_sql("--lease", "billing", "--group", "shop", "--remove"))


@on_18
@pytest.mark.parametrize(
    "publish", ["SELECT", f"{PUBLISH} WITH (publish_generated_columns = stored)"]
)
def test_a_full_replica_identity_that_works_is_kept(db, publish):
    db.fence()
    db.admin(f"{publish}; {FULL}")
    db.begin(7)
    assert db.admin(IDENTITY) == [("f",)]
