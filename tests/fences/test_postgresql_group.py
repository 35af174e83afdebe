"""`tenure fence postgres --group`: a generation for each key."""

import random
import urllib.parse

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2", "psycopg"])

import psycopg  # noqa: E402
import psycopg2  # noqa: E402
import pytest  # noqa: E402
from guarded_group import FLAGS, LEVELS, Group  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, Database, fence_sql  # noqa: E402
from tests.harness.process import run  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"
pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)


@pytest.fixture
def shop(db: Database) -> Group:
    return Group(db)


def test_each_key_has_its_own_generation(shop: Group) -> None:
    old, other, new = shop.begun("a", 5), shop.begun("b", 3), shop.begun("a", 7)
    assert [one.write() for one in (old, other, new)] == ["FE001", "ok", "ok"]
    assert [one.begin() for one in (old, other, new)] == ["FE001", "ok", "ok"]
    assert shop.db.rows() == [3, 7]


def test_an_equal_generation_of_another_holder_is_stale(shop: Group) -> None:
    first = shop.begun("a", 5)
    first.freeze()
    second = shop.holder("a", 5, "another")
    assert (second.begin(), second.write()) == ("FE001", "FE001")
    assert first.session.outcome("COMMIT") == "ok"


def test_a_write_never_begins_a_term(shop: Group) -> None:
    shop.begun("a", 5)
    assert [shop.holder(key, 7).write() for key in "ab"] == ["FE003", "FE003"]
    assert shop.names() == ["shop:lock:a"]


def test_passing_in_autocommit_names_no_term(shop: Group) -> None:
    holder = shop.begun("a", 5)
    holder.session(holder.sql("pass"))
    error = holder.session.error(INSERT)
    assert error.pgcode == "FE002" and "of group shop;" in error.diag.message_primary
    assert "autocommit" in error.diag.message_hint


def test_shared_mode_refuses_only_stale_writers(shop: Group, db: Database) -> None:
    db.owner(fence_sql(*FLAGS, "--mode=shared"))
    shop.begun("a", 7)
    assert db.writer(5, lease="shop:lock:a").outcome(INSERT) == "FE001"
    assert db.connect().outcome(INSERT) == "ok"


def test_groups_and_leases_guard_only_their_tables(shop: Group, db: Database) -> None:
    db.owner("CREATE TABLE payment (n int)")
    db.fence("--group", "bank", table="payment")
    writers = [db.begin(5, lease=name) for name in ("shop:lock:a", "bank:lock:a", "billing")]
    assert [one.outcome(INSERT) for one in writers] == ["ok", "FE002", "FE002"]
    assert [one.outcome("DELETE FROM payment") for one in writers] == ["FE002", "ok", "ok"]
    error = db.owner.error("SELECT tenure.begin_lock('shoop', 'a', 5, 'x')")
    assert error.pgcode == "FE005" and "group shoop" in error.diag.message_primary


def test_the_login_trigger_begins_locks_and_shards(db: Database) -> None:
    if db.owner.connection.server_version < 170000:
        pytest.skip("this server has no login triggers")
    db.admin(fence_sql(*FLAGS, "--login-trigger"))
    for name in ("shop:lock:a", "shop:shard:0-of-2"):
        assert db.writer(7, lease=name).outcome(INSERT) == "ok"
        with pytest.raises(psycopg2.OperationalError, match="stale generation 5"):
            db.writer(5, lease=name)


def test_a_partition_is_guarded(db: Database) -> None:
    db.owner("CREATE TABLE sale (n int) PARTITION BY LIST (n)")
    db.owner(fence_sql("--group", "shop", "--table", "sale"))
    db.owner("CREATE TABLE sale_1 PARTITION OF sale DEFAULT")
    writers = [db.begin(generation, lease="shop:lock:a") for generation in (5, 7)]
    assert [one.outcome("INSERT INTO sale_1 VALUES (1)") for one in writers] == ["FE001", "ok"]


def test_a_frozen_holder_is_terminated_and_other_keys_are_not(shop: Group) -> None:
    old, other = shop.begun("a", 5), shop.begun("b", 3)
    old.freeze()
    other.freeze()
    assert shop.begun("a", 7).write() == "ok"
    assert [one.session.outcome("COMMIT") for one in (old, other)] == ["terminated", "ok"]
    assert shop.db.rows() == [3, 7]


