"""fence_pass: its lock, its bound on a frozen holder, and its link to guarded tables."""

import concurrent.futures

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import pytest  # noqa: E402
from tests.harness.guarded_database import FENCE_PASS, fence_sql  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"


def passing(token, resource="invoices"):
    return f"SELECT fence_pass('{resource}', {token}, 'pod-{token}')"


@pytest.fixture
def pool(db):
    db.owner(FENCE_PASS.read_text())
    with concurrent.futures.ThreadPoolExecutor(8) as threads:
        yield threads


pytestmark = pytest.mark.usefixtures("pool")


@pytest.mark.parametrize("raised", [True, False])
@pytest.mark.parametrize("token", [42, 2**32 - 1, 2**53 - 2])
def test_a_frozen_holder_is_terminated(db, raised, token):
    old = db.connect()
    if raised:
        old(passing(token))
    old(f"BEGIN; {passing(token)}; {INSERT}")
    db.connect()(passing(token + 1))
    assert old.outcome("COMMIT") == "terminated"
    assert db.rows() == []
    assert db.admin("TABLE fence") == [("invoices", token + 1, f"pod-{token + 1}")]


def test_its_waiting_connections_are_terminated_with_it(db, pool):
    old = [db.connect() for _ in range(5)]
    old[0](f"{passing(42)}; COMMIT; BEGIN; {passing(42)}")
    for session in old[1:]:
        pool.submit(session.outcome, f"BEGIN; {passing(42)}")
        eventually(lambda session=session: db.waits(session))
    db.connect()(passing(43))
    assert [session.outcome("COMMIT") for session in old[:1]] == ["terminated"]
    assert db.admin("SELECT fencing_token FROM fence") == [(43,)]


def test_a_holder_frozen_after_fence_first_time_does_not_block_the_retry(db):
    first_time = "SELECT fence_first_time('invoices', 'op-1')"
    old, new = db.connect(), db.connect()
    old(passing(42))
    old(f"BEGIN; {first_time}")
    new(passing(43))
    assert new(first_time) == [(True,)]
    assert old.outcome("COMMIT") == "terminated"


@pytest.mark.parametrize("raised", [True, False])
def test_the_lock_stays_exclusive_and_nobody_terminates_an_equal_or_newer_token(db, pool, raised):
    first, sibling, stale = db.connect(), db.connect(), db.connect()
    first(passing(43 if raised else 41))
    first(f"BEGIN; {passing(43)}")
    waiting = [pool.submit(sibling.outcome, passing(43)), pool.submit(stale.outcome, passing(42))]
    eventually(lambda: db.waits(sibling) and db.waits(stale))
    first("SELECT pg_sleep(2.5)")
    assert not waiting[0].done()
    first(f"{INSERT}; COMMIT")
    assert waiting[0].result() == "ok" and waiting[1].result() in ("FE001", "terminated")
    assert db.rows() == [1]


def test_another_resource_is_left_alone(db):
    old, bystander = db.connect(), db.connect()
    bystander(f"BEGIN; {passing(1, 'reports')}")
    old(f"BEGIN; {passing(42)}")
    db.connect()(passing(43))
    assert bystander.outcome("COMMIT") == "ok"


@pytest.mark.parametrize("known", [True, False])
def test_serializable_transactions_of_different_resources_do_not_conflict(db, known):
    sessions = {resource: db.connect() for resource in ("a", "b")}
    if known:
        db.owner(f"{passing(42, 'a')}; {passing(42, 'b')}; ANALYZE fence")
    for resource, session in sessions.items():
        session(f"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT fence_first_time('{resource}', '1')")
    for resource, session in sessions.items():
        session(passing(42, resource))
    assert [session.outcome("COMMIT") for session in sessions.values()] == ["ok", "ok"]


