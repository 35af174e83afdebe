"""Which callers leave a free lease to slow pods during an open turn."""

import pathlib
import sys
import time

import pytest

from tests.harness.process import BINARY

CLIENTS = pathlib.Path(__file__).resolve().parents[2] / "clients"
OPEN_TURN = 10
PYTHON = [sys.executable, "-S", "-c"]
CALLERS = {
    "exec": [str(BINARY), "exec", "--timeout={}s", "--", "true"],
    "python-run": [*PYTHON, "import tenure; tenure.once('bill', print, timeout={})"],
    "python-term": [*PYTHON, "import tenure\nwith tenure.held(timeout={}): pass"],
    "shell-run": ["/bin/sh", "-c", '. "$LIBRARY"; tenure_once -t {} bill true'],
}


@pytest.fixture
def call_in_open_turn(dev, sidecar, process):
    def call(caller, timeout):
        spec = {"holderIdentity": "other", "leaseDurationSeconds": 60}
        lease = dev.put({"metadata": {"name": "job", "namespace": "default"}, "spec": spec})
        one = sidecar("one", times=("--preset", "default"))
        one.wait_for("standby")
        lease["spec"] = {"holderIdentity": "", "leaseDurationSeconds": 1}
        lease["metadata"]["annotations"] = {"tenure.dev/queue": f"* {OPEN_TURN * 1000}"}
        dev.put(lease)
        program, *words = (word.replace("{}", str(timeout)) for word in CALLERS[caller])
        variables = {
            "TENURE_SOCKET": one.status_socket,
            "TENURE_CONTROL_SOCKET": one.control_socket,
            "PYTHONPATH": str(CLIENTS / "python/src"),
            "LIBRARY": str(CLIENTS / "shell/tenure.sh"),
        }
        return process("caller", *words, program=program, environment=variables)

    return call


@pytest.mark.parametrize("caller", CALLERS)
def test_a_short_timeout_does_not_run_out(call_in_open_turn, caller):
    waiting = call_in_open_turn(caller, timeout=5)
    assert waiting.wait() == 0, waiting.stderr


@pytest.mark.parametrize("caller", CALLERS)
def test_a_long_timeout_leaves_the_turn_open(call_in_open_turn, caller):
    began = time.monotonic()
    waiting = call_in_open_turn(caller, timeout=60)
    assert waiting.wait(60) == 0, waiting.stderr
    assert time.monotonic() - began >= OPEN_TURN
