"""The fence with an account for each term: what is particular to MySQL and MariaDB."""

import concurrent.futures
import struct
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from pymysql.constants import COMMAND  # noqa: E402
from tests.harness.account_database import MYSQL, STANDING, fails  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", MYSQL, indirect=True)
INSERT = "INSERT INTO invoice VALUES (1)"


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(4) as made:
        yield made


@pytest.mark.parametrize("definer", ["root@localhost", "{other}", "{role}"])
def test_a_session_inside_somebody_elses_procedure_is_ended_too(fenced_accounts, pool, definer):
    """The process list shows it under the definer's name."""
    db = fenced_accounts
    definer = definer.format(other=db.other, role=db.role)
    db.admin(f"CREATE DEFINER={definer} PROCEDURE slow() BEGIN DO SLEEP(2); {INSERT}; END")
    old = db.begin(1)()
    call = pool.submit(fails, old, "CALL slow()")
    eventually(lambda: db.is_running(old))
    db.begin(2)
    seen = db.rows()
    call.result()
    assert fails(old, INSERT) and db.rows() == seen


def test_a_trigger_outlives_its_term_and_its_callers_are_spared(fenced_accounts, pool):
    db = fenced_accounts
    old = db.begin(1)
    old()("CREATE TABLE audit (n int)")
    old()(
        "CREATE TRIGGER audited BEFORE INSERT ON invoice FOR EACH ROW "
        "BEGIN DO SLEEP(NEW.n); INSERT INTO audit VALUES (NEW.n); END"
    )
    other = db.connect(db.other)
    insert = pool.submit(other, "INSERT INTO invoice VALUES (2)")
    eventually(lambda: db.is_running(other))
    db.begin(2)
    insert.result()
    db.begin(3)()("INSERT INTO invoice VALUES (0)")
    assert db.rows("audit") == [0, 2] and fails(old) and len(db.accounts()) == 2


def test_a_trigger_keeps_its_account_while_another_program_changes_its_table(fenced_accounts, pool):
    """MariaDB's information_schema skips a table that has an exclusive lock."""
    db = fenced_accounts
    old = db.begin(1)
    old()("CREATE TRIGGER doubled BEFORE INSERT ON invoice FOR EACH ROW SET NEW.n = 2 * NEW.n")
    reader, migrator = db.connect(db.other), db.connect(db.other)
    reader("CREATE TABLE last (n int)")
    reader("BEGIN")
    reader("SELECT * FROM last")
    # It locks invoice, and then waits for the reader.
    migration = pool.submit(migrator, "RENAME TABLE invoice TO x, x TO invoice, last TO y")
    try:
        waits = "SELECT 1 FROM information_schema.processlist WHERE state LIKE '%metadata lock'"
        eventually(lambda: db.admin(waits))
        second = db.begin(2)
        db.begin(3)
        assert fails(old) and fails(second)
    finally:
        reader("COMMIT")
    migration.result()
    db.begin(4)()(INSERT)
    assert db.rows() == [2] and len(db.accounts()) == 2


def test_a_definer_has_the_roles_columns_routines_and_roles(accounts):
    db, more = accounts, f"{accounts.name}more"
    for sql in (
        f"CREATE DATABASE {more}",
        f"CREATE TABLE {more}.t (i int, j int)",
        f"CREATE PROCEDURE {more}.p() DO 1",
        f"CREATE ROLE {more}",
        f"GRANT EXECUTE ON PROCEDURE {more}.p TO {more}",
        f"GRANT {more} TO {db.role}",
        f"GRANT SELECT (i) ON {more}.t TO {db.role}",
        f"GRANT ALL ON {more}.* TO {db.installer} WITH GRANT OPTION",
    ):
        db.admin(sql)
    db.install()
    db.begin(1)()(f"CREATE PROCEDURE q() BEGIN CALL {more}.p(); SELECT count(i) FROM {more}.t; END")
    later = db.begin(2)()
    assert later("CALL q()") == [(0,)] and fails(later, f"SELECT j FROM {more}.t")


@pytest.mark.parametrize("is_definer", [False, True])
def test_a_login_that_stalls_across_the_takeover_cannot_write(fenced_accounts, pool, is_definer):
    db = fenced_accounts
    old = db.begin(1)
    session = old()
    if is_definer:
        session("CREATE VIEW every AS SELECT n FROM invoice")
    late = db.stalled_login(*old.args)
    takeover = pool.submit(db.begin, 2)
    concurrent.futures.wait([takeover], timeout=2)
    resumed = pool.submit(late)
    takeover.result()
    assert fails(lambda: resumed.result()(INSERT)) and db.rows() == []


