"""An unchanged pg_dump beside each fence: who can take it, what it reveals, and its restore."""

import hmac
import os
import re
import subprocess

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.account_database import POSTGRES, STANDING, fails  # noqa: E402
from tests.harness.guarded_database import fence_sql  # noqa: E402
from tests.harness.manual import Terminal, commands  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", POSTGRES, indirect=True)

INSERT = "INSERT INTO invoice VALUES (1)"
UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
GRANTS = {
    "tables": "GRANT SELECT ON invoice, invoice_id TO {}",
    "everything": "GRANT pg_read_all_data TO {}",
}
TRIGGER_FENCES = {"no tables": [], "triggers": ["--table=invoice"]}


def backup_user(db, grants="tables"):
    if grants == "everything" and db.admin.connection.server_version < 140000:
        pytest.skip("this server has no pg_read_all_data")
    user = f"{db.name}_backup"
    db.admin(f"CREATE ROLE {user} LOGIN PASSWORD 'x'; CREATE SEQUENCE invoice_id")
    db.admin(GRANTS[grants].format(user))
    return user


def variables(db, user):
    path = f"{os.path.dirname(db.server.program('pg_dump'))}:{os.environ['PATH']}"
    return {**db.environment, "PATH": path, "PGUSER": user, "PGPASSWORD": "x"}


def shell(db, user, script, folder=None):
    return subprocess.check_output(
        ["bash", "-euo", "pipefail", "-c", script], env=variables(db, user), text=True, cwd=folder
    )


def passwords_from(text):
    """What a reader of `text` could compute, if the standing password is known or empty."""
    salts = re.findall(UUID, text)
    assert salts
    return {hmac.digest(STANDING.encode(), salt.encode(), "sha256").hex().upper() for salt in salts}


@pytest.mark.parametrize("grants", GRANTS)
@pytest.mark.parametrize("release", [None, *releases.WITH_ACCOUNT_FENCE])
def test_a_backup_user_dumps_the_accounts_and_learns_no_password(accounts, release, grants):
    db = accounts
    user = backup_user(db, grants)
    db.admin(f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.installer} GRANT ALL ON TABLES TO {user}")
    if release:
        run_released(db, release)
    else:
        db.install()
    running = db.begin(7).args
    is_readable = running[1] in passwords_from(shell(db, "postgres", "pg_dump"))
    assert is_readable == (release in releases.WITH_PLAIN_SALT)
    for _ in range(2):
        db.install()
        assert running[1] not in passwords_from(shell(db, user, "pg_dump"))
        assert db.begin(7).args == running
    assert db.begin(8).args[1] not in passwords_from(shell(db, user, "pg_dump"))


def test_no_job_or_backup_user_can_unmask_a_salt(accounts):
    db = accounts
    user = backup_user(db)
    db.admin(f"ALTER DEFAULT PRIVILEGES FOR ROLE {db.installer} GRANT ALL ON TABLES TO {user}")
    db.install()
    for session in db.connect(db.login, STANDING), db.connect(user), db.begin(1)():
        session("TABLE tenure_account.lease")
        assert fails(session, "TABLE tenure_account.secret")
        assert fails(session, "SELECT tenure_account.toggle_mask(l) FROM tenure_account.lease l")


def test_an_upgrade_after_a_downgrade_masks_the_salt_again(fenced_accounts):
    db = fenced_accounts
    run_released(db, releases.WITH_PLAIN_SALT[-1])
    account = db.begin(7).args
    db.install()
    assert db.begin(7).args == account
    assert account[1] not in passwords_from(shell(db, backup_user(db), "pg_dump"))


def give_to_application(db):
    db.admin(f"""ALTER DATABASE {db.name} OWNER TO {db.other}; GRANT {db.other} TO {db.installer};
        ALTER TABLE invoice OWNER TO {db.other}; ALTER SEQUENCE invoice_id OWNER TO {db.other};
        GRANT ALL ON invoice TO {db.role}""")


