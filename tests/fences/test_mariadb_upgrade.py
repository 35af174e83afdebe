"""Upgrading a released fence.sql on MariaDB and MySQL keeps its data and its callers."""

import pathlib
import uuid

import all_stores
from tests.harness import store_server

store_server.need("mariadb", *all_stores.PACKAGED["mariadb"], default=all_stores.DEFAULT)

import pymysql  # noqa: E402
import pytest  # noqa: E402
from pymysql.constants import CLIENT  # noqa: E402
from released_fences import released  # noqa: E402
from tests.harness import mysql_server  # noqa: E402
from tests.harness.mariadb_server import MariadbServer  # noqa: E402

CURRENT = pathlib.Path(__file__).resolve().parents[2] / "examples/fences/mariadb/fence.sql"
STALE, INVALID, DENIED = 31001, 31002, 1142
SERVERS = "mariadb", pytest.param("mysql", marks=pytest.mark.thorough)


@pytest.fixture(scope="module", params=SERVERS)
def server(request, tmp_path_factory):
    if request.param == "mariadb":
        with store_server.running(MariadbServer) as started:
            yield started
        return
    install = "tests/fences/install_servers.sh mysql"
    store_server.need_files("mysql", [mysql_server.PROGRAM], install)
    started = mysql_server.MysqlServer(tmp_path_factory.mktemp("mysql"))
    yield started
    started.stop()


class Shop:
    """A database with the fence of a release, at token 7. `job` may only call fence_pass."""

    def __init__(self, port, release):
        self.port, self.name = port, f"d{uuid.uuid4().hex[:12]}"
        self.run("root", f"CREATE DATABASE {self.name}", database=False)
        self.run("root", released(release, "mariadb.sql"))
        self.job = self.user("job", "EXECUTE ON PROCEDURE fence_pass")
        self.run("root", "INSERT INTO fence_operation (resource, id) VALUES ('invoices', 'done')")
        assert self.passes(7) == "ok"

    def user(self, role, privileges):
        name = f"{role}_{self.name}"
        account = f"{name}@'127.0.0.1'"
        self.run("root", f"CREATE USER {account}; GRANT {privileges} TO {account}")
        return name

    def run(self, user, sql, *values, database=True):
        """The rows of all statements."""
        with pymysql.connect(
            host="127.0.0.1", port=self.port, user=user, database=self.name if database else None,
            autocommit=True, client_flag=CLIENT.MULTI_STATEMENTS,
        ) as connection, connection.cursor() as cursor:  # fmt: skip
            cursor.execute(sql, values or None)
            rows = list(cursor.fetchall())
            while cursor.nextset():
                rows += cursor.fetchall()
            return rows

    def passes(self, token):
        try:
            self.run(self.job, "CALL fence_pass('invoices', %s, 'pod')", token)
        except pymysql.MySQLError as error:
            return error.args[0]
        return "ok"


@pytest.fixture
def shop(server):
    return Shop(server.port, "0f8e0ab")


@pytest.mark.parametrize("release", ["0f8e0ab", "34f421ad"])
def test_tokens_records_and_grants_survive(server, release):
    shop = Shop(server.port, release)
    for _ in range(2):
        shop.run("root", CURRENT.read_text())
    assert [shop.passes(token) for token in (6, 7, 8, 7)] == [STALE, "ok", "ok", STALE]
    retry = """START TRANSACTION; CALL fence_first_time('invoices', 'done', 8, @first);
        CALL fence_pass_strict('invoices', 8, 'pod'); SELECT @first"""
    assert shop.run("root", retry) == [(0,)]


def test_mysql_says_how_to_replace_the_first_procedure(shop, server):
    advice = shop.run("root", CURRENT.read_text())
    assert len(advice) == (server.name == "mysql")
    if advice:
        assert "DROP PROCEDURE fence_pass" in advice[0][0]
        assert shop.run("root", "DROP PROCEDURE fence_pass;" + CURRENT.read_text()) == []
        shop.run("root", f"GRANT EXECUTE ON PROCEDURE fence_pass TO {shop.job}@'127.0.0.1'")
    assert [shop.passes(token) for token in (None, 6, 7)] == [INVALID, STALE, "ok"]


def test_a_user_who_cannot_write_the_tables_does_not_become_the_definer(shop):
    migrator = shop.user("migrator", "CREATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE ON *")
    with pytest.raises(pymysql.MySQLError) as refused:
        shop.run(migrator, CURRENT.read_text())
    assert refused.value.args[0] == DENIED
    assert [shop.passes(token) for token in (8, 7)] == ["ok", STALE]