@pytest.mark.parametrize("level", LEVELS)
def test_a_holder_frozen_before_its_row_is_committed_is_terminated(shop: Group, level: str) -> None:
    old, new = shop.holder("a", 5), shop.holder("a", 7)
    old.session(f"BEGIN; {old.sql('begin')}; {old.insert()}")
    new.session(f"SET default_transaction_isolation = '{level}'")
    assert (new.begin(), new.write()) == ("ok", "ok")
    assert old.session.outcome("COMMIT") == "terminated"


def test_a_holder_that_has_only_locked_rows_is_found_by_its_name(shop: Group, db: Database) -> None:
    old = shop.begun("a/b", 5, application_name="tenure shop:lock:a%2Fb/5")
    old.write()
    old.session("BEGIN; SELECT FROM invoice FOR UPDATE")
    shop.begun("a/b", 7)
    assert old.session.outcome("COMMIT") == "terminated"


@pytest.mark.parametrize("lost", "ab")
def test_a_transaction_under_several_locks_needs_them_all(shop: Group, lost: str) -> None:
    a, b = shop.begun("a", 5), shop.begun("b", 6)
    both = f"{a.sql('pass')}; {b.insert()}"
    a.session(both)
    a.session(f"BEGIN; {both}")
    shop.begun(lost, 9)
    assert a.session.outcome("COMMIT") == "terminated"
    assert b.session.outcome(both) == "FE001"
    session = shop.db.connect(options="-c tenure.term=shop:lock:a/5/pod-5,shop:lock:b/6/pod-6")
    assert session.outcome(INSERT) == "FE001"
    assert shop.db.rows() == [6]


@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("had_begun", [False, True])
def test_an_old_snapshot_neither_writes_nor_terminates(
    shop: Group, level: str, had_begun: bool
) -> None:
    writer = shop.begun("a", 5) if had_begun else shop.holder("a", 5)
    beginner = shop.holder("a", 6)
    writer.snapshot(level)
    beginner.snapshot(level)
    new = shop.begun("a", 7)
    new.freeze()
    expected = "FE001" if level == "READ COMMITTED" else "40001"
    assert (writer.write(), beginner.begin()) == (expected, expected)
    assert new.session.outcome("COMMIT") == "ok"


def test_keys_are_text_and_compared_exactly(shop: Group, db: Database) -> None:
    draw = random.Random(1)
    pieces = [*"aA%,/:*'\"\\ \n\t\x1b\x7f", "%2C", "%25", "é", "e\u0301", "😀", ":shard:0-of-1"]
    keys = {*pieces, "😀" * 128, "x" * 512, "x" * 511 + "y", "'); DROP TABLE invoice; --"}
    keys |= {"".join(draw.choices(pieces, k=draw.randint(2, 6))) for _ in range(60)}
    where = {"host": "127.0.0.1", "port": db.port, "dbname": db.name, "user": "app"}
    with psycopg.connect(**where) as connection:
        # Falling generations: two keys with one row would refuse each other.
        for number, key in enumerate(sorted(keys)):
            grant = "shop", key, 2**62 - number, f"holder {key}"
            connection.execute("SELECT tenure.begin_lock(%s, %s, %s, %s)", grant)
            connection.commit()
            connection.execute("SELECT tenure.pass_lock(%s, %s, %s, %s)", grant)
            connection.execute(INSERT)
            connection.commit()
    plain = "".join(map(chr, range(33, 127))).replace("%", "")
    assert shop.names() == sorted(f"shop:lock:{urllib.parse.quote(key, plain)}" for key in keys)


def test_a_key_with_a_zero_byte_is_named_by_its_bytes(shop: Group, db: Database) -> None:
    db.owner("SELECT tenure.begin_term(tenure.lock_name('shop', %s), 5, 'x')", b"a\0b")
    assert shop.names() == ["shop:lock:a%00b"]


def test_the_collation_of_a_key_joins_no_keys(shop: Group, db: Database) -> None:
    db.owner(
        "CREATE COLLATION loose (provider = icu, locale = '@colStrength=primary',"
        " deterministic = false); CREATE TABLE job (key text COLLATE loose, n int);"
        "INSERT INTO job VALUES ('a', 7), ('A', 5);"
        "SELECT tenure.begin_lock('shop', key, n, 'x') FROM job"
    )
    assert shop.names() == ["shop:lock:A", "shop:lock:a"]