@pytest.mark.parametrize("restorer", ["superuser", "owner", "owner, excluding the schema"])
def test_the_accounts_work_after_a_restore(fenced_accounts, tmp_path, restorer):
    db = fenced_accounts
    user = backup_user(db)
    give_to_application(db)
    old = db.begin(7)()
    old(INSERT)
    shell(db, user, "pg_dump --format=custom --file=shop.dump", tmp_path)
    old(INSERT)
    restore = f"pg_restore --single-transaction --dbname={db.name} shop.dump"
    if restorer == "superuser":
        shell(db, "postgres", f"{restore} --clean", tmp_path)
    elif restorer == "owner":
        script = commands("docs/guides/fence-a-database.md", "Back up and restore")[0]
        shell(db, db.other, script.replace("--dbname=shop", f"--dbname={db.name}"), tmp_path)
    else:
        db.admin("DROP SCHEMA tenure_account CASCADE; DROP TABLE invoice; DROP SEQUENCE invoice_id")
        shell(db, db.other, f"{restore} --no-owner --exclude-schema=tenure_account", tmp_path)
    assert db.rows() == [1]
    db.install()
    db.begin(8)()(INSERT)
    assert fails(old, INSERT) and "stale generation 7" in db.refusal(7)


@pytest.mark.parametrize("grants", GRANTS)
@pytest.mark.parametrize("fence", TRIGGER_FENCES)
def test_the_owner_restores_a_backup_users_dump_of_the_other_fences(
    accounts, tmp_path, fence, grants
):
    db = accounts
    user = backup_user(db, grants)
    give_to_application(db)
    owner, begin = db.connect(db.other), "SELECT tenure.begin_lock('shop', 'a', %s, 'pod')"
    owner(fence_sql("--group=shop", *TRIGGER_FENCES[fence]))
    owner(f"{begin}; SELECT tenure.pass_lock('shop', 'a', 7, 'pod'); {INSERT}", 7)
    shell(db, user, "pg_dump --format=custom --file=shop.dump", tmp_path)
    shell(db, db.other, f"pg_restore --clean --single-transaction -d {db.name} shop.dump", tmp_path)
    assert [owner.outcome(begin, generation) for generation in (6, 7, 8)] == ["FE001", "ok", "ok"]
    assert db.rows() == [1]


@pytest.mark.parametrize("copy", ["snapshot", "superuser", "owner"])
@pytest.mark.parametrize("fence", [*TRIGGER_FENCES, "accounts"])
def test_a_reset_lets_a_laptop_use_productions_data(accounts, tmp_path, started, fence, copy):
    db, terminal = accounts, Terminal(tmp_path, started)
    user = backup_user(db)
    give_to_application(db)
    flags = TRIGGER_FENCES.get(fence, [f"--role={db.role}", f"--login={db.login}"])
    install = " ".join(["tenure fence postgres --lease=billing", *flags])
    remove = f"{install.replace('--table=invoice', '')} --remove"
    installer = db.installer if fence == "accounts" else db.other

    def apply(command, code=0):
        return terminal.run(f"{command} | PGUSER={installer} psql -v ON_ERROR_STOP=1", code)

    terminal.environment |= db.environment | {"PGUSER": db.other, "PGPASSWORD": "x"}
    apply(install)
    if fence == "accounts":
        db.begin(10**9)
        job = f"PGUSER={db.login} PGPASSWORD={STANDING} tenure exec --fence postgres -- "
        job += f"psql -c '{INSERT}'"
    else:
        db.admin("SELECT tenure.begin_term('billing', 1000000000, 'production')")
        term = "('billing', $TENURE_GENERATION, 'laptop')"
        (tmp_path / "job").write_text(
            f'psql -c "SELECT tenure.begin_term{term}, tenure.pass{term}; {INSERT}"'
        )
        job = "tenure exec -- sh job"
    if copy != "snapshot":  # which also has the accounts
        shell(db, user, "pg_dump --no-owner --file=shop.sql", tmp_path)
        db.admin("""DROP SCHEMA IF EXISTS tenure, tenure_account CASCADE;
            DROP TABLE invoice; DROP SEQUENCE invoice_id""")
        for account in db.accounts():
            db.admin(f"DROP ROLE {account}")
        restorer = "postgres" if copy == "superuser" else db.other
        shell(db, restorer, "psql -v ON_ERROR_STOP=1 -f shop.sql", tmp_path)
        if copy == "superuser":
            installer = "postgres"
            db.admin(f"GRANT ALL ON invoice TO {db.other}")
    terminal.start("tenure run --embedded --lease billing")
    assert "remove the fence and install it again" in terminal.run(f"! {job}")
    if (fence, copy) == ("accounts", "owner"):
        assert "Install the fence again" in apply(remove, code=3)
        apply(install)
    apply(remove)
    apply(install)
    terminal.run(job)
    assert db.rows() == [1]
