"""clients/: the lease of a term, and the loop over terms."""

import signal

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants())


def test_a_term_names_the_slot_that_it_holds(scenario, sidecar):
    holder = sidecar("holder", "--lease", "part", "--slots", "3", "--absent-lease", "take")
    assert scenario(holder.status_socket, "term").hear() in {f"began part-{n}" for n in range(3)}


def test_another_slot_with_an_equal_generation_is_another_term(scenario, false):
    one = scenario(false.address, "term")
    assert one.hear() == "began job"
    false.act = says.whole(says.held(lease="other"))
    assert one.say("call late").startswith("late not held")


@pytest.fixture
def loop(scenario, false):
    made = scenario(false.address, "loop")
    assert made.hear() == "began job 42"
    return made


@pytest.mark.ci
def test_the_loop_waits_again_after_the_term_ends(loop, false):
    loop.tell("wait")
    false.act = says.whole(says.standby())
    eventually(lambda: false.count("/v1/term") > 1)
    false.act = says.whole(says.held("43", lease="other"))
    assert loop.hear() == "began other 43"


def test_the_loop_goes_on_after_work_that_returns(loop):
    assert loop.say("return") == "began job 42"


def test_the_loop_goes_on_after_a_query_without_an_answer(loop, false):
    assert loop.say("check") == "held"
    false.act = says.whole(b"")
    loop.tell("check")
    eventually(lambda: false.count("/v1/term") > 1)
    false.act = says.whole(says.held("43"))
    assert loop.hear_until("began") == "began job 43"


def test_an_error_while_the_lease_is_held_ends_the_loop(loop):
    assert loop.say("fail") == "failed: broken"


def test_an_error_after_an_unnoticed_loss_does_not_end_the_loop(loop, false):
    """A fence can reject a write before the client has heard of the new holder."""
    false.act = says.whole(says.held("43"))
    assert loop.say("fail") == "began job 43"


def test_the_loop_stops_during_a_term(loop):
    loop.tell("wait")
    loop.signal(signal.SIGTERM)
    assert loop.hear() == "stopped"


def test_the_loop_stops_while_it_waits(scenario, false):
    false.act = says.silent
    one = scenario(false.address, "loop")
    eventually(lambda: false.count("/v1/term"))
    one.signal(signal.SIGTERM)
    assert one.hear(10) == "stopped"


def test_the_loop_fails_for_an_unknown_lease(scenario, false):
    false.act = says.whole(says.refused("no such lease"))
    said = scenario(false.address, "loop").hear()
    assert said == "failed: the sidecar answered 404: no such lease"
