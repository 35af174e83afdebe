"""tenure.prune_locks deletes rows without letting a stale holder back in."""

import concurrent.futures
import itertools
import random

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2", "psycopg"])

import pytest  # noqa: E402
from guarded_group import LEVELS, Group, Holder  # noqa: E402
from tests.harness.guarded_database import Database  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

PRUNE = "SELECT tenure.prune_locks('shop', '0')"
pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)


@pytest.fixture
def shop(db: Database) -> Group:
    return Group(db)


def test_only_old_locks_go_and_their_holders_stay_refused(shop: Group, db: Database) -> None:
    stale, last, shard = shop.begun("a", 5), shop.begun("a", 7), shop.begun((0, 1), 2)
    db.owner("UPDATE tenure.lock SET begun = begun - interval '8 days'")
    recent = shop.begun("b", 3)
    assert (shop.prune("7 days"), shop.prune("7 days")) == (1, 0)
    assert shop.names() == ["shop:lock:b", "shop:shard:0-of-1"]
    for holder in stale, last, shop.holder("a", 7, "another"):
        assert (holder.begin(), holder.write()) == ("FE001", "FE001")
    assert "pruned" in last.session.error(last.insert()).diag.message_detail
    assert [one.write() for one in (recent, shard, shop.begun("a", 8))] == ["ok"] * 3


def test_a_later_prune_never_lowers_the_floor(shop: Group, db: Database) -> None:
    shop.begun("a", 9)
    db.owner("UPDATE tenure.lock SET begun = begun - interval '8 days'")
    shop.begun("b", 3)
    assert (shop.prune("7 days"), shop.prune()) == (1, 1)
    assert shop.holder("a", 5).begin() == "FE001"


def test_a_prune_keeps_to_its_group_and_its_limit(shop: Group, db: Database) -> None:
    db.fence("--group", "bank")
    db.owner("SELECT tenure.begin_lock('shop', n::text, n, 'x') FROM generate_series(5, 7) n")
    db.begin(3, lease="bank:lock:a")
    assert db.owner("SELECT tenure.prune_locks('shop', '0', 2)") == [(2,)]
    assert shop.prune() == 1
    db.begin(4, lease="bank:lock:b")
    assert shop.names() == ["bank:lock:a", "bank:lock:b"]
    for arguments in ("'shop', NULL", "'shop', '-1 day'", "'shop', '0', -1"):
        assert db.owner.outcome(f"SELECT tenure.prune_locks({arguments})") == "22023"
    assert db.owner.outcome("SELECT tenure.prune_locks('shoop', '0')") == "FE005"


@pytest.mark.parametrize("level", LEVELS)
def test_a_snapshot_from_before_the_prune_is_refused(shop: Group, level: str) -> None:
    writer, beginner = shop.begun("a", 5), shop.holder("b", 6)
    writer.snapshot(level)
    beginner.snapshot(level)
    shop.begun("a", 7)
    shop.begun("b", 8)
    assert shop.prune() == 2
    expected = "FE001" if level == "READ COMMITTED" else "40001"
    assert (writer.write(), beginner.begin()) == (expected, expected)
    assert shop.names() == []


@pytest.mark.parametrize("level", LEVELS)
def test_a_key_that_comes_and_goes_while_a_stale_holder_begins(
    shop: Group, db: Database, level: str
) -> None:
    stale, new = shop.holder("a", 5), shop.holder("a", 7)
    stale.session(f"SET default_transaction_isolation = '{level}'")
    new.session(f"BEGIN; {new.sql('begin')}")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        outcome = pool.submit(stale.begin)
        eventually(lambda: db.waits(stale.session), what="the stale holder has found no row")
        new.session(f"{PRUNE}; COMMIT")
        assert outcome.result() == ("FE001" if level == "READ COMMITTED" else "40001")
    assert shop.names() == []


def test_a_frozen_holder_of_a_pruned_lock_is_still_terminated(shop: Group) -> None:
    old = shop.begun("a", 5)
    old.freeze()
    assert shop.prune() == 1
    shop.begun("a", 7)
    assert old.session.outcome("COMMIT") == "terminated"


def test_a_prune_does_not_wait_for_an_open_transaction(shop: Group) -> None:
    shop.begun("a", 5)
    shop.begun("b", 6)
    for key in "ac":
        new = shop.holder(key, 7)
        new.session(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {new.sql('begin')}")
    assert shop.prune() == 1


def test_a_frozen_prune_is_ended(shop: Group, db: Database) -> None:
    shop.begun("a", 5)
    pruner = db.connect()
    pruner(f"BEGIN; {PRUNE}")
    new = shop.holder("a", 7)
    eventually(lambda: new.begin() == "ok", what="the next holder begins")
    assert pruner.outcome("COMMIT") == "terminated"


@pytest.mark.parametrize("level", LEVELS)
def test_generations_of_a_key_never_fall_under_constant_pruning(
    shop: Group, db: Database, level: str
) -> None:
    db.owner("ALTER TABLE invoice ADD key text, ADD position serial")
    generations = itertools.count(100)

    def work(seed: int) -> set[str]:
        draw, outcomes = random.Random(seed), set()
        session = db.connect()
        for _ in range(60):
            session(f"SET default_transaction_isolation = '{level}'")
            # Late by up to five grants, so that many are stale.
            generation = next(generations) - draw.randrange(6)
            key = draw.choice("ab")
            holder = Holder(session, key, generation, f"pod-{seed}")
            write = f"{holder.sql('pass')}; INSERT INTO invoice VALUES ({generation}, '{key}')"
            steps = [holder.sql("begin"), write, PRUNE, write]
            outcomes |= {session.outcome(step) for step in steps if not session.connection.closed}
            if session.connection.closed:
                session = db.connect()
        return outcomes

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        outcomes = set().union(*pool.map(work, range(4)))
    assert {"ok", "FE001"} <= outcomes
    assert outcomes <= {"ok", "FE001", "FE003", "FE004", "40001", "terminated"}
    for key in "ab":
        written = db.owner("SELECT n FROM invoice WHERE key = %s ORDER BY position", key)
        assert written and written == sorted(written)
