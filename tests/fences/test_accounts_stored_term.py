"""A MySQL account fence in mid-term, as the program of a release left it."""

import re

from tests.harness import store_server

store_server.need("postgresql", ["mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.account_database import STANDING, fails  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (%s)"
JOB = {"TENURE_MYSQL_USER": "billing_job"}


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
@pytest.mark.parametrize("upgraded", [False, True])
@pytest.mark.parametrize("release", releases.WITH_STORED_TERM)
def test_the_stored_term_continues_and_is_replaced(accounts, release, upgraded):
    db, term = accounts, released(release, "mariadb_term.sql")
    done = db.client(
        f"""CREATE OR REPLACE ROLE billing_writer; GRANT ALL ON {db.name}.* TO billing_writer;
        CREATE OR REPLACE USER billing_job IDENTIFIED BY '{STANDING}';
        {released(release, "accounts_mysql.sql")}{term.replace("`shop`", db.name)}""",
        "root",
    )
    assert done.returncode == 0, done.stderr
    account = re.search(r"CREATE USER `(\w+)`", term)[1], re.search(r"Password: (\S+)", term)[1]
    old = db.connect(*account)
    if upgraded:
        db.install(user="root", role="billing_writer", login="billing_job")
    assert db.begin(7, **JOB).args == account
    old(INSERT, 7)
    assert "stale generation 6" in db.refusal(6, **JOB)
    db.begin(8, **JOB)()(INSERT, 8)
    assert fails(old, INSERT, 0) and fails(db.connect, *account) and db.rows() == [7, 8]
