"""A stopped leader closes the queue, so that a rollout does not visit every old pod."""

import pathlib
import sys

import pytest

from tests.harness.process import BINARY
from tests.harness.waiting import eventually

CLIENT = pathlib.Path(__file__).resolve().parents[2] / "clients/python/src"
SCRIPT = "trap 'exit {}' TERM; echo leads; until [ -e $DONE ]; do sleep 0.1; done"
PYTHON = """import signal, tenure
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with tenure.held({}):
    print("leads", flush=True)
    signal.sigwait([signal.SIGTERM])
"""
CASES = {
    "server": ([BINARY, "exec", "--", "sh", "-c", SCRIPT.format(0)], True),
    "server-that-exits-with-1": ([BINARY, "exec", "--", "sh", "-c", SCRIPT.format(1)], True),
    "job": ([BINARY, "exec", "--", "sh", "-c", SCRIPT.format(0)], False),
    "client": ([sys.executable, "-S", "-c", PYTHON.format("")], True),
    "client-with-a-timeout": ([sys.executable, "-S", "-c", PYTHON.format("timeout=60")], False),
}


@pytest.mark.parametrize("case", CASES)
def test_only_a_leader_closes_the_queue(dev, sidecar, process, tmp_path, case):
    (program, *words), closes = CASES[case]
    pod = sidecar("one", "--reader-grace", "250ms", times=("--preset", "default"))
    variables = {
        "TENURE_SOCKET": pod.status_socket,
        "TENURE_CONTROL_SOCKET": pod.control_socket,
        "PYTHONPATH": str(CLIENT),
        "DONE": str(tmp_path / "done"),
    }
    work = process("work", *words, program=program, environment=variables)
    eventually(lambda: "leads" in work.stdout)
    dev.patch("job", {"metadata": {"annotations": {"tenure.dev/queue": "other 10000"}}})
    if case == "job":
        (tmp_path / "done").touch()
    else:
        work.terminate()
    work.wait()
    pod.terminate()
    pod.wait()
    queue = dev.lease("job")["metadata"]["annotations"]["tenure.dev/queue"].splitlines()
    assert ("closed" in queue, "other 10000" in queue) == (closes, True)
