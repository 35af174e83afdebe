"""The scheduled job in each README of clients/, and its unit test."""

import signal

import node_project
import pytest
from go_programs import go, write_application
from java_programs import JAVA, compiled, libraries
from node_project import NO_SIDECAR
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import PYTHON, Writer, call, variants

pytestmark = pytest.mark.parametrize("language", variants("python", "node", "go", "java"))


def build(language, folder):
    """The folder, the commands of the program and its test, and the sign that two tests passed."""
    files = Page(language).files_under("Schedule a job")
    files = {name: code.replace("0 2 * * *", "@every 1s") for name, code in files.items()}
    if language == "go":
        folder = write_application(folder, files)
        go("build", "-mod=mod", "-o", "invoices", ".", folder=folder)
        go("test", "-mod=mod", "-c", "-o", "tests", ".", folder=folder)
        return folder, ["./invoices"], ["./tests", "-test.v"], "--- PASS: TestStopsAfterALoss"
    for name, code in files.items():
        (folder / name).write_text(code, encoding="utf-8")
    if language == "node":
        node_project.create(folder)
        return folder, ["node", "main.mjs"], ["node", "--test", "invoices.test.mjs"], " pass 2\n"
    if language == "java":
        java = *JAVA, "-cp", compiled(folder, *folder.glob("*.java"), jars=libraries(folder))
        launcher = "org.junit.platform.console.ConsoleLauncher"
        test = [*java, launcher, "execute", "--select-class", "InvoicesTest"]
        return folder, [*java, "Invoices"], test, " 2 tests successful"
    return folder, [*PYTHON, "invoices.py"], [*PYTHON, "-m", "unittest"], "Ran 2 tests"


def test_the_job_bills_until_sigterm_and_its_test_needs_no_sidecar(
    language, member, tmp_path, started
):
    folder, program, test, passed = build(language, tmp_path)
    assert passed in call(*test, folder=folder, environment=NO_SIDECAR)
    socket = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    started.append(replica := Writer(program, folder, socket))
    first, second = replica.hear().split(), replica.hear().split()
    assert first[0] == "billing" and first[1] < second[1] and int(first[3]) < int(second[3])
    replica.signal(signal.SIGTERM)
    assert replica.wait() == (143 if language == "java" else 0)
