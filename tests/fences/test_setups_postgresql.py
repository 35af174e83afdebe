"""Setups of PostgreSQL that a fence must handle, and broken ones that --test-fence must catch."""

import concurrent.futures
import os
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "pgbouncer"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from tests.harness.account_database import SOME_POSTGRES, fails  # noqa: E402
from tests.harness.fence_test import command, objections, run_test, warnings  # noqa: E402
from tests.harness.guarded_database import PgBouncer, fence_sql  # noqa: E402
from tests.harness.manual import Terminal  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", SOME_POSTGRES, indirect=True)
INSERT = "INSERT INTO invoice VALUES (1)"
SECURED = (
    "CREATE TABLE t (who name); GRANT ALL ON t TO {role}; ALTER TABLE t ENABLE ROW LEVEL SECURITY;"
)
# The check, what is tied to the standing account, and the remedy.
TIED = {
    "policy": (
        "row-security",
        SECURED + "CREATE POLICY p ON t TO {login} USING (true)",
        "ALTER POLICY p ON t TO {login}, {role}",
    ),
    "name": (
        "row-security",
        SECURED + "CREATE POLICY p ON t USING (who = current_user)",
        "CREATE POLICY q ON t TO {role} USING (who = '{login}')",
    ),
    "bypass": (
        "row-security",
        SECURED + "ALTER ROLE {login} BYPASSRLS",
        "ALTER ROLE {role} BYPASSRLS",
    ),
    "owner": (
        "row-security",
        SECURED + "ALTER TABLE t OWNER TO {login}",
        "ALTER TABLE t OWNER TO {role}",
    ),
    "defaults": (
        "privileges",
        "ALTER DEFAULT PRIVILEGES FOR ROLE {login} GRANT SELECT ON TABLES TO {other}",
        "ALTER DEFAULT PRIVILEGES FOR ROLE {role} GRANT SELECT ON TABLES TO {other}",
    ),
    "schema": (
        "search-path",
        "CREATE SCHEMA eu AUTHORIZATION {login}",
        "GRANT USAGE, CREATE ON SCHEMA eu TO {role}",
    ),
    "limit": (
        "limits",
        "ALTER ROLE {login} CONNECTION LIMIT 2",
        "ALTER ROLE {role} CONNECTION LIMIT 2",
    ),
}


def disable(db, *functions):
    for function in functions:
        db.admin("UPDATE pg_proc SET prosrc = 'BEGIN END' WHERE proname = %s", function)


def pooler(db, started, settings):
    folder = db.server.log.parent / f"bouncer-{db.name}"
    folder.mkdir()
    settings = (
        f"auth_type = scram-sha-256\nauth_user = postgres\ndefault_pool_size = 20\n{settings}"
    )
    started.append(PgBouncer(folder, db, settings, lambda port: db.connect(db.other, port=port)))
    return str(started[-1].port)


def test_the_test_neither_runs_nor_records_the_job(fenced_accounts, dev):
    db = fenced_accounts
    job = command(db, dev, "-lbilling", "--once", "--run-id=night1")

    def output(*flags):
        return subprocess.check_output(
            [*job, *flags, "--", "/bin/echo", "billed"], env=db.environment
        )

    report = output("--test-fence", "--hold-at-least=1h", "--on-acquire=false")
    assert b"8 of 8" in report and b"billed" not in report
    assert output() == b"billed\n" and output("--test-fence") == report


def test_the_test_disturbs_no_holder(fenced_accounts, dev, tmp_path, started):
    db, terminal = fenced_accounts, Terminal(tmp_path, started)
    terminal.environment |= db.environment
    lease = f"--kubeconfig={dev.kubeconfig} --lease billing --absent-lease take"
    terminal.start(f"tenure run {lease}")
    holder = terminal.start("tenure exec --fence postgres -- sh -c 'echo begun; exec sleep 600'")
    eventually(lambda: holder.stdout)
    before, test = db.accounts(), "tenure exec --fence postgres --test-fence"
    assert "pod of its own" in terminal.run(test, code=1)
    elsewhere = f"{test} --direct {lease} --pod-name b -t 0 -E 0 --skip-if-held"
    assert "untested" in terminal.run(elsewhere, code=75)
    for wrong in (
        f"TENURE_DISABLED=1 {test}",
        f"{test} --shards 2",
        f"{test} -la,b",
        f"{test} -o xml",
        f"{test} --skip-check old-login",
        "tenure exec --skip-check pooler -- true",
        f"tenure exec -- {test}",
        "tenure exec --test-fence",
        "tenure exec -o json -- true",
    ):
        terminal.run(wrong, code=64)
    assert db.accounts() == before and holder.popen.poll() is None


