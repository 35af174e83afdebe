"""The fence with an account for each term: what holds on every server."""

import concurrent.futures
import contextlib
import random
import signal
import socket
import subprocess
import time

from tests.harness import store_server
from tests.harness.process_tree import send

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from tests.harness.account_database import (  # noqa: E402
    ERRORS,
    MYSQL,
    POSTGRES,
    PRINT_ENVIRONMENT,
    STANDING,
    fails,
    printed,
)
from tests.harness.free_port import free_port  # noqa: E402
from tests.harness.process import BINARY, run  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

pytestmark = pytest.mark.parametrize("account_server", POSTGRES + MYSQL, indirect=True)
INSERT = "INSERT INTO invoice VALUES (%s)"


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(8) as made:
        yield made


def test_exec_gives_the_account_and_hides_the_standing_password(fenced_accounts, dev):
    db = fenced_accounts
    direct = ["exec", "--direct", f"--kubeconfig={dev.kubeconfig}", "--absent-lease=take"]
    direct += [f"--fence={db.STORE}"]
    variables = {
        **db.environment, "PATH": "/nowhere", "URL": "db://TENURE_DB_USER:TENURE_DB_PASSWORD@host",
        "FORMS": "$TENURE_DB_USER ${TENURE_DB_USER} $(TENURE_DB_USER)",
    }  # fmt: skip
    done = run(*direct, "-lbilling,unfenced", "--", *PRINT_ENVIRONMENT, environment=variables)
    given = printed(done)
    user, password = given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"]
    assert user.endswith("_" + given["TENURE_GENERATION_BILLING"]) and done.stderr == ""
    assert (given["URL"], given["FORMS"]) == (f"db://{user}:{password}@host", " ".join([user] * 3))
    assert STANDING not in done.stdout and "PGOPTIONS" not in given
    assert "TENURE_LEASE_NAMESPACE" not in given
    db.connect(user, password)(INSERT, 1)
    assert db.rows() == [1]
    logs = db.logs()
    assert b"tenure_account" in logs
    assert password.encode() not in logs and STANDING.encode() not in logs


def test_a_takeover_ends_the_old_term_and_nobody_else(fenced_accounts, pool):
    db = fenced_accounts
    old = db.begin(7)
    idle, frozen, running, other = old(), old(), old(), db.connect(db.other)
    for session, n in ((frozen, 7), (other, 1)):
        session("BEGIN")
        session(INSERT, n)
    slow = pool.submit(fails, running, db.SLEEP)
    eventually(lambda: db.is_running(running))
    new = db.begin(8)()
    assert slow.result() and fails(frozen, "COMMIT") and fails(old)
    assert fails(idle, "TRUNCATE invoice")
    other("COMMIT")
    new(INSERT, 8)
    assert db.rows() == [1, 8]
    assert len(db.accounts()) == 1


def test_a_late_begin_is_refused_and_harms_nobody(fenced_accounts):
    db = fenced_accounts
    current = db.begin(10)()
    assert "stale generation 9" in db.refusal(9)
    assert "belongs to pod-10" in db.refusal(10, holder="twin")
    db.admin("UPDATE tenure_account.lease SET generation = 0")  # as after a restore
    assert "the store has 10" in db.refusal(9)
    current(INSERT, 10)


def test_commands_of_one_term_share_the_account(fenced_accounts, pool):
    db = fenced_accounts
    connectors = list(pool.map(db.begin, [5] * 4))
    assert len({one.args for one in connectors}) == 1
    session = connectors[0]()
    nested = [BINARY, "exec-steps", f"--fence={db.STORE}", "--", *PRINT_ENVIRONMENT]
    given = printed(db.attempt(5, nested))
    assert (given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"]) == connectors[0].args
    db.set_standing_password("rotated")
    db.begin(5, **{db.PASSWORD: "rotated"})()(INSERT, 1)
    session(INSERT, 2)


def test_of_racing_terms_only_the_highest_writes(fenced_accounts, pool):
    db = fenced_accounts
    for start in (10, 20, 30):
        generations = random.Random(start).sample(range(start, start + 5), 5)
        results = dict(zip(generations, pool.map(db.attempt, generations), strict=True))
        assert results[start + 4].returncode == 0, results[start + 4].stderr
        for generation, done in results.items():
            if done.returncode == 0:
                given = printed(done)
                with contextlib.suppress(*ERRORS):
                    db.connect(given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"])(
                        INSERT, generation
                    )
    assert db.rows() == [14, 24, 34] and len(db.accounts()) == 1


def test_nothing_commits_after_the_successor_has_begun(fenced_accounts, pool):
    db = fenced_accounts

    def write(session, generation):
        while not fails(session, INSERT, generation):
            pass

    def count(generation):
        return db.rows().count(generation)

    connect = db.begin(1)
    for generation in range(1, 6):
        writers = [pool.submit(write, connect(), generation) for _ in range(3)]
        eventually(lambda: count(generation))  # noqa: B023
        connect = db.begin(generation + 1)
        seen = count(generation)
        concurrent.futures.wait(writers)
        assert count(generation) == seen


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP])
def test_an_interrupted_begin_blocks_nobody_and_can_be_repeated(fenced_accounts, number):
    db = fenced_accounts
    began = time.monotonic()
    db.begin(1)
    length = time.monotonic() - began
    for step in range(8):
        generation = 10 + 2 * step
        with db.start(generation) as first:
            time.sleep(length * step / 7)
            send([first.pid], number)
            db.begin(generation + step % 2)()(INSERT, generation)
            first.kill()
    assert len(db.rows()) == 8 and len(db.accounts()) == 1


