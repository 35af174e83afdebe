"""Probes and hooks that search the process list find the same with Tenure as without it.

Each runs in the PID namespace of its test's container, so `pkill` reaches nothing else."""

# ruff: noqa: F811

import shutil
import subprocess

import pytest
from containers import container, exec_on  # noqa: F401
from tests.harness.lease_times import steady
from tests.harness.process import BINARY
from tests.harness.waiting import eventually

pytestmark = steady

CHECKS = [
    ["pgrep", "-f", "worker"],
    ["pgrep", "worker"],
    ["pidof", "worker"],
    ["sh", "-c", "ps -ef | grep -q '[w]orker'"],
    ["sh", "-c", "ps -ef | grep worker | grep -qv grep"],
    ["sh", "-c", "test $(pgrep -f '[w]orker' | wc -l) = 1"],
]
if shutil.which("busybox"):  # Debian's has no pgrep
    CHECKS += [["busybox", "pidof", "worker"], ["sh", "-c", "busybox ps | grep -q '[w]orker'"]]


def inside(pod, *command):
    """Runs a command in a container, as the kubelet runs a probe."""
    enter = ["nsenter", f"--target={pod.init}", "--pid", "--mount"]
    return subprocess.run([*enter, *command], capture_output=True, text=True, timeout=120)


@pytest.fixture
def entrypoint(tmp_path):
    """It outlives its worker. Only `env`, which becomes the shell, has the worker's name."""
    shutil.copy(shutil.which("sleep"), tmp_path / "worker")
    script = '"$PROGRAM" 600; echo "ended with $?"; exec sleep 600'
    return "env", f"PROGRAM={tmp_path}/worker", "sh", "-c", script


@pytest.mark.parametrize("leases", ["job", "job,later"])
def test_a_search_for_a_dead_worker_fails(sidecar, container, entrypoint, tmp_path, leases):
    holder = sidecar("one", "--absent-lease=take", "--lease", leases)
    state = tmp_path / "worker-state"  # injection names it after the container
    plain = container(*entrypoint)
    flags = f"--probe-state={state}", f"--lease={leases}"
    guarded = container(*exec_on(holder, *flags), *entrypoint)

    def wrapped(check):
        words = [f"--liveness=exec={word}" for word in check] + ["--liveness=timeout=60"]
        return inside(guarded, BINARY, "probe", f"--state={state}", "--for=liveness", *words)

    def assert_all_exit_with(code):
        for check in CHECKS:
            assert inside(plain, *check).returncode == code, check
            assert inside(guarded, *check).returncode == code, check
            assert wrapped(check).returncode == code, check

    for pod in plain, guarded:
        eventually(lambda pod=pod: inside(pod, "pidof", "worker").returncode == 0)
    assert_all_exit_with(0)
    for pod in plain, guarded:
        assert inside(pod, "pkill", "-x", "worker").returncode == 0
        eventually(lambda pod=pod: "ended" in pod.stdout)
    assert_all_exit_with(1)


def test_a_hook_signals_only_the_worker_and_sees_it_end(holder, container, entrypoint):
    pod = container(*exec_on(holder), *entrypoint)
    eventually(lambda: inside(pod, "pidof", "worker").returncode == 0)
    assert inside(pod, "pkill", "-KILL", "-f", "worker").returncode == 0
    eventually(lambda: "ended with 137" in pod.stdout, what=lambda: pod.stderr)
    assert inside(pod, "pgrep", "-f", "worker").returncode == 1
    assert pod.running


def test_a_shared_process_namespace_shows_no_lease_name(container, dev, tmp_path):
    socket = tmp_path / "status.sock"
    flags = "--probe=false", "--status-tcp=false", "--control-socket=none"
    pod = container(
        BINARY, "run", "--lease=worker", f"--kubeconfig={dev.kubeconfig}",
        f"--status-socket={socket}", *flags,
    )  # fmt: skip
    eventually(socket.exists, what=lambda: pod.stderr)
    assert inside(pod, "pgrep", "-f", "worker").returncode == 1
    assert inside(pod, "pgrep", "-f", "tenure run").returncode == 0
