"""The clients' fake sidecars: one scenario beside each and beside a real one, and their own
tests."""

import pathlib

import node_project
import pytest
from go_programs import PROGRAMS, go
from java_programs import JAVA, compiled, libraries
from node_project import NO_SIDECAR, postgres_port  # noqa: F401
from tests.harness.guarded_writers import PYTHON, build_once, call, variants
from tests.harness.manual import Terminal
from tests.harness.waiting import eventually

FAKES = pathlib.Path(__file__).resolve().parent / "fakes"
EXPECTED = """\
exclusion 8 true
timeout busy true
nested busy taken
run-of-locked-key busy
left not-held
hold busy taken
once-by-key failed 1
once-by-lease failed 1
other-runs true false
bad-id invalid
terms billing true true
shards 0 1 2
"""


def build(language, out):
    if language == "go":
        go("test", "-race", "-c", "-o", out / "fake", "./fake", folder=PROGRAMS)
    elif language == "java":
        (out / "path").write_text(compiled(out, *FAKES.glob("*.java"), jars=libraries(out)))
    elif language == "node":
        node_project.add_driver(node_project.create(out))


@pytest.fixture
def folder(language, shared_folder):
    return build_once(shared_folder / f"fake-{language}", lambda out: build(language, out))


def java(folder):
    return *JAVA, "-cp", (folder / "path").read_text()


@pytest.mark.parametrize("is_fake", [True, False], ids=["fake", "real"])
@pytest.mark.parametrize(
    "language", variants("python", "asyncio", "node", "go", "java", quick=("python", "asyncio"))
)
def test_the_fake_does_what_an_embedded_sidecar_does(language, is_fake, folder, tmp_path, started):
    environment, fake = NO_SIDECAR, ["-fake" if language == "go" else "fake"]
    if not is_fake:
        Terminal(tmp_path, started).start("tenure run --embedded --group shop --lease billing")
        eventually((tmp_path / "tenure/control.sock").exists)
        environment, fake = {"XDG_RUNTIME_DIR": str(tmp_path)}, []
    if language == "java":
        command = *java(folder), "Scenario"
    elif language == "go":
        command = "./fake", "-test.run=Scenario"
    elif language == "node":
        command = "node", "fake_scenario.mjs"
    else:
        command = *PYTHON, FAKES / "scenario.py", language
    said = call(*command, *fake, folder=folder, environment=environment)
    assert said.removesuffix("PASS\n") == EXPECTED


@pytest.mark.parametrize("language", variants("node", "go", "java"))
def test_the_fake_loses_isolates_and_needs_no_fence(language, folder, postgres_port):  # noqa: F811
    database = node_project.Database(postgres_port)
    database.sql("CREATE DATABASE " + language)
    environment = NO_SIDECAR | database.environment | {"PGDATABASE": language}
    if language == "java":
        launcher = "org.junit.platform.console.ConsoleLauncher"
        command = *java(folder), launcher, "execute", "--select-class", "FakeSidecarTest"
        passed = " 6 tests successful"
    elif language == "go":
        command, passed = ("./fake", "-test.run=Fake", "-test.parallel=8"), "PASS\n"
    else:
        command, passed = ("node", "--test", "fake.test.cjs"), " pass 6\n"
    assert passed in call(*command, folder=folder, environment=environment)
