"""Compatibility with released commits. Only tests marked `thorough` build the last one."""


import pytest
from rig import Rig
from tests.harness import releases
from tests.harness.fixtures import nothing_is_left_behind  # noqa: F401
from tests.harness.process import BINARY


@pytest.fixture
def rig(tmp_path):
    with Rig(tmp_path) as made:
        yield made


@pytest.fixture(scope="session")
def old():
    """The last release's `tenure`."""
    with releases.skipped_without_history():
        return releases.program()


@pytest.fixture(params=["old-new", "new-old"])
def pair(request, old):
    return (old, BINARY) if request.param == "old-new" else (BINARY, old)
