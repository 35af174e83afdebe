"""`tenure exec --fence postgres` begins the term before the command's first read."""

import concurrent.futures
import shutil
import sys

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql", "pgbouncer"], ["psycopg2"])

import psycopg2  # noqa: E402
import pytest  # noqa: E402
from tests.harness.free_port import free_port  # noqa: E402
from tests.harness.guarded_database import PgBouncer, fence_sql  # noqa: E402
from tests.harness.process import BINARY, Process, run  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"
OWN_TERM = "--no-require-fence"
STORED = "SELECT generation FROM tenure.lease"
# Runs its arguments as SQL, and prints the first value of each result.
PROGRAM = """
import sys, psycopg2
connection = psycopg2.connect("")
connection.autocommit = True
for sql in sys.argv[1:]:
    cursor = connection.cursor()
    cursor.execute(sql)
    if cursor.description:
        print(cursor.fetchone()[0])
"""
on_18 = pytest.mark.parametrize("postgres", ["18"], indirect=True)


def program(*statements):
    return [sys.executable, "-c", PROGRAM, *statements]


@pytest.fixture
def direct(dev):
    return ["exec", "--direct", "--kubeconfig", str(dev.kubeconfig), "--absent-lease=take"]


@pytest.fixture
def fenced(db, direct, tmp_path):
    def start(command, *flags, lease="billing", **variables):
        return run(
            *direct, "--lease", lease, "--fence", "postgres", *flags, "--", *command,
            environment={**db.environment, **variables}, folder=tmp_path, seconds=60,
        )  # fmt: skip

    return start


def test_the_generation_is_raised_before_the_first_read_and_options_are_kept(db, fenced):
    db.fence()
    options = r"-c search_path=a,\ public -c default_transaction_isolation=serializable"
    asked = STORED, "SHOW tenure.term", "SHOW search_path", "SHOW application_name", INSERT
    done = fenced(program(*asked), PGOPTIONS=options)
    assert done.returncode == 0, done.stderr
    stored, term, path, name = done.stdout.splitlines()
    assert term.startswith(f"billing/{stored}/")
    assert (path, name) == ("a, public", f"tenure billing/{stored}")


def test_a_stale_holder_runs_nothing(db, fenced):
    db.fence()
    db.begin(2**52)
    done = fenced(["echo", "ran"])
    assert (done.returncode, done.stdout) == (125, "")
    assert f"the store has {2**52}" in done.stderr and "tenure fence" not in done.stderr
    done = fenced(["echo", "ran"], "--on-acquire", "true")
    assert (done.returncode, done.stdout) == (125, "")


@pytest.mark.parametrize(
    "flags",
    [[], ["--on-acquire=true"], ["--require-fence"], [OWN_TERM]],
    ids=["default", "hook", "required", "not required"],
)
def test_a_command_without_its_term_runs_only_on_request(db, fenced, flags):
    def check(cause, **problem):
        done = fenced(["/usr/bin/printenv", "PGOPTIONS"], *flags, **problem)
        assert cause in done.stderr
        if flags == [OWN_TERM]:
            assert done.returncode == 0 and "tenure.term=" in done.stdout
            assert "warning: --fence postgres: the term could not begin" in done.stderr
        else:
            assert (done.returncode, done.stdout) == (125, "")

    check("run the SQL of `tenure fence postgres`")
    db.fence("--mode=shared")
    check("no fence for this lease", lease="biling")
    check("check PGHOST", PGPORT=str(free_port()), PGCONNECT_TIMEOUT="1")
    check("check PGHOST", PGUSER="nobody")
    check("role reader cannot write", PGUSER="reader")
    db.begin(2**52)
    check(f"the store has {2**52}")


def test_a_key_of_a_group_without_a_fence_runs_nothing(db, direct):
    db.fence("--mode=shared")
    words = *direct, "--group=shop", "--lock=a", "--fence=postgres"
    for flags in [], ["--schedule=@yearly"]:
        done = run(*words, *flags, "--", "/bin/echo", "ran", environment=db.environment)
        assert (done.returncode, done.stdout) == (125, "") and "no fence" in done.stderr


