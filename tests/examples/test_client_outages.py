"""clients/: no second pod enters live work, after an outage for all pods or a stall."""

import signal
import time

import pytest
from pod import FAST
from tests.harness.guarded_writers import CLIENTS, WITH_GRANTS, WITH_SHARDS, Writer

OUTAGE = 5  # seconds; longer than the lease duration of FAST
TAKEOVER = 8  # seconds in which a pod would have taken work that is not kept

# The mode of the scenario program, the command that enters, its answer, and how to leave.
KINDS = {
    "lock": ("lock", "lock k forever 0", "locked", ["leave"]),
    "term": ("release", None, "began", ["leave"]),
    "run": ("once", "run a", "running", ["fail"]),
    "shard": ("shards", "join 1", "start", ["free 0", "stop"]),
}
IN_CI = ("python", "lock"), ("go", "term"), ("shell", "run"), ("node", "shard")
CASES = [
    pytest.param(*case, marks=pytest.mark.ci if case in IN_CI else pytest.mark.thorough)
    for case in ((language, kind) for language in WITH_GRANTS for kind in KINDS)
    if case[0] in WITH_SHARDS or case[1] != "shard"
]


@pytest.fixture
def pods(member):
    first = member("one", "--absent-lease", "take", times=FAST)
    first.wait_for("held")
    return first, member("two", times=FAST)


@pytest.fixture
def caller(scenario, language):
    def start(pod, kind):
        mode, command, *_ = KINDS[kind]
        made = scenario(str(pod.control_socket if command else pod.status_socket), mode)
        if command:
            assert made.hear() == "ready"
            if (language, kind) == ("asyncio", "run"):
                made.tell("set cancel no")
            made.tell(command)
        return made

    return start


def outage(dev):
    dev.fault("fail", status=503)
    time.sleep(OUTAGE)
    dev.heal()


@pytest.mark.parametrize("language,kind", CASES)
def test_a_second_pod_enters_only_after_the_first_has_left(dev, pods, caller, language, kind):
    *_, entered, leave = KINDS[kind]
    first = caller(pods[0], kind)
    assert first.hear().startswith(entered)
    if kind == "shard":
        assert first.say("hang 0") == "hung 0"
    elif (language, kind) == ("shell", "run"):
        assert first.say("hang") == "hung"
    second = caller(pods[1], kind)
    outage(dev)
    assert second.is_silent(TAKEOVER)
    if kind in ("lock", "term"):
        assert first.hear() == "ended"
        assert first.say("call late").startswith("late not held")
    for command in leave:
        first.tell(command)
    assert second.hear().startswith(entered)


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["python"])
@pytest.mark.parametrize("kind", ["term", "shard"])
def test_a_frozen_process_does_not_keep_its_lost_work(dev, pods, caller, kind):
    entered = KINDS[kind][2]
    first = caller(pods[0], kind)
    assert first.hear().startswith(entered)
    if kind == "shard":
        assert first.say("hang 0") == "hung 0"
    second = caller(pods[1], kind)
    outage(dev)
    first.signal_group(signal.SIGSTOP)
    assert second.hear().startswith(entered)


@pytest.mark.parametrize(
    "language",
    [pytest.param(each, marks=pytest.mark.thorough) for each in WITH_GRANTS if each != "shell"]
    + ["shell"],
)
def test_a_lock_outlasts_a_stall_of_its_process(pods, caller):
    first = caller(pods[0], "lock")
    generation = first.hear().split()[2]
    second = caller(pods[1], "lock")
    first.signal_group(signal.SIGSTOP)
    assert second.is_silent(OUTAGE)
    first.signal_group(signal.SIGCONT)
    assert first.is_silent(1.5)  # beyond the second that the sidecar gets
    assert first.say("call a") == f"a {generation}"
    assert first.say("leave") == "left"
    assert second.hear().startswith("locked")


@pytest.mark.thorough
@pytest.mark.parametrize("language", ["shell"])
def test_a_command_that_outlives_its_script_keeps_the_lock(dev, pods, caller, tmp_path, started):
    text = f"""
        . "{CLIENTS}/shell/tenure.sh"
        sleep 600 &  # no part of the work
        tenure_lock k || exit
        sh -c 'echo working; read -r _'
        tenure_leave
    """
    socket = {"TENURE_CONTROL_SOCKET": pods[0].control_socket, "TMPDIR": "/missing"}
    started.append(first := Writer(["sh", "-c", text], tmp_path, socket))
    assert first.hear() == "working"
    second = caller(pods[1], "lock")
    outage(dev)
    assert first.wait() == -signal.SIGTERM
    assert second.is_silent(TAKEOVER)
    first.tell("finish")
    assert second.hear().startswith("locked")
