"""The account fence beside a PostgreSQL server's other databases, limits and upgrades."""

import concurrent.futures
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_setups_postgresql import INSERT  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, fails, serving  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.thorough

on_each_server = pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)


@pytest.mark.thorough
def test_terms_go_on_after_an_upgrade_from_15_to_18(tmp_path):
    with serving("postgres15", tmp_path) as before, serving("postgres18", tmp_path) as after:
        db, server = before(), after.args[0]
        db.install()
        old = db.begin(1)
        dump = subprocess.check_output([server.program("pg_dumpall"), "-d", db.server.url])
        subprocess.run([server.program("psql"), "-Xq", server.url], input=dump, check=True)
        db.port, db.environment["PGPORT"] = server.port, str(server.port)
        session = old()
        db.begin(2)()(INSERT)
        assert fails(session, INSERT) and fails(old)
        db.close_sessions()


def test_a_connection_limit_is_recognized_in_another_language(tmp_path, monkeypatch, dev):
    monkeypatch.setenv("LANGUAGE", "de")
    with serving("postgres15", tmp_path) as make:
        db = make()
        db.admin("ALTER SYSTEM SET lc_messages = 'C.UTF-8'")
        db.admin(f"SELECT pg_reload_conf(); ALTER ROLE {db.role} CONNECTION LIMIT 3")
        db.install()
        assert objections(db, dev) == {}
        db.close_sessions()


@on_each_server
@pytest.mark.parametrize("here", [False, True])
def test_settings_that_differ_in_the_jobs_other_database_stop_a_new_fence(accounts, dev, here):
    db, second = accounts, f"{accounts.name}_2"
    db.cluster(f"CREATE DATABASE {second}")
    place = db.name if here else second
    db.admin(f"ALTER ROLE {db.login} IN DATABASE {place} SET search_path = eu, public")
    assert db.install() == ""
    db.connect("postgres", dbname=second)(f"CREATE SCHEMA eu AUTHORIZATION {db.role}")
    assert "was not installed" in db.client(db.sql(lease="new"), db.installer).stderr
    assert second in db.install() and second in objections(db, dev)["settings"]
    db.admin(f"ALTER ROLE {db.login} SET search_path = eu, public")
    assert objections(db, dev) == {}


@on_each_server
def test_a_publication_of_the_fences_table_is_no_pass(accounts, dev):
    db = accounts
    db.admin("CREATE PUBLICATION everything FOR ALL TABLES; CREATE PUBLICATION nothing")
    said = db.install()
    assert "everything" in said and "nothing" not in said
    found = objections(db, dev)
    assert found.pop("replicas").startswith("untested") and not found


@on_each_server
def test_a_database_limit_that_a_frozen_holder_can_use_up_is_named(accounts, dev):
    db = accounts
    db.admin(f"ALTER DATABASE {db.name} CONNECTION LIMIT 8")
    remedy = f"ALTER ROLE {db.role} CONNECTION LIMIT"
    db.install()
    assert remedy in objections(db, dev)["limits"]
    db.admin(f"{remedy} 3")
    assert objections(db, dev) == {}


@on_each_server
def test_the_jobs_lock_timeout_does_not_limit_the_begin(fenced_accounts):
    db, other = fenced_accounts, fenced_accounts.connect("postgres")
    db.admin(f"ALTER ROLE {db.login} SET lock_timeout = 1")
    other("BEGIN; SELECT FROM tenure_account.lease FOR UPDATE")  # as by a command of the same term
    waiting = (
        "SELECT 1 FROM pg_stat_activity "
        "WHERE wait_event_type = 'Lock' AND query_start < now() - interval '1 s'"
    )
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        begun = pool.submit(db.begin, 1)
        eventually(lambda: begun.done() or db.admin(waiting))
        other("COMMIT")
        assert begun.result()()("SHOW lock_timeout") == [("1ms",)]