def test_a_schedule_that_begins_its_own_terms_starts_without_a_fence(db, direct, tmp_path, started):
    flags = "--group=shop", "--lock=a", "--fence=postgres", OWN_TERM, "--schedule=@every 1s"
    job = Process(tmp_path, "job", [*direct, *flags, "--", "/bin/echo", "ran"], db.environment)
    started.append(job)
    eventually(lambda: "ran" in job.stdout, what=lambda: job.stderr)


def test_tenure_disabled_is_refused_only_with_the_flag(fenced):
    for flags, code in ([], 0), ([OWN_TERM], 0), (["--require-fence"], 64):
        assert fenced(["/bin/true"], *flags, TENURE_DISABLED="1").returncode == code


def test_an_image_without_psql_begins_the_term(db, fenced, tmp_path):
    db.fence()
    done = fenced(program(INSERT), PATH=str(tmp_path))
    assert (done.returncode, done.stderr, db.rows()) == (0, "", [1])
    db.begin(2**52)
    assert fenced(["/bin/true"], PATH=str(tmp_path)).returncode == 125


@pytest.mark.parametrize(
    "variables",
    [
        {"PGUSER": "nobody"},
        {"PGUSER": "nobody", "PGPASSWORD": "x"},
        {"PGHOST": "/nowhere", "PGPASSWORD": "x", "PGCONNECT_TIMEOUT": "1"},
        {"PGUSER": "reader"},
        {"PGDATABASE": "postgres"},
        {"PGSSLMODE": "no-verify", "PGPASSWORD": "x"},
    ],
)
def test_a_command_can_begin_its_term_on_its_own_connection(db, fenced, tmp_path, variables):
    db.fence()
    own = [f"{name}={value}" for name, value in {**db.environment, "PGSSLMODE": "prefer"}.items()]
    command = [shutil.which("env"), *own, *program("SELECT tenure.begin_terms()", INSERT)]
    done = fenced(command, OWN_TERM, PATH=str(tmp_path), **variables)
    assert (done.returncode, db.rows()) == (0, [1]) and "warning" in done.stderr


def test_exec_waits_for_a_pooler_that_is_starting(db, fenced, started):
    db.fence()
    folder = db.server.log.parent / f"bouncer-{db.name}"
    folder.mkdir()
    port = free_port()
    variables = {"PATH": "/nowhere", "PGPORT": str(port), "PGPASSWORD": "x"}
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(fenced, ["/bin/true"], PGCONNECT_TIMEOUT="60", **variables)
        concurrent.futures.wait([done], timeout=2)
        started.append(PgBouncer(folder, db, port=port))
        assert done.result().returncode == 0
    assert db.admin(STORED) != [(None,)]


def test_a_hook_can_connect_where_exec_cannot(db, fenced):
    db.fence()
    hook = "psql -U app -c 'SELECT tenure.begin_terms()'"
    command = ["env", "PGUSER=app", *program(INSERT)]
    done = fenced(command, OWN_TERM, "--on-acquire", hook, PGUSER="nobody")
    assert done.returncode == 0, done.stderr
    assert db.rows() == [1]


def test_a_hook_runs_if_exec_reaches_a_database_without_the_lease(db, fenced):
    db.fence()
    hook = f"psql -d {db.name} -c 'SELECT tenure.begin_terms()'"
    command = ["env", f"PGDATABASE={db.name}", *program(INSERT)]
    done = fenced(command, OWN_TERM, "--on-acquire", hook, PGDATABASE="postgres")
    assert done.returncode == 0, done.stderr
    done = fenced(program(INSERT), OWN_TERM, lease="reports")
    assert done.returncode == 1 and "this writer has no generation" in done.stderr
    assert db.rows() == [1]


@pytest.mark.parametrize("nested", [False, True])
def test_each_lease_of_the_command_begins_its_term(db, fenced, direct, nested):
    db.owner("CREATE TABLE report (n int)")
    db.fence()
    db.fence(lease="reports", table="report")
    command = program(INSERT, "INSERT INTO report VALUES (2)")
    if nested:
        inner = [str(BINARY), *direct, "--lease=reports", "--fence=postgres", "--"]
        done = fenced([*inner, *command])
    else:
        done = fenced(command, lease="reports,billing,unguarded")
    assert done.returncode == 0, done.stderr
    assert (db.rows(), db.rows("report")) == ([1], [2])


