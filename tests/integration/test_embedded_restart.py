"""The generations of an embedded sidecar keep rising when it restarts."""

import itertools

import pytest
from tests.harness.dev_server import LEASES, DevServer
from tests.harness.http_socket import ask
from tests.harness.process import run
from tests.harness.waiting import eventually

CONFIGURATION = 78
FILE = ".local/state/tenure/resource-version"
FALLS = "warning: generations will fall at the next start"


@pytest.fixture
def start(process, tmp_path):
    """Each start has other sockets and another working directory."""
    names = (f"s{number}" for number in itertools.count())

    def started(*flags, **variables):
        name = next(names)
        one = process(
            name, "run", "--embedded", "--group=shop", "--no-status-tcp", "--no-probe", *flags,
            environment=variables, prefix=["env", "-C", tmp_path / name],
        )  # fmt: skip
        one.place = {"XDG_RUNTIME_DIR": str(tmp_path / name)}
        eventually(lambda: "Acquired lease" in one.stderr or not one.running)
        return one

    return started


def generation(sidecar, *flags):
    done = run("exec", *flags, "--", "printenv", "TENURE_GENERATION", environment=sidecar.place)
    assert done.returncode == 0, done.stderr
    return int(done.stdout)


@pytest.mark.quick
@pytest.mark.parametrize("end", ["stop", "kill"])
def test_leases_locks_and_shards_continue_a_little_higher(start, process, end):
    def generations(one):
        script = "echo $TENURE_GENERATION; exec sleep 600"
        words = "exec", "--shards=1", "--", "sh", "-c", script
        worker = process(f"{one.name}-shard", *words, environment=one.place)
        shard = int(eventually(lambda: worker.stdout))
        worker.stop()
        return generation(one), generation(one, "--lock=a"), shard

    first = start()
    before = generations(first)
    getattr(first, end)()
    second = start()
    after = generations(second)
    assert max(before) < min(after) <= max(after) < 200
    assert FALLS not in first.stderr + second.stderr


def test_the_file_is_ahead_of_every_version_of_servers_that_share_it(process, tmp_path):
    servers = [process(name, "dev") for name in "ab"]
    ports = [int(eventually(lambda one=one: one.stdout).rpartition(":")[2]) for one in servers]
    highest = 0
    for number, port in itertools.product(range(250), ports):
        body = f'{{"metadata": {{"name": "l{number}"}}}}'.encode()
        json = {"Content-Type": "application/json"}
        reply = ask(("127.0.0.1", port), "POST", LEASES.format("default"), json, body)
        highest = max(highest, int(reply.json()["metadata"]["resourceVersion"]))
        assert highest <= int((tmp_path / FILE).read_text()) <= highest + 200


def test_chosen_versions_and_servers_for_tests_neither_read_nor_write_the_file(
    start, started, tmp_path
):
    (tmp_path / FILE).parent.mkdir(parents=True)
    (tmp_path / FILE).write_text("7000\n")
    assert generation(start("--embedded-versions=clock")) > 2**52
    assert generation(start("--embedded-versions=50")) < 100
    started.append(DevServer(tmp_path))
    assert started[-1].version() == 1
    assert (tmp_path / FILE).read_text() == "7000\n"
    assert 7000 < generation(start()) < 7100


@pytest.mark.parametrize("text", ["", "12x", "-1", "0", str(2**60), "\0\0"])
def test_a_damaged_file_is_named_and_kept(start, tmp_path, text):
    (tmp_path / "tenure").mkdir()
    file = tmp_path / "tenure/resource-version"
    file.write_text(text)
    one = start(XDG_STATE_HOME=str(tmp_path))
    assert one.wait() == CONFIGURATION and f"{file} is damaged" in one.stderr
    assert file.read_text() == text


@pytest.mark.parametrize(
    ("home", "cause"),
    [("", "set HOME or XDG_STATE_HOME"), ("/dev/null", "/state/tenure: Not a directory")],
)
def test_without_a_usable_folder_it_warns_and_runs(start, home, cause):
    one = start(HOME=home)
    assert generation(one) < 100
    assert one.stderr.count(FALLS) == 1 and cause in one.stderr
