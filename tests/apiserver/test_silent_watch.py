"""A standby whose watch stays open and tells nothing any more."""

import pytest
from access import kubeconfig_access
from relay import Relay
from scene import COURTESY, Scene
from tests.harness.oracle import SECOND
from tests.harness.waiting import boot_now_ns

DURATION = 6 * SECOND
TIMES = ("--lease-duration", "6s", "--renew-deadline", "4s", "--renew-interval", "1s")


def renewals_of(scene, identity):
    return [e for e in scene.events() if e.landed and e.holder == identity]


@pytest.mark.trial
def test_behind_a_silent_watch_a_killed_holder_is_replaced_in_time(plane):
    with Scene(plane, flags=TIMES, renew_deadline=4 * SECOND) as scene:
        scene.free_lease()
        holder = scene.sidecar("a")
        holder.wait_for("held", 5)
        identity = holder.status()["identity"]
        with Relay((plane.host, plane.port)) as relay:
            access = kubeconfig_access(
                scene.work.kubeconfig("relayed.kubeconfig", port=relay.port)
            )
            standby = scene.sidecar("b", access=access)
            standby.wait_for("standby", 5)
            scene.settle(2)
            relay.go_silent()
            heard = len(renewals_of(scene, identity))
            while len(renewals_of(scene, identity)) == heard:
                scene.settle(0.05)
            holder.kill()
            standby.wait_for("held", 20)
            seen = boot_now_ns()
            scene.settle(0.3)
        waited = seen - renewals_of(scene, identity)[-1].received
        assert waited < 1.01 * DURATION + 2 * SECOND + COURTESY, f"{waited / SECOND:.2f} s"