def test_another_namespace_is_refused_while_a_holder_is_connected(db, fenced):
    db.fence()
    options = fenced(["printenv", "PGOPTIONS"], "--namespace=a").stdout.strip()
    holder = db.connect(options=options)
    done = fenced(["echo", "ran"], "--namespace=b")
    assert (done.returncode, done.stdout) == (125, "") and "from the namespace a" in done.stderr
    assert holder.outcome(INSERT) == "ok"
    holder.connection.close()
    eventually(lambda: not db.admin("SELECT 1 FROM pg_stat_activity WHERE pid = %s", holder.pid))
    moved = fenced(program(INSERT), "--namespace=b")
    assert moved.returncode == 0 and "from the namespace a" in moved.stderr
    assert fenced(program(INSERT), "--namespace=b").stderr == ""
    assert db.connect(options=options).outcome(INSERT) == "FE001"


def test_a_disabled_lease_does_not_open_the_table(db, fenced):
    db.fence()
    done = fenced(program(INSERT), TENURE_DISABLED="1")
    assert done.returncode == 1 and "this writer has no generation" in done.stderr
    assert db.admin(STORED) == [(None,)]


@on_18
def test_the_login_trigger_begins_the_term_that_exec_cannot(db, fenced, tmp_path):
    db.fence()
    db.fence("--login-trigger", session=db.admin)
    db.fence()  # the owner can still repeat it
    old = db.writer(0)
    old(f"BEGIN; {INSERT}")
    own = [shutil.which("env"), *(f"{name}={value}" for name, value in db.environment.items())]
    command = [*own, *program(STORED, "SHOW tenure.term", INSERT)]
    nowhere = {"PGHOST": str(tmp_path)}
    done = fenced(command, OWN_TERM, PATH=str(tmp_path), **nowhere)
    assert done.returncode == 0, done.stderr
    stored, term = done.stdout.splitlines()
    assert term.startswith(f"billing/{stored}/")
    assert old.outcome("COMMIT") == "terminated"
    with pytest.raises(psycopg2.OperationalError, match=f"the store has {stored}"):
        db.writer(0)
    assert db.rows() == [1]


@on_18
def test_the_login_trigger_locks_nobody_else_out(db):
    db.fence("--login-trigger", session=db.admin)
    read_only = "-c tenure.term=billing/5/a -c default_transaction_read_only=on"
    for session in (
        db.connect(), db.connect(options=read_only), db.writer(5, lease="reports"),
        db.writer(5, user="reader"),
    ):  # fmt: skip
        assert session(STORED) == [(None,)]


@on_18
@pytest.mark.parametrize("level", [r"read\ committed", "serializable"])
def test_a_pool_connects_at_once_while_the_old_holder_is_frozen(db, level):
    db.fence("--login-trigger", session=db.admin)
    db.writer(42)("BEGIN; INSERT INTO invoice VALUES (42)")
    options = f"-c tenure.term=billing/43/a -c default_transaction_isolation={level}"
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        found = pool.map(lambda _: db.connect(options=options).outcome(INSERT), range(8))
        assert list(found) == ["ok"] * 8
    assert db.rows() == [1] * 8


@on_18
def test_only_a_privileged_role_adds_or_removes_the_login_trigger(db):
    flags = "--lease", "billing", "--table", "invoice"
    assert db.owner.outcome(fence_sql(*flags, "--login-trigger")) == "42501"
    db.fence()
    db.fence("--login-trigger", session=db.admin)
    db.fence("--remove")
    assert "as a superuser" in db.owner.connection.notices[-2]
    assert db.writer(5).outcome(INSERT) == "ok"
    db.fence("--remove", session=db.admin)
    left = db.admin("SELECT to_regnamespace('tenure'), count(*) FROM pg_event_trigger")
    assert left == [(None, 0)]
