"""This build's `exec --lock` and `exec --shards` with the sidecar of the last release."""

import pathlib

import pytest
from rig import Rig
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough


def test_a_hold_skips_a_duplicate_but_not_the_retry_of_a_failure(
    rig: Rig, old: pathlib.Path
) -> None:
    socket = ("--control-socket", rig.member(program=old).control_socket)
    flags = (*socket, "--lock=a", "--hold-at-least=1h", "--skip-if-held")
    runs = [rig.run("exec", *flags, "--", "sh", "-c", f"echo ran; exit {n}") for n in (3, 0, 0)]
    assert [(run.wait(), run.stdout) for run in runs] == [(3, "ran\n"), (0, "ran\n"), (0, "")]


def test_a_failing_shard_is_restarted(rig: Rig, old: pathlib.Path) -> None:
    socket = ("--control-socket", rig.member(program=old).control_socket)
    worker = rig.start("exec", *socket, "--shards=1", "--", "false")
    eventually(lambda: "restarting it in 4 s" in worker.stderr)
    assert all("restarting it" in line for line in worker.said)
