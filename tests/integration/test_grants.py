"""Terms and runs through the grant routes, without a client library."""

import concurrent.futures
import resource
import time

import pytest
from tests.harness import http_socket
from tests.harness.process import run
from tests.harness.waiting import eventually

LONGER_THAN_THE_LEASE = 4  # seconds, with the fast preset
LAPSES = {"Tenure-Lapse": "yes"}


class Grant:
    """A request for a bound grant. Closing it is what a killed process does."""

    def __init__(self, address, query="", headers=None):
        self.address = address
        self.connection = http_socket.Connection(address)
        self.connection.send("POST", f"/v1/term?bind=true&{query}", headers=headers)

    def read(self):
        reply = self.connection.read()
        self.body = reply.json()
        return reply.status, self.body.get("reason")

    def ask(self, wait="0"):
        target = f"/v1/grant?grant={self.body['grant']}&wait={wait}"
        return http_socket.ask(self.address, "GET", target)

    def unlock(self, code=1):
        target = f"/v1/unlock?grant={self.body['grant']}&code={code}"
        return http_socket.ask(self.address, "POST", target)

    def release(self):
        return self.unlock("1&release=true")

    def close(self):
        self.connection.socket.close()


@pytest.fixture
def request_grant():
    made = []

    def request(address, query="wait=forever", headers=None):
        made.append(Grant(address, query, headers))
        return made[-1]

    yield request
    for grant in made:
        grant.close()


@pytest.fixture
def granted(request_grant):
    def acquire(address, query="", headers=None):
        grant = request_grant(address, f"wait=forever&{query}", headers)
        assert grant.read() == (200, None), grant.body
        return grant

    return acquire


@pytest.fixture
def pair(sidecar):
    """A holder and a standby. Only declared demand moves the lease within a test."""

    def start(*flags):
        flags = ("--step-aside-after", "10m", *flags)
        one = sidecar("one", "--absent-lease", "take", *flags)
        one.wait_for("held")
        two = sidecar("two", *flags)
        two.wait_for("standby")
        return one, two

    return start


@pytest.fixture
def hand_over(dev, process):
    return lambda: process(
        "admin", "hand-over", "--lease=job", "--to=two", f"--kubeconfig={dev.kubeconfig}"
    )


@pytest.mark.parametrize("leave", [Grant.release, Grant.close])
def test_a_release_or_a_death_frees_the_lease_at_once(pair, granted, request_grant, leave):
    one, two = pair()
    term = granted(one.status_socket)
    assert (term.body["holder"], term.body["lease"]) == (one.status()["identity"], "job")
    waiting = request_grant(two.status_socket)
    eventually(lambda: one.status().get("wantedBy"))
    assert term.ask().json()["draining"] is False
    leave(term)
    assert waiting.read() == (200, None)
    assert int(waiting.body["generation"]) > int(term.body["generation"])
    assert waiting.body["waitedMs"] > 0
    assert term.ask().status == 409


@pytest.mark.parametrize("reason", ["shutdown", "handover"])
def test_an_unlocked_term_keeps_the_lease_until(pair, granted, request_grant, hand_over, reason):
    one, two = pair()
    term = granted(one.status_socket)
    waiting = request_grant(two.status_socket)
    eventually(lambda: one.status().get("wantedBy"))
    term.unlock(0)
    renewals = one.status()["renewals"]
    eventually(lambda: one.status()["renewals"] >= renewals + 2)
    assert one.status()["generation"] == term.body["generation"]
    {"shutdown": one.terminate, "handover": hand_over}[reason]()
    assert waiting.read() == (200, None)


def test_the_third_failure_in_a_row_frees_the_lease(pair, granted, request_grant):
    one, two = pair()
    term = granted(one.status_socket)
    generation = term.body["generation"]
    waiting = request_grant(two.status_socket)
    eventually(lambda: one.status().get("wantedBy"))
    for code in (1, 1, 0, 1, 1):
        term.unlock(code)
        term = granted(one.status_socket)
        assert term.body["generation"] == generation
    term.unlock(1)
    assert waiting.read() == (200, None)


@pytest.mark.parametrize("wanted", ["a", "b"])
def test_an_unlocked_term_keeps_a_whole_set_of_leases(sidecar, granted, request_grant, wanted):
    flags = "--lease", "a", "--lease=b", "--step-aside-after=10m", "--absent-lease=take"
    one = sidecar("one", *flags)
    eventually(lambda: one.certainty("b") == "held")
    term = granted(one.status_socket, "lease=b")
    two = sidecar("two", *flags)
    eventually(lambda: two.certainty("a") == "standby")
    request_grant(two.status_socket, f"wait=forever&lease={wanted}")
    eventually(lambda: one.status("a").get("wantedBy"))
    term.unlock()
    time.sleep(1)
    assert one.status("b")["generation"] == term.body["generation"]


@pytest.mark.quick
def test_a_completed_run_frees_the_lease_for_a_waiting_pod(pair, granted, request_grant):
    one, two = pair()
    work = granted(one.control_socket, "run=a")
    waiting = request_grant(two.control_socket, "wait=forever&run=b")
    eventually(lambda: one.status().get("wantedBy"))
    assert work.unlock(0).json()["recorded"]
    assert waiting.read() == (200, None)


