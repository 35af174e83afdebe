"""clients/java: one suite beside a fake and a real sidecar, and JPA with a frozen holder."""

import re
import signal
from pathlib import Path

import pytest
from java_programs import JAVA, jpa_application
from node_project import NO_SIDECAR, Database, postgres_port  # noqa: F401
from tests.harness.guarded_writers import Writer, call
from tests.harness.process import BINARY, run

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("java_contract")]

FAKES = Path(__file__).resolve().parent / "fakes"
PATIENCE = 180  # seconds for a reply
TIMES = "--lease-duration=7s", "--renew-deadline=5s", "--renew-interval=1s"


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    return *JAVA, "-cp", jpa_application(tmp_path_factory.mktemp("jpa"), *FAKES.glob("*.java"))


@pytest.fixture
def database(postgres_port):  # noqa: F811
    """Its table is not guarded, so only the client's own check protects it."""
    made = Database(postgres_port)
    made.url = f"jdbc:postgresql://127.0.0.1:{postgres_port}/billing?user=postgres"
    made.sql("DROP SCHEMA tenure CASCADE")
    return made


def install_fence(database):
    database.sql(run("fence", "postgres", "--lease", "job", "--group", "shop").stdout)


def run_junit(java, classes, folder, environment):
    launcher = "org.junit.platform.console.ConsoleLauncher", "execute", "--fail-if-no-tests"
    selection = "--select-package", "shop", "--include-classname", classes
    said = call(*java, *launcher, *selection, folder=folder, environment=environment, seconds=900)
    return int(re.search(r"(\d+) tests successful", said)[1])


def test_the_fake_keeps_the_contract_without_a_fence(java, database, tmp_path):
    environment = NO_SIDECAR | {"JDBC_URL": database.url}
    assert run_junit(java, ".*ContractTest", tmp_path, environment) == 41
    assert run_junit(java, ".*FakeSidecarTest", tmp_path, environment) == 8


def test_a_real_sidecar_keeps_the_contract(java, database, tmp_path):
    install_fence(database)
    environment = {"JDBC_URL": database.url, "XDG_RUNTIME_DIR": str(tmp_path)}
    real = *java, f"-Dtenure={BINARY}"
    assert run_junit(real, ".*ContractTest", tmp_path, environment) == 41


def test_a_frozen_holder_lands_no_write_through_jpa(java, database, member, tmp_path, started):
    install_fence(database)
    pods = {}
    for name in ("one", "two"):
        pod = member(name, times=TIMES)
        environment = {"TENURE_CONTROL_SOCKET": pod.control_socket}
        started.append(made := Writer([*java, "shop.Replica", database.url], tmp_path, environment))
        pods[made] = pod
    replicas = list(pods)
    for replica in replicas:
        replica.hear_until("ready", PATIENCE)
        assert replica.say("unfenced", PATIENCE) == "ok"  # loads Hibernate's classes

    def freeze(command):
        """The frozen holder's result, and what its successor's two writes have become."""
        old, new = replicas
        database.sql("UPDATE account SET settled = 0")
        assert old.say(command) == "paused"
        old.signal(signal.SIGSTOP)
        pods[old].freeze()
        assert [new.say(each, PATIENCE) for each in ("lock", "settle", "settle")] == ["ok"] * 3
        pods[old].thaw()
        old.signal(signal.SIGCONT)
        result = old.say("resume")
        assert old.say("settle").startswith("dev.tenure.NotHeld")
        assert old.say("unlock").startswith("dev.tenure.NotHeld")
        replicas.reverse()
        return result.partition(":")[0], database.sql("SELECT settled FROM account")

    assert replicas[0].say("lock") == "ok"
    assert freeze("settle pause") == ("dev.tenure.NotHeld", "2")
    assert freeze("settle pause flushed") == ("dev.tenure.NotHeld", "2")
    assert freeze("unfenced pause") == ("ok", "1")  # the control: it overwrites its successor
