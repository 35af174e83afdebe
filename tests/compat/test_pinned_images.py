"""This build's injection with the image of a release. A failed hook would kill its sidecar."""

import subprocess

import pytest
from tests.harness import releases
from tests.harness.free_port import free_port
from tests.harness.start_hook import hook_arguments

pytestmark = pytest.mark.thorough


@pytest.mark.parametrize("release", releases.RELEASES[1:])  # the first had no image
def test_the_start_hook_succeeds(release):
    with releases.skipped_without_history():
        program = releases.build(release) / releases.PROGRAM
    # From 0.4.0 it waits 30 s for the sidecar, which is absent here.
    hook = subprocess.run([program, *hook_arguments(free_port())], capture_output=True, timeout=60)
    assert (hook.returncode, hook.stderr) == (0, b"")
