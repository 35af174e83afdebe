"""The fence with an account for each term: what is particular to PostgreSQL."""

import concurrent.futures
import os
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.account_database import POSTGRES, STANDING, fails, printed  # noqa: E402
from tests.harness.guarded_database import PgBouncer, fence_sql  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", POSTGRES, indirect=True)
INSERT = "INSERT INTO invoice VALUES (1)"
OWNERS = "SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'"


def test_a_login_that_is_not_listed_yet_is_awaited(fenced_accounts):
    db = fenced_accounts
    old = db.begin(1)
    locks = "SELECT 1 FROM pg_locks WHERE classid = 'pg_database'::regclass"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        # The server pauses after it has set the role, and before it lists the session.
        late = pool.submit(old, options="-c post_auth_delay=3")
        eventually(lambda: db.admin(locks))
        db.begin(2)
        assert fails(lambda: late.result()(INSERT))
    assert db.rows() == []


def test_objects_belong_to_the_role_also_after_a_reset(fenced_accounts):
    db = fenced_accounts
    session = db.begin(1)()
    session("CREATE TABLE a ()")
    assert db.admin(OWNERS) == [(db.role,)]
    session("SET ROLE NONE; CREATE TABLE b (); CREATE TEMP TABLE c ()")
    assert db.attempt(2).stderr == ""
    assert db.admin(OWNERS) == [(db.role,)] and len(db.accounts()) == 1


def test_an_account_that_is_in_use_is_dropped_by_a_later_term(fenced_accounts):
    db = fenced_accounts
    old = db.begin(1)
    old()("SET ROLE NONE; CREATE TABLE b ()")
    reader = db.connect("postgres")
    reader("BEGIN; SELECT FROM b")
    assert "was not dropped" in db.attempt(2).stderr and fails(old)
    reader("COMMIT")
    db.begin(3)
    assert len(db.accounts()) == 1


def test_the_account_has_the_settings_of_the_role_and_the_login(fenced_accounts):
    db = fenced_accounts
    db.admin(f"""
        ALTER ROLE {db.role} SET work_mem = '7MB'; ALTER ROLE {db.role} SET search_path = no;
        ALTER ROLE {db.login} SET search_path = "A, b", public;
        ALTER ROLE {db.login} SET default_transaction_read_only = on;
        ALTER ROLE {db.login} SET default_transaction_isolation = serializable""")
    session = db.begin(1)()
    assert session("SHOW search_path") + session("SHOW work_mem") == [('"A, b", public',), ("7MB",)]
    session(INSERT)


def test_a_custom_setting_and_the_logins_schema_carry_over(accounts):
    db = accounts
    db.admin(f"""
        ALTER ROLE {db.login} SET app.tenant = 'a''b';
        ALTER ROLE {db.login} SET temp_file_limit = 99;
        CREATE SCHEMA {db.login} AUTHORIZATION {db.role}""")
    db.install()
    assert "does not get the setting app.tenant" in db.attempt(1).stderr
    db.install("--remove")
    db.install(user="postgres")
    session = db.begin(2)()
    assert session("SHOW app.tenant") + session("SHOW temp_file_limit") == [("a'b",), ("99kB",)]
    assert session("SELECT current_schemas(false)::text") == [(f"{{{db.login},public}}",)]


def test_a_role_that_may_not_connect_is_refused(accounts):
    accounts.admin(f"REVOKE CONNECT ON DATABASE {accounts.name} FROM PUBLIC")
    assert "GRANT CONNECT" in accounts.client(accounts.sql(), "postgres").stderr


def test_only_the_login_begins_a_term_and_nobody_else_changes_the_fence(accounts):
    db = accounts
    db.admin(f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.installer} GRANT ALL ON TABLES TO {db.role}")
    db.install()
    if db.admin.connection.server_version >= 140000:
        db.admin(f"GRANT pg_write_all_data TO {db.other}")
    for session in (db.begin(1)(), db.connect(db.other)):
        assert (
            session.outcome("SELECT tenure_account.raise_generation('billing', 9, 'a', '')")
            == "FE005"
        )
        assert session.outcome("UPDATE tenure_account.lease SET role = 'postgres'") == "42501"
        assert session.outcome("SELECT tenure_account.create_account('a', 'postgres')") == "42501"


