"""Locks and shards through the control socket, without a client library."""

import collections
import concurrent.futures
import signal
import time
import urllib.parse

import pytest
from group_members import records
from tests.harness import http_socket
from tests.harness.process import run
from tests.harness.waiting import eventually

pytestmark = pytest.mark.quick


class Lock:
    """A request for a bound grant. Closing it is what a killed process does."""

    def __init__(self, pod, target):
        self.address = pod.control_socket
        self.connection = http_socket.Connection(self.address)
        self.connection.send("POST", f"{target}&bind=true")

    def read(self):
        reply = self.connection.read()
        self.body = reply.json()
        return reply.status, self.body.get("reason")

    @property
    def generation(self):
        return int(self.body["generation"])

    def ask(self, route="grant", wait="0"):
        target = f"/v1/{route}?grant={self.body['grant']}&wait={wait}"
        return http_socket.ask(self.address, "GET", target)

    def unlock(self, grant=None):
        target = f"/v1/unlock?grant={grant or self.body['grant']}"
        assert http_socket.ask(self.address, "POST", target).status == 200

    def close(self):
        self.connection.socket.close()

    def shards(self):
        """Stops the draining shards, as a worker does, and returns the others."""
        listed = self.ask("shards").json().get("shards", [])
        for shard in listed:
            if shard["draining"]:
                self.unlock(shard["grant"])
        return {one["shard"]: int(one["generation"]) for one in listed if not one["draining"]}


class Group:
    def __init__(self, start):
        self._start = start
        self.requests = []

    def member(self, name, *flags, **options):
        # Long enough that a grant does not lapse on a busy machine.
        options.setdefault("times", ("--lease-duration", "60s", "--renew-interval", "1s"))
        pod = self._start(name, "--group", "shop", *flags, **options)
        eventually(lambda: pod.certainty() != "unreachable" and self.view(pod)["fresh"])
        return pod

    def view(self, pod):
        return pod.get("/v1/locks").json()

    def kinds(self, pod):
        return collections.Counter(record["kind"] for record in self.view(pod)["locks"])

    def request(self, pod, target):
        self.requests.append(Lock(pod, target))
        return self.requests[-1]

    def last(self):
        return self.requests[-1].body

    def lock(self, pod, key, query="wait=forever"):
        return self.request(pod, f"/v1/lock?key={urllib.parse.quote(key, safe='')}&{query}")

    def held(self, pod, key, query="wait=forever"):
        lock = self.lock(pod, key, query)
        assert lock.read() == (200, None), lock.body
        return lock

    def worker(self, pod, count):
        worker = self.request(pod, f"/v1/join?shards={count}&wait=forever")
        assert worker.read() == (200, None), worker.body
        return worker


@pytest.fixture
def group(sidecar):
    made = Group(sidecar)
    yield made
    for request in made.requests:
        request.close()


FAST = {"times": ("--preset", "fast")}


@pytest.mark.parametrize("leave", [Lock.unlock, Lock.close])
def test_a_lock_excludes_other_pods_and_other_callers(group, leave):
    one, two = group.member("one"), group.member("two")
    first = group.held(one, "export:ü\n1")
    assert first.body["key"] == "export:ü\n1"
    for pod in (one, two):
        refused = group.lock(pod, "export:ü\n1", "wait=0")
        assert refused.read() == (409, "busy")
        assert refused.body["holder"].startswith("one_")
    group.held(two, "export:ü\n2", "wait=0")
    assert group.lock(two, "export:ü\n1", "wait=100ms").read() == (409, "busy")
    second = group.lock(two, "export:ü\n1")
    leave(first)
    assert second.read() == (200, None)
    assert second.generation > first.generation
    assert second.body["holder"] != first.body["holder"]
    assert first.ask().status == 409


def test_contenders_never_overlap_and_pods_take_turns(group):
    pods = [group.member(name) for name in ("one", "two", "three")]
    history = []

    def contend(index):
        while len(history) < 120:
            lock = group.held(pods[index % 3], "hot")
            history.append((index % 3, lock.generation))
            time.sleep(0.005)
            history.append((index % 3, lock.generation))
            lock.close()

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(contend, range(6)))
    assert history[::2] == history[1::2]
    generations = [generation for _, generation in history[::2]]
    assert generations == sorted(set(generations))
    assert {pod for pod, _ in history} == {0, 1, 2}


def test_waiting_pods_are_served_in_order(group):
    pods = [group.member(name) for name in ("one", "two", "three")]
    holder = group.held(pods[0], "hot")
    waiters = []
    for pod in (pods[2], pods[1], pods[0]):
        waiters.append(group.lock(pod, "hot"))
        for viewer in pods:
            eventually(lambda viewer=viewer: group.kinds(viewer)["wait"] == len(waiters))
    for waiter in waiters:
        holder.unlock()
        assert waiter.read() == (200, None)
        holder = waiter


def test_a_clean_exit_leaves_nothing(group):
    one, two = group.member("one"), group.member("two")
    lock = group.held(one, "a")
    one.terminate()

    def is_draining():
        request = group.lock(one, "b", "wait=0")
        answer = request.read()
        if answer[0] == 200:  # before the signal was handled; it would hold up the exit
            request.unlock()
        return answer == (503, "draining")

    eventually(is_draining)
    assert one.probe("/readyz").status == 503
    assert lock.ask().status == 200
    lock.unlock()
    assert one.wait() == 0
    eventually(lambda: (group.view(two)["members"], group.view(two)["records"]) == (1, 0))


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_the_locks_of_a_dead_pod_are_freed(group, fault):
    one, two = group.member("one", **FAST), group.member("two", **FAST)
    asked = time.monotonic()
    lock = group.held(one, "a")
    valid_until = asked + (lock.body["waitedMs"] + lock.body["remainingMs"]["toValidUntil"]) / 1e3
    one.signal(fault)
    successor = group.held(two, "a")
    assert time.monotonic() > valid_until
    assert successor.generation > lock.generation
    if fault == signal.SIGSTOP:
        one.popen.send_signal(signal.SIGCONT)
        assert lock.ask().status == 409
        group.held(one, "b")


