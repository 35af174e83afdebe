"""--take-turns and TENURE_FORK_KEEPS_GRANT, with the programs that they are for."""

import json
import sys

import pytest
from tests.harness.guarded_writers import CLIENTS, Writer
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

PATIENCE = 90
SHORT = "--lease-duration=8s", "--renew-deadline=6s", "--renew-interval=1s"
LAPSE = 9  # seconds after which a grant has lapsed with these timings

LOOP = """
while True:
    with tenure.held():
        print("turn")
        time.sleep(0.2)
    time.sleep(2)
"""
# The language, the program, and how many turns each pod must get.
TURNS = {
    "loop": ("python", LOOP, 2),
    "each_term": ("python", "tenure.each_term('job', lambda term: print('turn'))", 2),
    "timeout": ("python", "with tenure.held(timeout=60): print('turn')", 1),
    "script": ("shell", "tenure_held job || exit; echo turn; tenure_leave", 1),
}
DAEMON = """
with tenure.{block} as grant:
    if os.fork():
        os._exit(0)
    if os.fork() == 0:
        sys.exit()  # leaves only its own copy
    os.wait()
    input("began\\n")
    print(grant.generation() > 0)
input()
"""


def sockets_of(pod):
    return {"TENURE_SOCKET": pod.status_socket, "TENURE_CONTROL_SOCKET": pod.control_socket}


@pytest.fixture
def program(rig):
    def start(pod, text, language="python", **variables):
        command = [sys.executable, "-uc", f"import os, sys, time, tenure\n{text}"]
        if language == "shell":
            command = ["sh", "-c", f". {CLIENTS}/shell/tenure.sh; {text}"]
        variables |= {"PYTHONPATH": str(CLIENTS / "python/src"), **sockets_of(pod)}
        made = Writer(command, rig.folder, variables)
        rig.callback(made.stop)
        return made

    return start


@pytest.mark.parametrize("name", TURNS)
def test_with_take_turns_every_pod_gets_the_lease(rig, program, name):
    config = rig.folder / "config.yaml"
    config.write_text("apiVersion: tenure.dev/v1alpha1\nkind: SidecarConfig\ntakeTurns: true\n")
    # With this delay, only a release can move the lease within the test.
    common = [*rig.access, "--absent-lease=take", "--step-aside-after=1h"]
    language, text, turns = TURNS[name]
    programs = []
    for way, flags, variables in (
        ("flag", ["--take-turns"], {}),
        ("variable", [], {"TENURE_TAKE_TURNS": "true"}),
        ("file", ["--config", config], {}),
    ):
        pod = Sidecar(rig.folder, way, [*common, *flags], variables, times=())
        rig.callback(pod.stop)
        pod.wait_for("standby" if programs else "held")
        programs.append(program(pod, text, language))
        assert "not a setting" not in pod.stderr
    for one in programs:
        assert [one.hear(PATIENCE) for _ in range(turns)] == ["turn"] * turns


def test_without_take_turns_the_pod_that_waits_names_it(rig, program):
    holder = rig.holder("--step-aside-after=1h")
    assert program(holder, LOOP).hear() == "turn"
    standby = rig.sidecar()
    waiting = program(standby, LOOP)
    eventually(lambda: "--take-turns" in standby.stderr, 60 + PATIENCE, pause=1)
    (line,) = (json.loads(one) for one in standby.stderr.splitlines() if "--take-turns" in one)
    assert (line["lease"], line["holderIdentity"]) == ("job", holder.status()["identity"])
    assert waiting.is_silent(0)
    assert "--take-turns" not in holder.stderr


@pytest.mark.parametrize("block", ["lock('import')", "held()"])
def test_with_fork_keeps_grant_a_child_outlives_its_parent(rig, program, block):
    pod = rig.holder("--group=shop", *SHORT)
    daemon = program(pod, DAEMON.format(block=block), TENURE_FORK_KEEPS_GRANT="true")
    assert (daemon.hear(), daemon.wait()) == ("began", 0)
    waiting = program(rig.sidecar("--group=shop", *SHORT), f"with tenure.{block}: print('next')")
    assert waiting.is_silent(LAPSE)
    assert daemon.say("write") == "True"
    assert waiting.hear() == "next"


@pytest.mark.parametrize("method,is_kept", [("fork", True), (None, False)])
def test_only_a_forked_worker_of_multiprocessing_keeps_the_lock(rig, program, method, is_kept):
    text = f"""
import multiprocessing
with tenure.lock("import"):
    multiprocessing.get_context({method!r}).Process(target=time.sleep, args=(600,)).start()
    os._exit(0)
"""
    pod = rig.member()
    assert program(pod, text, TENURE_FORK_KEEPS_GRANT="true").wait() == 0
    waiting = program(pod, "with tenure.lock('import'): print('next')")
    assert waiting.is_silent(LAPSE) if is_kept else waiting.hear() == "next"


@pytest.mark.parametrize("value", ["", "1"])
def test_a_child_has_the_lock_until_its_living_parent_leaves(rig, program, value):
    text = """
with tenure.lock("import") as lock:
    if os.fork() == 0:
        print(lock.generation() > 0)
        print(lock.ended.wait())
        time.sleep(600)
    input()
"""
    pod = rig.member()
    parent = program(pod, text, TENURE_FORK_KEEPS_GRANT=value)
    assert [parent.hear(), parent.say("leave")] == ["True", "True"]
    assert program(pod, "with tenure.lock('import'): print('next')").hear() == "next"


def test_a_bad_value_of_fork_keeps_grant_fails_the_call(rig, program):
    text = "try: tenure.held().__enter__()\nexcept tenure.SetupError as error: print(error)"
    said = program(rig.holder(), text, TENURE_FORK_KEEPS_GRANT="yes").hear()
    assert said == "TENURE_FORK_KEEPS_GRANT is 'yes': set it to true or false"
