"""clients/go: Fenced with lib/pq and pgx, and FencedWith with GORM, on a real PostgreSQL."""

import contextlib
import json
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from go_programs import PROGRAMS, build, go, write_application
from tests.harness import store_server
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, Writer
from tests.harness.process import run as run_tenure
from tests.harness.waiting import eventually

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"], "clients")

import psycopg2  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("go_fenced")]

LEASE, GROUP = ("--lease", "job"), ("--group", "shop")
LOCK = "shop:lock:it's%20%C3%BC"
# The fence of each kind of handle, and the name of its term.
KINDS = {
    "term": (LEASE, "job"), "run": (LEASE, "job"), "keyed": (GROUP, LOCK), "lock": (GROUP, LOCK),
    "shard": (GROUP, "shop:shard:0-of-1"),
}  # fmt: skip
WRITE = "INSERT INTO note VALUES ('written')"
DRIVERS = "postgres", "pgx"


class Database:
    """A new database with the table `note`."""

    def __init__(self, server: str, name: str) -> None:
        self.url = server
        self.run(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
        self.run(f"CREATE DATABASE {name}")
        self.url = server.removesuffix("postgres") + f"{name}?sslmode=disable"
        self.run("CREATE TABLE note (body text)")

    def run(self, statement: str, *values: object) -> list[Any]:
        connection = psycopg2.connect(self.url)
        try:
            connection.autocommit = True
            sql = connection.cursor()
            sql.execute(statement, values or None)
            return [row[0] for row in sql] if sql.description else []
        finally:
            connection.close()

    def fence(self, flags: tuple[str, str] = LEASE, table: str = "note") -> "Database":
        self.run(run_tenure("fence", "postgres", *flags, "--table", table).stdout)
        return self

    def notes(self) -> list[str]:
        return self.run("SELECT body FROM note")


class Holder(Writer):
    """go_client/fenced."""

    url = ""

    def begin(self, *steps: str, **options: object) -> None:
        self.tell(json.dumps({"url": self.url, "steps": steps, **options}))

    def outcome(self) -> tuple[str, str]:
        """The kind of error and its SQLSTATE. The rest is in `last`."""
        self.last = json.loads(self.hear())
        return self.last["kind"], self.last["state"]

    def fenced(self, *steps: str, **options: object) -> tuple[str, str]:
        self.begin(*steps, **options)
        return self.outcome()

    def pause_in(self, *steps: str, **options: object) -> None:
        self.begin(*steps, **options)
        assert self.hear() == "waiting"

    def resume(self) -> tuple[str, str]:
        self.tell("")
        return self.outcome()


Hold = Callable[..., Holder]
COMMITTED = "committed", ""


@pytest.fixture(scope="module")
def server() -> Iterator[str]:
    with store_server.running(PostgresqlServer) as running:
        yield running.url


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> str:
    return build("fenced", tmp_path_factory.mktemp("go"))


@pytest.fixture
def database(server: str) -> Database:
    return Database(server, "billing")


@pytest.fixture
def first(member: Any) -> Any:
    return member("one", "--absent-lease", "take")


@pytest.fixture(params=[*DRIVERS, "gorm"])
def hold(
    request: Any, program: str, first: Any, database: Database, tmp_path: Path, started: list[Any]
) -> Hold:
    def start(kind: str = "term", pod: Any = first, wait: bool = True) -> Holder:
        sockets = {"TENURE_SOCKET": pod.status_socket, "TENURE_CONTROL_SOCKET": pod.control_socket}
        started.append(made := Holder([program, request.param, kind], tmp_path, sockets))
        made.url = database.url
        if wait:
            made.hear_until("held ")
        return made

    return start


@pytest.fixture
def successor(hold: Hold, first: Any, member: Any) -> Callable[[], Holder]:
    """Moves the lease to a program in another pod."""

    def take_over() -> Holder:
        made = hold("term", member("two"), wait=False)
        assert first.control("release", first.generation()).status == 200
        made.hear_until("held ")
        return made

    return take_over


@pytest.mark.parametrize("kind", KINDS)
def test_each_handle_writes_until_the_fence_has_a_later_term(
    kind: str, hold: Hold, database: Database
) -> None:
    flags, name = KINDS[kind]
    holder = hold(kind)
    assert holder.fenced(WRITE) == ("setup", "3F000")
    assert f"tenure fence postgres {' '.join(flags)} |" in holder.last["message"]

    database.fence(flags)
    assert holder.fenced(WRITE) == holder.fenced(WRITE, via="connection") == COMMITTED
    table = "tenure.lease" if flags == LEASE else "tenure.lock"
    stored = f"SELECT concat_ws(' ', 'held', generation, holder) FROM {table} WHERE name = %s"
    assert database.run(stored, name) == holder.heard[:1]

    database.run("SELECT tenure.begin_term(%s, 9007199254740991, 'later')", name)
    assert holder.fenced(WRITE) == ("not held", "FE001")
    assert holder.last["calls"] == 0
    assert database.notes() == ["written"] * 2


@pytest.mark.ci
@pytest.mark.parametrize(
    ("steps", "options"),
    [
        (["wait", "UPDATE note SET body = 'stale'"], {}),
        (["wait", "stopped", "UPDATE note SET body = 'stale'"], {"ownContext": True}),
        ([WRITE, "wait"], {}),
        (["wait", f"ignore {WRITE}"], {"via": "connection"}),
    ],
    ids=["before its write", "with its context", "before its commit", "ignoring errors"],
)
def test_a_replaced_holder_commits_nothing(
    steps: list[str], options: dict[str, Any], hold: Hold, successor: Any, database: Database
) -> None:
    database.fence()
    stale = hold()
    stale.pause_in(*steps, **options)
    assert successor().fenced("INSERT INTO note VALUES ('new')") == COMMITTED
    assert stale.resume()[0] == "not held"
    assert stale.fenced(WRITE, **options)[0] == "not held"
    assert stale.last["calls"] == 0
    assert database.notes() == ["new"]


@pytest.mark.ci
@pytest.mark.parametrize("hold", ["gorm"], indirect=True)
@pytest.mark.parametrize(
    ("kind", "steps"),
    [("term", ["wait", WRITE]), ("lock", [WRITE, "wait"])],
    ids=["before", "after"],
)
def test_a_pod_that_freezes_before_or_after_its_write_commits_nothing(
    kind: str, steps: list[str], hold: Hold, first: Any, member: Any, database: Database
) -> None:
    database.fence(KINDS[kind][0])
    stale = hold(kind)
    stale.pause_in(*steps)
    stale.signal(signal.SIGSTOP)
    first.freeze()
    assert hold(kind, member("two")).fenced("INSERT INTO note VALUES ('new')") == COMMITTED
    stale.signal(signal.SIGCONT)
    first.thaw()
    assert stale.resume()[0] == "not held"
    assert database.notes() == ["new"]


def test_without_the_fence_a_replaced_holder_overwrites(
    hold: Hold, successor: Any, database: Database
) -> None:
    stale = hold()
    stale.pause_in("wait", "UPDATE note SET body = 'stale'", unfenced=True)
    assert successor().fenced("INSERT INTO note VALUES ('new')", unfenced=True) == COMMITTED
    assert stale.resume() == COMMITTED
    assert database.notes() == ["stale"]


def test_a_failure_rolls_back_and_keeps_its_error(hold: Hold, database: Database) -> None:
    database.fence()
    holder = hold()
    raises = "DO $$ BEGIN RAISE SQLSTATE '{}'; END $$".format
    for step, outcome in {
        "fail": ("own", ""),
        "panic": ("panic", ""),
        raises("40001"): ("other", "40001"),
        raises("FE001"): ("not held", "FE001"),
        raises("FE003"): ("other", "FE003"),
        "SELECT no_such_function()": ("other", "42883"),
    }.items():
        assert holder.fenced(WRITE, step) == outcome, step
        assert (holder.last["calls"], holder.last["in_use"]) == (1, 0), step
    # A broken session is no loss while the lease is held.
    assert holder.fenced(WRITE, "SELECT pg_terminate_backend(pg_backend_pid())")[0] == "other"
    assert database.notes() == []


@pytest.mark.parametrize(
    ("statement", "kind"),
    [
        ("RAISE SQLSTATE 'FE001'", "not held"),
        ("PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)", "other"),
    ],
    ids=["refused", "unknown"],
)
def test_a_failed_commit_is_a_loss_only_if_the_fence_refused_it(
    statement: str, kind: str, hold: Hold, successor: Any, database: Database
) -> None:
    database.fence().run(
        "CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
        f"PERFORM pg_advisory_xact_lock(1); {statement}; END $$;"
        "CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON note INITIALLY DEFERRED "
        "FOR EACH ROW EXECUTE FUNCTION fail()"
    )
    holder = hold()
    with contextlib.closing(psycopg2.connect(database.url)) as delaying:
        delaying.cursor().execute("SELECT pg_advisory_lock(1)")
        holder.begin(WRITE)
        eventually(lambda: database.run("SELECT 1 FROM pg_locks WHERE NOT granted"))
        successor()
    assert holder.outcome()[0] == kind


def test_the_term_begins_once_in_each_database(hold: Hold, database: Database, server: str) -> None:
    database.fence().run("ALTER DATABASE billing SET default_transaction_isolation = serializable")
    holder = hold()
    assert holder.fenced(WRITE, together=7) == COMMITTED
    assert len(database.notes()) == 8
    database.run("DROP FUNCTION tenure.begin_term")
    assert holder.fenced(WRITE) == COMMITTED

    second = Database(server, "second").fence()
    assert holder.fenced(WRITE, url=second.url) == COMMITTED
    assert (holder.last["calls"], second.notes()) == (1, ["written"])


def test_a_short_statement_timeout_stays_and_does_not_cancel_a_takeover(
    hold: Hold, successor: Any, database: Database
) -> None:
    database.fence()
    hold().pause_in(WRITE, "wait")
    unchanged = "DO $$ BEGIN ASSERT current_setting('statement_timeout') = '900ms'; END $$"
    options = {"via": "connection", "before": ["SET statement_timeout = 900"], "after": [unchanged]}
    assert successor().fenced(unchanged, **options) == COMMITTED


def test_a_missing_fence_is_a_setup_error(hold: Hold, database: Database) -> None:
    holder = hold()
    database.fence(GROUP)
    assert holder.fenced(WRITE) == ("setup", "FE005")
    database.fence().run("ALTER TABLE note DISABLE TRIGGER USER")
    assert holder.fenced(WRITE) == ("setup", "FE006")
    database.run("DROP FUNCTION tenure.begin_term")
    assert holder.fenced(WRITE) == ("setup", "42883")


@pytest.mark.parametrize("hold", DRIVERS, indirect=True)
def test_an_open_transaction_is_refused_and_left_alone(hold: Hold, database: Database) -> None:
    database.fence().run("CREATE TABLE pending (id int)")
    holder = hold()
    for number, before, after in (
        (1, [], ["COMMIT"]),
        (2, [], ["ROLLBACK"]),
        (3, ["SAVEPOINT good", "SELECT 1 / 0"], ["ROLLBACK TO good", "COMMIT"]),
    ):
        before = ["BEGIN", f"INSERT INTO pending VALUES ({number})", *before]
        assert holder.fenced(WRITE, via="connection", before=before, after=after) == ("setup", "")
        assert "already in a transaction" in holder.last["message"]
    assert database.run("SELECT id FROM pending") == [1, 3]

    holder.begin(WRITE, "nest", WRITE, via="connection")
    assert "already in a transaction" in holder.hear()
    assert holder.outcome() == COMMITTED
    assert database.notes() == ["written"] * 2


def test_the_readmes_job_bills_once_in_each_tick(
    database: Database, member: Any, tmp_path: Path, started: list[Any]
) -> None:
    database.run("CREATE TABLE invoice (customer text)")
    database.fence(GROUP, "invoice")
    ((name, code),) = Page("go").files_under("With your own scheduler").items()
    faster = code.replace('"0 * * * *"', '"@every 1s"').replace("time.Hour", "3*time.Second")
    folder = write_application(tmp_path, {name: faster.replace("dbname=billing", database.url)})
    go("build", "-mod=mod", "-o", "hourly", ".", folder=folder)
    replicas = [
        Writer(["./hourly"], folder, {"TENURE_CONTROL_SOCKET": pod.control_socket})
        for pod in (member("one"), member("two"))
    ]
    started.extend(replicas)
    eventually(lambda: len(database.run("SELECT 1 FROM invoice")) >= 3, 60, pause=0.2)
    for replica in replicas:
        replica.signal(signal.SIGTERM)
    assert [replica.wait() for replica in replicas] == [0, 0]
    ticks = database.run("SELECT customer FROM invoice")
    assert len(set(ticks)) == len(ticks)


SAVING = """package main
import ("context"; "fmt"; "os"; "time"
  "gorm.io/driver/postgres"; "gorm.io/gorm"; "tenure.dev/tenure")
type Invoice struct{ Customer string }
func main() {
  db, _ := gorm.Open(postgres.Open(os.Args[1]))
  ctx, stop := context.WithCancel(context.Background())
  job := func(run tenure.ScheduledRun) error { return save(run, db, &Invoice{run.Holder()}) }
  fmt.Println(tenure.NewFakeRun(time.Now()).Fire(job).Status)
  tenure.Schedule(ctx, "bill", "@every 1s", func(run tenure.ScheduledRun) error {
    defer stop()
    return job(run)
  })
}
"""


def test_the_readmes_orm_function_saves_under_the_fake_and_behind_the_fence(
    database: Database, first: Any, tmp_path: Path
) -> None:
    database.run("CREATE TABLE invoices (customer text)")
    database.run(run_tenure("fence", "postgres", *GROUP).stdout)
    # The versions of GORM and its drivers are those of the other programs.
    module = {name: (PROGRAMS / name).read_text() for name in ("go.mod", "go.sum")}
    module["go.mod"] = module["go.mod"].replace("../../../clients", str(CLIENTS))
    files = Page("go").files_under("With an ORM") | module | {"main.go": SAVING}
    folder = write_application(tmp_path, files)
    said = go("run", ".", database.url, folder=folder, TENURE_CONTROL_SOCKET=first.control_socket)
    assert said.startswith("succeeded\n")
    begun = database.run("SELECT holder FROM tenure.lock WHERE name = 'shop:lock:bill'")
    assert database.run("SELECT customer FROM invoices") == ["test", *begun]