def test_a_silent_application_keeps_its_lock_unless_that_has_a_limit(group):
    one = group.member("one", **FAST)
    busy = group.held(one, "a")
    frozen = group.held(one, "b", "holdAtMost=1s")
    group.held(one, "b")
    assert frozen.ask().json()["reason"] == "lost"
    assert busy.ask().status == 200


def test_hold_at_least_outlasts_the_unlock_and_the_pod(group):
    one, two = group.member("one", **FAST), group.member("two", **FAST)
    began = time.time()
    group.held(one, "tick", "holdAtLeast=6s").unlock()
    for pod in (one, two):
        refused = group.lock(pod, "tick", "wait=0")
        assert refused.read() == (409, "busy") or time.time() > began + 6
    one.terminate()
    assert one.wait() == 0
    group.held(two, "tick")
    assert time.time() > began + 6


@pytest.mark.parametrize("closed_before", [False, True])
def test_failed_work_ends_its_hold(group, closed_before):
    one, two = group.member("one"), group.member("two")
    lock = group.held(one, "tick", "holdAtLeast=1h")
    if closed_before:
        lock.close()
        eventually(lambda: group.lock(one, "tick", "wait=0").read() and group.last().get("kept"))
    lock.unlock(lock.body["grant"] + "&code=1")
    group.held(two, "tick")


def test_deleting_its_record_ends_a_hold_in_its_own_pod_too(dev, group):
    one = group.member("one")
    group.held(one, "tick", "holdAtLeast=1h").unlock()
    dev.delete(*records(dev, "lock"))
    group.held(one, "tick")


def test_a_sidecar_without_a_lease_gives_no_generation(dev, process, group, tmp_path):
    socket = str(tmp_path / "control.sock")
    alone = process(
        "alone", "run", "--group=shop", f"--kubeconfig={dev.kubeconfig}", "--no-status-tcp",
        "--no-probe", "--status-socket=none", f"--control-socket={socket}",
    )  # fmt: skip
    eventually((tmp_path / "control.sock").exists)
    alone.control_socket = socket
    group.held(alone, "a").unlock()
    for request in ("GET /v1/generation", "GET /v1/watch", "POST /v1/term", "POST /v1/work"):
        assert http_socket.ask(socket, *request.split()).status == 404
    assert http_socket.ask(socket, "GET", "/v1/status?by=me").json() == {"leases": []}
    status = run("status", f"--status-socket={socket}")
    assert (status.returncode, "tenure locks" in status.stdout) == (1, True), status
    alone.terminate()
    assert alone.wait() == 0


def test_a_sidecar_without_a_group_says_so(holder):
    reply = http_socket.ask(holder.control_socket, "POST", "/v1/lock?key=a")
    assert (reply.status, reply.json()["reason"]) == (404, "group")


def test_a_missing_permission_is_named(dev, group):
    one = group.member("one")
    dev.fault("fail", verb="create", status=403)
    refused = group.lock(one, "a", "wait=0")
    assert refused.read() == (503, "forbidden")
    assert "not allowed to create" in refused.body["error"]


def test_requests_past_a_limit_name_it(group):
    one = group.member("one")
    for target, limit in [
        ("lock?key=" + "k" * 513, "512"),
        ("lock?key=", "512"),
        ("lock?key=%ff", "UTF-8"),
        ("lock?wait=1s", "key="),
        ("lock?key=a&holdAtLeast=8785h", "8784h"),
        ("join?shards=1025", "1024"),
        ("join?shards=0", "1024"),
    ]:
        reply = http_socket.ask(one.control_socket, "POST", f"/v1/{target}")
        assert (reply.status, limit in reply.text) == (400, True), reply
    group.held(one, "<\0" * 256)


def test_shards_are_balanced_and_drained_before_they_move(group):
    pods = [group.member(name, "--rebalance-delay=200ms") for name in ("one", "two", "three")]
    workers = [group.worker(pods[0], 16)]
    eventually(lambda: len(workers[0].shards()) == 16)
    before = workers[0].shards()
    workers += [group.worker(pod, 16) for pod in pods[1:]]

    def shares():
        held = [worker.shards() for worker in reversed(workers)]
        assert len({shard for one in held for shard in one}) == sum(map(len, held))
        return sorted(map(len, held))

    eventually(lambda: shares() == [5, 5, 6])
    assert all(generation > before[shard] for shard, generation in workers[1].shards().items())
    workers[0].unlock()
    eventually(lambda: shares() == [0, 8, 8])
    workers.pop().close()
    eventually(lambda: shares() == [0, 16])


def test_a_new_count_waits_for_the_last_old_worker(group):
    one, two = group.member("one"), group.member("two")
    old = group.worker(one, 4)
    eventually(lambda: len(old.shards()) == 4)
    refused = group.request(two, "/v1/join?shards=8&wait=0")
    assert refused.read() == (409, "busy")
    assert "4 shards" in refused.body["error"]
    eventually(lambda: "this pod wants 8 shards" in two.stderr)
    new = group.request(two, "/v1/join?shards=8&wait=forever")
    one.terminate()
    eventually(lambda: not old.shards())
    assert new.read() == (200, None)
    eventually(lambda: len(new.shards()) == 8)
    assert one.wait() == 0
