"""An account fence that a release installed works with this build, and is upgraded in place."""

import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.account_database import PRINT_ENVIRONMENT, fails, printed  # noqa: E402
from tests.harness.fence_test import command, objections  # noqa: E402

SLOW_TO_START = [pytest.param(name, marks=pytest.mark.thorough) for name in ("postgres18", "mysql")]
SERVERS = "postgres15", "mariadb", *SLOW_TO_START
pytestmark = pytest.mark.parametrize("account_server", SERVERS, indirect=True)
INSERT = "INSERT INTO invoice VALUES (%s)"


def run_released(db, release):
    sql = released(release, f"accounts_{db.STORE}.sql")
    sql = sql.replace("'billing_writer'", f"'{db.role}'").replace("'billing_job'", f"'{db.login}'")
    done = db.client(sql, db.installer)
    assert done.returncode == 0, done.stderr


@pytest.fixture(params=releases.WITH_ACCOUNT_FENCE)
def release(request):
    return request.param


@pytest.fixture
def db(accounts, release):
    run_released(accounts, release)
    return accounts


def test_this_build_uses_and_removes_the_released_fence(db):
    old = db.begin(7)()
    old(INSERT, 7)
    new = db.begin(8)()
    new(INSERT, 8)
    assert fails(old, INSERT, 0) and "stale generation 7" in db.refusal(7)
    db.install("--remove")
    assert fails(new, INSERT, 0)
    assert (db.rows(), db.accounts()) == ([7, 8], [])


def test_an_upgrade_keeps_the_term_and_its_open_transaction(db, release):
    account = db.begin(7).args
    session = db.connect(*account)
    session("BEGIN")
    session(INSERT, 1)
    stored = "SELECT name, login, namespace, generation, holder FROM tenure_account.lease"
    before = db.admin(stored)
    db.install()
    assert db.admin(stored) == before
    session("COMMIT")
    assert db.begin(7).args == account
    db.connect(*account)(INSERT, 2)
    assert "stale generation 6" in db.refusal(6)
    assert "belongs to pod-7" in db.refusal(7, holder="twin")
    db.begin(8)()(INSERT, 3)
    assert fails(session, INSERT, 0) and fails(db.connect, *account)
    assert db.rows() == [1, 2, 3] and len(db.accounts()) == 1


@pytest.mark.parametrize("release", releases.WITH_FENCE_TEST)
def test_the_released_fence_passes_the_test_and_keeps_its_limit(db, dev):
    if db.STORE == "postgres":
        db.admin(f"ALTER ROLE {db.role} CONNECTION LIMIT 20")
        limit = "SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user"
    else:
        db.admin(f"ALTER USER {db.login} WITH MAX_USER_CONNECTIONS 20")
        limit = "SELECT @@max_user_connections"
    assert objections(db, dev) == {}
    db.install()
    assert objections(db, dev) == {}
    assert db.begin(2**62)()(limit) == [(20,)]


def test_saved_migrations_of_the_release_still_run(db, release):
    db.install()
    old = db.begin(7)()
    run_released(db, release)
    db.begin(8)()(INSERT, 8)
    assert fails(old, INSERT, 0)
    db.install()
    db.install("--remove")
    assert (db.rows(), db.accounts()) == ([8], [])


@pytest.mark.thorough
@releases.skipped_without_history()
def test_both_builds_share_a_term_and_replace_each_other_after_an_upgrade(db):
    program = releases.program()

    def begin_with_release(generation):
        (_, *words), variables = db.step(generation)
        line = [program, *words, *PRINT_ENVIRONMENT]
        given = printed(
            subprocess.run(line, env=variables, capture_output=True, text=True, timeout=90)
        )
        return given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"]

    account = begin_with_release(7)
    first = db.connect(*account)
    db.install()
    assert begin_with_release(7) == account
    assert db.begin(7).args == account
    first(INSERT, 7)
    second = db.begin(8)()
    assert fails(first, INSERT, 0)
    db.connect(*begin_with_release(9))(INSERT, 9)
    assert fails(second, INSERT, 0) and db.rows() == [7, 9]


@pytest.mark.thorough
@releases.skipped_without_history()
def test_the_released_test_passes_on_a_new_fence(fenced_accounts, dev):
    db, program = fenced_accounts, releases.program()
    words = [program, *command(db, dev)[1:], "--test-fence"]
    assert subprocess.run(words, env=db.environment).returncode == 0
