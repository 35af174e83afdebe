"""clients/java: a lock or a term needs no platform thread, yet a busy program keeps it."""

import time

import pytest
from java_programs import JAVA, PROGRAMS, compiled
from pod import FAST
from tests.harness.guarded_writers import Writer
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.thorough, pytest.mark.xdist_group("java_threads")]


@pytest.fixture(scope="module")
def class_path(tmp_path_factory):
    return compiled(tmp_path_factory.mktemp("threads"), PROGRAMS / "ManyHandles.java")


@pytest.fixture
def hold(class_path, tmp_path, started):
    def start(pod, count):
        sockets = {"TENURE_SOCKET": pod.status_socket, "TENURE_CONTROL_SOCKET": pod.control_socket}
        java = *JAVA, "-Djdk.virtualThreadScheduler.parallelism=1", "-cp", class_path
        started.append(made := Writer([*java, "ManyHandles", str(count)], tmp_path, sockets))
        made.hear_until("ready", 120)
        return made

    return start


def test_handles_use_platform_threads_only_while_the_program_is_busy(member, hold):
    program = hold(member("one", "--absent-lease", "take", "--lock-rate", "0"), 40)
    eventually(lambda: int(program.say("threads")) < 30, pause=0.2)
    assert program.say("busy") == "busy"
    eventually(lambda: int(program.say("threads")) > 80, pause=0.2)
    program.tell("idle")
    eventually(lambda: int(program.say("threads")) < 30, pause=0.2)
    assert program.say("held") == "80"


@pytest.mark.ci
def test_a_busy_program_keeps_its_handles_hears_of_their_loss_and_exits(member, hold):
    pod = member("one", "--absent-lease", "take", times=FAST)
    program = hold(pod, 1)
    assert program.say("busy") == "busy"
    time.sleep(7)  # more than two lease durations
    assert program.say("held") == "2"
    pod.kill()
    assert program.hear() == "ended, virtual=false"
    program.tell("return")
    assert program.wait() == 0
