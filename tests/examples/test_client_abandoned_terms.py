"""clients/: a program that never closes an ended term keeps its grant.

Only Go and Java allow that: the other clients leave a term at the end of its scope.
"""

import threading

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants("go", "java"))


@pytest.mark.ci
def test_a_lost_term_is_kept_and_queried_until_it_is_left(false, scenario):
    closed = threading.Event()
    false.routes[b"/v1/term"] = lambda peer: (says.bound(says.granted())(peer), closed.set())
    false.routes[b"/v1/grant"] = says.whole(says.denied(409, "lost"))
    assert scenario(false.address, "abandon").say("next").startswith("ended")
    eventually(lambda: sum(each.startswith("/v1/grant") for each in false.targets) > 8)
    assert not closed.is_set()