@pytest.mark.parametrize(
    "calls",
    [
        ["begin_lock('shop', '', 5, 'x')", "pass_lock('shop', repeat('é', 257), 5, 'x')",
         "begin_lock('shop', NULL, 5, 'x')", "pass_lock(NULL, 'a', 5, 'x')",
         "begin_lock('shop', 'a', NULL, 'x')", "begin_lock('shop:lock', 'a', 5, 'x')"],
        ["begin_shard('shop', 4, 4, 5, 'x')", "pass_shard('shop', -1, 4, 5, 'x')",
         "begin_shard('shop', 0, 1025, 5, 'x')", "begin_shard('shop', 0, NULL, 5, 'x')"],
        [f"begin_term('shop:{name}', 5, 'x')"
         for name in ("lock:%61", "lock:é", "lock:", "lock", "shard:07-of-64", "shard:7")],
    ],
    ids=["keys", "shards", "names"],
)  # fmt: skip
def test_malformed_terms_are_refused(shop: Group, db: Database, calls: list[str]) -> None:
    assert [call for call in calls if db.owner.outcome(f"SELECT tenure.{call}") != "22023"] == []
    assert shop.names() == []


def test_only_writers_begin_and_prune_and_need_no_other_privilege(db: Database) -> None:
    db.owner(
        "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;"
        "ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM app"
    )
    shop = Group(db)
    for what in ("a", (0, 2)):
        assert shop.holder(what, 5, user="reader").begin() == "42501"
        holder = shop.holder(what, 5)
        holder.session("SET default_transaction_isolation = 'serializable'")
        assert (holder.begin(), holder.write()) == ("ok", "ok")
    assert db.connect("reader").outcome("SELECT tenure.prune_locks('shop', '0')") == "42501"
    assert db.connect().outcome("DELETE FROM tenure.lock") == "42501"
    assert shop.prune() == 1


def test_removing_a_group_keeps_the_rest_and_then_leaves_nothing(db: Database) -> None:
    db.owner(FENCE_PASS.read_text())
    db.fence("--group", "shop", "--group", "bank")
    assert db.owner("SELECT name FROM tenure.resource") == [("billing",)]
    names = "shop:lock:a", "bank:lock:a", "billing"
    shop, bank, billing = (db.begin(5, lease=one) for one in names)
    db.fence("--group", "shop", "--group", "bank")
    assert shop.outcome(INSERT) == "ok"
    db.owner(fence_sql("--group", "shop", "--remove"))
    assert [one.outcome(INSERT) for one in (shop, bank, billing)] == ["FE002", "ok", "ok"]
    assert db.owner("SELECT name FROM tenure.lock") == [("bank:lock:a",)]
    db.fence("--group", "bank", "--remove")
    assert db.owner("SELECT to_regnamespace('tenure')") == [(None,)]


def test_an_installation_without_groups_is_updated_under_a_writer(db: Database) -> None:
    db.owner("CREATE TABLE payment (n int)")
    db.fence()
    writer = db.begin(43)
    db.owner("DROP TABLE tenure.lock CASCADE; DROP FUNCTION tenure.prune_locks")
    writer(f"BEGIN; {INSERT}")
    flags = "--group", "shop", "--table", "payment"
    db.admin(fence_sql(*flags))
    writer("COMMIT")
    db.owner(fence_sql(*flags))  # the superuser has not taken anything over
    db.begin(5, lease="shop:lock:a")("DELETE FROM payment")
    assert db.writer(42).outcome(INSERT) == "FE001"


def test_a_lease_with_a_locks_name_stays_a_lease(db: Database) -> None:
    db.fence(lease="shop:lock:a")
    db.begin(7, lease="shop:lock:a")
    shop = Group(db)
    assert [shop.holder("a", generation).begin() for generation in (5, 9)] == ["FE001", "ok"]
    assert shop.names() == []


@pytest.mark.parametrize("flags", ["--group=", "--group=a.b", "--group=Shop", "--resource=x"])
def test_wrong_flags_print_no_sql(postgres: object, flags: str) -> None:
    done = run("fence", "postgres", *FLAGS, flags)
    assert (done.returncode, done.stdout) == (64, "") and flags.split("=")[0] in done.stderr
