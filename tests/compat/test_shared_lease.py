"""The queue and the notes about a silent holder, beside real sidecars of the last release."""

import concurrent.futures
import threading

import pytest
from rig import GROUP, RAN
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
NOT_OBTAINED = 75


def test_every_pod_gets_turns_and_no_jobs_overlap(rig, old):
    sidecars = [rig.holder(program=old), *(rig.sidecar() for _ in range(3))]
    job = ("sh", "-c", 'mkdir "$0" && sleep 1 && rmdir "$0"', str(rig.folder / "busy"))
    codes, queues = [[] for _ in sidecars], set()
    enough, starting = threading.Event(), threading.Lock()

    def repeat(sidecar, results):
        while not enough.is_set():
            with starting:
                run = rig.start("exec", "--control-socket", sidecar.control_socket, "--", *job)
            results.append(run.wait(120))

    def all_had_turns():
        queues.add(rig.annotations().get("tenure.dev/queue"))
        return min(map(len, codes)) >= 3

    with concurrent.futures.ThreadPoolExecutor(len(sidecars)) as pool:
        loops = pool.map(repeat, sidecars, codes)
        try:
            eventually(all_had_turns, 180, lambda: codes)
        finally:
            enough.set()
        list(loops)
    assert any(queues)
    assert not any(map(any, codes))


def test_tries_get_the_lease_of_a_dead_holder_and_the_release_takes_it_back(rig, old):
    rig.holder(program=old).kill()

    def try_runs():
        run = rig.run("exec", "--direct", *rig.access, "--timeout=0", "--", "true")
        assert run.wait() in (0, NOT_OBTAINED) and "idle" not in run.stderr, run.stderr
        return run.wait() == 0

    eventually(try_runs, 120)
    assert "tenure.dev/silence" not in rig.annotations()
    assert rig.once(rig.holder(program=old), "next", program=old) == RAN


def test_brief_pods_get_the_lock_of_a_dead_member_and_the_release_lists_their_notes(rig, old):
    member = rig.member(program=old)
    script = ("sh", "-c", "echo ran; exec sleep 600")
    work = rig.start("exec", "--control-socket", member.control_socket, "--lock=a", "--", *script)
    eventually(lambda: work.stdout)
    member.kill()
    access = ("--kubeconfig", str(rig.dev.kubeconfig), "--group", GROUP)

    def job_runs():
        flags = ("--direct", "--lock=a", "--timeout=2s", "--drain-timeout=6s")
        run = rig.run("exec", *access, *flags, "--", "true")
        assert rig.run("locks", *access, program=old).wait() == 0
        return run.wait() == 0

    eventually(job_runs, 120)
    assert rig.group_leases() == []
