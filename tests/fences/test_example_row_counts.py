"""The example applications' fences still work if they are copied from SQLite to MariaDB."""

import ast
import re
import types

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.manual import ROOT  # noqa: E402

pytestmark = [
    pytest.mark.parametrize("account_server", ["mariadb"], indirect=True),
    pytest.mark.thorough,
]


def passes(example, connection, generation, holder):
    """Runs the example's own function, with its statements in MariaDB's dialect."""

    def execute(sql, values=None):
        cursor = connection.cursor()
        sql = sql.replace("OR IGNORE", "IGNORE").replace("IMMEDIATE", "")
        cursor.execute(re.sub(r":(\w)", r"%(\1)s", sql), values)
        return cursor

    tree = ast.parse((ROOT / "examples" / example).read_text())
    wanted = "changed", "pass_fence", "begin_fenced"
    tree.body = [one for one in tree.body if getattr(one, "name", "") in wanted]
    names = {
        "db": types.SimpleNamespace(execute=execute), "generation": generation, "holder": holder,
        "lock": types.SimpleNamespace(key="k", generation=lambda: generation, holder=holder),
        "me": lambda: (generation, holder),
        "Replaced": PermissionError, "StaleHolder": PermissionError,
    }  # fmt: skip
    exec(compile(tree, example, "exec"), names)
    fence = tree.body[-1]
    try:
        return names[fence.name](*(names[one.arg] for one in fence.args.args)) is not False
    except PermissionError:
        return False


@pytest.mark.parametrize("example", [
    "export-worker/worker.py", "flash-sale/shop.py", "leader-election/app.py",
    "nightly-billing/bill.py",
])  # fmt: skip
def test_the_holder_passes_twice_and_no_stale_one_does(accounts, example):
    accounts.admin("CREATE TABLE fence (resource char(9) PRIMARY KEY, token bigint, holder text)")
    accounts.admin("INSERT INTO fence VALUES ('work', 0, ''), ('item', 0, ''), ('billing', 0, '')")
    terms = (7, "a"), (7, "a"), (7, "twin"), (8, "b"), (7, "a"), (8, "b")
    results = [passes(example, accounts.admin.connection, *term) for term in terms]
    assert results == [True, True, False, True, False, True]
