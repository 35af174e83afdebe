"""What a frozen holder keeps: its successor frees it, or the setup is named beforehand."""

import concurrent.futures

from tests.harness import store_server

store_server.need(
    "postgresql", ["initdb", "psql", "pgbouncer", "mariadbd"], ["psycopg2", "pymysql"]
)

import pytest  # noqa: E402
from test_setups_postgresql import INSERT, pooler  # noqa: E402
from tests.harness.account_database import SOME_MYSQL, SOME_POSTGRES, STANDING, fails  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

on_mysql = pytest.mark.parametrize("account_server", SOME_MYSQL, indirect=True)
on_postgres = pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)
behind_pgbouncer = pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)
BLOCKS = "and so block its successor"


@on_mysql
@pytest.mark.parametrize("every_table", [False, pytest.param(True, marks=pytest.mark.thorough)])
def test_a_lock_on_the_servers_tables_blocks_no_successor(fenced_accounts, every_table):
    db = fenced_accounts
    db.admin(f"GRANT SELECT, UPDATE, LOCK TABLES, RELOAD ON *.* TO {db.role}")
    if not db.mariadb:
        db.admin(f"GRANT BACKUP_ADMIN ON *.* TO {db.role}")
    locks = [
        "LOCK TABLES mysql.user WRITE",
        "LOCK TABLES mysql.user READ",
        "LOCK TABLES performance_schema.threads WRITE",
        "LOCK TABLES tenure_account.lease WRITE, tenure_account.caller WRITE",
        "BEGIN; SELECT * FROM mysql.user FOR UPDATE",
        "FLUSH TABLES tenure_account.lease FOR EXPORT",
        "BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT"
        if db.mariadb
        else "LOCK INSTANCE FOR BACKUP",
    ]
    if every_table:
        tables = db.admin("""
            SELECT table_schema, table_name FROM information_schema.tables
            WHERE table_schema IN ('mysql', 'tenure_account') AND table_name <> 'proc'""")
        locks = [f"LOCK TABLES {schema}.{name} WRITE" for schema, name in tables]
    old = db.begin(1)()
    for generation, lock in enumerate(locks, 2):
        if any(fails(old, statement) for statement in lock.split(";")):
            assert every_table, lock  # the server lets nobody lock some, such as its logs
            continue
        print(lock)
        new = db.begin(generation)()
        assert fails(old, "SELECT 1")
        old = new


@on_mysql
def test_a_busy_session_that_locks_the_accounts_is_ended(fenced_accounts):
    db = fenced_accounts
    db.admin(f"GRANT SELECT, LOCK TABLES ON *.* TO {db.role}")
    old = db.begin(1)()
    old("LOCK TABLES mysql.user WRITE")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        ended = pool.submit(fails, old, db.SLEEP)
        eventually(lambda: db.is_running(old))
        db.begin(2)
        assert ended.result()


@on_mysql
def test_freeing_the_accounts_spares_a_caller_of_the_holders_routine(fenced_accounts):
    db = fenced_accounts
    db.admin(f"GRANT SELECT, LOCK TABLES ON *.* TO {db.role}")
    old, wait = db.begin(1)(), "DO GET_LOCK('routine', 60)"
    old(f"CREATE PROCEDURE slow() {wait}")
    db.admin(wait)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        called = pool.submit(db.connect(db.other), "CALL slow()")
        eventually(lambda: "User lock" in str(db.admin("SHOW PROCESSLIST")))
        old("LOCK TABLES mysql.user WRITE")
        standing = db.connect(db.login, STANDING, database=None)
        standing("CALL tenure_account.unlock_table('billing', 2)")
        db.admin("DO RELEASE_LOCK('routine')")
        called.result()
    assert fails(old, "SELECT 1")


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
@pytest.mark.parametrize("place", ["*.*", "mysql.*"])
def test_a_role_that_can_lock_mariadbs_routines_is_named(accounts, dev, place):
    db, inner = accounts, f"{accounts.name}_backup"
    db.admin(f"CREATE ROLE {inner}")
    db.admin(f"GRANT SELECT, LOCK TABLES ON {place} TO {inner}")
    db.admin(f"GRANT {inner} TO {db.role}")
    db.install()
    assert BLOCKS in objections(db, dev)["privileges"]
    old, standing = db.begin(1000)(), db.connect(db.login, STANDING, database=None)
    old("LOCK TABLES mysql.proc WRITE")
    with concurrent.futures.ThreadPoolExecutor(1) as pool, old.connection:
        pool.submit(standing, "CALL tenure_account.has_fence('billing')")
        eventually(lambda: "Waiting for table" in str(db.admin("SHOW PROCESSLIST")))
    db.admin(f"REVOKE LOCK TABLES ON {place} FROM {inner}")
    assert fails(db.begin(1001)(), "LOCK TABLES mysql.proc WRITE")


@on_postgres
def test_a_role_is_named_if_it_can_lock_the_catalogs(accounts, dev):
    db = accounts
    db.admin(f"ALTER DATABASE {db.name} OWNER TO {db.role}")
    db.install(user="postgres", lease="billing,reports")
    old = db.begin(1)()
    broad = db.admin("SELECT rolname FROM pg_roles WHERE rolname ~ '^pg_.*(all_data|maintain)'")
    for (name,) in broad:
        db.admin(f"GRANT {name} TO {db.role}")
        can_lock = not fails(old, "DO 'BEGIN LOCK pg_roles; END'")
        named = BLOCKS in str(objections(db, dev, "-lreports"))
        assert named == can_lock == ("read" not in name), name
        db.admin(f"REVOKE {name} FROM {db.role}")
    old("BEGIN; ANALYZE pg_class, tenure_account.lease; LOCK pg_settings")
    assert objections(db, dev) == {}
    db.admin(f"ALTER ROLE {db.role} SUPERUSER")
    assert BLOCKS in objections(db, dev)["privileges"]


@behind_pgbouncer
@pytest.mark.parametrize("mode", ["session", "transaction"])
@pytest.mark.parametrize("spare", [0, 1])
def test_a_successor_needs_one_spare_pooled_connection(fenced_accounts, started, mode, spare):
    db = fenced_accounts
    limits = f"default_pool_size = 3\nmax_db_connections = {3 + spare}"
    port = pooler(db, started, f"pool_mode = {mode}\n{limits}")
    connect = db.begin(1, PGPORT=port)
    sessions = [connect(port=port) for _ in range(3)]
    for session in sessions:
        session(f"BEGIN; {INSERT}")
    if spare:
        db.begin(2, PGPORT=port)
        assert all(fails(session, "COMMIT") for session in sessions)
    else:
        said = db.refusal(2, PGPORT=port, PGCONNECT_TIMEOUT="2", DB_USER="TENURE_DB_USER")
        assert "timeout" in said
