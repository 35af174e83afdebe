"""docs/guides/build-a-service.md, in Python and as the other clients' READMEs continue it."""

import signal

import node_project
import pytest
from go_programs import go, write_application
from java_programs import JAVA, compiled, libraries
from node_project import NO_SIDECAR, postgres_port  # noqa: F401
from tests.harness import store_server
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, Writer, call, variants
from tests.harness.manual import ROOT, Terminal, commands
from tests.harness.waiting import eventually

GUIDE = "docs/guides/build-a-service.md"
IN_GUIDE = "Lock a customer and write behind the fence", "Schedule the job", "Test it"
IN_README = "Lock a key and write behind the fence", "Schedule a job", "Unit tests"


def build(language, terminal):
    """The folder, the commands of the service and its test, and the sign that the test passed."""
    folder = terminal.folder
    if language == "python":
        for heading in IN_GUIDE:
            terminal.create_files(GUIDE, heading)
        service, test = (commands(GUIDE, heading)[0].split() for heading in IN_GUIDE[1:])
        return folder, service, test, "Ran 2 tests"
    files = {}
    for heading in IN_README:
        files |= Page(language).files_under(heading)
    if language == "go":
        folder = write_application(folder, files)
        go("build", "-mod=mod", "-o", "service", ".", folder=folder)
        go("test", "-mod=mod", "-c", "-o", "tests", ".", folder=folder)
        return folder, ["./service"], ["./tests", "-test.v"], "--- PASS"
    for name, code in files.items():
        (folder / name).write_text(code, encoding="utf-8")
    if language == "node":
        node_project.add_driver(node_project.create(folder))
        return folder, ["node", "main.mjs"], ["node", "--test", "billing.test.mjs"], " pass 1\n"
    java = *JAVA, "-cp", compiled(folder, *folder.glob("*.java"), jars=libraries(folder))
    launcher = "org.junit.platform.console.ConsoleLauncher"
    test = [*java, launcher, "execute", "--select-class", "BillingTest"]
    return folder, [*java, "Main"], test, " 1 tests successful"


@pytest.mark.xdist_group("service_guide")
@pytest.mark.parametrize("language", variants("python", "node", "go", "java"))
def test_the_service_bills_each_firing_once_across_a_restart_and_its_test_needs_no_sidecar(
    language, postgres_port, tmp_path, started  # noqa: F811
):
    tools = map(store_server.find, ("psql", "createdb"))
    terminal = Terminal(tmp_path, started, tools)
    terminal.environment |= {
        "PGHOST": "127.0.0.1", "PGPORT": str(postgres_port), "PGUSER": "postgres",
        "JDBC_URL": f"jdbc:postgresql://127.0.0.1:{postgres_port}/shop?user=postgres",
        "PYTHONPATH": str(CLIENTS / "python/src"),
    }  # fmt: skip
    terminal.run("psql -c 'DROP DATABASE IF EXISTS shop WITH (FORCE)'")
    terminal.follow(GUIDE, "Put the fence into your migrations")
    environment = terminal.environment
    environment["PGDATABASE"] = "shop"
    folder, service, test, passed = build(language, terminal)
    assert passed in call(*test, folder=folder, environment=environment | NO_SIDECAR)

    def count(rows):
        return int(terminal.run(f"psql -Atc 'SELECT count({rows}) FROM invoice'"))

    for _ in range(2):
        terminal.run("psql -c 'TRUNCATE invoice'")
        sidecar = terminal.start(*commands(GUIDE, "Start a sidecar"))
        eventually((tmp_path / "tenure/control.sock").exists)
        replicas = [Writer(service, folder, environment) for _ in range(2)]
        started.extend(replicas)
        eventually(lambda: count("*") >= 4, 90, pause=1)
        for replica in replicas:
            replica.signal(signal.SIGTERM)
        assert {replica.wait() for replica in replicas} == {143 if language == "java" else 0}
        assert count("DISTINCT invoice") == count("*")
        sidecar.signal(signal.SIGTERM)
        sidecar.wait()


@pytest.mark.quick
def test_the_guide_has_at_most_1200_words():
    assert len((ROOT / GUIDE).read_text(encoding="utf-8").split()) <= 1200
