"""A key that is named at installation gets accounts, as a lease does."""

import contextlib

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from tests.harness import releases  # noqa: E402
from tests.harness.account_database import MYSQL, PRINT_ENVIRONMENT, fails, printed  # noqa: E402
from tests.harness.fence_test import command, objections, run_test  # noqa: E402
from tests.harness.free_port import free_port  # noqa: E402
from tests.harness.guarded_database import fence_sql  # noqa: E402
from tests.harness.process import Process, run  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

everywhere = pytest.mark.parametrize("account_server", ["postgres15", *MYSQL], indirect=True)
INSERT = "INSERT INTO invoice VALUES (1)"
KEY = "--group=shop", "--lock=bill, 'é' 5%:lock:$$ {1}\\"


def install(db, *flags):
    sql = run("fence", db.STORE, *KEY, f"--role={db.role}", f"--login={db.login}", *flags).stdout
    done = db.client(sql, db.installer)
    assert sql and done.returncode == 0, done.stderr


def attempt(db, dev, *flags):
    words = command(db, dev, *flags)[1:]
    return run(*words, "--", *PRINT_ENVIRONMENT, environment=db.environment)


def term(db, dev):
    given = printed(attempt(db, dev, *KEY))
    assert "PGOPTIONS" not in given
    return db.connect(given["TENURE_DB_USER"], given["TENURE_DB_PASSWORD"])


@everywhere
def test_the_next_holder_of_the_key_ends_the_term_and_nobody_else_does(accounts, dev):
    db = accounts
    install(db)
    assert objections(db, dev, *KEY) == {}
    old = term(db, dev)
    for other in (["--group=shop", "--lock=bill"], ["--group=bank", KEY[1]]):
        assert attempt(db, dev, *other).returncode == 125
    assert "the namespace default" in attempt(db, dev, *KEY, "--namespace=b").stderr
    old(INSERT)
    new = term(db, dev)
    new(INSERT)
    assert fails(old, INSERT)
    install(db, "--remove")
    assert fails(new, INSERT) and (db.rows(), db.accounts()) == ([1, 1], [])


@everywhere
@pytest.mark.thorough
@pytest.mark.parametrize("release", releases.WITH_ACCOUNT_FENCE)
def test_a_nested_lease_keeps_its_accounts_when_the_key_gets_some(accounts, dev, release):
    db = accounts
    run_released(db, release)
    old = db.begin(1)()
    install(db)
    of_the_key = term(db, dev)
    old(INSERT)
    outer = [word for word in command(db, dev, *KEY)[1:] if not word.startswith("--fence")]
    inner = [*command(db, dev), "--", *PRINT_ENVIRONMENT]
    printed(run(*outer, "--", *inner, environment=db.environment))
    assert fails(old, INSERT) and not fails(of_the_key, INSERT)


@everywhere
def test_a_schedule_exits_without_its_fence_but_not_without_its_server(
    accounts, dev, sidecar, tmp_path, started
):
    db, socket = accounts, sidecar("a", "--group", "shop").control_socket
    words = ["exec", f"--control-socket={socket}", KEY[1], f"--fence={db.STORE}"]
    words += ["--schedule=@yearly", "--", "/bin/true"]
    refused = [run(*words, environment=db.environment)]
    check = "runs", "-A", "--check", f"--kubeconfig={dev.kubeconfig}"
    eventually(lambda: "its fence is missing" in run(*check).stdout)
    install(db)
    refused.append(attempt(db, dev, "--group=bank", KEY[1], "--schedule=@yearly"))
    for done in refused:
        assert done.returncode == 125 and "every firing: there is no fence" in done.stderr
    for port in (db.port, free_port()):
        started.append(Process(tmp_path, str(port), words, db.environment | {db.PORT: str(port)}))
        eventually(lambda: "-01-01" in started[-1].stderr)
        assert ("could not be checked" in started[-1].stderr) == (port != db.port)
    assert db.accounts() == []


@contextlib.contextmanager
def without_password(db):
    """The server lets the standing account in without one, as with a certificate."""
    if db.STORE == "mysql":
        db.set_standing_password("")
        yield
        return
    rules = db.server.log.parent / "data/pg_hba.conf"
    before = rules.read_text()
    try:
        rules.write_text(f"host all {db.login} all trust\n{before}")
        db.admin("SELECT pg_reload_conf()")
        eventually(lambda: not fails(db.connect, db.login, ""))
        yield
    finally:
        rules.write_text(before)
        db.admin("SELECT pg_reload_conf()")


@everywhere
def test_a_job_without_a_password_is_refused_and_ends_no_term(accounts, dev):
    """A reader of the fence's table could compute its term's password."""
    db = accounts
    install(db)
    old = term(db, dev)
    del db.environment[db.PASSWORD]
    with without_password(db):
        for flags in ((), ("--schedule=@yearly",)):
            done = attempt(db, dev, *KEY, *flags)
            assert (done.returncode, done.stdout) == (125, "")
            assert db.PASSWORD in done.stderr and "long random" in done.stderr
        tested = run_test(db, dev, *KEY)
        assert tested.returncode != 0 and "long random" in tested.stdout + tested.stderr
        assert not fails(old, INSERT)
        db.environment[db.PASSWORD] = "a-secret-for-the-terms"
        if db.STORE == "mysql":
            db.set_standing_password(db.environment[db.PASSWORD])
        assert not fails(term(db, dev), INSERT) and fails(old, INSERT)


@pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)
def test_other_keys_of_the_group_keep_their_triggers(accounts, dev):
    db = accounts
    db.admin(f"CREATE TABLE export (); GRANT ALL ON export TO {db.login}")
    db.admin(fence_sql("--group=shop", "--table=export"))
    install(db)
    term(db, dev)(INSERT)
    given = printed(attempt(db, dev, "--group=shop", "--lock=export:1"))
    assert "shop:lock:export:1" in given["PGOPTIONS"] and given["PGUSER"] == db.login
