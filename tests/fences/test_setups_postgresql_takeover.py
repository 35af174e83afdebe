"""What a takeover or a removal on PostgreSQL must end, and what it must leave alone."""

import concurrent.futures
import os
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from test_setups_postgresql import INSERT, pooler  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, STANDING, fails  # noqa: E402
from tests.harness.fence_test import command, objections, warnings  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = [
    pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True),
    pytest.mark.thorough,
]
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
        db.connect(db.login, STANDING)(f"SELECT tenure_account.unlock_table({spared})")
    db.connect(db.other)("SELECT tenure_account.unlock_table('billing', 2)")
    old(INSERT)
    db.begin(2)
    assert fails(old, "COMMIT") and db.rows() == []


def test_only_the_fences_present_login_can_end_a_holder_that_locks_its_table(fenced_accounts):
    db, unlock = fenced_accounts, "SELECT tenure_account.unlock_table('billing', 9)"
    old = db.begin(1)()
    db.install(login=db.other)
    db.admin(f"CREATE ROLE {db.name}_w; GRANT {db.name}_w TO {db.installer} WITH ADMIN OPTION")
    db.install(role=f"{db.name}_w")  # the same lease in another namespace
    db.admin(f"GRANT UPDATE ON tenure_account.lease TO {db.role}")
    old("BEGIN; LOCK tenure_account.lease")
    db.connect(db.login, STANDING)(unlock)
    old(INSERT)
    db.begin(2, PGUSER=db.other, PGPASSWORD="x")
    assert fails(old, "COMMIT")


def test_a_term_signals_its_other_sessions_as_its_account(fenced_accounts):
    connect = fenced_accounts.begin(1)
    first, second = connect(), connect()
    assert fails(first, "SELECT pg_cancel_backend(%s)", second.pid)
    first("SET ROLE NONE")
    assert first("SELECT pg_cancel_backend(%s)", second.pid) == [(True,)]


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


def test_a_poolers_rules_for_a_user_get_a_warning(fenced_accounts, dev, started):
    db = fenced_accounts
    users = db.server.log.parent / f"users-{db.name}"  # [users] hides a user from auth_query
    users.write_text(f'"{db.login}" "{STANDING}"\n')
    limit = f"[users]\n{db.login} = max_user_connections=2"
    port = pooler(db, started, f"query_wait_timeout = 5\nauth_file = {users}\n{limit}")
    found = warnings(db, dev, PGPORT=port)
    assert "max_db_connections" in found["pooler"] and "pool_idle_timeout" in found["pooler"]


def test_a_past_term_leaves_at_most_an_empty_pool(fenced_accounts, started):
    db = fenced_accounts
    users = db.server.log.parent / f"users-{db.name}"
    users.write_text('"watcher" "x"\n')
    port = pooler(db, started, f"auth_file = {users}\nstats_users = watcher")
    *past, present = (db.begin(generation, PGPORT=port).args[0] for generation in range(1, 5))
    console = ["psql", "-XAt", f"postgresql://watcher:x@127.0.0.1:{port}/pgbouncer", "-c"]
    pools, servers = (
        subprocess.check_output([*console, f"SHOW {name}"], text=True)
        for name in ("POOLS", "SERVERS")
    )
    assert present in pools and all(pools.count(one) <= 1 and one not in servers for one in past)


def test_a_fence_that_stops_the_jobs_dump_gets_a_warning(fenced_accounts, dev):
    db = fenced_accounts

    def dumps(*flags, generation=1):
        dump = [db.server.program("pg_dump"), "--schema-only", *flags]
        return db.attempt(generation, dump, PATH=os.environ["PATH"]).returncode == 0

    db.admin("""REVOKE SELECT ON tenure_account.lease FROM PUBLIC;  -- as in version 0.5.0
        GRANT SELECT (name, role, login, namespace, generation, holder)
        ON tenure_account.lease TO PUBLIC""")
    assert not dumps() and dumps("--exclude-schema=tenure_account")
    assert "`tenure fence` again" in warnings(db, dev)["dumps"]
    test = [*command(db, dev), "--test-fence", "--skip-check=dumps,pooler"]
    report = subprocess.check_output(test, env=db.environment, text=True)
    results = dict(line.split()[:2] for line in report.splitlines())
    assert (results["dumps"], results["pooler"]) == ("skipped", "pass")
    db.install()
    assert warnings(db, dev) == {} and dumps(generation=2**40)


def test_a_replication_connection_is_not_taken_for_a_replica(fenced_accounts, dev):
    db = fenced_accounts
    with open(db.server.log.parent / "data/pg_hba.conf", "a") as rules:
        rules.write("host replication postgres all trust\n")
    db.admin("SELECT pg_reload_conf()")
    db.connect("postgres", replication="database")
    backup = {"replication": "true", "application_name": "pg_basebackup"}
    eventually(lambda: not fails(lambda: db.connect("postgres", **backup)))
    assert len(db.admin("SELECT 1 FROM pg_stat_replication")) == 2
    assert db.install() == "" and objections(db, dev) == {}


def test_a_replica_that_is_down_is_no_pass(fenced_accounts, dev):
    db = fenced_accounts
    db.admin("SELECT pg_create_physical_replication_slot('standby')")
    try:
        assert list(objections(db, dev)) == ["replicas"]
    finally:
        db.admin("SELECT pg_drop_replication_slot('standby')")