@pytest.mark.thorough
def test_the_test_leaves_a_client_of_its_sidecar_alone(fenced_accounts, tmp_path, started):
    terminal = Terminal(tmp_path, started)
    terminal.environment |= fenced_accounts.environment
    terminal.start("tenure run --embedded --lease billing --preset fast")
    terminal.run("tenure exec -- true")
    socket = terminal.run("tenure exec -- printenv TENURE_SOCKET").splitlines()[0]
    terminal.start(f"curl -sN --unix-socket {socket} http://localhost/v1/watch")
    eventually(lambda: '"watch"' in terminal.run("tenure status -o json"))
    before = terminal.run("tenure generation")
    assert "pod of its own" in terminal.run("tenure exec --fence postgres --test-fence", code=1)
    assert terminal.run("tenure generation") == before


def test_a_missing_or_old_fence_is_no_pass(accounts, dev):
    assert "has no fence" in objections(accounts, dev)["fence"]
    run_released(accounts, "34f421ad")
    found = objections(accounts, dev)
    assert "0.2.0" in found.pop("server") and not found
    accounts.install()
    assert objections(accounts, dev) == {}
    wrong = objections(accounts, dev, PGUSER=accounts.other, PGPASSWORD="x")["fence"]
    assert f"--login {accounts.login}" in wrong and "schema" not in wrong


def test_surviving_connections_and_logins_are_caught(fenced_accounts, dev):
    disable(fenced_accounts, "disable_accounts", "end_sessions_of")
    found = objections(fenced_accounts, dev)
    assert found.pop("old-connections").startswith("fail") and not found
    disable(fenced_accounts, "drop_accounts")
    assert objections(fenced_accounts, dev)["old-login"].startswith("fail")


def test_a_required_login_method_is_enforced_or_warned_of(fenced_accounts, dev):
    """libpq knows the variable from version 16, so it depends on the build."""
    done = run_test(fenced_accounts, dev, PGREQUIREAUTH="none")
    if done.returncode == 0:
        assert "PGREQUIREAUTH" in warnings(fenced_accounts, dev, PGREQUIREAUTH="none")["settings"]
    else:
        assert "method requirement" in done.stdout + done.stderr


def test_what_exec_only_warns_of_fails_the_test(fenced_accounts, dev):
    db = fenced_accounts
    db.admin(f"""
        GRANT INSERT ON invoice TO {db.login}; ALTER ROLE {db.login} SET app.tenant = 'a';
        CREATE TABLE rate (); GRANT SELECT ON rate TO {db.login};
        CREATE ROLE tenure_0123456789ab_1 LOGIN IN ROLE {db.role}""")
    found = objections(db, dev)
    assert "invoice" in found["standing-account"]
    assert "app.tenant" in found["settings"] and "rate" in found["privileges"]
    assert "DROP ROLE tenure_0123456789ab_1" in found["server"]


@pytest.mark.thorough
@pytest.mark.parametrize("check, setup, remedy", TIED.values(), ids=TIED)
def test_what_is_tied_to_the_login_fails_the_test(fenced_accounts, dev, check, setup, remedy):
    db = fenced_accounts
    db.admin(setup.format(**vars(db)))
    if check in ("row-security", "search-path"):  # the job would lose rows
        assert "was not installed" in db.client(db.sql(lease="new"), db.installer).stderr
        assert "WARNING" in db.install()
    assert objections(db, dev)[check].startswith("fail")
    db.admin(remedy.format(**vars(db)))
    assert objections(db, dev) == {}


def test_a_term_has_the_roles_connection_limit(fenced_accounts):
    fenced_accounts.admin(f"ALTER ROLE {fenced_accounts.role} CONNECTION LIMIT 1")
    connect = fenced_accounts.begin(1)
    connect()(INSERT)
    assert fails(connect)


@pytest.mark.parametrize(
    "subject, privilege",
    [
        (["--lease=billing"], "INSERT"),
        pytest.param(["--lease=billing"], "UPDATE (n)", marks=pytest.mark.thorough),
        (["--group=shop", "--lock=k"], "DELETE"),
    ],
)
def test_triggers_are_tested_on_each_table(accounts, dev, subject, privilege):
    db = accounts
    db.admin(f"{INSERT}; CREATE TABLE audit (n int)")
    db.admin(fence_sql(subject[0], "--table=invoice", "--table=audit"))
    assert "cannot write any table" in objections(db, dev, *subject)["fence"]
    db.admin(f"GRANT {privilege} ON invoice, audit TO {db.login}")
    assert objections(db, dev, *subject) == {}
    db.admin(
        "UPDATE pg_trigger SET tgtype = 34 WHERE tgrelid = 'invoice'::regclass"
    )  # TRUNCATE only
    found = objections(db, dev, *subject)
    assert "invoice" in found["old-connections"] and "invoice" in found["old-login"]
    db.admin("ALTER TABLE invoice DISABLE TRIGGER ALL")
    assert "disabled trigger" in objections(db, dev, *subject)["fence"] and db.rows() == [1]


