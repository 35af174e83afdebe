"""clients/node: oncePer(), the README's scheduled job, and their types."""

import pathlib
import signal

import node_project
import pytest
from node_project import NO_SIDECAR, Database, postgres_port  # noqa: F401
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import Writer, call
from tests.harness.waiting import eventually

TICKS = pathlib.Path(__file__).with_name("ticks.json")
SEED = 20261227
# The process's own zone must have no effect.
ZONE = {"TZ": "Pacific/Auckland"}


@pytest.fixture
def project(tmp_path):
    return node_project.create(tmp_path)


def check(project, environment, *words):
    return call("node", "jobs.cjs", *words, folder=project, environment=environment | ZONE)


def write_readme_files(project, *headings):
    for heading in headings:
        for name, code in Page("node").files_under(heading).items():
            (project / name).write_text(code, encoding="utf-8")


def test_tick_ids_are_those_of_all_clients(project):
    assert check(project, NO_SIDECAR, "ticks", TICKS) == "passed\n"


def test_a_random_period_is_parsed_exactly_or_refused(project):
    assert check(project, NO_SIDECAR, "periods", SEED) == "passed\n"


def test_a_wrong_job_is_refused_when_it_is_declared(project):
    assert check(project, NO_SIDECAR, "declarations") == "passed\n"


def test_an_application_can_construct_the_errors(project):
    assert check(project, NO_SIDECAR, "errors") == "passed\n"


@pytest.mark.parametrize("name", ["eachTickOnce", "failures"])
def test_a_job_is_a_run_by_key_for_each_tick(project, member, name):
    socket = member("one", "--absent-lease", "take").control_socket
    said = check(project, NO_SIDECAR | {"TENURE_CONTROL_SOCKET": socket}, name).splitlines()
    assert said == ["passed"]


def test_a_skipped_tick_is_in_the_debug_log(project, member):
    socket = member("one", "--absent-lease", "take").control_socket
    variables = NO_SIDECAR | {"TENURE_CONTROL_SOCKET": socket, "NODE_DEBUG": "tenure"}
    said = check(project, variables, "eachTickOnce")
    assert said.count("skipped the run 2026-12-27 of the key 'bill': it is recorded as done") == 3


@pytest.mark.thorough
@pytest.mark.parametrize("scheduler", ["node-cron@3.0.3", "node-cron@4.7.0", "setInterval"])
def test_the_readmes_job_logs_not_held_and_goes_on(
    scheduler, tmp_path, member, started, postgres_port  # noqa: F811
):
    project = node_project.create(tmp_path, *([scheduler] if "@" in scheduler else []))
    node_project.add_driver(project)
    write_readme_files(project, "With your own scheduler")
    program = project / "scheduler.mjs"
    code = program.read_text().replace("'0 * * * *'", "'* * * * * *'").replace("'1h'", "'1s'")
    if scheduler == "setInterval":  # it leaves a rejection unhandled
        code = code.replace("import cron from 'node-cron';", """const cron = {
            schedule(_, job) {
              const timer = setInterval(job, 1000);
              return { stop: () => clearInterval(timer) };
            } };""")
    program.write_text(code)
    database = Database(postgres_port)
    database.sql("SELECT tenure.begin_lock('shop', 'settle', 9007199254740991, 'later')")
    socket = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    command = ["sh", "-c", "exec node scheduler.mjs 2>&1"]
    started.append(replica := Writer(command, project, NO_SIDECAR | socket | database.environment))

    assert "NotHeld" in replica.hear_until("tenure: the job settle failed for 2", 120)
    database.sql("DELETE FROM tenure.lock")
    eventually(lambda: database.sql("SELECT settled > 0 FROM account") == "t")
    replica.signal(signal.SIGTERM)
    assert replica.wait() == 0


@pytest.mark.thorough
def test_the_types_accept_the_driver_and_doubles(tmp_path):
    project = node_project.create(tmp_path, "@types/pg@8.23.1", "@types/node@26.6.13")
    options = "--noEmit", "--strict", "--target", "esnext", "--module", "nodenext"
    assert call(node_project.find_tool("tsc"), *options, "typed.mts", folder=project) == ""
