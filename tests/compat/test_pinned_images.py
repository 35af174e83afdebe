"""This build's injection with the last release's image. A failed hook would kill its sidecar."""

import subprocess

import pytest
from tests.harness.free_port import free_port
from tests.harness.start_hook import hook_arguments

pytestmark = pytest.mark.thorough


def test_the_start_hook_succeeds(old):
    # It waits 30 s for the sidecar, which is absent here.
    hook = subprocess.run([old, *hook_arguments(free_port())], capture_output=True, timeout=60)
    assert (hook.returncode, hook.stderr) == (0, b"")
