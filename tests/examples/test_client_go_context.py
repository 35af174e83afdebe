"""clients/go: a term that ends through its context, with and without a later Close."""

import pytest
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants("go"))


@pytest.fixture
def cancelled(sidecar, scenario):
    """Cancels the context of a term while another pod waits: (working, waiting)."""

    def start(mode):
        first = sidecar("first", "--absent-lease", "take", "--step-aside-after", "1s")
        working = scenario(first.status_socket, mode)
        assert working.hear() == "began job"
        waiting = scenario(sidecar("second").status_socket, "block")
        eventually(lambda: first.status().get("wantedBy"))
        working.tell("cancel")
        return working, waiting

    return start


@pytest.mark.ci
def test_a_term_that_the_program_has_dropped_frees_the_lease(cancelled):
    _, waiting = cancelled("cancel")
    assert waiting.hear(30).startswith("began job")


def test_a_term_keeps_the_lease_during_a_slow_cleanup(cancelled):
    working, waiting = cancelled("cleanup")
    assert waiting.is_silent(8)
    working.tell("close")
    assert waiting.hear().startswith("began job")
