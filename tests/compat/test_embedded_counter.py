"""An embedded sidecar counts on from the file that each release stored."""

import pytest
from embedded_counter import embedded_generation
from tests.harness import releases
from tests.harness.process import BINARY


@pytest.mark.quick
@pytest.mark.parametrize("release", releases.WITH_COUNTER)
def test_generations_keep_rising(rig, release):
    stored = releases.record(release)["stored"]["counter"]
    for name, text in stored["files"].items():
        path = rig.folder / "state" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    assert embedded_generation(rig, BINARY) > stored["generation"]
