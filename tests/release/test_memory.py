"""Private memory stays below 2 MB, on a real kube-apiserver over TLS."""

import os
import pathlib
import sys

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "bench"))

from process_cost import memory
from subject import LEASES, ControlPlane, Stage, Tenure, binaries
from tests.harness.waiting import eventually


def test_a_standby_is_small_again_after_the_api_server_restarted(
    program, emulator, monkeypatch
):
    if emulator:
        pytest.skip("the memory would be the emulator's")
    try:
        binaries.find("kube-apiserver")
    except binaries.Missing as missing:
        pytest.skip(str(missing))
    # Later versions have more algorithms, whose tables every process fills.
    limit = 1.5 if b"OpenSSL 3.0." in pathlib.Path(program).read_bytes() else 1.9
    os.sync()  # pages of a file that was just written count as dirty
    monkeypatch.setattr(Tenure, "program", program)
    with ControlPlane() as plane, Stage(plane, ["small"]) as stage:
        pair = [stage.start(Tenure), stage.start(Tenure)]
        for one in pair:
            eventually(one.ready, 60)
            one.unwatch()

        def largest():
            """Of both, because the restart may swap their roles."""
            return max(memory(one.pid)["privateDirtyMb"] for one in pair)

        def renewed():
            return plane.request("GET", f"{LEASES.format(stage.namespace)}/small")["spec"]

        eventually(lambda: largest() <= limit, 90, largest, pause=1)
        plane.restart_apiserver()
        before = renewed()
        eventually(lambda: renewed() != before, 60, "a renewal after the restart", pause=1)
        eventually(lambda: largest() <= limit, 90, largest, pause=1)
