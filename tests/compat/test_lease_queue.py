"""This build takes its place in the queue that each release stored."""

import string
import time

import pytest
from lease_queue import queue_of, request_term
from rig import LEASE, Rig
from tests.harness import releases
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.quick, pytest.mark.parametrize("release", releases.WITH_QUEUE)]
DIGITS = string.ascii_uppercase + string.ascii_lowercase + string.digits + "-_"


def released_hash(identity: str) -> str:
    """Folded FNV-1a, by which a release finds another pod in the queue."""
    value = 0xCBF29CE484222325
    for byte in identity.encode():
        value = (value ^ byte) * 0x100000001B3 % 2**64
    value ^= value >> 48
    return "".join(DIGITS[value >> shift & 63] for shift in range(0, 60, 6))


def test_a_pod_joins_behind_the_queued_pods_and_leaves_them_their_turns(
    rig: Rig, release: str
) -> None:
    stored = releases.record(release)["stored"]["queue"]
    ahead = queue_of(stored["held"])
    assert dict(ahead).keys() == set(map(released_hash, stored["waiting"]))
    rig.restore(stored["held"])
    pod = rig.sidecar()
    identity = pod.wait_for("standby")["identity"]
    waiting = request_term(rig, pod)

    def has_joined_after_a_renewal() -> bool:
        rig.renew()
        return queue_of(rig.dev.lease(LEASE)) != ahead

    eventually(has_joined_after_a_renewal, pause=0.7)
    *others, (last, _) = queue_of(rig.dev.lease(LEASE))
    assert (others, last) == (ahead, released_hash(identity))

    released = stored["released"]
    del released["metadata"]["uid"]
    released["metadata"]["resourceVersion"] = rig.dev.lease(LEASE)["metadata"]["resourceVersion"]
    began = time.monotonic()
    rig.dev.put(released)
    assert waiting.read().status == 200
    turns = sum(turn for _, turn in ahead) / 1000
    assert turns <= time.monotonic() - began < stored["held"]["spec"]["leaseDurationSeconds"]