def test_what_a_term_creates_outlives_it(fenced_accounts):
    db = fenced_accounts
    old = db.begin(1)
    migration = old()
    migration("CREATE TABLE report (n int)")
    migration("CREATE VIEW reported AS SELECT n FROM report")
    for generation in (2, 3):
        new = db.begin(generation)()
        new(f"ALTER TABLE report ADD COLUMN c{generation} int")
        new("INSERT INTO report (n) VALUES (%s)", generation)
    assert new("SELECT count(*) FROM reported") == [(2,)] and fails(old)
    new("DROP VIEW reported")
    db.begin(4)
    assert len(db.accounts()) == 1


def test_a_prepared_transaction_blocks_the_next_term_by_name(fenced_accounts):
    db = fenced_accounts
    db.prepare(db.begin(1)(), "pay-42")
    try:
        db.begin(1)
        assert "'pay-42'" in db.refusal(2)
        assert "'pay-42'" in db.refusal(3)
    finally:
        db.roll_back("pay-42")
    db.begin(3)()(INSERT, 3)
    assert db.rows() == [3] and len(db.accounts()) == 1


def test_the_standing_account_cannot_write_or_gets_a_warning(fenced_accounts):
    db = fenced_accounts
    assert fails(lambda: db.connect(db.login, STANDING)(INSERT, 1))
    assert db.attempt(1).stderr == ""
    assert "URL has the standing" in db.attempt(1, URL=f"db://{db.login}:{STANDING}@a").stderr
    db.admin(f"GRANT INSERT ON invoice TO {db.login}")
    done = db.attempt(2)
    assert done.returncode == 0 and "can write" in done.stderr and "invoice" in done.stderr
    db.admin(f"REVOKE INSERT ON invoice FROM {db.login}")
    db.admin(f"GRANT {db.role} TO {db.login}")
    assert "can write" in db.attempt(3).stderr


def test_namespaces_are_independent_or_refused(fenced_accounts):
    db = fenced_accounts
    first = db.begin(5, TENURE_LEASE_NAMESPACE="a")()
    assert "belongs to the namespace a" in db.refusal(6, TENURE_LEASE_NAMESPACE="b")
    db.admin(f"CREATE ROLE {db.name}_b")
    db.admin(f"GRANT {db.name}_b TO {db.installer} WITH ADMIN OPTION")
    db.install(role=f"{db.name}_b", login=db.other)
    theirs = {"PGUSER": db.other, "TENURE_MYSQL_USER": db.other, db.PASSWORD: "x"}
    db.begin(9, TENURE_LEASE_NAMESPACE="b", **theirs)
    first(INSERT, 1)
    db.install()  # after a move
    assert "stale generation" in db.refusal(4, TENURE_LEASE_NAMESPACE="b")
    db.begin(6, TENURE_LEASE_NAMESPACE="b")
    assert fails(first, INSERT, 2)


def test_a_term_that_cannot_begin_runs_nothing(accounts):
    db, url = accounts, {"URL": "TENURE_DB_USER"}
    assert f"tenure fence {db.STORE}" in db.refusal(1, **url)
    db.install()
    assert f"tenure fence {db.STORE}" in db.refusal(1, lease="biling")
    said = db.refusal(1, **url, **{db.PASSWORD: "wrong-s3cret"})
    assert db.PASSWORD in said and "s3cret" not in said
    assert "HOST" in db.refusal(1, PGCONNECT_TIMEOUT="1", **url, **{db.PORT: str(free_port())})
    db.install(lease="reports")
    both = {"TENURE_ENCLOSING": "billing a b  reports a b  ", "TENURE_GENERATION_REPORTS": "2"}
    assert "can use only one" in db.refusal(1, **both)
    assert db.accounts() == []


