"""What decides the result of --test-fence: the user's program and the server, and no guess."""

import shutil

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.account_database import STANDING  # noqa: E402
from tests.harness.fence_test import objections, run_test, warnings  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)
WRITE = f"{shutil.which('psql')} -Xc 'DELETE FROM invoice WHERE false'"


@pytest.mark.parametrize(
    "script, result",
    [
        ("PGUSER=$WEB PGPASSWORD=x {}", "fail: the command still succeeded"),
        ("exit 3", "fail: the command exited with 3 in a term"),
        ("{} || kill -9 $$", "untested: the command exited with 137"),
        ("mkdir $ONCE", "fail: the command exited with 1 in the next term"),
        ("test -S $TENURE_SOCKET", "fail: the command exited with 1 in a term"),
    ],
)
def test_only_the_databases_refusal_is_a_pass(fenced_accounts, dev, tmp_path, script, result):
    db, flag = fenced_accounts, f"--test-command={script.format(WRITE)}"
    found = objections(db, dev, "-lbilling", flag, WEB=db.other, ONCE=str(tmp_path / "once"))
    assert found.pop("program").startswith(result) and not found


def test_guesses_are_warnings_until_the_program_is_tested(fenced_accounts, dev):
    db = fenced_accounts
    db.admin(f"GRANT SELECT ON invoice TO {db.login}")
    urls = {"REPLICA_URL": f"postgres://{db.login}:{STANDING}@b/a", "CRM_URL": "postgres://c:x@d/e"}
    done = run_test(db, dev, **urls)
    assert done.returncode == 0
    assert all(text in done.stdout for text in (*urls, '"warning"', "program was not tested"))
    done = run_test(db, dev, "-lbilling", f"--test-command={WRITE}", **urls)
    assert done.returncode == 0 and "worked in both terms" in done.stdout
    assert "_URL" not in done.stdout + done.stderr


def test_hidden_rows_are_named_with_a_new_standing_account(fenced_accounts, dev):
    db = fenced_accounts
    db.admin(f"""
        ALTER TABLE invoice OWNER TO {db.other}, ENABLE ROW LEVEL SECURITY;
        GRANT ALL ON invoice TO {db.role};
        CREATE POLICY web ON invoice TO {db.other} USING (true)""")
    found = objections(db, dev)["row-security"]
    assert found.startswith("fail") and "hides all rows of public.invoice" in found
    db.admin("CREATE POLICY reading ON invoice FOR SELECT USING (true)")
    assert "invoice from a term's DELETE, UPDATE" in warnings(db, dev)["row-security"]
    db.admin(found[found.index("CREATE POLICY") : found.index(", and exempt")])
    assert warnings(db, dev) == {}
    db.admin("CREATE POLICY few ON invoice AS RESTRICTIVE USING (n = 1)")
    assert "can hide" in warnings(db, dev)["row-security"]
