"""A command that mounts over the /proc by which its guards look for it."""

import subprocess

import pytest
from tests.harness.waiting import GENEROUS

LOST = 79

# The usual slip: a new proc for the new namespace, without a mount namespace.
# What ignores SIGTERM is left when the shell, which leads the group, has ended.
COMMAND = """
unshare --pid --fork --kill-child sh -c '
  mount -t proc proc /proc
  trap "" TERM
  echo ready
  exec sleep 600'
"""


def may_not():
    probe = ["unshare", "--mount", "--pid", "--fork", "true"]
    return subprocess.run(probe, check=False).returncode != 0


def test_what_runs_under_another_proc_is_dead_before_the_claim_ends(holder, process):
    if may_not():
        pytest.skip("may not make namespaces here")
    one = process(
        "x", "exec", "--control-socket", holder.control_socket,
        "--", "sh", "-c", COMMAND,
        prefix=["unshare", "--mount", "--propagation", "private"],
        stdout=subprocess.PIPE,
    )
    assert one.popen.stdout.readline() == b"ready\n"
    holder.kill()
    # The pipe ends once nobody is left who could write.
    one.popen.communicate(timeout=GENEROUS)
    assert one.wait() == LOST
