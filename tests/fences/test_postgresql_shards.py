"""`tenure fence postgres --group`: a generation for each shard, and changes of the count."""

import concurrent.futures

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2", "psycopg"])

import pytest  # noqa: E402
from guarded_group import LEVELS, Group  # noqa: E402
from tests.harness.guarded_database import Database  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("postgres", ["debian", "18"], indirect=True)


@pytest.fixture
def shop(db: Database) -> Group:
    return Group(db)


def test_each_shard_has_its_own_generation(shop: Group) -> None:
    old, other = shop.begun((0, 1024), 5), shop.begun((1023, 1024), 3)
    old.freeze()
    other.freeze()
    assert shop.begun((0, 1024), 7).write() == "ok"
    assert [one.session.outcome("COMMIT") for one in (old, other)] == ["terminated", "ok"]
    assert shop.holder((0, 1024), 5).write() == "FE001"
    assert shop.holder((0, 1024), 7, "another").begin() == "FE001"
    assert shop.holder((1, 1024), 9).write() == "FE003"


def test_a_new_count_fences_every_holder_of_the_old_one(shop: Group, db: Database) -> None:
    idle, frozen, late = shop.begun((1, 4), 5), shop.begun((2, 4), 6), shop.holder((3, 4), 7)
    reader = shop.begun((0, 4), 4, application_name="tenure shop:shard:0-of-4/4")
    lock = shop.begun("a", 3)
    frozen.freeze()
    lock.freeze()
    reader.session("BEGIN; SELECT FROM invoice FOR UPDATE")
    assert shop.begun((0, 2), 21).write() == "ok"
    assert [idle.write(), idle.begin(), late.begin()] == ["FE001"] * 3
    ends = [one.session.outcome("COMMIT") for one in (frozen, reader, lock)]
    assert ends == ["terminated", "terminated", "ok"]
    assert shop.begun((1, 2), 20).write() == "ok"
    assert db.rows() == [3, 20, 21]
    assert shop.names() == ["shop:lock:a", "shop:shard:0-of-2", "shop:shard:1-of-2"]


def test_a_count_that_returns_revives_no_holder(shop: Group) -> None:
    first, late = shop.begun((3, 4), 5), shop.holder((2, 4), 6)
    between, later = shop.begun((0, 2), 10), shop.holder((1, 2), 11)
    shop.begun((0, 4), 20)
    assert {one.begin() for one in (first, late, between, later)} == {"FE001"}
    assert {one.write() for one in (first, late, between, later)} == {"FE001"}
    assert shop.begun((3, 4), 19).write() == "ok"


@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("earlier", [None, (0, 4), (0, 2)])
def test_an_old_snapshot_does_not_bring_a_count_back(
    shop: Group, level: str, earlier: tuple[int, int] | None
) -> None:
    writer = shop.begun(earlier, 5) if earlier else shop.holder((0, 4), 5)
    beginner = shop.holder((3, 4), 7)
    writer.snapshot(level)
    beginner.snapshot(level)
    new = shop.begun((1, 2), 20)
    new.freeze()
    expected = "FE001" if level == "READ COMMITTED" else "40001"
    assert beginner.begin() == expected
    # Shard 0 of 2 has no successor.
    assert writer.write() == ("ok" if earlier == (0, 2) else expected)
    assert new.session.outcome("COMMIT") == "ok"


def test_holders_of_the_new_count_do_not_terminate_each_other(shop: Group) -> None:
    frozen = shop.begun((0, 4), 5)
    frozen.freeze()
    holders = [shop.holder((shard, 8), 20 + shard) for shard in range(8)]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda one: (one.begin(), one.write()), holders)) == {("ok", "ok")}
    assert frozen.session.outcome("COMMIT") == "terminated"


def test_a_slow_change_of_the_count_is_waited_for(shop: Group) -> None:
    shop.begun((0, 4), 5)
    slow, peer = shop.holder((0, 2), 20), shop.holder((1, 2), 21)
    slow.session(f"BEGIN; {slow.sql('begin')}")
    assert peer.begin() == "FE004"
    assert slow.session.outcome("COMMIT") == "ok"
    assert peer.begin() == "ok"


def test_a_peer_that_commits_during_the_search_for_old_sessions_is_spared(
    shop: Group, db: Database
) -> None:
    shop.begun((0, 4), 5)
    # Holds the search after it has listed the holders of the lock.
    db.owner(
        "ALTER FUNCTION tenure.announced RENAME TO original; SELECT pg_advisory_lock(1);"
        "CREATE FUNCTION tenure.announced(text) RETURNS TABLE (pid int, generation bigint)"
        " LANGUAGE sql AS 'SELECT pg_advisory_xact_lock(1); SELECT * FROM tenure.original($1)'"
    )
    first, second = shop.holder((0, 2), 20), shop.holder((1, 2), 21)
    first.session(f"BEGIN; {first.sql('begin')}")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        outcome = pool.submit(second.begin)
        held = "SELECT %s = ANY (pg_blocking_pids(%s))", db.owner.pid, second.session.pid
        eventually(lambda: db.admin(*held)[0][0], what="the search is held")
        first.session("COMMIT")
        db.owner("SELECT pg_advisory_unlock(1)")
        assert outcome.result() in ("ok", "FE004")
    assert first.write() == "ok"


@pytest.mark.parametrize("successor", [(0, 2), (0, 3), (1, 4)])
def test_a_holder_frozen_in_its_change_of_the_count_is_terminated(
    shop: Group, successor: tuple[int, int]
) -> None:
    shop.begun((0, 4), 5)
    frozen = shop.holder((0, 2), 20)
    frozen.session(f"BEGIN; {frozen.sql('begin')}")
    assert shop.begun(successor, 30).write() == "ok"
    assert frozen.session.outcome("COMMIT") == "terminated"


def test_a_stale_count_waits_for_an_uncommitted_newer_term(shop: Group, db: Database) -> None:
    shop.begun((0, 4), 5)
    new, stale = shop.holder((1, 4), 30), shop.holder((0, 2), 20)
    new.session(f"BEGIN; {new.sql('begin')}")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        outcome = pool.submit(stale.begin)
        eventually(lambda: db.waits(stale.session), what="the stale holder waits")
        new.session("SELECT pg_sleep(1.5); COMMIT")
        assert outcome.result() in ("FE001", "FE004")
    assert (new.write(), stale.begin()) == ("ok", "FE001")