def test_a_frozen_holder_is_terminated_at_serializable(db):
    old, new = db.connect(), db.connect()
    old(passing(42))
    old(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {passing(42)}")
    new(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {passing(43)}; COMMIT")
    assert old.outcome("COMMIT") == "terminated"


def test_without_permission_it_warns_and_waits_within_the_callers_lock_timeout(db):
    old, new = db.connect(), db.connect("other")
    old(f"BEGIN; {passing(42)}")
    new("SET lock_timeout = '2500ms'")
    assert new.outcome(passing(43)) == "55P03"
    assert ["pg_signal_backend" in notice for notice in new.connection.notices] == [True]
    old("COMMIT")
    assert new(f"{passing(43)}; SHOW lock_timeout") == [("2500ms",)]


def test_a_deadlock_between_two_raises_is_still_detected(db, pool):
    one, two = db.connect(), db.connect()
    one(f"BEGIN; {passing(43, 'a')}")
    two(f"BEGIN; {passing(43, 'b')}")
    crossed = pool.submit(one.outcome, passing(43, "b")), pool.submit(two.outcome, passing(43, "a"))
    assert sorted(call.result() for call in crossed) == ["40P01", "ok"]


def test_a_transaction_can_pass_more_resources_than_the_server_has_locks(db):
    db.connect()("SELECT fence_pass('export-' || n, 42, 'a') FROM generate_series(1, 20000) n")
    assert db.admin("SELECT count(*) FROM fence") == [(20000,)]


def test_a_refusal_keeps_its_message_and_names_the_stored_token(db):
    session = db.connect()
    session(passing(43))
    error = session.error(passing(42))
    assert error.pgcode == "FE001"
    assert error.diag.message_primary == "stale generation 42 of invoices"
    assert error.diag.message_detail == "The store has generation 43, held by pod-43."
    assert session.outcome("SELECT fence_pass('invoices', NULL, 'a')") == "23502"


@pytest.mark.parametrize(("resource", "flags"), [("invoices", ["--resource", "invoices"]),
                                                 ("billing", [])])  # fmt: skip
def test_old_and_new_writers_fence_each_other(db, resource, flags):
    def old_writer(token):
        return db.connect().outcome(f"BEGIN; {passing(token, resource)}; {INSERT}; COMMIT")

    assert old_writer(42) == "ok"
    db.fence(*flags)
    assert db.writer(41).outcome("SELECT tenure.begin_terms()") == "FE001"
    assert old_writer(42) == "ok"
    new = db.begin(43)
    assert (old_writer(42), new.outcome(INSERT)) == ("FE001", "ok")
    assert (old_writer(44), new.outcome(INSERT)) == ("ok", "FE001")
    db.begin(45)
    db.fence("--remove")
    assert old_writer(44) == "FE001"
    assert db.admin("TABLE fence") == [(resource, 45, "pod-45")]


def test_old_and_new_writers_take_over_from_each_other_when_frozen(db):
    db.fence("--resource", "invoices")
    old = db.connect()
    old(f"BEGIN; {passing(42)}; {INSERT}")
    new = db.begin(43)
    new(f"BEGIN; {INSERT}")
    db.connect()(passing(44))
    assert (old.outcome("COMMIT"), new.outcome("COMMIT")) == ("terminated", "terminated")


def test_a_guarded_table_refuses_a_call_outside_the_transaction(db):
    db.fence("--resource", "invoices")
    session = db.connect()
    session(passing(42))
    assert session.outcome(INSERT) == "FE002"


def test_a_resource_belongs_to_one_lease(db):
    db.fence("--resource", "invoices")
    again = fence_sql("--lease", "reports", "--table", "invoice", "--resource", "invoices")
    assert "already belongs to lease billing" in str(db.owner.error(again))


@pytest.mark.parametrize("flags", [[], ["--remove"]], ids=["install", "remove"])
def test_a_change_of_the_fence_does_not_deadlock_with_a_writer(db, pool, flags):
    if flags:
        db.fence()
    writer = db.connect()
    writer(f"BEGIN; {passing(42, 'billing')}")
    db.owner("SET lock_timeout = '30s'")
    changed = pool.submit(db.fence, *flags)
    eventually(lambda: db.waits(db.owner))
    writer(f"{INSERT}; COMMIT")
    changed.result()
    assert db.rows() == [1]
    assert db.connect().outcome(passing(41, "billing")) == "FE001"


def test_the_installation_names_resources_that_are_not_linked(db):
    notices = db.owner.connection.notices
    db.owner(f"{passing(42)}; {passing(42, 'billing')}")
    db.fence()
    assert "linked to no lease: invoices\n" in notices.pop()
    db.fence("--resource", "invoices")
    assert notices == []
