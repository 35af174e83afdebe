"""clients/: lock() excludes other pods, processes and threads, and says why it failed."""

import itertools
import re
import resource
import signal
import time

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import WITH_LOCKS, variants
from tests.harness.process import favour_session
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants(*WITH_LOCKS, quick=["python"]))


@pytest.fixture
def caller(scenario):
    """Starts a program that calls lock(): caller(sidecar or control socket)."""

    def start(pod, environment=None):
        made = scenario(str(getattr(pod, "control_socket", pod)), "lock", environment)
        assert made.hear() == "ready"
        return made

    return start


def locked(line, key):
    """The generation and the holder in that line."""
    word, named, generation, holder = line.split(" ", 3)
    assert (word, named) == ("locked", key), line
    return int(generation), holder


def take(program, key, timeout="forever", hold=0):
    return locked(program.say(f"lock {key} {timeout} {hold}"), key)


@pytest.mark.ci
def test_a_lock_excludes_other_pods_and_processes_until_it_is_left(member, caller):
    one, two = member("one"), member("two")
    first, neighbour, other = caller(one), caller(one), caller(two)
    key = 'ü&wait=0+a#b?"holder":"x"\\%41'  # stays text
    generation, holder = take(first, key)
    assert [each["key"] for each in records(one, "lock", 1)] == [key]
    assert neighbour.say(f"lock {key} 0 0").startswith("busy: one_")
    assert other.say(f"lock {key} 1 0").startswith("busy: one_")
    take(neighbour, "another", 0)
    other.tell(f"lock {key} forever 0")
    assert other.is_silent(0.3)
    assert first.say("call a") == f"a {generation}"
    assert first.say("leave") == "left"
    successor = locked(other.hear(), key)
    assert successor[0] > generation and successor[1] != holder


def records(pod, kind, count):
    def listed():
        return [each for each in pod.get("/v1/locks").json()["locks"] if each["kind"] == kind]

    eventually(lambda: len(listed()) == count, what=f"{count} records of the kind {kind}")
    return listed()


@pytest.mark.thorough
def test_a_try_right_after_leaving_succeeds(member, caller):
    program = caller(member("one"))
    for _ in range(10):
        take(program, "a", 0)
        assert program.say("leave") == "left"


def test_threads_exclude_each_other(member, caller, language):
    if language == "shell":
        pytest.skip("a shell has no threads")
    programs = [caller(member(name)) for name in ("one", "two")]
    for each in programs:
        each.tell("race a 12")
    for each in programs:
        assert each.hear(120) == "12 locked, at most 1 at once, generations rise"


@pytest.mark.ci
def test_the_lock_of_a_killed_process_is_freed(member, caller):
    pod = member("one", times=("--lease-duration", "120s"))  # no lapse within the test
    first, second = caller(pod), caller(pod)
    take(first, "a")
    first.signal(signal.SIGKILL)
    take(second, "a")


@pytest.mark.thorough
def test_waiting_pods_keep_their_places(member, caller):
    pods = [member(name) for name in ("one", "two", "three")]
    holder, *waiters = (caller(pod) for pod in pods)
    take(holder, "a")
    for count, waiter in enumerate(waiters, start=1):
        waiter.tell("lock a forever 0")
        places = records(pods[0], "wait", count)
    assert waiters[0].is_silent(2.5)
    assert records(pods[0], "wait", 2) == places
    for waiter in waiters:
        assert holder.say("leave") == "left"
        locked(waiter.hear(), "a")
        holder = waiter


@pytest.mark.thorough
def test_a_killed_waiter_leaves_the_queue(member, caller):
    one = member("one")
    waiter = caller(member("two"))
    take(caller(one), "a")
    waiter.tell("lock a forever 0")
    records(one, "wait", 1)
    waiter.signal(signal.SIGKILL)
    records(one, "wait", 0)


@pytest.mark.thorough
def test_hold_at_least_outlasts_the_block(member, caller):
    program = caller(member("one"))
    take(program, "a", hold=3600)
    assert program.say("leave") == "left"
    assert program.say("lock a 0 0").startswith("busy:")


@pytest.mark.thorough
def test_an_idle_holder_keeps_its_lock(member, caller):
    pod = member("one", times=("--lease-duration", "6s"))
    program = caller(pod)
    generation, _ = take(program, "a")
    assert program.is_silent(8)
    assert caller(pod).say("lock a 0 0").startswith("busy:")
    assert program.say("call a") == f"a {generation}"


@pytest.mark.thorough
@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL])
def test_the_lock_ends_with_its_sidecar(member, caller, fault):
    one, two = member("one", times=FAST), member("two", times=FAST)
    first = caller(one)
    generation, _ = take(first, "a")
    one.freeze() if fault == signal.SIGSTOP else one.popen.kill()
    assert first.hear() == "ended"
    assert take(caller(two), "a")[0] > generation
    if fault == signal.SIGSTOP:
        one.thaw()
    assert first.say("call a").startswith("a not held")
    assert first.say("leave").startswith("not held")


