"""clients/node: fenced() and fencedWith(), with a real PostgreSQL and a real sidecar."""

import signal

import node_project
import pytest
from node_project import ORMS, Database, beside, orm_project, postgres_port  # noqa: F401
from tests.harness.guarded_writers import Writer, call

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("node_fenced")]

HANDLES = "term", "run", "runByKey", "lock", "shard"
CONNECTIONS = "Client", "PoolClient", "Pool"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = node_project.create(tmp_path_factory.mktemp("application"))
    node_project.add_driver(folder)
    return folder


@pytest.fixture
def database(postgres_port):  # noqa: F811
    return Database(postgres_port)


@pytest.fixture
def passes(project, database, member):
    """Whether a check of node_programs/fenced.mjs runs to its end."""
    environment = beside(member("one", "--absent-lease", "take"), database)

    def run(*words):
        said = call("node", "fenced.mjs", *words, folder=project, environment=environment)
        return "passed" in said.splitlines()

    return run


@pytest.mark.ci
@pytest.mark.parametrize("handle", HANDLES)
def test_each_handle_commits_under_its_own_term(passes, handle):
    assert passes("commits", handle)


@pytest.mark.parametrize("handle", HANDLES)
def test_a_stale_handle_gets_not_held_before_its_block(passes, handle):
    assert passes("stale", handle)


@pytest.mark.parametrize("connection", CONNECTIONS)
def test_a_term_ends_with_its_transaction(passes, connection):
    assert passes("leavesNoTermInTheSession", connection)


@pytest.mark.ci
@pytest.mark.parametrize("when", ["waiting", "querying"])
@pytest.mark.parametrize("connection", CONNECTIONS)
def test_a_session_that_a_successor_terminates_gives_not_held(passes, connection, when):
    assert passes("terminated", connection, when)


@pytest.mark.parametrize("check", [
    "staleFromTheStartOrInTheBlock", "terminatedWhileHeld", "failedCommit",
    "notInstalled", "inTransaction",
])  # fmt: skip
def test_each_failure_has_its_error(passes, check):
    assert passes(check)


def test_a_takeover_outlasts_a_statement_timeout(passes):
    assert passes("beginsDespiteAStatementTimeout")


def test_the_term_begins_once_in_each_database(passes, postgres_port):  # noqa: F811
    Database(postgres_port, "second")
    assert passes("beginsOnceInEachDatabase")


@pytest.mark.parametrize(("mode", "settled"), [("fenced", "100"), ("unfenced", "1")])
@pytest.mark.parametrize("orm", ["pg", *ORMS])
def test_a_frozen_holder_overwrites_its_successor_only_without_the_fence(
    orm, request, postgres_port, member, started, mode, settled  # noqa: F811
):
    database = Database(postgres_port, guarded=False)
    project = request.getfixturevalue("project" if orm == "pg" else "orm_project")
    program = "paused.mjs" if orm == "pg" else "orms/paused.mjs"
    pod = member("one")

    def read(amount, sidecar):
        environment = beside(sidecar, database) | {"ORM": orm}
        started.append(made := Writer(["node", program, mode, amount], project, environment))
        assert made.hear(120) == "read"
        return made

    stale = read("1", pod)
    stale.signal(signal.SIGSTOP)
    pod.freeze()
    assert read("100", member("two")).say("write") == "done"
    pod.thaw()
    stale.signal(signal.SIGCONT)
    assert [stale.say("write"), stale.wait()] == ["NotHeld", 0]
    assert database.sql("SELECT settled FROM account") == settled
