"""The account fence beside a MySQL server's backups, stored programs and global settings."""

import concurrent.futures
import contextlib
import subprocess
from collections.abc import Iterator

from tests.harness import store_server

store_server.need("postgresql", ["mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_setups_mysql import INSERT, problems  # noqa: E402
from tests.harness.account_database import SOME_MYSQL, MysqlAccounts, fails  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", SOME_MYSQL, indirect=True)
TRIGGER = "TRIGGER doubled BEFORE INSERT ON invoice FOR EACH ROW SET NEW.n = 2 * NEW.n"


@contextlib.contextmanager
def globally(db: MysqlAccounts, name: str, value: int) -> Iterator[None]:
    db.admin(f"SET GLOBAL {name} = {value}")
    try:
        yield
    finally:
        db.admin(f"SET GLOBAL {name} = DEFAULT")


@pytest.mark.parametrize("flag", ["--lock-tables", "--single-transaction"])
def test_a_backup_user_dumps_the_fence_and_it_is_restored(fenced_accounts, flag):
    db = fenced_accounts
    old = db.begin(7)()
    db.admin(f"GRANT SELECT, SHOW VIEW, TRIGGER, LOCK TABLES, PROCESS ON *.* TO {db.other}")
    login = ["--no-defaults", "-h127.0.0.1", f"-P{db.port}", f"-u{db.other}", "-px"]
    dump = subprocess.check_output(
        ["mariadb-dump", *login, flag, "--hex-blob", "--databases", "tenure_account"], text=True
    )
    db.admin("DROP DATABASE tenure_account")
    done = db.client(dump, "root")
    assert done.returncode == 0, done.stderr
    db.install()
    assert "belongs to pod-7" in db.attempt(7, holder="twin").stderr
    db.begin(8)()(INSERT)
    assert fails(old, INSERT)


@pytest.mark.parametrize("flag", ["--lock-tables", "--single-transaction"])
def test_a_dump_of_everything_has_no_password_and_a_reset_forgets_its_term(fenced_accounts, flag):
    db = fenced_accounts
    password = db.begin(10**9).args[1]
    db.admin(f"GRANT SELECT, SHOW VIEW, TRIGGER, LOCK TABLES, PROCESS ON *.* TO {db.other}")
    login = ["--no-defaults", "-h127.0.0.1", f"-P{db.port}", f"-u{db.other}", "-px"]
    dump = subprocess.check_output(["mariadb-dump", *login, flag, "--all-databases"])
    assert b"pod-1000000000" in dump and password.encode() not in dump
    assert "remove the fence and install it again" in db.refusal(3)
    db.install("--remove")
    db.install()
    db.begin(3)()(INSERT)


def test_objects_that_run_as_the_standing_account_are_named(accounts, dev):
    db, own = accounts, f"CREATE DEFINER={accounts.login}"
    db.admin(f"{own} {TRIGGER}")
    db.admin(f"{own} VIEW unpaid AS SELECT n FROM invoice")
    db.admin(f"{own} EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO {INSERT}")
    db.admin(f"{own} PROCEDURE bill() {INSERT}")
    db.admin(f"{own} SQL SECURITY INVOKER VIEW harmless AS SELECT n FROM invoice")
    said, found = db.install(), objections(db, dev).get("privileges", "")
    assert fails(db.admin, INSERT) and "harmless" not in said
    assert "Dropping a routine also drops the grants on it" in said
    for one in ("TRIGGER doubled", "VIEW unpaid", "EVENT nightly", "PROCEDURE bill"):
        assert all(f".{one.split()[1]} runs as {db.login}" in text for text in (said, found))
        db.admin(f"DROP {one}")
    assert objections(db, dev) == {}
    db.begin(1000)()(f"CREATE {TRIGGER}")
    db.admin(INSERT)


def test_a_definer_is_restored_with_its_own_host(fenced_accounts):
    db = fenced_accounts
    name = db.begin(1).args[0]
    db.begin(2)
    db.admin(f"CREATE DEFINER={name}@'10.%' {TRIGGER}")  # as in another network's dump
    assert problems(db.install(user="root")) == []
    db.admin(INSERT)
    assert "ACCOUNT LOCK" in db.admin(f"SHOW CREATE USER {name}@'10.%'")[0][0]
    db.admin("DROP TRIGGER doubled")
    db.begin(3)
    assert db.rows() == [2] and len(db.accounts()) == 1


def test_a_takeover_spares_a_running_event(fenced_accounts):
    db, wait = fenced_accounts, "DO GET_LOCK('event', 120)"
    with globally(db, "event_scheduler", 1):
        db.admin(wait)
        db.begin(1)()(f"CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO BEGIN {wait}; {INSERT}; END")
        eventually(lambda: "User lock" in str(db.admin("SHOW PROCESSLIST")))
        db.begin(2)
        db.admin("DO RELEASE_LOCK('event')")
        eventually(db.rows)


@pytest.mark.parametrize("setting", [("autocommit", 0), ("completion_type", 1)])
def test_implicit_transactions_do_not_block_racing_begins(fenced_accounts, setting):
    db = fenced_accounts
    prefix = db.begin(1).args[0][:12]
    with globally(db, *setting), concurrent.futures.ThreadPoolExecutor(2) as pool:
        db.admin("DO GET_LOCK(%s, 0)", prefix)
        twins = [pool.submit(db.attempt, 2, holder=holder) for holder in "ab"]
        eventually(lambda: str(db.admin("SHOW PROCESSLIST")).count("User lock") == 2)
        db.admin("DO RELEASE_LOCK(%s)", prefix)
        first, second = sorted((twin.result() for twin in twins), key=lambda done: done.returncode)
    assert first.returncode == 0 and "generation 2 belongs to" in second.stderr, second.stderr


@pytest.mark.parametrize("setting", ["sql_safe_updates", "sql_select_limit"])
def test_a_global_setting_does_not_weaken_a_takeover(accounts, setting):
    db = accounts
    with globally(db, setting, 1):
        db.install()
        connect = db.begin(1)
        sessions = [connect() for _ in range(6)]
        db.begin(2)
    assert all(fails(session, "SELECT 1") for session in sessions)


def test_a_term_has_the_standing_accounts_password_lifetime(fenced_accounts):
    db = fenced_accounts
    for generation, lifetime in enumerate(("NEVER", "INTERVAL 400 DAY"), 1):
        db.admin(f"ALTER USER {db.login} PASSWORD EXPIRE {lifetime}")
        account = db.begin(generation).args[0]
        assert f"EXPIRE {lifetime}" in db.admin(f"SHOW CREATE USER {account}")[0][0]


def test_privileges_on_the_server_and_on_databases_are_compared(fenced_accounts, dev):
    db, missing = fenced_accounts, ["PROCESS ON *.*", "CREATE TEMPORARY TABLES ON `scratch`.*"]
    for privilege in (*missing, f"LOCK TABLES, SHOW VIEW ON {db.name}.*"):
        db.admin(f"GRANT {privilege} TO {db.login}")
    db.admin(f"GRANT SELECT ON mysql.time_zone TO {db.login}")
    with globally(db, "sql_select_limit", 1):
        found = objections(db, dev)["privileges"]
    assert all(privilege in found for privilege in missing) and "time_zone" in found
    db.admin(f"GRANT SELECT, PROCESS, CREATE TEMPORARY TABLES ON *.* TO {db.role}")
    assert objections(db, dev) == {}
