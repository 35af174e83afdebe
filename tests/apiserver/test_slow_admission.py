"""Writes of Leases that pass through a slow webhook, at the default times."""

import pytest
from scene import Scene
from tests.harness.oracle import SECOND
from tests.harness.slow_webhook import SlowWebhook
from tests.harness.waiting import boot_now_ns, eventually

HELD_FOR = 40  # seconds
# A person reads them: what began, and what it is about.
FEW_LINES = 6


@pytest.mark.trial(one_in=3)
@pytest.mark.parametrize("seconds", [1.2, 3.0])
def test_a_slow_webhook_ends_no_term_and_lets_the_next_one_begin(plane, seconds):
    with Scene(plane, flags=(), renew_deadline=10 * SECOND) as scene:
        scene.free_lease()
        holder = scene.sidecar("a")
        holder.wait_for("held", 5)
        generation = int(holder.status()["generation"])
        standby = scene.sidecar("b")
        standby.wait_for("standby", 5)
        folder = scene.work.folder / "webhook"
        with SlowWebhook(plane.request, folder, scene.namespace, seconds):
            began = boot_now_ns()
            before = [len(one.stderr.splitlines()) for one in (holder, standby)]
            scene.settle(HELD_FOR)
            lost = [
                s
                for s in scene.samples(holder)
                if s.asked >= began
                and (s.certainty, s.generation) != ("held", generation)
            ]
            assert not lost, lost[:3]
            for one, lines in zip((holder, standby), before):
                told = one.stderr.splitlines()[lines:]
                assert len(told) <= FEW_LINES, told
            holder.terminate()
            # Three slow writes: a renewal in flight, the release and the acquisition.
            # That is still sooner than the lease could expire.
            standby.wait_for("held", 3 * seconds + 5)
            assert holder.wait(10) == 0


@pytest.mark.trial(one_in=3)
def test_behind_a_slow_webhook_an_idle_holder_gives_way_and_a_busy_one_stays(plane):
    def works(sidecar):
        return sidecar.get("/v1/generation").status == 200

    with Scene(plane, flags=(), renew_deadline=10 * SECOND) as scene:
        scene.free_lease()
        idle = scene.sidecar("a")
        idle.wait_for("held", 5)
        folder = scene.work.folder / "webhook"
        with SlowWebhook(plane.request, folder, scene.namespace, 1.2):
            busy = scene.sidecar("b")
            busy.wait_for("standby", 5)
            eventually(lambda: works(busy), 90, "the pod in need holds")
            for _ in range(40):
                assert works(busy) and not works(idle)
                scene.settle(0.5)
