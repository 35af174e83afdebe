"""clients/: concurrent calls and stalled processes get a current answer, not a false "no"."""

import signal
import threading
import time

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import variants
from tests.harness.waiting import GENEROUS, eventually

in_process = pytest.mark.parametrize(
    "language", variants("python", "asyncio", "node", "go", "java", "cpp")
)
event_loops = pytest.mark.parametrize("language", variants("asyncio", "node"))


@pytest.fixture
def term(scenario, false):
    """Only the queries of its calls reach `false.act`."""
    false.poll = says.late(0.05, says.held())
    made = scenario(false.address, "term")
    assert made.hear() == "began job"
    return made


@pytest.fixture
def real_term(scenario, sidecar):
    """Beside a real sidecar, which limits its connections."""
    holder = sidecar("holder", "--absent-lease", "take", times=("--preset", "default"))
    made = scenario(holder.status_socket, "term")
    assert made.hear() == "began job"
    return made


@in_process
def test_a_thousand_calls_at_once_all_get_the_generation(real_term):
    for _ in range(2):
        assert real_term.say("burst 1000", 120) == "1000 ok"


@in_process
@pytest.mark.thorough
def test_hundreds_of_terms_at_once_all_get_the_generation(real_term):
    assert real_term.say("crowd 400", 120) == "400 ok"


@pytest.mark.ci
@in_process
def test_calls_at_once_share_requests(term, false):
    false.act = says.late(0.1, says.held())
    assert term.say("burst 300", 120) == "300 ok"
    assert false.asked < 150


@in_process
def test_a_call_never_gets_the_answer_to_a_request_sent_before_it(term, false):
    arrived, respond = threading.Event(), threading.Event()

    def held_until_now(connection):
        false.act = says.whole(says.standby())
        arrived.set()
        respond.wait(GENEROUS)
        connection.sendall(says.held())

    false.act = held_until_now
    term.tell("call early")
    assert arrived.wait(GENEROUS)
    term.tell("call late")
    time.sleep(0.3)  # lets the second call begin while the first request is open
    respond.set()
    assert term.hear_until("late").startswith("late not held")


@in_process
@pytest.mark.parametrize(
    "reply,expected", [(says.held(), "a 42"), (says.standby(), "a not held")],
    ids=["held", "lost"],
)  # fmt: skip
def test_a_process_that_stalls_during_a_request_asks_again(term, false, reply, expected):
    def stall(connection):
        false.act = says.whole(reply)
        term.signal(signal.SIGSTOP)
        time.sleep(1.5)
        term.signal(signal.SIGCONT)
        connection.sendall(says.held())

    false.act = stall
    assert term.say("call a").partition(":")[0] == expected


@pytest.mark.parametrize("language", variants("cpp"))
def test_a_child_forked_during_a_request_can_begin_its_own_term(term, false):
    false.act = says.late(0.3, says.held())
    asked = false.asked
    term.tell("call parent")
    eventually(lambda: false.asked > asked)
    assert {term.say("fork child"), term.hear()} == {"parent 42", "child ok"}


@event_loops
@pytest.mark.parametrize("command", ["busy 1200", "churn 400"])
def test_a_busy_event_loop_gets_the_generation(term, command):
    assert term.say(command, 120) == f"{command.split()[0]} 42"


@pytest.fixture
def short_term(scenario, false):
    false.act = says.whole(says.held(left=3000))
    made = scenario(false.address, "term")
    assert made.hear() == "began job"
    return made


@event_loops
def test_a_term_survives_a_loop_that_is_blocked_for_longer_than_a_response_lasts(short_term):
    assert short_term.say("busy 3500") == "busy 42"
    assert short_term.say("call after") == "after 42"


@pytest.mark.parametrize("language", variants("node"))
def test_a_term_survives_one_blocked_loop_after_another(scenario, false):
    false.routes[b"/v1/term"] = says.bound(says.granted(left=2000))
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted(left=2000))
    one = scenario(false.address, "term")
    assert one.hear() == "began job"
    for blocked_ms in (2500, 2500, 1950):
        assert one.say(f"busy {blocked_ms}") == "busy 42"


@event_loops
def test_a_blocked_loop_does_not_keep_a_term_whose_sidecar_is_silent(short_term, false):
    false.act = says.silent
    assert short_term.say("busy 3500").startswith("busy not held")
    false.act = says.whole(says.held())
    assert short_term.say("call after") == "after not held: past the time it was told"