@pytest.mark.thorough
def test_a_lost_lock_is_kept_until_its_process_dies(member, caller, dev):
    times = "--lease-duration=6s", "--renew-deadline=4s", "--renew-interval=1s"
    pods = [member(name, times=times) for name in ("one", "two")]
    first, second = map(caller, pods)
    generation, _ = take(first, "a")
    second.tell("lock a forever 0")
    dev.fault("fail", status=500)
    time.sleep(8)
    dev.heal()
    assert second.is_silent(12)
    assert first.hear() == "ended"
    assert first.say("call a").startswith("a not held")
    first.signal(signal.SIGKILL)
    assert locked(second.hear(), "a")[0] > generation


@pytest.mark.thorough
def test_one_process_holds_a_thousand_locks(member, caller, dev, language):
    if language == "shell":
        pytest.skip("a shell holds one lock")
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 4096), hard))
    pod = member("one", "--lock-rate", "0")
    if language in ("python", "asyncio"):
        resource.setrlimit(resource.RLIMIT_NOFILE, (1024, hard))
    try:
        program = caller(pod)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    for process in (dev, pod, program):
        favour_session(process.pid)  # as a CPU request does
    assert program.say("many 1000", 300) == "holding 1000"
    time.sleep(17)  # longer than a lock lasts without a query
    assert program.say("check", 120) == "1000 valid"
    assert program.say("leave", 300) == "left"
    records(pod, "lock", 0)


@pytest.mark.thorough
def test_many_locks_are_queried_no_more_often_once_they_have_ended(false, caller, language):
    """Otherwise a busy process that loses some of its locks loses the rest to its own queries."""
    if language in ("shell", "asyncio"):
        pytest.skip("a shell holds one lock, and in asyncio the first loss leaves all blocks")
    count, numbers = 300, itertools.count()
    false.routes[b"/v1/lock"] = lambda connection: says.bound(
        says.granted(grant=f"g-{next(numbers)}")
    )(connection)
    false.routes[b"/v1/grant"] = says.whole(says.granted())
    program = caller(false.address)
    assert program.say(f"many {count}", 120) == f"holding {count}"
    time.sleep(4)  # each lock's interval grows to three seconds
    false.routes[b"/v1/grant"] = says.whole(says.denied(503, "uncertain"))
    time.sleep(4)  # each lock ends at its next query
    began, before = time.monotonic(), len(false.targets)
    time.sleep(6)
    assert len(false.targets) - before <= count * (1 + (time.monotonic() - began) / 2)
    eventually(lambda: len(set(false.targets[before:])) >= count, what="a query for each lock")


@pytest.mark.thorough
def test_an_unreachable_api_server_is_not_reported_as_busy(member, caller, dev):
    program = caller(member("one"))
    dev.fault("fail", verb="create", status=500)
    assert program.say("lock a 0 0").startswith("not held")


@pytest.mark.thorough
def test_bad_arguments_name_their_limits(member, caller):
    program = caller(member("one"))
    assert re.match("error: .*512", program.say(f"lock {'k' * 513} 0 0"))
    assert re.match("error: .*(366|8784)", program.say(f"lock a 0 {367 * 86_400}"))
    take(program, "é" * 256, 0)


def test_a_pod_that_cannot_lock_is_told_the_remedy(sidecar, caller, tmp_path):
    plain = sidecar("plain", "--absent-lease", "take")
    plain.wait_for("held")
    assert re.match("error: .*tenure.dev/group", caller(plain).say("lock a forever 0"))
    said = caller(tmp_path / "unmounted/control.sock").say("lock a forever 0")
    assert re.match("error: .*unmounted.*tenure.dev/control", said)
    said = caller(tmp_path / "control.sock").say("lock a 0 0")
    assert re.match("not held: .*`tenure run`", said)


@pytest.mark.thorough
def test_a_missing_permission_ends_an_unlimited_wait(member, caller, dev):
    program = caller(member("one"))
    dev.fault("fail", verb="create", status=403)
    assert re.match("error: .*not allowed to create", program.say("lock a forever 0"))


def test_a_limit_ends_an_unlimited_wait_but_uncertainty_does_not(false, caller):
    false.routes[b"/v1/lock"] = says.whole(says.denied(503, "uncertain"))
    program = caller(false.address)
    program.tell("lock a forever 0")
    eventually(lambda: len(false.targets) >= 2)
    false.routes[b"/v1/lock"] = says.whole(says.denied(503, "limit"))
    assert re.match("not held: .*limit", program.hear())