@pytest.mark.parametrize("path", ["/nonexistent", os.environ["PATH"]], ids=["no psql", "psql"])
def test_a_wrong_login_is_named(fenced_accounts, path):
    db = fenced_accounts
    said = db.refusal(1, PGUSER=db.other, PGPASSWORD="x", PATH=path)
    assert f"No fence gives this lease or key and {db.other} an account" in said


def test_a_role_with_the_installers_privileges_is_refused(accounts):
    db = accounts
    db.admin(f"REVOKE {db.role} FROM {db.installer}; GRANT {db.installer} TO {db.role}")
    assert db.client(db.sql(), db.installer).returncode != 0
    assert db.admin("SELECT to_regnamespace('tenure_account')") == [(None,)]


def test_a_copy_of_the_database_has_its_own_terms(fenced_accounts):
    db = fenced_accounts
    session = db.begin(1)()
    db.cluster(f"CREATE DATABASE {db.name}_copy")
    copy = db.connect("postgres", dbname=f"{db.name}_copy")
    copy(db.sql())
    db.begin(2, PGDATABASE=f"{db.name}_copy")
    session(INSERT)


def test_both_kinds_of_fence_work_together(fenced_accounts):
    db = fenced_accounts
    db.admin(fence_sql("--lease=reports", "--table=invoice", "--mode=shared"))
    assert "PGOPTIONS" not in printed(db.attempt(1))
    db.admin(fence_sql("--lease=billing", "--table=invoice"))
    given = printed(db.attempt(2))
    db.connect(given["PGUSER"], given["PGPASSWORD"], options=given["PGOPTIONS"])(INSERT)
    assert db.rows() == [1]


def test_a_pooler_that_looks_users_up_is_fenced(fenced_accounts, started):
    db = fenced_accounts
    folder = db.server.log.parent / f"bouncer-{db.name}"
    folder.mkdir()
    settings = "auth_type = scram-sha-256\nauth_user = postgres"
    started.append(
        PgBouncer(folder, db, settings, ready=lambda port: db.connect(db.other, port=port))
    )
    port = started[-1].port
    old = db.begin(1, PGPORT=str(port))(port=port)
    old("CREATE TABLE a ()")
    old(f"BEGIN; {INSERT}")
    db.begin(2, PGPORT=str(port))(port=port)("INSERT INTO invoice VALUES (2)")
    assert fails(old, "COMMIT") and db.rows() == [2] and db.admin(OWNERS) == [(db.role,)]
    forced = db.connect(db.login, STANDING)  # as a pooler with a forced user connects
    assert "remove user=" in str(forced.error("SELECT tenure_account.adopt_role()"))


def test_tls_is_verified_and_a_password_file_is_read(fenced_accounts, tmp_path):
    db = fenced_accounts
    data = db.server.log.parent / "data"
    for folder in (data, tmp_path):
        subprocess.run(
            ["openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=127.0.0.1",
             "-keyout", folder / "server.key", "-out", folder / "server.crt"],
            check=True, capture_output=True,
        )  # fmt: skip
    subprocess.run(["chown", "--reference", data, data / "server.key"], check=True)
    db.admin("ALTER SYSTEM SET ssl = on")
    db.admin("SELECT pg_reload_conf()")
    eventually(lambda: not fails(lambda: db.connect(db.other, sslmode="require")))
    passwords = tmp_path / "pgpass"
    passwords.write_text(f"*:*:*:*:{STANDING}\n")
    passwords.chmod(0o600)
    strict = {"PGSSLMODE": "verify-full", "PGSSLROOTCERT": str(data / "server.crt")}
    assert db.begin(1, PGPASSWORD="", PGPASSFILE=str(passwords), **strict).args == db.begin(1).args
    strict["PGSSLROOTCERT"] = str(tmp_path / "server.crt")
    strict["PGCONNECT_TIMEOUT"] = "1"
    assert "certificate verify failed" in db.refusal(2, DB_USER="TENURE_DB_USER", **strict)
    assert "certificate verify failed" in db.refusal(2, **strict)
