"""Setups of MySQL that a fence must handle, and broken ones that --test-fence must catch."""

from tests.harness import store_server

store_server.need("postgresql", ["mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from tests.harness.account_database import ALL_STORES, SOME_MYSQL, STANDING, fails  # noqa: E402
from tests.harness.fence_test import notes, objections, warnings  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"


def problems(said):
    return [line for line in said.splitlines()[1:] if not line.startswith("note\t")]


def replace(db, name, parameters):
    db.admin(f"DROP PROCEDURE tenure_account.{name}")
    db.admin(f"CREATE PROCEDURE tenure_account.{name}({parameters}) DO 0")


@pytest.mark.parametrize("account_server", SOME_MYSQL, indirect=True)
class TestOnEveryServer:
    def test_surviving_connections_and_logins_are_caught(self, accounts, dev):
        db = accounts
        assert objections(db, dev)["fence"].startswith("fail")
        assert problems(db.install()) == [] and objections(db, dev) == {}
        replace(db, "signal_sessions", "a BLOB, b BIGINT")
        replace(db, "end_sessions", "a BLOB, b BIGINT, c BOOLEAN")
        found = objections(db, dev)
        assert found.pop("old-connections").startswith("fail") and not found
        replace(db, "end_terms", "a BLOB, b BIGINT, c BIGINT")
        assert objections(db, dev)["old-login"].startswith("fail")

    def test_the_standing_accounts_privileges_are_compared(self, fenced_accounts, dev):
        db = fenced_accounts
        db.admin(f"GRANT {db.role} TO {db.login}")
        db.admin(f"GRANT SELECT ON mysql.time_zone TO {db.login}")
        found = objections(db, dev)
        assert db.role in found["standing-account"] and "time_zone" in found["privileges"]

    def test_reading_and_altering_are_compared(self, fenced_accounts, dev):
        db = fenced_accounts
        db.admin(f"GRANT SELECT ON {db.name}.* TO {db.login}")
        assert objections(db, dev) == {}
        db.admin(f"REVOKE SELECT ON {db.name}.* FROM {db.role}")
        db.admin(f"GRANT ALTER ON {db.name}.* TO {db.login}")
        found = objections(db, dev)
        assert "invoice.n" in found["privileges"] and found["standing-account"].startswith("fail")

    def test_routines_and_other_users_get_a_warning(self, fenced_accounts, dev):
        db, caller = fenced_accounts, f"{fenced_accounts.name}_c"
        db.admin(f"CREATE PROCEDURE bill() {INSERT}")
        assert objections(db, dev, URL="mysql://TENURE_DB_USER:TENURE_DB_PASSWORD@db/a") == {}
        db.admin(f"REVOKE ALL ON {db.name}.* FROM {db.role}")
        db.admin(f"GRANT EXECUTE ON PROCEDURE bill TO {db.role}")
        db.admin(f"CREATE ROLE {caller}")
        db.admin(f"GRANT {caller} TO {db.login}")
        for grantee in (caller, db.login):
            db.admin(f"GRANT EXECUTE ON PROCEDURE bill TO {grantee}")
            (found,) = warnings(db, dev, URL=f"mysql://{db.other}:x@db/a").values()
            assert ".bill" in found and "URL" in found

    def test_a_providers_procedure_replaces_the_privilege_to_kill(self, fenced_accounts, dev):
        db = fenced_accounts
        db.admin(f"REVOKE {db.kill_privilege} ON *.* FROM {db.installer}")
        found = objections(db, dev)
        assert db.kill_privilege in found["takeover"] and db.kill_privilege in found["privileges"]
        db.admin("CREATE PROCEDURE mysql.rds_kill(id BIGINT) KILL CONNECTION id")
        try:
            db.admin(f"GRANT EXECUTE ON *.* TO {db.installer}")
            db.install()
            assert objections(db, dev) == {}
        finally:
            db.admin("DROP PROCEDURE mysql.rds_kill")

    def test_limits_carry_over_and_an_earlier_fence_gets_a_warning(self, accounts, dev):
        db = accounts
        db.admin(f"ALTER USER {db.login} WITH MAX_USER_CONNECTIONS 4")
        run_released(db, "34f421ad")
        assert "SET inherits = TRUE" in db.install()
        assert "max_user_connections is '0'" in objections(db, dev)["limits"]
        assert "removed the fence" in db.install("--remove")
        assert "nothing was removed" in db.install("--remove")
        assert problems(db.install()) == [] and objections(db, dev) == {}

    @pytest.mark.parametrize(
        "statements",
        [
            "USE tenure_account",
            "FLUSH TABLES WITH READ LOCK",
            "LOCK TABLES tenure_account.lease READ",
            "LOCK TABLES tenure_account.lease WRITE",
            "BEGIN; SELECT * FROM tenure_account.lease FOR UPDATE",
            "BEGIN; SELECT * FROM tenure_account.lease LOCK IN SHARE MODE",
            "DO GET_LOCK(LEFT(USER(), 12), 0)",
        ],
    )
    def test_a_frozen_holder_with_global_privileges_is_ended(self, fenced_accounts, statements):
        db = fenced_accounts
        db.admin(f"GRANT SELECT, INSERT, LOCK TABLES, RELOAD ON *.* TO {db.role}")
        old = db.begin(1)()
        for statement in statements.split(";"):
            old(statement)
        db.begin(2)
        assert fails(old, "SELECT 1")

    def test_another_fences_login_cannot_end_a_holder(self, fenced_accounts):
        db, unlock = fenced_accounts, "CALL tenure_account.unlock_table('billing', 9)"
        db.admin(f"CREATE ROLE {db.name}_w")
        db.install(user="root", role=f"{db.name}_w", login=db.other)  # as in another namespace
        old = db.begin(1)()
        db.admin("LOCK TABLES tenure_account.lease WRITE")
        db.connect(db.other)(unlock)
        old(INSERT)
        db.connect(db.login, STANDING, database=None)(unlock)
        db.admin("UNLOCK TABLES")
        assert fails(old, INSERT)

    @pytest.mark.parametrize(
        "own, definition",
        [("TABLE tenure_account.notes", "(n int)"), ("PROCEDURE tenure_account.notes", "() DO 1")],
    )
    def test_removing_the_last_fence_drops_nothing_of_the_users(self, accounts, own, definition):
        db = accounts
        run_released(db, "34f421ad")
        db.admin(f"CREATE {own} {definition}")
        assert "because it has notes" in db.install("--remove")
        db.admin(f"DROP {own}")
        db.install("--remove")
        assert not db.admin("SHOW DATABASES LIKE 'tenure_account'")

    def test_a_routine_that_later_terms_cannot_read_is_named(self, fenced_accounts, dev):
        db = fenced_accounts
        db.begin(1)()("CREATE PROCEDURE by_term() DO 1")
        db.admin(f"CREATE DEFINER={db.login} PROCEDURE by_login() SQL SECURITY INVOKER DO 1")
        found = objections(db, dev)["privileges"]
        assert "by_term" in found and "by_login" in found
        privilege = "SELECT ON mysql.proc" if db.mariadb else "SHOW_ROUTINE ON *.*"
        assert privilege in found
        db.admin(f"GRANT {privilege} TO {db.role}")
        assert objections(db, dev) == {}

    def test_a_backup_lock_is_named(self, fenced_accounts):
        db = fenced_accounts
        db.admin("SET GLOBAL lock_wait_timeout = 1")
        try:
            db.admin("FLUSH TABLES WITH READ LOCK" if db.mariadb else "LOCK INSTANCE FOR BACKUP")
            assert "LOCK INSTANCE FOR BACKUP" in db.refusal(1)
        finally:
            db.admin("SET GLOBAL lock_wait_timeout = DEFAULT")

    def test_installing_again_restores_a_missing_definer(self, fenced_accounts, dev):
        db = fenced_accounts
        old = db.begin(1)
        old()("CREATE TRIGGER doubled BEFORE INSERT ON invoice FOR EACH ROW SET NEW.n = 2 * NEW.n")
        db.admin(f"DROP USER {old.args[0]}")
        assert fails(db.admin, INSERT) and "definer" in objections(db, dev)["privileges"]
        db.install(user="root")
        db.admin(INSERT)
        assert db.rows() == [2] and fails(old) and objections(db, dev) == {}


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_a_slow_log_that_can_record_passwords_is_named(fenced_accounts, dev):
    db = fenced_accounts
    db.admin("SET GLOBAL slow_query_log = 1")
    try:
        assert objections(db, dev) == {}
        db.admin("SET GLOBAL log_slow_disabled_statements = ''")
        assert "slow query log" in objections(db, dev)["server"]
    finally:
        db.admin("SET GLOBAL slow_query_log = 0, GLOBAL log_slow_disabled_statements = DEFAULT")


@pytest.mark.parametrize("account_server", SOME_MYSQL[1:], indirect=True)
class TestOnMysql:
    __test__ = ALL_STORES

    def test_an_installers_roles_are_checked(self, accounts, dev):
        db, outer, inner = accounts, f"{accounts.name}_a", f"{accounts.name}_b"
        db.admin(f"REVOKE CONNECTION_ADMIN ON *.* FROM {db.installer}")
        db.admin(f"CREATE ROLE {outer}, {inner}")
        db.admin(f"GRANT {inner} TO {outer}")
        db.admin(f"GRANT {outer} TO {db.installer}")
        db.admin(f"SET DEFAULT ROLE {outer} TO {db.installer}")
        assert "needs CONNECTION_ADMIN" in db.client(db.sql(), db.installer).stderr
        run_released(db, "34f421ad")
        assert "needs CONNECTION_ADMIN" in db.client(db.sql(), db.installer).stderr
        db.admin(f"REVOKE TRIGGER ON *.* FROM {db.installer}")
        assert "removal needs TRIGGER" in db.client(db.sql("--remove"), db.installer).stderr
        db.admin(f"GRANT TRIGGER ON *.* TO {db.installer}")
        assert "removed the fence" in db.install("--remove")
        db.admin(f"GRANT CONNECTION_ADMIN ON *.* TO {inner}")
        assert problems(db.install()) == [] and objections(db, dev) == {}
        db.admin(f"REVOKE CONNECTION_ADMIN ON *.* FROM {inner}")
        assert "lacks CONNECTION_ADMIN" in objections(db, dev)["privileges"]

    def test_a_sound_fence_passes_whichever_plugin_answers_for_a_dropped_account(
        self, fenced_accounts, dev
    ):
        """The server draws one of three for each unknown user, and 8.4 has disabled one."""
        assert [objections(fenced_accounts, dev) for _ in range(24)] == [{}] * 24

    @pytest.mark.parametrize("release", [None, "295eebd6"])
    def test_an_installer_with_a_partial_revoke_replaces_the_login_and_removes_the_fence(
        self, accounts, release
    ):
        db = accounts
        db.admin("SET GLOBAL partial_revokes = ON")
        try:
            db.admin(f"GRANT INSERT ON *.* TO {db.installer}")
            db.admin(f"REVOKE INSERT ON mysql.* FROM {db.installer}")
            if release:
                run_released(db, release)
            else:
                db.install(login=db.other)
                assert "replaces" in db.install()
            old = db.begin(1)()
            assert "removed the fence" in db.install("--remove")
            assert fails(old, INSERT) and not db.admin("SHOW DATABASES LIKE 'tenure_account'")
        finally:
            db.admin(f"DROP USER {db.installer}")
            db.admin("SET GLOBAL partial_revokes = OFF")

    def test_the_plugin_and_the_certificate_rule_carry_over(self, fenced_accounts, dev):
        db, data = fenced_accounts, fenced_accounts.server.log.parent / "data"
        old = db.admin.connection.server_version.startswith("8.0")
        plugin = "mysql_native_password" if old else "sha256_password"
        db.admin(f"ALTER USER {db.login} IDENTIFIED WITH {plugin} BY '{STANDING}' REQUIRE X509")
        files = {f"TENURE_MYSQL_SSL_{x.upper()}": f"{data}/client-{x}.pem" for x in ("cert", "key")}
        assert objections(db, dev, **files) == {}
        stored = db.admin("SELECT plugin, ssl_type FROM mysql.user WHERE user = %s", *db.accounts())
        assert stored == [(plugin, "X509")]

    def test_the_statistics_of_past_terms_are_bounded(self, fenced_accounts, dev):
        db = fenced_accounts
        assert "for everybody" in db.install() and "for everybody" in notes(db, dev)
        for generation in range(1001, 1111):
            db.begin(generation)()
        for table in ("accounts", "users"):
            assert (
                len(db.admin(f"SELECT 1 FROM performance_schema.{table} WHERE user LIKE 't%'"))
                <= 101
            )
        db.install("--remove")
        db.admin(f"REVOKE DROP ON performance_schema.* FROM {db.installer}")
        assert "GRANT DROP" in db.install() and "GRANT DROP" in objections(db, dev)["server"]
