"""More callers than a sidecar serves, while the API server answers none of their requests."""

import contextlib
import resource
import select

import pytest
from group_members import records
from tests.harness import http_socket
from tests.harness.waiting import eventually

MOST_CALLERS, EXTRA_CALLERS = 1024, 50
TIMES = "--lease-duration", "60s", "--renew-interval", "200ms"


@pytest.fixture
def many_files():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < 4 * MOST_CALLERS:
        pytest.skip(f"only {hard} files can be open")
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 4 * MOST_CALLERS), hard))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def with_a_response(callers):
    poller = select.poll()
    for caller in callers:
        poller.register(caller.socket, select.POLLIN)
    readable = {fd for fd, _ in poller.poll(0)}
    return [caller for caller in callers if caller.socket.fileno() in readable]


def test_a_flood_is_refused_at_the_limit_and_holds_up_no_renewal(dev, sidecar, many_files):
    pod = sidecar("one", "--group", "shop", "--absent-lease", "take", times=TIMES)
    generation = pod.wait_for("held")["generation"]
    held = http_socket.ask(pod.control_socket, "POST", "/v1/lock?key=held&wait=forever").json()
    (member,) = records(dev, "member")
    dev.fault("silence", verb="create")

    with contextlib.ExitStack() as stack:
        callers = []
        for key in range(MOST_CALLERS - 1 + EXTRA_CALLERS):
            callers.append(stack.enter_context(http_socket.Connection(pod.control_socket, None)))
            callers[-1].send("POST", f"/v1/lock?key={key}&wait=forever")
        eventually(lambda: len(with_a_response(callers)) >= EXTRA_CALLERS and dev.strikes() >= 16)
        refusals = [caller.read() for caller in with_a_response(callers)]
        assert len(refusals) == EXTRA_CALLERS
        for reply in refusals:
            assert (reply.status, reply.json()["reason"]) == (503, "limit")
            assert str(MOST_CALLERS) in reply.json()["error"]

        # No create is ever answered, so a renewal that waited behind them would never be sent.
        member_versions = set()

        def member_renewals():
            lease = dev.lease(member)
            member_versions.add(lease["metadata"]["resourceVersion"])
            return len(member_versions)

        before = pod.status()["renewals"]
        eventually(lambda: pod.status()["renewals"] >= before + 5 and member_renewals() > 5)
        assert pod.status()["generation"] == generation
        query = f"/v1/grant?grant={held['grant']}"
        assert http_socket.ask(pod.control_socket, "GET", query).status == 200

        dev.heal()
    assert http_socket.ask(pod.control_socket, "POST", "/v1/lock?key=0&wait=50s").status == 200
