"""?timeout=: a request that is not done by then is answered 504, and what becomes
of a write that was still with an admission webhook.

On kube-apiserver the delay is a real webhook's, on the embedded server its own
switch for one: both must show the same."""

import contextlib

import pytest
from api_client import timed
from tests.harness.slow_webhook import SlowWebhook

DELAY = 0.6  # of the admission
BRIEF = "?timeout=200ms"
AMPLE = "?timeout=20s"


@pytest.fixture
def slow_admission(leases, tmp_path):
    """Writes of this test's namespace are admitted DELAY late from now on."""

    def ask(method, path, body=None):
        reply = leases.call(method, path, body)
        assert reply.code in (200, 201), reply.text
        return reply

    if leases.server.name == "named":
        pytest.skip("this server cannot reach a webhook here")
    with contextlib.ExitStack() as stack:
        if leases.server.name == "embedded":
            fault = {"action": "slowAdmission", "delayMs": int(DELAY * 1000)}
            fault["match"] = {"namespace": leases.namespace}
            ask("POST", "/faults", fault)
            stack.callback(ask, "DELETE", "/faults")
        else:
            stack.enter_context(SlowWebhook(ask, tmp_path, leases.namespace, DELAY))
        yield


def write(leases, how, query):
    if how == "create":
        return leases.create("a", {"leaseTransitions": 1}, query)
    if how == "patch":
        return leases.patch("a", {"spec": {"leaseTransitions": 1}}, query=query)
    if how == "delete":
        return leases.delete("a", query=query)
    made = leases.get("a")
    return leases.put(
        "a", {"leaseTransitions": 1}, query, resourceVersion=made.version
    )


def given_up(leases, how):
    """The answer to a write that is too slow. None: where kube-apiserver had begun
    to write one itself it ends the connection instead."""
    try:
        return write(leases, how, BRIEF)
    except ConnectionError:
        assert leases.server.name != "embedded"
        return None


@pytest.mark.parametrize("how", ["create", "update", "patch", "delete"])
def test_a_write_still_in_admission_is_given_up_and_never_lands(
    leases, request, how
):
    if how != "create":
        leases.create("a", {"leaseTransitions": 0})
    before = leases.get("a").text
    request.getfixturevalue("slow_admission")
    reply, seconds = timed(lambda: given_up(leases, how))
    if reply:
        assert reply.code == 504
        # Nearly always without its kind, so not a Status to the letter.
        assert reply.body["reason"] == "Timeout" and reply.body["code"] == 504
        said = reply.body["message"]
        assert said.startswith("Timeout: request did not complete")
    assert 0.15 < seconds < DELAY
    # Admitted later than the first would have been, had it gone on.
    assert leases.create("later", {}, AMPLE).code == 201
    assert leases.get("a").text == before


def test_a_write_admitted_in_time_is_only_late(leases, slow_admission):
    reply, seconds = timed(lambda: leases.create("a", {}, AMPLE))
    assert reply.code == 201 and seconds >= DELAY


def test_reads_pass_no_admission(leases, slow_admission):
    _, seconds = timed(lambda: leases.list(BRIEF))
    assert seconds < DELAY


def test_a_watch_does_not_read_it(leases):
    for query in ("timeout=abc", "timeout=1ms"):
        reply = leases.list(f"?watch=1&resourceVersion=0&timeoutSeconds=1&{query}")
        assert (reply.code, reply.text) == (200, "")
