"""Beside an embedded sidecar, a command changes a cluster only if the user names it."""

import time

import pytest
from tests.harness.dev_server import LEASES
from tests.harness.job_records import job_lease
from tests.harness.process import run
from tests.harness.waiting import eventually

CONFIGURATION = 78
PORTS = "--status-port=0", "--probe-port=0"
JOB = "runs --group=shop --lock=billing"
CHANGES = (
    f"{JOB} start", f"{JOB} pause", f"{JOB} resume", f"{JOB} forget", f"{JOB} forget day:1",
    f"{JOB} --namespace=default start", "runs --lease=job forget day:1", "free --lease=job",
    "hand-over --lease=job", "exec --direct --lease=job --absent-lease=take -- true",
    "exec --direct --group=shop --lock=a -- true", "run --instance=b --lease=job",
)  # fmt: skip


@pytest.fixture
def laptop(dev, tmp_path):
    """The variables of a user whose current cluster has the job `billing`."""
    job = job_lease("billing", time.time() + 3600)
    assert dev.request("POST", LEASES.format("default"), job).status == 201
    return {"XDG_RUNTIME_DIR": str(tmp_path), "KUBECONFIG": str(dev.kubeconfig)}


@pytest.fixture
def local(process, laptop):
    def start(*flags):
        one = process("local", "run", "--group=shop", *PORTS, *flags, environment=laptop)
        eventually(lambda: "Acquired lease" in one.stderr, what=lambda: one.stderr)
        return one

    return start


def leases(dev):
    return dev.request("GET", LEASES.format("default")).json()["items"]


def is_refused(line, environment):
    done = run(*line.split(), environment=environment)
    return done.returncode == CONFIGURATION and "--context or --kubeconfig" in done.stderr


@pytest.mark.quick
def test_no_command_changes_the_current_cluster(dev, laptop, local):
    local("--embedded")
    before = leases(dev)
    assert [line for line in CHANGES if not is_refused(line, laptop)] == []
    assert leases(dev) == before


@pytest.mark.quick
@pytest.mark.parametrize("flags", [(), ("--namespace=own",)])
def test_runs_and_locks_reach_the_embedded_server(dev, laptop, local, process, tmp_path, flags):
    def said(line):
        done = run(*line.split(), "--embedded", environment=laptop)
        return done.returncode == 0 and done.stdout

    local("--embedded", *flags)
    before = leases(dev)
    assert "--embedded" in run(*JOB.split(), "start", environment=laptop).stderr
    work = "--", "sh", "-c", f"touch {tmp_path}/ran; sleep 60"
    process("job", "exec", "--lock=billing", "--schedule=@yearly", *work, environment=laptop)
    eventually(lambda: "@yearly" in (said(JOB) or ""))
    assert said(f"{JOB} start") is not False
    eventually((tmp_path / "ran").exists)
    assert "billing" in said("locks") and "shop/billing" in said("runs")
    assert leases(dev) == before


def test_embedded_needs_such_a_sidecar_and_no_cluster(dev, laptop, local):
    def refusal(*flags):
        done = run("locks", "--embedded", *flags, environment=laptop)
        return done.returncode, done.stderr

    code, said = refusal()
    assert code == 69 and "tenure run" in said
    local("--lease=job", "--absent-lease=take")
    for flags, cause in ((), "has no embedded"), (("--context=a",), "cannot be used together"):
        code, said = refusal(*flags)
        assert code == 64 and cause in said


def test_a_named_cluster_is_changed_and_the_current_one_is_read(dev, laptop, local):
    local("--embedded")
    context = dev.kubeconfig.read_text().partition("current-context:")[2].split()[0]
    for words in f"--kubeconfig={dev.kubeconfig} pause", f"--context={context} resume":
        before = leases(dev)
        done = run(*f"{JOB} {words}".split(), environment=laptop)
        assert done.returncode == 0 and leases(dev) != before, done.stderr
    direct = f"exec --direct --context={context} --lease=job --absent-lease=take -- true"
    for line in JOB, "runs -A", "list", "locks", direct, "exec -- true":
        assert run(*line.split(), environment=laptop).returncode == 0, line


def test_a_suspended_sidecar_counts_and_a_dead_one_does_not(laptop, local):
    one = local("--embedded")
    one.freeze()
    assert is_refused(f"{JOB} pause", laptop)
    one.kill()
    assert run(*JOB.split(), "pause", environment=laptop).returncode == 0


def test_a_sidecar_of_a_cluster_does_not_count(laptop, local):
    local("--lease=job", "--absent-lease=take")
    assert run(*JOB.split(), "pause", environment=laptop).returncode == 0


def test_the_sidecar_is_found_wherever_its_sockets_are(laptop, local, tmp_path):
    status, control = tmp_path / "a/s", tmp_path / "b/c"
    local("--embedded", f"--status-socket={status}", f"--control-socket={control}")
    assert is_refused(f"{JOB} --status-socket={status} pause", laptop)
    for name, socket in ("TENURE_SOCKET", status), ("TENURE_CONTROL_SOCKET", control):
        assert is_refused(f"{JOB} pause", laptop | {name: str(socket)})
