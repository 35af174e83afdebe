"""clients/go: the suite go_client/contract, under the fake and beside a real sidecar."""

import pytest
from go_programs import PROGRAMS, go
from node_project import NO_SIDECAR, Database, postgres_port  # noqa: F401
from tests.harness import store_server
from tests.harness.dev_server import LEASES
from tests.harness.guarded_writers import build_once, call

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("go_contract")]


@pytest.fixture
def program(shared_folder):
    def build(out):
        go("test", "-race", "-tags=libsqlite3", "-c", "-o", out, "./contract", folder=PROGRAMS)

    return build_once(shared_folder / "go-contract", build) / "contract.test"


@pytest.fixture(params=["fake", "real"])
def suite(request, program, postgres_port, tmp_path):  # noqa: F811
    """Runs the tests that the flags select, which must all pass."""
    database = Database(postgres_port, "template")
    database.sql("CREATE TABLE note (body text)")
    if request.param == "fake":
        database.sql("DROP SCHEMA tenure CASCADE")
        sockets, words = NO_SIDECAR, []
    else:
        pod = request.getfixturevalue("member")("one", "--absent-lease", "take")
        sockets = {"TENURE_SOCKET": pod.status_socket, "TENURE_CONTROL_SOCKET": pod.control_socket}
        host, port = request.getfixturevalue("dev").address
        words = [f"-leases=http://{host}:{port}{LEASES.format('default')}"]

    def run(*flags):
        command = program, "-test.v", "-test.timeout=280s", *words, *flags
        said = call(*command, folder=tmp_path, environment=database.environment | sockets)
        assert "--- PASS" in said and "--- SKIP" not in said, said

    return run


@pytest.mark.ci
def test_the_fake_and_a_real_sidecar_behave_alike(suite):
    suite("-test.skip=^TestFake|^TestReal|MariaDB")


@pytest.mark.parametrize("suite", ["real"], indirect=True)
def test_what_only_a_real_fence_has(suite):
    suite("-test.run=^TestReal")


def test_both_refuse_mariadb(suite):
    store_server.need("mariadb", ["mariadbd"], ["pymysql"], default="mariadb")
    from tests.harness.mariadb_server import MariadbServer

    with store_server.running(MariadbServer) as mariadb:
        suite("-test.run=MariaDB", f"-mysql=root@tcp(127.0.0.1:{mariadb.port})/tenure")


@pytest.mark.ci
@pytest.mark.parametrize("suite", ["fake"], indirect=True)
def test_the_fake_serves_subtests_and_parallel_tests(suite):
    suite("-test.run=^TestFake", "-test.parallel=8", "-test.count=5")
