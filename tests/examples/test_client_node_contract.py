"""clients/node: the same suites under the fake and beside a real sidecar, with node-postgres and
with each ORM."""

import re

import node_project
import pytest
from node_project import (  # noqa: F401
    NO_SIDECAR,
    ORMS,
    Database,
    beside,
    orm_project,
    postgres_port,
)
from tests.harness.guarded_writers import call

# ruff: noqa: F811

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("node_fenced")]

BOTH = pytest.mark.parametrize("is_fake", [True, False], ids=["fake", "real"])


@pytest.fixture
def project(tmp_path):
    node_project.add_driver(folder := node_project.create(tmp_path / "application"))
    return folder


@pytest.fixture
def environment(is_fake, postgres_port, request):
    database = Database(postgres_port, guarded=False)
    if is_fake:
        database.sql("DROP SCHEMA tenure CASCADE")
        return NO_SIDECAR | database.environment
    pod = request.getfixturevalue("member")("one", "--absent-lease", "take")
    host, port = request.getfixturevalue("dev").address
    return beside(pod, database) | {"API_SERVER": f"http://{host}:{port}"}


def passed(file, folder, environment):
    """The number of tests, all of which must pass."""
    said = call("node", "--test", "--test-reporter=tap", "--test-timeout=120000", file,
                folder=folder, environment=environment, seconds=600)  # fmt: skip
    return int(re.search(r"^# pass (\d+)$", said, re.MULTILINE)[1])


@pytest.mark.ci
@BOTH
def test_the_sidecar_obeys_the_contract(project, environment):
    assert passed("contract.test.mjs", project, environment) == 30


@pytest.mark.ci
@pytest.mark.parametrize("is_fake", [True], ids=["fake"])
def test_the_fake_isolates_tests_and_accepts_their_transactions_and_timers(project, environment):
    assert passed("fake.test.cjs", project, environment) == 8


@BOTH
@pytest.mark.parametrize("orm", ORMS)
def test_an_orm_obeys_the_contract(orm, orm_project, environment, is_fake):
    count = passed("orms/contract.test.mjs", orm_project, environment | {"ORM": orm})
    assert count == (14 if is_fake else 19)


@pytest.mark.parametrize("orm", ORMS)
def test_the_block_has_the_types_of_the_orm(orm, orm_project):
    text = (orm_project / "orms/typed.mts").read_text().replace("CHOSEN", orm)
    (orm_project / "orms/chosen.mts").write_text(text)
    options = "--noEmit", "--strict", "--skipLibCheck", "--allowImportingTsExtensions"
    options += "--module", "nodenext", "--target", "es2023", "--types", "node"
    tsc = node_project.find_tool("tsc")
    assert call(tsc, *options, "orms/chosen.mts", folder=orm_project) == ""


@pytest.mark.parametrize("orm", ["drizzle"], ids=["vitest"])  # its project has Vitest
def test_busy_comes_under_fake_timers(orm_project):
    environment = NO_SIDECAR | {"NO_COLOR": "1"}
    command = "node_modules/.bin/vitest", "run", "busy.spec.mjs"
    assert "4 passed" in call(*command, folder=orm_project, environment=environment)
