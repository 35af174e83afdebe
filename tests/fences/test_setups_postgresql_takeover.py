"""What a takeover or a removal on PostgreSQL must end, and what it must leave alone."""

import concurrent.futures

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from test_setups_postgresql import INSERT, pooler  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, fails  # noqa: E402
from tests.harness.fence_test import notes, objections  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)
SCHEMA = "SELECT 1 FROM pg_namespace WHERE nspname = 'tenure_account'"


@pytest.mark.parametrize(
    "own, definition",
    [
        ("TABLE tenure_account.notes", "AS SELECT 1"),
        ("VIEW terms", "AS SELECT name FROM tenure_account.lease"),
        ("FUNCTION tenure_account.prefix(int)", "RETURNS int LANGUAGE sql AS 'SELECT 1'"),
    ],
)
def test_removing_the_last_fence_drops_nothing_of_the_users(accounts, own, definition):
    db = accounts
    run_released(db, "34f421ad")
    old = db.begin(1)()
    db.admin(f"CREATE {own} {definition}")
    assert "tenure_account remains" in db.install("--remove")
    assert fails(old, INSERT) and db.accounts() == []
    db.admin(f"DROP {own}")
    db.install("--remove")
    assert not db.admin(SCHEMA)


def test_an_update_opens_no_function_of_the_users(fenced_accounts):
    db, own = fenced_accounts, "tenure_account.own()"
    db.admin(f"""
        CREATE FUNCTION {own} RETURNS int LANGUAGE sql AS 'SELECT 1';
        ALTER FUNCTION {own} OWNER TO {db.installer}; REVOKE ALL ON FUNCTION {own} FROM PUBLIC""")
    db.install()
    assert fails(db.connect(db.other), f"SELECT {own}")


@pytest.mark.parametrize(
    "lock", ["LOCK tenure_account.lease", "SELECT FROM tenure_account.lease FOR UPDATE"]
)
def test_a_lock_on_the_fences_table_blocks_no_successor(fenced_accounts, lock):
    db = fenced_accounts
    db.admin(f"GRANT UPDATE ON tenure_account.lease TO {db.role}")  # as by pg_write_all_data
    old = db.begin(1)()
    old(f"BEGIN; {lock}")
    for spared in ("'billing', 1", "'reports', 2"):
        db.connect(db.other)(f"SELECT tenure_account.unlock_table({spared})")
    old(INSERT)
    db.begin(2)
    assert fails(old, "COMMIT") and db.rows() == []


def test_an_index_that_the_takeover_interrupted_is_named(fenced_accounts, dev):
    db = fenced_accounts
    old, other = db.begin(1)(), db.connect(db.other)
    old("SET statement_timeout = '2min'")
    other(f"BEGIN; {INSERT}")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        building = pool.submit(fails, old, "CREATE UNIQUE INDEX CONCURRENTLY one ON invoice (n)")
        eventually(lambda: db.admin("SELECT 1 FROM pg_class WHERE relname = 'one'"))
        said = db.attempt(2).stderr
        other("COMMIT")
        assert building.result()
    remedy = "REINDEX INDEX CONCURRENTLY public.one"
    assert remedy in said and remedy in objections(db, dev)["server"]
    db.admin(remedy)
    assert objections(db, dev) == {}


def test_accounts_that_cannot_be_dropped_fail_the_test(fenced_accounts, dev):
    db = fenced_accounts
    account = db.begin(1).args[0]
    db.admin(f"CREATE TABLE rate (); GRANT SELECT ON rate TO {account}")
    assert f"DROP OWNED BY {account}" in objections(db, dev)["server"]
    db.admin(f"DROP OWNED BY {account}")
    assert objections(db, dev) == {}


def test_the_test_states_a_poolers_growth(fenced_accounts, dev, started):
    db = fenced_accounts
    assert "empty pool" in notes(db, dev, PGPORT=pooler(db, started, "query_wait_timeout = 5"))
