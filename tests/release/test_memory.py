"""A standby stays within 5 MB, on a real kube-apiserver over TLS."""

import pathlib
import sys

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "bench"))

from subject import ControlPlane, Stage, Tenure, binaries  # noqa: E402

from process_cost import memory  # noqa: E402
from waiting import eventually  # noqa: E402


def test_a_standby_is_small_again_after_the_api_server_restarted(
    program, emulator, monkeypatch
):
    if emulator:
        pytest.skip("the memory would be the emulator's")
    try:
        binaries.find("kube-apiserver")
    except binaries.Missing as missing:
        pytest.skip(str(missing))
    monkeypatch.setattr(Tenure, "program", program)
    with ControlPlane() as plane, Stage(plane, ["small"]) as stage:
        pair = [stage.start(Tenure), stage.start(Tenure)]

        def a_standby_is_small():
            return any(
                one.certainty() == "standby" and memory(one.pid)["rssMb"] <= 5
                for one in pair
            )

        def sizes():
            return [memory(one.pid) for one in pair]

        eventually(a_standby_is_small, 90, sizes, pause=1)
        plane.restart_apiserver()
        # The handshake with the new server brings its code back into memory.
        eventually(lambda: not a_standby_is_small(), 60, sizes)
        eventually(a_standby_is_small, 90, sizes, pause=1)
