"""Makes a build write the queue of a lease."""

import pathlib
from typing import Any

from rig import LEASE, Rig
from tests.harness import http_socket
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually
from three_pods import PATIENCE


def queue_of(lease: Any) -> list[tuple[str, int]]:
    """The hash of each pod's identity, and its turn in milliseconds."""
    lines = lease["metadata"]["annotations"].get("tenure.dev/queue", "").splitlines()
    entries = (line.split() for line in lines if line.partition(" ")[2].isdigit())
    return [(pod, int(turn)) for pod, turn in entries]


def request_term(rig: Rig, pod: Sidecar) -> http_socket.Connection:
    waiting = rig.enter_context(http_socket.Connection(pod.control_socket))
    waiting.send("POST", "/v1/term?wait=forever&bind=true")
    return waiting


def write_queue(rig: Rig, program: pathlib.Path) -> dict[str, Any]:
    """A Lease with two queued pods, before and after its release, and their identities."""
    rig.holder(program=program)
    pods = [rig.sidecar(program=program) for _ in range(3)]
    by_identity = {pod.wait_for("standby")["identity"]: pod for pod in pods}
    requests = {pod: request_term(rig, pod) for pod in pods}
    eventually(lambda: len(queue_of(rig.dev.lease(LEASE))) == 2, PATIENCE)
    held = rig.dev.lease(LEASE)
    holder = by_identity.pop(held["spec"]["holderIdentity"])
    for pod in by_identity.values():
        pod.kill()
    requests[holder].socket.close()
    holder.terminate()
    eventually(lambda: "tenure.dev/released" in rig.annotations(), PATIENCE)
    return {"held": held, "released": rig.dev.lease(LEASE), "waiting": list(by_identity)}
