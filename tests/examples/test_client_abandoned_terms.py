"""clients/: a program that never closes its ended terms keeps a limited number of them.

Only Go and Java allow that: the other clients leave a term at the end of its scope.
"""

import threading

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants("go", "java"))

MOST_GRANTS = 64


def end_terms(program, count):
    for _ in range(count):
        assert program.say("next").startswith("ended")


@pytest.mark.ci
def test_a_lost_term_is_kept_and_queried_until_it_is_left(false, scenario):
    closed = threading.Event()
    false.routes[b"/v1/term"] = lambda peer: (says.bound(says.granted())(peer), closed.set())
    false.routes[b"/v1/grant"] = says.whole(says.denied(409, "lost"))
    end_terms(scenario(false.address, "abandon"), 1)
    eventually(lambda: sum(each.startswith("/v1/grant") for each in false.targets) > 8)
    assert not closed.is_set()


def test_grants_that_the_sidecar_never_ends_are_limited(false, scenario):
    false.routes[b"/v1/term"] = says.bound(says.granted())
    false.routes[b"/v1/grant"] = says.whole(says.granted(draining=True))
    one = scenario(false.address, "abandon")
    end_terms(one, MOST_GRANTS)
    one.tell("next")
    eventually(false.streams)  # this term follows the status instead
    assert sum(target.startswith("/v1/term") for target in false.targets) == MOST_GRANTS
