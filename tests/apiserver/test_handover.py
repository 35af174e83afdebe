"""A holder that gives up, and those who wait for it."""

import pytest
from access import kubeconfig_access
from scene import COURTESY, Scene
from tests.harness import oracle
from tests.harness.waiting import eventually
from tests.harness.workload import credential_of

# Renewed every 5 s: a hand-over in less than that was not found by polling.
SLOW = dict(
    flags=(
        "--absent-lease", "take", "--lease-duration", "30s", "--renew-deadline", "20s",
        "--renew-interval", "5s",
    ),
    renew_deadline=20 * oracle.SECOND,
)  # fmt: skip


@pytest.mark.trial
def test_a_release_reaches_the_standby_through_the_watch(plane):
    with Scene(plane, **SLOW) as scene:
        holder, standby = scene.holder_and_standby()
        scene.settle(0.5)
        holder.terminate()
        assert holder.wait(10) == 0, holder.stderr
        standby.wait_for("held", 10)
        scene.settle(0.3)
        release = [e for e in scene.events() if e.landed and e.release_form][-1]
        first = next(s for s in scene.samples(standby) if s.certainty == "held")
        late = first.answered - release.finished
        assert late < COURTESY + 3 * oracle.SECOND, f"{late / 1e6} ms after the release"


@pytest.mark.trial
def test_a_standby_does_not_poll_while_its_watch_lives(plane):
    with Scene(plane) as scene:
        holder = scene.sidecar("a")
        holder.wait_for("held", 15)
        token = scene.work.token()
        access = kubeconfig_access(scene.work.kubeconfig("own", token=token))
        standby = scene.sidecar("b", access=access)
        standby.wait_for("standby", 5)
        scene.settle(1)

        def renews_without_reads():
            before = scene.events()
            scene.settle(3)
            new = scene.events()[len(before) :]
            asked = [e for e in new if e.credential == credential_of(token)]
            return len(asked) < len([e for e in new if e.landed]) / 2

        # A standby also reads when a busy machine delays a renewal. One that polls never stops.
        eventually(renews_without_reads, 30)
        assert holder.certainty() == "held" and standby.certainty() == "standby"


@pytest.mark.trial
def test_running_work_keeps_the_lease_until_it_is_done(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        generation = holder.status()["generation"]
        reply = holder.control("work", generation, timeout=15)
        assert reply.status == 200, reply
        holder.terminate()
        scene.settle(4)  # longer than the lease: it renews on
        status = holder.status()
        assert (status["certainty"], status["draining"]) == ("held", True)
        assert status["generation"] == generation
        assert holder.probe("/readyz").status != 200
        assert standby.certainty() == "standby"

        reply = holder.control("done", generation, timeout=15)
        assert reply.status == 200, reply
        assert holder.wait(10) == 0, holder.stderr
        standby.wait_for("held", 10)
        assert int(standby.status()["generation"]) > int(generation)


@pytest.mark.trial
def test_a_second_sigterm_exits_at_once_and_releases_nothing(plane):
    with Scene(plane) as scene:
        holder, standby = scene.holder_and_standby()
        generation = holder.status()["generation"]
        assert holder.control("work", generation, timeout=15).status == 200
        holder.terminate()
        eventually(lambda: holder.status().get("draining"))  # two pending signals merge
        holder.terminate()
        holder.wait(5)
        assert scene.get()["spec"]["holderIdentity"]
        standby.wait_for("held", 8)


@pytest.mark.trial
def test_many_standbys_take_over_one_after_another(plane):
    with Scene(plane, **SLOW) as scene:
        waiting = {name: scene.sidecar(name) for name in "abcde"}
        given = []
        while len(waiting) > 1:
            deadline = 50
            holder = None
            while holder is None and deadline:
                held = [n for n, s in waiting.items() if s.certainty() == "held"]
                holder = held[0] if held else None
                deadline -= 1
                scene.settle(0.1)
            assert holder, "nobody took the lease over"
            given.append(int(waiting[holder].status()["generation"]))
            leaving = waiting.pop(holder)
            leaving.terminate()
            assert leaving.wait(10) == 0, leaving.stderr
        assert given == sorted(set(given))


@pytest.mark.trial
def test_several_leases_are_held_together_and_survive_their_holder(plane):
    leases = ["orders", "billing"]
    with Scene(plane, leases=leases, lease="billing") as scene:
        one = scene.sidecar("a", leases=leases)
        for lease in leases:
            one.wait_for("held", 20, lease=lease)
        two = scene.sidecar("b", leases=leases)
        for lease in leases:
            two.wait_for("standby", 10, lease=lease)
        one.terminate()
        assert one.wait(10) == 0, one.stderr
        for lease in leases:
            two.wait_for("held", 10, lease=lease)


@pytest.mark.trial
def test_slots_are_held_by_one_sidecar_each(plane):
    leases = [f"shard-{number}" for number in range(2)]
    with Scene(plane, lease="shard-0", leases=leases) as scene:
        flags = ("--slots", "2")
        programs = [scene.sidecar(n, *flags, leases=["shard"]) for n in "abc"]

        def held():
            return {
                (program.name, lease)
                for program in programs
                if program.running
                for lease in leases
                if program.certainty(lease) == "held"
            }

        for _ in range(100):
            if len(held()) == 2:
                break
            scene.settle(0.1)
        scene.settle(1)
        taken = held()
        assert len(taken) == 2 and len({name for name, _ in taken}) == 2, taken
        # A slot whose holder goes is taken by the one who had none.
        leaver = next(p for p in programs if p.name in dict(taken))
        leaver.terminate()
        assert leaver.wait(10) == 0, leaver.stderr
        for _ in range(100):
            if len(held()) == 2:
                break
            scene.settle(0.1)
        stayed = {p.name for p in programs} - {leaver.name}
        assert {name for name, _ in held()} == stayed