def test_a_connection_that_something_else_closed_proves_nothing(accounts, dev):
    db = accounts
    db.admin(f"""
        GRANT ALL ON invoice TO {db.login};
        CREATE SEQUENCE writes;
        CREATE FUNCTION leave() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
          PERFORM pg_terminate_backend(pg_backend_pid()) WHERE nextval('writes') = 12; RETURN NULL;
        END $$;
        CREATE TRIGGER leave AFTER INSERT ON invoice EXECUTE FUNCTION leave()""")
    db.admin(fence_sql("--lease=billing", "--table=invoice"))
    found = objections(db, dev)
    assert found["old-connections"].startswith("untested: a connection failed before")


@pytest.mark.thorough
@pytest.mark.parametrize("hidden", ["FUNCTION pg_terminate_backend", "pg_stat_activity"])
def test_a_role_that_cannot_end_its_pooled_sessions_gets_a_warning(accounts, started, hidden):
    accounts.install(user="postgres")
    accounts.admin(f"REVOKE ALL ON {hidden} FROM PUBLIC")
    done = accounts.attempt(1, PGPORT=pooler(accounts, started, ""))
    assert done.returncode == 0 and "may lose its settings" in done.stderr


def test_a_pooler_that_drops_the_term_is_caught(accounts, dev, started):
    db = accounts
    db.admin(f"GRANT ALL ON invoice TO {db.login}")
    db.admin(fence_sql("--lease=billing", "--table=invoice", "--mode=shared"))
    port = pooler(db, started, "ignore_startup_parameters = options")
    assert objections(db, dev, PGPORT=port)["old-login"].startswith("fail")


@pytest.mark.parametrize(
    "mode", ["session", pytest.param("transaction", marks=pytest.mark.thorough)]
)
def test_a_term_has_its_settings_behind_a_pooler(fenced_accounts, dev, started, mode):
    db = fenced_accounts
    db.admin(f"""
        CREATE SCHEMA eu AUTHORIZATION {db.role}; CREATE TABLE eu.invoice (n int);
        GRANT USAGE ON SCHEMA eu TO {db.login};
        GRANT ALL ON eu.invoice TO {db.role}; ALTER ROLE {db.login} SET search_path = eu, public;
        ALTER ROLE {db.login} SET timezone = 'Asia/Tokyo';
        ALTER ROLE {db.login} SET statement_timeout = '70s'""")
    port = pooler(db, started, f"pool_mode = {mode}\nquery_wait_timeout = 5")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        session, *others = pool.map(lambda _: db.begin(1, PGPORT=port)(port=port), range(4))
    db.begin(1, PGPORT=port)
    session(INSERT)
    state = "SELECT current_user, current_setting('timezone'), current_setting('statement_timeout')"
    assert all(other(state) == session(state) for other in others)
    assert session(state) == [(db.role, "Asia/Tokyo", "70s")] and db.rows("eu.invoice") == [1]
    assert objections(db, dev, skip="pooler", PGPORT=port) == {}
    run_released(db, "34f421ad")
    assert "Asia/Tokyo" in objections(db, dev, PGPORT=port)["settings"]


def test_the_session_of_a_dropped_account_is_ended_but_no_strangers(fenced_accounts):
    db = fenced_accounts
    db.begin(1)
    stranger = db.connect(db.other)
    db.admin(f"DROP OWNED BY {db.other}; DROP ROLE {db.other}")
    db.admin(f"COMMENT ON ROLE {db.accounts()[0]} IS 'audited'")
    db.begin(2)
    db.admin(f"DROP ROLE {db.accounts()[0]}")
    old = db.begin(3)()
    db.admin(f"DROP ROLE {db.accounts()[0]}")
    assert "GRANT pg_signal_backend" in db.refusal(4)
    db.admin(f"GRANT pg_signal_backend TO {db.installer}")
    db.begin(4)
    assert fails(old, INSERT) and not fails(stranger, "SELECT 1")


@pytest.mark.parametrize("removed", [False, True])
def test_a_renamed_database_ends_its_old_term(accounts, removed):
    db = accounts
    run_released(db, "34f421ad")
    old = db.begin(1)
    db.install()
    db.close_sessions()
    db.cluster(f"ALTER DATABASE {db.name} RENAME TO {db.name}_new")
    db.environment["PGDATABASE"] = db.name = f"{db.name}_new"
    db.admin, session = db.connect("postgres"), old()
    if removed:
        db.install("--remove")
    else:
        db.begin(2)
    assert fails(session, INSERT) and fails(old) and len(db.accounts()) == (not removed)


