"""A standby stays within 5 MB, on a real kube-apiserver over TLS."""

import pathlib
import shutil
import sys

import pytest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "bench"))

from subject import ControlPlane, Stage, Tenure, binaries  # noqa: E402

from process_cost import memory  # noqa: E402
from waiting import eventually  # noqa: E402


def test_a_standby_is_small_again_after_the_api_server_restarted(
    program, emulator, monkeypatch, tmp_path
):
    if emulator:
        pytest.skip("the memory would be the emulator's")
    try:
        binaries.find("kube-apiserver")
    except binaries.Missing as missing:
        pytest.skip(str(missing))
    # Copied in small pieces, as a container runtime unpacks it. How much of a file
    # Linux maps at once depends on how it was written (docs/benchmarks.md).
    installed = tmp_path / "tenure"
    with open(program, "rb") as source, open(installed, "wb") as copy:
        shutil.copyfileobj(source, copy, 32 * 1024)
    installed.chmod(0o755)
    monkeypatch.setattr(Tenure, "program", installed)
    with ControlPlane() as plane, Stage(plane, ["small"]) as stage:
        pair = [stage.start(Tenure), stage.start(Tenure)]
        for one in pair:
            eventually(one.ready, 60)
            one.unwatch()

        def largest():
            """Of both, because the restart may swap their roles."""
            return max(memory(one.pid)["rssMb"] for one in pair)

        eventually(lambda: largest() <= 5, 90, largest, pause=1)
        plane.restart_apiserver()
        # The handshake with the new server brings its code back into memory.
        eventually(lambda: largest() > 5, 60, largest)
        eventually(lambda: largest() <= 5, 90, largest, pause=1)