def test_a_silent_term_lapses_once_another_pod_waits(pair, granted, request_grant):
    one, two = pair()
    term = granted(one.status_socket, headers=LAPSES)
    time.sleep(LONGER_THAN_THE_LEASE)
    assert term.ask().status == 200
    asked = time.monotonic()
    valid_for = term.ask().json()["remainingMs"]["toValidUntil"] / 1000
    assert request_grant(two.status_socket).read() == (200, None)
    assert time.monotonic() > asked + valid_for
    assert term.ask().json()["reason"] == "lost"


def test_a_silent_term_lapses_for_a_pod_that_only_polls(pair, granted):
    one, two = pair()
    granted(one.status_socket, headers=LAPSES)
    eventually(lambda: two.get("/v1/generation").status == 200, pause=0.5)


def test_a_caller_that_froze_while_it_waited_does_not_keep_the_lease(pair, granted, request_grant):
    one, two = pair()
    term = granted(one.status_socket)
    request_grant(two.status_socket, headers=LAPSES)
    eventually(lambda: one.status().get("wantedBy"))
    term.release()
    two.wait_for("held")
    granted(one.status_socket)


@pytest.mark.parametrize(("query", "headers"), [("", None), ("run=slow", None)])
def test_a_silent_run_or_a_term_that_did_not_ask_to_lapse_stays(
    pair, granted, request_grant, query, headers
):
    one, two = pair()
    grant = granted(one.control_socket, query, headers)
    request_grant(two.status_socket)
    eventually(lambda: one.status().get("wantedBy"))
    time.sleep(LONGER_THAN_THE_LEASE)
    assert grant.ask().status == 200


def test_a_hand_over_tells_the_term_to_stop_and_waits_for_it(
    pair, granted, request_grant, hand_over
):
    one, two = pair()
    term = granted(one.status_socket, headers=LAPSES)
    waiting = request_grant(two.status_socket)
    admin = hand_over()
    eventually(lambda: term.ask("2s").json()["draining"])
    assert request_grant(one.status_socket, "wait=0").read() == (409, "standby")
    time.sleep(LONGER_THAN_THE_LEASE)
    assert one.generation() == int(term.body["generation"])
    term.unlock()
    assert waiting.read() == (200, None)
    assert admin.wait() == 0


def test_a_term_that_does_not_stop_loses_the_lease_at_the_limit(
    pair, granted, request_grant, hand_over
):
    one, two = pair("--hand-over-timeout", "500ms")
    term = granted(one.status_socket)
    waiting = request_grant(two.status_socket)
    hand_over()
    valid_until = 0
    while True:
        asked = time.monotonic()
        reply = term.ask("1s")
        if reply.status != 200:
            break
        told = reply.json()
        left = (told["waitedMs"] + told["remainingMs"]["toRenewBy"]) / 1000
        valid_until = max(valid_until, asked + left)
    assert waiting.read() == (200, None)
    assert time.monotonic() > valid_until


def test_only_an_unbound_grant_lapses_when_nobody_asks(holder, granted):
    bound = granted(holder.status_socket)
    work = granted(holder.control_socket, "run=slow")
    unbound = http_socket.ask(holder.status_socket, "POST", "/v1/term").json()["grant"]
    time.sleep(LONGER_THAN_THE_LEASE)
    assert holder.get(f"/v1/grant?grant={unbound}").json()["reason"] == "lost"
    assert bound.ask().status == 200
    assert holder.status()["runsUnderWay"] == ["slow"]
    assert work.unlock(0).json() == {"unlocked": True, "recorded": True}


def test_a_caller_that_leaves_while_it_waits_withdraws_its_demand(pair, granted, request_grant):
    one, two = pair()
    granted(one.status_socket)
    waiting = request_grant(two.status_socket)
    eventually(lambda: one.status().get("wantedBy"))
    waiting.close()
    eventually(lambda: not one.status().get("wantedBy"))


def test_a_try_on_a_standby_requests_nothing(pair, granted, request_grant):
    one, two = pair()
    granted(one.status_socket)
    refused = request_grant(two.status_socket, "wait=0")
    assert refused.read() == (409, "standby")
    assert "one" in refused.body["error"]
    renewals = one.status()["renewals"]
    eventually(lambda: one.status()["renewals"] >= renewals + 2)
    assert not one.status().get("wantedBy")


def test_an_explicit_release_ends_an_open_term(holder, granted):
    term = granted(holder.status_socket)
    assert holder.control("release", term.body["generation"]).status == 200
    eventually(lambda: term.ask("1s").status == 409)


def test_a_run_happens_once_across_pods_and_callers(pair, request_grant):
    pods = pair()

    def worker(index):
        ran = []
        for tick in range(5):
            grant = request_grant(pods[index % 2].control_socket, f"wait=forever&run=t{tick}")
            if grant.read() != (409, "done"):
                ran.append(tick)
                assert grant.unlock(0).json()["recorded"]
            grant.close()
        return ran

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        ran = [tick for ticks in pool.map(worker, range(8)) for tick in ticks]
    assert sorted(ran) == list(range(5))