def test_a_lock_on_its_own_account_blocks_no_successor(fenced_accounts):
    old = fenced_accounts.begin(1)()
    old("BEGIN; SET ROLE NONE; ALTER ROLE SESSION_USER PASSWORD 'mine'")
    fenced_accounts.begin(2)
    assert fails(old, "COMMIT")


@pytest.mark.thorough
@pytest.mark.parametrize("owners", [True, False])
def test_a_term_dumps_and_an_administrator_restores(fenced_accounts, dev, owners):
    db = fenced_accounts
    flags = [] if owners else ["--no-owner", "--no-acl"]
    dump = db.attempt(
        1, [db.server.program("pg_dump"), "--inserts", *flags], PATH=os.environ["PATH"]
    )
    assert dump.returncode == 0, dump.stderr
    fits = """SELECT plain = tenure_account.salt_for(%s::regrole, plain)
        FROM tenure_account.lease l, tenure_account.toggle_mask(l) plain"""
    assert db.admin(fits, *db.accounts()) == [(True,)]
    db.admin("DROP SCHEMA tenure_account CASCADE; DROP TABLE invoice")
    db.admin(f"ALTER DATABASE {db.name} OWNER TO {db.role}")
    done = db.client(("" if owners else f"SET ROLE {db.role};\n") + dump.stdout, "postgres")
    assert done.returncode == 0, done.stderr
    db.install()
    assert db.admin(fits, *db.accounts()) == [(False,)]
    assert "belongs to pod-1" in db.refusal(1, holder="twin")
    assert objections(db, dev) == {}


def test_accounts_work_beside_a_fence_without_tables(fenced_accounts):
    db = fenced_accounts
    db.admin(fence_sql("--lease=billing"))
    old = db.begin(1)()
    db.begin(2)()(INSERT)
    assert fails(old, INSERT)


def test_a_removal_says_what_went_and_what_remains(fenced_accounts):
    db = fenced_accounts
    said = db.client(fence_sql("--lease=billing", "--remove"), "postgres").stderr
    assert "nothing was removed" in said and f"accounts (--lease billing --role {db.role})" in said
    db.admin(fence_sql("--lease=billing", "--table=invoice"))
    said = db.install("--remove")
    assert "removed the accounts" in said and "triggers (--lease billing)" in said
    said = db.client(fence_sql("--lease=billing", "--remove"), "postgres").stderr
    assert "from invoice" in said and "database: none" in said


def test_an_upgrade_activates_no_limit(accounts, dev):
    run_released(accounts, "34f421ad")
    accounts.admin(f"ALTER ROLE {accounts.role} CONNECTION LIMIT 1")
    accounts.install()
    assert "COMMENT ON COLUMN" in objections(accounts, dev)["limits"]
    connect = accounts.begin(1000)
    assert not fails(connect) and not fails(connect)


@pytest.mark.parametrize("own", ["TABLE tenure_account.t", "VIEW v"])
def test_taking_the_schema_back_drops_no_table_or_view(fenced_accounts, own):
    db = fenced_accounts
    db.admin(f"CREATE {own} AS SELECT tenure_account.prefix('a', 'b')")
    db.admin(f"REASSIGN OWNED BY {db.installer} TO {db.role}")
    assert "other objects depend" in db.client(db.sql(), "postgres").stderr


def test_other_roles_mappings_and_sequences_are_caught(fenced_accounts, dev):
    db = fenced_accounts
    db.admin(f"""
        ALTER ROLE {db.login} NOINHERIT; GRANT {db.other} TO {db.login};
        CREATE SEQUENCE counter; GRANT UPDATE ON counter TO {db.login};
        CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w;
        CREATE USER MAPPING FOR {db.login} SERVER s""")
    found = objections(db, dev)
    assert db.other in found["standing-account"]
    assert "counter" in found["privileges"] and "mapping" in found["privileges"]


def test_taking_the_schema_back_drops_no_function(accounts):
    db, own = accounts, "tenure_account.prefix(integer)"
    run_released(db, "34f421ad")
    db.admin(f"CREATE FUNCTION {own} RETURNS int LANGUAGE sql AS 'SELECT 1'")
    db.admin(f"REASSIGN OWNED BY {db.installer} TO {db.role}")
    assert own in db.client(db.sql(), "postgres").stderr
    db.admin(f"ALTER ROUTINE {own} SET SCHEMA public")
    db.install(user="postgres")
