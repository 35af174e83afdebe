"""clients/: an open term counts as work, until it is left or its program falls silent."""

import contextlib
import resource
import signal
import time

import false_sidecar as says
import pytest
from lease_pause import pause
from tests.harness import http_socket
from tests.harness.dev_server import DevServer
from tests.harness.guarded_writers import WITH_GRANTS, variants
from tests.harness.process import Process
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants(*WITH_GRANTS, quick=["python"]))

# A pod with these settings keeps the lease for minutes after a poll or a lost grant, so
# only a release can move it within a test.
PATIENT = {
    "times": ("--lease-duration", "120s", "--renew-interval", "0.5s", "--step-aside-after", "100s")
}
LAPSE = 3.5  # seconds after which a grant of the fast preset lapses without queries


def holder_of(dev: DevServer) -> str:
    return dev.lease("job")["spec"]["holderIdentity"]


@pytest.fixture
def pods(sidecar, scenario):
    """Starts a program in a term, and one in another pod that waits: (working, waiting)."""

    def start(*flags, mode="block", **options):
        first = sidecar("first", "--absent-lease", "take", *flags, **options)
        first.wait_for("held")
        working = scenario(first.status_socket, mode)
        assert working.hear().startswith("began job")
        second = sidecar("second", *flags, **options)
        second.wait_for("standby")
        waiting = scenario(second.status_socket, "block")
        eventually(lambda: first.status().get("wantedBy"))
        return working, waiting

    return start


@pytest.fixture
def hand_over(dev, tmp_path, started):
    def start():
        words = "hand-over", "--lease", "job", "--kubeconfig", dev.kubeconfig
        started.append(made := Process(tmp_path, "hand-over", words))
        return made

    return start


@pytest.mark.ci
def test_a_handover_waits_for_a_slow_block(pods, hand_over, dev):
    working, waiting = pods()
    holder = holder_of(dev)
    command = hand_over()
    assert working.hear() == "ended"
    assert working.say("call late").startswith("late not held")
    assert waiting.is_silent(LAPSE + 1) and holder_of(dev) == holder
    assert working.say("leave") == "left"
    assert waiting.hear().startswith("began job")
    assert command.wait() == 0


@pytest.mark.thorough
def test_a_handover_waits_no_longer_than_its_limit(pods, hand_over):
    working, waiting = pods("--hand-over-timeout", "1s")
    hand_over()
    assert working.hear() == "ended"
    assert waiting.hear().startswith("began job")
    assert working.say("call late").startswith("late not held")
    assert working.say("leave") == "left"


@pytest.mark.thorough
def test_a_pause_ends_the_term_and_waits_for_the_block(pods, dev):
    working, waiting = pods(**PATIENT)
    holder = holder_of(dev)
    pause(dev, "moving the database")
    assert working.hear() == "ended"
    assert waiting.is_silent(1) and holder_of(dev) == holder
    assert working.say("leave") == "left"
    eventually(lambda: not holder_of(dev))
    assert waiting.is_silent(0.5)
    pause(dev, None)
    assert waiting.hear().startswith("began job")


@pytest.mark.ci
def test_after_leaving_the_pod_keeps_the_lease_for_a_while(pods):
    working, waiting = pods("--step-aside-after", "3s")
    asked = time.monotonic()
    assert working.say("leave") == "left"
    assert waiting.hear().startswith("began job")
    assert time.monotonic() - asked >= 3


def test_releasing_frees_the_lease_for_a_waiting_pod(pods):
    working, waiting = pods(mode="release", **PATIENT)
    generation = int(working.say("call a").split()[1])
    assert waiting.is_silent(0.2)
    assert working.say("leave") == "left"
    assert int(waiting.hear().split()[2]) > generation


def test_with_take_turns_leaving_frees_the_lease_for_a_waiting_pod(pods):
    working, waiting = pods("--take-turns", **PATIENT)
    assert working.say("leave") == "left"
    assert waiting.hear().startswith("began job")


@pytest.mark.ci
def test_a_killed_program_frees_the_lease_for_a_waiting_pod(pods, language):
    # Outside its loop, the shell client cannot tell a kill from the end of the script.
    working, waiting = pods(mode="loop" if language == "shell" else "block", **PATIENT)
    working.signal(signal.SIGKILL)
    assert waiting.hear().startswith("began job")


def test_a_stopped_loop_frees_the_lease_for_a_waiting_pod(pods):
    working, waiting = pods(mode="loop", **PATIENT)
    working.tell("wait")
    working.signal(signal.SIGTERM)
    assert waiting.hear().startswith("began job")


def test_a_frozen_program_loses_the_lease_to_a_waiting_pod(pods):
    working, waiting = pods("--step-aside-after", "100s")
    working.signal_group(signal.SIGSTOP)
    assert waiting.hear().startswith("began job")
    working.signal_group(signal.SIGCONT)
    assert working.hear() == "ended"
    assert working.say("call late").startswith("late not held")