def test_no_term_begins_on_a_read_only_server(accounts):
    db = accounts
    db.install(user="root")
    db.admin("SET GLOBAL read_only = 1")
    try:
        assert "read-only" in db.refusal(1)
    finally:
        db.admin("SET GLOBAL read_only = 0")
    assert db.accounts() == [] and db.admin("SELECT generation FROM tenure_account.lease") == [(0,)]


def test_a_replica_does_not_delay_a_term(fenced_accounts):
    db = fenced_accounts
    db.begin(1)
    replica = db.connect("root", "")
    replica("SET @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32'")
    replica("SET @mariadb_slave_capability = 4")
    # From the start of the first file, without flags, as server 99.
    replica.connection._execute_command(COMMAND.COM_BINLOG_DUMP, struct.pack("<IHI", 4, 0, 99))
    dumping = "SELECT 1 FROM information_schema.processlist WHERE command = 'Binlog Dump'"
    eventually(lambda: db.admin(dumping))
    db.begin(2)
    assert db.admin(dumping)


def test_a_strict_policy_and_a_hidden_view_stop_no_term(fenced_accounts):
    db = fenced_accounts
    if db.mariadb:
        pytest.skip("both are MySQL's")
    db.begin(1)()("CREATE VIEW hidden AS SELECT 1")
    db.admin("SET GLOBAL partial_revokes = 1")
    db.admin(f"REVOKE SELECT, TRIGGER, EVENT ON {db.name}.* FROM {db.installer}")
    db.admin("INSTALL COMPONENT 'file://component_validate_password'")
    try:
        for name, value in {"mixed_case_count": 4, "special_char_count": 4, "length": 64}.items():
            db.admin(f"SET GLOBAL validate_password.{name} = {value}")
        assert db.begin(2)()("SELECT * FROM hidden") == [(1,)]
    finally:
        db.admin("UNINSTALL COMPONENT 'file://component_validate_password'")
        db.admin(f"GRANT SELECT, TRIGGER, EVENT ON *.* TO {db.installer}")
        db.admin("SET GLOBAL partial_revokes = 0")


def test_the_account_has_the_hosts_of_the_login(accounts):
    db = accounts
    db.admin(f"RENAME USER {db.login} TO {db.login}@'127.0.0.%'")
    db.install()
    connect = db.begin(1)
    connect()(INSERT)
    hosts = db.admin("SELECT host FROM mysql.user WHERE user = %s", connect.args[0])
    db.install("--remove")
    assert hosts == [("127.0.0.%",)] and db.accounts() == []


def test_an_installer_that_could_not_see_or_end_sessions_is_refused(accounts):
    db = accounts
    for privilege in ("TRIGGER", db.kill_privilege, "PROCESS"):
        db.admin(f"REVOKE {privilege} ON *.* FROM {db.installer}")
        done = db.client(db.sql(), db.installer)
        assert done.returncode != 0 and privilege in done.stderr.splitlines()[-1]


def test_a_failed_removal_lends_the_standing_account_no_rights(fenced_accounts):
    db = fenced_accounts
    db.admin(f"REVOKE TRIGGER ON *.* FROM {db.installer}")
    assert "the removal needs TRIGGER" in db.client(db.sql("--remove"), db.installer).stderr
    db.admin(f"GRANT TRIGGER ON *.* TO {db.installer}")
    standing = db.connect(db.login, STANDING, database=None)
    assert fails(standing, "CALL tenure_account.remove_fence('billing', %s)", db.role)
    db.begin(1)()(INSERT)


def test_neither_another_account_nor_a_term_can_begin_a_term(fenced_accounts):
    db = fenced_accounts
    db.admin(f"GRANT EXECUTE ON tenure_account.* TO {db.other}")
    connect = db.begin(1)
    for session in (connect(), db.connect(db.other)):
        assert fails(session, "CALL tenure_account.begin_term('billing', 9, 'a', '')")
    standing = db.connect(db.login, STANDING, database=None)
    assert fails(standing, "CALL tenure_account.run('CREATE USER intruder')")
    connect()(INSERT)


def test_a_certificate_authority_demands_its_certificate(fenced_accounts, tmp_path):
    subprocess.run(
        ["openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=127.0.0.1",
         "-keyout", tmp_path / "key", "-out", tmp_path / "ca"],
        check=True, capture_output=True,
    )  # fmt: skip
    assert "SSL" in fenced_accounts.refusal(1, TENURE_MYSQL_SSL_CA=str(tmp_path / "ca"))
