"""Makes a build write the counter of an embedded server."""

import pathlib
from typing import Any

from rig import LEASE, Rig
from tests.harness.waiting import eventually


def embedded_generation(rig: Rig, program: pathlib.Path) -> int:
    """Runs an embedded sidecar, whose state is in the rig's folder `state`."""
    place = {"XDG_STATE_HOME": str(rig.folder / "state"), "XDG_RUNTIME_DIR": str(rig.folder)}
    words = "run", "--embedded", f"--lease={LEASE}", "--no-status-tcp", "--no-probe"
    sidecar = rig.start(*words, program=program, environment=place)
    printed = eventually(
        lambda: rig.run("generation", program=program, environment=place).stdout,
        what=lambda: sidecar.stderr, pause=0.1,
    )  # fmt: skip
    sidecar.terminate()
    assert sidecar.wait() == 0
    return int(printed)


def write_counter(rig: Rig, program: pathlib.Path) -> dict[str, Any]:
    """The state files after two runs, and the generation of the second."""
    first, second = (embedded_generation(rig, program) for _ in range(2))
    assert second > first
    state = rig.folder / "state"
    files = {str(path.relative_to(state)): path.read_text("utf-8") for path in state.glob("*/*")}
    return {"files": files, "generation": second}
