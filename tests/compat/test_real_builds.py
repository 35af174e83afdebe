"""A real build of the last release as wrapper, sidecar and contender beside this build."""

import os

import pytest
from rig import LEASE, RAN, SKIPPED
from tests.harness.dev_server import LEASES
from tests.harness.process import BINARY
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
VERBS = "get", "list", "watch", "create", "update", "patch", "delete"


def start_command(rig, sidecar, program, script, *flags):
    words = "--control-socket", sidecar.control_socket, *flags, "--", "sh", "-c", script
    return rig.start("exec", *words, program=program)


def test_without_a_group_a_sidecar_has_no_more_threads_or_kinds_of_request(rig, old):
    def needs(program):
        rig.dev.heal()
        for verb in VERBS:
            rig.dev.fault("delay", verb=verb, delayMs=1)
        holder = rig.holder(program=program)
        standby = rig.sidecar(program=program)
        eventually(lambda: holder.status()["renewals"] >= 3)
        threads = max(len(os.listdir(f"/proc/{one.pid}/task")) for one in (holder, standby))
        for one in standby, holder:
            one.terminate()
            assert one.wait() == 0
        faults = rig.dev.request("GET", "/faults").json()["faults"]
        used = {verb for verb, fault in zip(VERBS, faults, strict=True) if fault["strikes"]}
        leases = rig.dev.request("GET", LEASES.format("default")).json()["items"]
        assert [lease["metadata"]["name"] for lease in leases] == [LEASE]
        return threads, used

    (old_threads, old_verbs), (threads, verbs) = needs(old), needs(BINARY)
    assert "update" in verbs and verbs <= old_verbs
    assert threads <= old_threads


def test_a_run_happens_once_whichever_wrapper_starts_it(rig, pair):
    wrapper, sidecar = pair
    holder = rig.holder(program=sidecar)
    for night, (first, second) in enumerate([pair, pair[::-1], (wrapper, wrapper)]):
        assert rig.once(holder, f"bill-{night}", program=first) == RAN
        assert rig.once(holder, f"bill-{night}", program=second) == SKIPPED
    assert rig.once(holder, "bill-0", program=wrapper) == SKIPPED
    assert holder.status()["workRunning"] == 0


def test_an_old_holder_keeps_its_term_and_the_attempts_of_a_new_pod(rig, old):
    holder, standby = rig.holder(program=old), rig.sidecar()
    generation = holder.generation()
    start_command(rig, holder, old, "sleep 600")
    eventually(lambda: holder.status()["workRunning"])
    standby.wait_for("standby")
    assert rig.once(standby, "bill-1", "--timeout=1s") == (75, False)
    attempts = eventually(lambda: rig.annotations().get("tenure.dev/attempts"))
    assert rig.once(holder, "other-1", program=old) == RAN
    assert (holder.generation(), rig.annotations()["tenure.dev/attempts"]) == (generation, attempts)
    assert rig.once(holder, "bill-1", program=old) == RAN
    assert "gave up" not in rig.run("runs", *rig.access).stdout


def test_a_failed_run_keeps_its_exit_code_and_can_be_retried(rig, pair):
    wrapper, sidecar = pair
    holder = rig.holder(program=sidecar)
    failed = start_command(rig, holder, wrapper, "exit 3", "--once", "--run-id", "bill-1")
    assert failed.wait() == 3
    assert rig.once(holder, "bill-1", program=wrapper) == RAN


def test_an_old_wrapper_ends_after_a_run_that_was_recorded_long_before(rig, old):
    holder = rig.holder()
    for run_id in ("migrate", "vacuum", "migrate"):
        assert rig.once(holder, run_id, program=old)[0] == 0


def test_a_wrapper_stops_its_command_when_the_sidecar_is_lost(rig, pair):
    wrapper, sidecar = pair
    holder = rig.holder(program=sidecar)
    command = start_command(rig, holder, wrapper, "echo $TENURE_GENERATION; exec sleep 600")
    assert eventually(lambda: command.stdout) == f"{holder.generation()}\n"
    holder.kill()
    assert command.wait(60) == 79


def test_subcommands_understand_the_other_sidecar(rig, pair):
    client, sidecar = pair
    holder = rig.holder(program=sidecar)
    variables = {"TENURE_SOCKET": holder.status_socket}
    for words in (["status"], ["generation"], ["wait", "--for=held"]):
        done = rig.run(*words, program=client, environment=variables)
        assert done.wait() == 0, done.stderr
        assert str(holder.generation()) in done.stdout


def test_a_contender_waits_for_running_work_and_then_gets_a_higher_generation(rig, pair):
    first, second = pair
    holder = rig.holder(program=first)
    go_on, ended = rig.folder / "go-on", rig.folder / "ended"
    script = f"echo $TENURE_GENERATION; until [ -e {go_on} ]; do sleep 0.1; done; touch {ended}"
    working = start_command(rig, holder, first, script)
    eventually(lambda: working.stdout)
    standby = rig.sidecar(program=second)
    standby.wait_for("standby")
    waiting = start_command(rig, standby, second, f"[ -e {ended} ] && echo $TENURE_GENERATION")
    # Ten renewals take longer than the lease duration.
    eventually(lambda: holder.status()["renewals"] >= 10, 90, pause=0.2)
    assert rig.dev.lease(LEASE)["spec"]["holderIdentity"] == holder.status()["identity"]
    go_on.touch()
    assert working.wait() == 0
    holder.terminate()
    assert waiting.wait(60) == 0
    assert int(waiting.stdout) > int(working.stdout)


def test_no_run_is_repeated_through_upgrades_and_a_rollback(rig, old):
    done = []
    for program in (old, BINARY, old, BINARY):
        holder = rig.holder("--lease-duration=6s", "--renew-deadline=4s", "--renew-interval=1s",
                            program=program)  # fmt: skip
        repeated = [rig.once(holder, run_id, program=program) for run_id in done]
        assert set(repeated) <= {SKIPPED}
        # An id that sorts below the recorded ones is still a new run.
        assert rig.once(holder, f"bill:2026-11-{len(done) + 1:02}", program=program) == RAN
        for _ in range(2):
            done.append(f"bill:2026-12-{len(done) + 1:02}")
            assert rig.once(holder, done[-1], program=program) == RAN
        holder.terminate()
        assert holder.wait() == 0
