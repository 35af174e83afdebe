"""Compatibility with released commits. Only tests marked `thorough` build them."""


import pytest
from rig import Rig
from tests.harness.fixtures import nothing_is_left_behind  # noqa: F401


@pytest.fixture
def rig(tmp_path):
    with Rig(tmp_path) as made:
        yield made