@pytest.mark.parametrize(("fail", "code"), [(Grant.unlock, "1"), (Grant.close, "137")])
def test_the_next_caller_repeats_a_run_that_failed(holder, granted, request_grant, fail, code):
    first = granted(holder.control_socket, "run=bill")
    assert request_grant(holder.control_socket, "run=bill").read() == (409, "busy")
    second = request_grant(holder.control_socket, "wait=forever&run=bill")
    fail(first)
    assert second.read() == (200, None)
    eventually(lambda: [line.split()[-1] for line in holder.status().get("runs", [])] == [code])
    assert first.unlock(0).json()["reason"] == "lost"


def test_runs_share_their_records_with_exec(holder, granted, request_grant):
    def execute(run_id):
        socket = f"--control-socket={holder.control_socket}"
        return run("exec", socket, "--once", f"--run-id={run_id}", "--", "echo", "ran").stdout

    assert granted(holder.control_socket, "run=a").unlock(0).status == 200
    assert (execute("a"), execute("b")) == ("", "ran\n")
    assert request_grant(holder.control_socket, "run=b").read() == (409, "done")


def test_a_repeated_id_with_a_missing_value_is_an_error(holder, granted, request_grant):
    assert granted(holder.control_socket, "run=day:None").unlock(0).status == 200
    assert request_grant(holder.control_socket, "run=day:None").read() == (400, None)


def test_a_run_whose_term_ended_is_not_recorded(holder, granted):
    work = granted(holder.control_socket, "run=bill")
    floor = int(work.body["generation"]) + 10
    assert holder.control("floor", floor).status == 200
    assert work.ask().status == 409
    assert work.unlock(0).json()["reason"] == "lost"
    assert int(granted(holder.control_socket, "run=bill").body["generation"]) > floor


@pytest.mark.thorough
def test_an_outage_makes_a_run_uncertain_and_then_unrecorded(dev, sidecar, granted):
    one = sidecar("one", "--absent-lease=take", times=("--preset", "default"))
    one.wait_for("held")
    work = granted(one.control_socket, "run=bill")
    dev.fault("silence")
    eventually(lambda: work.ask("2s").status == 503)
    reply = work.unlock(0).json()
    assert (reply["reason"], reply["recording"]) == ("unrecorded", True)


def test_a_run_that_ends_in_an_outage_is_recorded_in_the_next_term(dev, holder, granted):
    work = granted(holder.control_socket, "run=bill")
    dev.fault("fail", verb="update", status=500)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        unlocked = pool.submit(work.unlock, 0)
        holder.wait_for("standby")
        dev.heal()
        assert unlocked.result().json()["recorded"]


def test_any_slot_is_granted(sidecar, granted, request_grant):
    pods = [sidecar(name, "--slots=2", "--absent-lease=take") for name in ("one", "two")]
    for pod in pods:
        eventually(lambda pod=pod: pod.certainty("job-0") != "unreachable")
    assert {granted(pod.status_socket).body["lease"] for pod in pods} == {"job-0", "job-1"}
    assert request_grant(pods[0].control_socket, "run=a").read() == (400, None)


def test_a_listener_grants_1024_terms_and_refuses_more_at_once(holder, granted, request_grant):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    terms = [request_grant(holder.status_socket) for _ in range(1023)]
    assert {term.read() for term in terms} == {(200, None)}
    assert http_socket.ask(holder.status_socket, "POST", "/v1/term").status == 200  # not bound
    assert request_grant(holder.status_socket).read() == (503, "limit")
    granted(holder.control_socket)
    assert {term.ask().status for term in terms} == {200}
    terms[0].unlock()
    terms[0].close()
    eventually(lambda: request_grant(holder.status_socket).read() == (200, None))


@pytest.mark.parametrize(
    ("request_line", "status", "message"),
    [
        ("POST /v1/term?wait=soon", 400, "wait:"),
        ("POST /v1/term?run=", 400, "run:"),
        ("POST /v1/term?run=day:$(DAY)", 400, "unexpanded"),
        ("POST /v1/term?lock=a", 400, "lock"),
        ("POST /v1/term?lease=other", 404, '"reason":"lease"'),
        ("POST /v1/term?run=a", 403, "tenure.dev/control"),
        ("GET /v1/grant", 400, "grant=ID"),
        ("GET /v1/grant?grant=a&wait=3s", 400, "at most 2"),
        ("POST /v1/unlock?grant=a&code=256", 400, "0 to 255"),
        ("POST /v1/unlock?grant=a&release=now", 400, "release"),
        ("POST /v1/unlock?grant=a&code=0", 200, "unlocked"),
    ],
)
def test_bad_requests_name_their_fault(holder, request_line, status, message):
    reply = http_socket.ask(holder.status_socket, *request_line.split())
    assert (reply.status, message in reply.text) == (status, True), reply