@pytest.mark.thorough
def test_an_idle_term_outlasts_the_lapse_of_a_grant(pods):
    working, waiting = pods("--step-aside-after", "1s")
    assert waiting.is_silent(LAPSE + 1)
    assert working.say("call a") == f"a {working.heard[0].split()[2]}"


@pytest.mark.thorough
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
def test_a_term_ends_with_its_sidecar(sidecar, scenario, number):
    holder = sidecar("holder", "--absent-lease", "take")
    one = scenario(holder.status_socket, "block")
    assert one.hear().startswith("began job")
    holder.signal(number)
    assert one.hear() == "ended"
    assert one.say("call late").startswith("late not held")
    assert one.say("leave") == "left"


@contextlib.contextmanager
def at_the_limit(address):
    """Holds as many terms as the sidecar grants."""
    most = 2048
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as terms:
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 2 * most), hard))
        terms.callback(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        for _ in range(most):
            connection = terms.enter_context(http_socket.Connection(address))
            if (reply := connection.ask("POST", "/v1/term?wait=30s&bind=true")).status != 200:
                break
        assert (reply.status, reply.json().get("reason")) == (503, "limit")
        yield


@pytest.mark.ci
def test_a_caller_beyond_the_limit_waits_and_then_gets_a_grant(sidecar, scenario, hand_over, dev):
    first = sidecar("first", "--absent-lease", "take", **PATIENT)
    first.wait_for("held")
    holder = holder_of(dev)
    with at_the_limit(first.status_socket):
        caller = scenario(first.status_socket, "block")
        assert caller.is_silent(3)
    assert caller.hear().startswith("began job")
    second = sidecar("second", **PATIENT)
    waiting = scenario(second.status_socket, "block")
    eventually(lambda: first.status().get("wantedBy"))
    hand_over()
    assert caller.hear() == "ended"  # only a grant tells of a handover that has not happened
    assert waiting.is_silent(1) and holder_of(dev) == holder
    assert caller.say("leave") == "left"
    assert waiting.hear().startswith("began job")


@pytest.fixture
def granting(false):
    """A false sidecar that has grants."""
    false.routes[b"/v1/term"] = says.bound(says.granted())
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted())
    false.routes[b"/v1/unlock"] = says.whole(says.answer(200, b'{"unlocked":true}'))
    return false


def test_a_term_asks_to_lapse_when_its_program_is_silent(granting, scenario):
    assert scenario(granting.address, "block").hear() == "began job 42"
    request = next(each for each in granting.requests if b"/v1/term" in each)
    assert b"bind=true" in request and b"Tenure-Lapse: yes" in request


def test_a_failed_term_is_reported(granting, scenario, language):
    one = scenario(granting.address, "loop")
    assert one.hear() == "began job 42"
    assert one.say("fail") == "failed: broken"
    (unlock,) = (each for each in granting.targets if "/v1/unlock" in each)
    assert unlock.endswith("&code=1") == (language in ("python", "asyncio", "node"))


def test_a_term_neither_polls_nor_watches(granting, scenario):
    one = scenario(granting.address, "block")
    assert one.hear() == "began job 42"
    assert {one.say("call a") for _ in range(20)} == {"a 42"}
    eventually(lambda: any("/v1/grant" in each and "wait=" in each for each in granting.targets))
    assert one.say("leave") == "left"
    paths = {target.partition("?")[0] for target in granting.targets}
    assert paths <= {"/v1/term", "/v1/grant", "/v1/unlock"}


@pytest.mark.parametrize(
    "reply",
    [says.denied(409, "lost"), says.denied(503, "uncertain"), says.granted("43")],
    ids=["lost", "uncertain", "another-generation"],
)
def test_a_term_ends_with_the_first_refusal_and_stays_ended(granting, scenario, reply):
    one = scenario(granting.address, "block")
    assert one.hear() == "began job 42"
    granting.routes[b"/v1/grant"] = says.whole(reply)
    assert one.hear() == "ended"
    granting.routes[b"/v1/grant"] = says.whole(says.granted())
    assert one.say("call late").startswith("late not held")


@pytest.mark.thorough
def test_a_wait_that_the_sidecar_overstates_does_not_extend_a_term(granting, scenario):
    reply = says.granted(left=3000, waited=says.HOUR_MS)
    granting.routes[b"/v1/term"] = says.bound(reply)
    granting.routes[b"/v1/grant"] = says.late(0.05, reply)
    one = scenario(granting.address, "block")
    assert one.hear() == "began job 42"
    granting.routes[b"/v1/grant"] = says.silent
    assert one.hear() == "ended"