def test_a_stop_signal_ends_the_wait_for_the_server(accounts):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(30)
        port = str(silent.getsockname()[1])
        with accounts.start(1, **{accounts.PORT: port}) as step, silent.accept()[0]:
            step.terminate()
            assert (step.wait(), step.stdout.read()) == (128 + signal.SIGTERM, "")


def test_the_command_inherits_no_socket_and_no_signal_setting(fenced_accounts):
    signals = ["/bin/grep", "-E", "^Sig(Ign|Blk)", "/proc/self/status"]
    assert fenced_accounts.attempt(1, signals).stdout == subprocess.check_output(signals, text=True)
    files = fenced_accounts.attempt(1, ["/bin/ls", "-l", "/proc/self/fd"]).stdout
    assert "pipe" in files and "socket" not in files


def test_installing_again_keeps_the_term_and_removing_ends_it(fenced_accounts):
    db = fenced_accounts
    connect = db.begin(5)
    session = connect()
    db.install(user=db.ROOT if db.STORE == "postgres" else db.installer)
    db.install(lease="reports")
    session(INSERT, 1)
    assert "stale generation" in db.refusal(4)
    for _ in range(2):
        db.install("--remove")
    assert fails(session, INSERT, 2) and fails(connect) and db.accounts() == []
    db.begin(1, lease="reports")
    db.install("--remove", lease="reports")
    assert fails(db.admin, "SELECT 1 FROM tenure_account.lease") and db.accounts() == []


def test_a_failed_installation_names_what_is_missing(accounts):
    db = accounts
    assert "nobody" in db.client(db.sql(role="nobody"), db.installer).stderr
    assert "nobody" in db.client(db.sql(login="nobody"), db.installer).stderr
    db.admin(f"REVOKE {db.role} FROM {db.installer}")
    if db.STORE == "postgres" and db.admin.connection.server_version < 160000:
        db.admin(f"ALTER ROLE {db.installer} NOCREATEROLE")
    done = db.client(db.sql(), db.installer)
    assert done.returncode != 0 and "WITH ADMIN OPTION" in done.stderr
    assert db.accounts() == []


def test_names_stay_text(accounts):
    db = accounts
    quote = '"' if db.STORE == "postgres" else "`"
    role, login = (f"{db.name[-5:]}{kind}'\"`\\ //;$$ é%?" for kind in "rl")
    quoted_role, quoted_login = (
        quote + name.replace(quote, quote * 2) + quote for name in (role, login)
    )
    db.admin(f"CREATE ROLE {quoted_role}")
    db.admin(f"GRANT ALL ON invoice TO {quoted_role}")
    db.admin(f"CREATE USER {quoted_login} {'PASSWORD' if quote != '`' else 'IDENTIFIED BY'} 'x'")
    db.install(role=role, login=login, user=db.ROOT)
    theirs = {"PGUSER": login, "TENURE_MYSQL_USER": login, db.PASSWORD: "x"}
    for generation in (1, 2):
        db.begin(generation, holder="a'\\\"`;$$", **theirs)()(INSERT, generation)
    assert db.rows() == [1, 2]
    db.install("--remove", role=role, login=login, user=db.ROOT)
    assert db.accounts() == []


def test_a_rotated_user_name_is_refused_until_the_fence_is_installed_for_it(fenced_accounts):
    db, new = fenced_accounts, f"{fenced_accounts.login}2"
    postgres = db.STORE == "postgres"
    how = f"IN ROLE {db.login} PASSWORD" if postgres else "IDENTIFIED BY"
    db.admin(f"CREATE USER {new} {how} 'x'")
    rotated = {"PGUSER" if postgres else "TENURE_MYSQL_USER": new, db.PASSWORD: "x"}
    old = db.begin(1)()
    said = db.refusal(2, **rotated)
    assert new in said and "--login" in said and f"run the SQL of `tenure fence {db.STORE}`" in said
    assert f"{new} replaces {db.login} as the --login" in db.install(login=new)
    old("SELECT 1")
    db.begin(2, **rotated)()("INSERT INTO invoice VALUES (2)")
    assert fails(old, "SELECT 1") and db.refusal(3)
