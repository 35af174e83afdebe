"""clients/shedlock: the packaged provider under ShedLock's own executor."""

import os
import re
import signal
import time

import false_sidecar as says
import pytest
from pod import FAST
from tests.harness.guarded_writers import JAVAC, WRITERS, Writer, build_once, call
from tests.harness.shedlock_jars import shedlock_jars
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

HOUR = 3_600_000  # milliseconds
DAY = 24 * HOUR
SHORT = 3000
LAPSED = 8  # seconds after which a lost lock of the fast preset would be free


@pytest.fixture(scope="module")
def class_path(request, shared_folder, packages):
    tool = getattr(request, "param", "shedlock")
    jars, source = shedlock_jars(tool), WRITERS.parent / "shedlock/Tasks.java"

    def path(out):
        return os.pathsep.join(map(str, [out, *jars, *packages.glob("*[0-9].jar")]))

    def build(out):
        call(*JAVAC, "-cp", path(out), "-d", out, source, folder=out)

    return path(build_once(shared_folder / tool, build))


@pytest.fixture
def scheduler(class_path, tmp_path, started):
    """Starts shedlock/Tasks.java: scheduler(sidecar or control socket, ["hold" or "fast"])."""

    def start(pod, *options, **environment):
        socket = str(getattr(pod, "control_socket", pod))
        command = ["java", "-XX:TieredStopAtLevel=1", "-cp", class_path, "Tasks", socket, *options]
        started.append(made := Writer(command, tmp_path, environment))
        return made

    return start


@pytest.fixture
def two(member, scheduler):
    """A scheduler in each of two pods."""
    return scheduler(member("one")), scheduler(member("two"))


def run(program, name="job", at_most=HOUR, at_least=0):
    return program.say(f"run {name} {at_most} {at_least}")


def run_soon(program):
    eventually(lambda: run(program) == "running")


def generation(program, name="job"):
    key, number = program.say("current").split(" ", 1)
    assert key == name
    return int(number)


@pytest.mark.ci
@pytest.mark.parametrize("end,result", [("return", "ran"), ("throw", "IOException: broken")])
def test_a_running_task_makes_others_skip_until_it_ends(two, end, result):
    first, second = two
    assert run(first) == "running"
    earlier = generation(first)
    assert run(second) == "skipped"
    assert run(second, "another") == "running"
    assert first.say(end) == result
    run_soon(second)
    assert generation(second) > earlier


@pytest.mark.parametrize("class_path", ["shedlock5"], indirect=True)
def test_the_oldest_supported_shedlock_locks_extends_and_unlocks(two):
    first, second = two
    assert run(first) == "running"
    assert first.say(f"extend {DAY} 0") == "extended"
    assert run(second) == "skipped"
    assert first.say("return") == "ran"
    run_soon(second)


def test_a_task_can_run_again_at_once(member, scheduler):
    program = scheduler(member("one"))
    for _ in range(5):
        assert [run(program), program.say("return")] == ["running", "ran"]


def test_threads_exclude_each_other(member, scheduler):
    assert scheduler(member("one")).say("race job 8", 120) == "40 ran, at most 1 at once"


def test_each_nested_task_finds_its_own_lock(member, scheduler):
    program = scheduler(member("one"))
    assert program.say("current").startswith("IllegalStateException: this thread has no lock")
    assert run(program) == "running"
    outer = generation(program)
    assert run(program, "inner") == "running"
    assert generation(program, "inner") > outer
    assert program.say("return") == "ran"
    assert run(program) == "running"  # ShedLock's executor is reentrant
    assert generation(program) == outer
    assert [program.say("return"), program.say("return")] == ["ran", "ran"]
    assert program.say("current").startswith("IllegalStateException")


@pytest.mark.ci
def test_lock_at_least_for_outlasts_the_task_and_its_process(two):
    first, second = two
    assert [run(first, at_least=HOUR), first.say("return")] == ["running", "ran"]
    assert run(first) == "skipped"
    first.signal(signal.SIGKILL)
    first.wait()
    assert second.is_silent(1)
    assert run(second) == "skipped"


def test_lock_at_least_for_ends(two):
    first, second = two
    assert [run(first, at_least=SHORT), first.say("return")] == ["running", "ran"]
    run_soon(second)


@pytest.mark.ci
def test_lock_at_most_for_unlocks_and_the_late_task_cannot_harm_its_successor(two):
    late, successor = two
    assert run(late, at_most=SHORT) == "running"
    run_soon(successor)
    assert re.match("NotHeld: .*lockAtMostFor", late.say("current"))
    assert late.say(f"extend {HOUR} 0").startswith("LockCanNotBeExtendedException")
    assert late.say("return") == "ran"
    assert run(late) == "skipped"
    assert generation(successor) > 0


@pytest.mark.ci
def test_a_late_timer_keeps_no_key_busy(member, scheduler):
    pod = member("one")
    program, other = scheduler(pod, "fast"), scheduler(pod)
    assert run(program, "kept") == "running"
    assert [program.say(f"extend {DAY} {HOUR}"), program.say("return")] == ["extended", "ran"]
    assert [run(program, "expired"), run(program, "extended")] == ["running", "running"]
    assert [program.say("take kept"), program.say("take expired")] == ["busy", "busy"]
    assert program.say(f"ahead {2 * HOUR}") == "ahead"
    assert program.say(f"extend {HOUR} 0").startswith("LockCanNotBeExtendedException")
    found = run(other, "extended"), program.say("take kept"), program.say("take expired")
    assert found == ("running", "taken", "taken")


@pytest.mark.ci
def test_a_stall_before_the_try_does_not_start_the_task_unlocked(member, scheduler):
    program = scheduler(member("one"))
    assert [program.say("stalled report"), program.say("take report")] == ["taken", "busy"]


def test_hold_while_running_ignores_lock_at_most_for(member, scheduler):
    pod = member("one")
    slow, other = scheduler(pod, "hold"), scheduler(pod)
    assert run(slow, at_most=100) == "running"
    assert slow.is_silent(1)
    assert run(other) == "skipped"
    assert generation(slow) > 0
    assert slow.say("return") == "ran"
    run_soon(other)


def test_an_extension_replaces_both_limits(two):
    first, second = two
    assert run(first, at_most=2 * SHORT) == "running"
    assert first.say(f"extend {HOUR} {HOUR}") == "extended"
    assert first.is_silent(2 * SHORT / 1000 + 0.5)
    assert generation(first) > 0
    assert first.say("return") == "ran"
    assert run(second) == "skipped"

    assert run(first, "shortened") == "running"
    assert first.say("extend 100 0") == "extended"
    eventually(lambda: run(second, "shortened") == "running")


def test_a_crash_frees_the_lock_before_lock_at_most_for(two):
    first, second = two
    assert run(first) == "running"
    first.signal(signal.SIGKILL)
    run_soon(second)


def test_a_lock_cannot_be_unlocked_twice(member, scheduler):
    assert scheduler(member("one")).say("twice job").startswith("IllegalStateException")


def test_an_unknown_outcome_is_an_exception_and_never_a_skip(
    member, sidecar, scheduler, dev, tmp_path
):
    plain = sidecar("plain", "--absent-lease", "take")
    plain.wait_for("held")
    assert re.match("LockException: .*job.*tenure.dev/group", run(scheduler(plain)))
    assert re.match("LockException: .*tenure.dev/control", run(scheduler(tmp_path / "no.sock")))
    program = scheduler(member("one"))
    assert re.match("LockException: .*512", run(program, "k" * 513))
    dev.fault("fail", verb="create", status=500)
    assert re.match("LockException: .*uncertain", run(program))


def test_a_lost_lock_does_not_hide_the_exception_of_its_task(member, scheduler):
    pod = member("one")
    program = scheduler(pod)
    assert run(program) == "running"
    pod.popen.kill()
    eventually(lambda: "ended" in program.say("current"))
    assert program.say("throw") == "IOException: broken"


def lose(program, pod, dev, fault):
    """Makes the program's task lose its lock. The task goes on."""
    if fault == "frozen process":
        program.signal(signal.SIGSTOP)
        assert program.is_silent(LAPSED)
        program.signal(signal.SIGCONT)
    elif fault == "outage":
        dev.fault("fail", status=503)
        assert program.is_silent(LAPSED)
        dev.heal()
    else:
        pod.popen.kill()
    eventually(lambda: program.say("current").startswith("NotHeld"))


def assert_never_runs(program):
    deadline = time.monotonic() + LAPSED
    while time.monotonic() < deadline:
        assert run(program) != "running"
        time.sleep(0.2)
    eventually(lambda: run(program) == "skipped", pause=0.2)


def run_despite_load(program, **limits):
    """With the fast preset, a busy machine can make a try fail."""
    eventually(lambda: run(program, **limits) == "running", 60, pause=0.2)


@pytest.mark.parametrize("options", [[], ["hold"]], ids=["default", "hold"])
@pytest.mark.parametrize("fault", ["frozen process", "outage"])
def test_a_lost_lock_stays_busy_until_its_task_returns(member, scheduler, dev, fault, options):
    pod = member("one", times=FAST)
    first, second = scheduler(pod, *options), scheduler(member("two", times=FAST))
    run_despite_load(first)
    lose(first, pod, dev, fault)
    assert_never_runs(second)
    assert first.say("return") == "ran"
    run_despite_load(second)


def test_an_extension_outlasts_the_sidecar(member, scheduler, dev):
    pod = member("one", times=FAST)
    first, second = scheduler(pod), scheduler(member("two", times=FAST))
    run_despite_load(first, at_most=SHORT)
    assert first.say(f"extend {HOUR} 0") == "extended"
    lose(first, pod, dev, "killed sidecar")
    assert_never_runs(second)


def test_a_lost_lock_can_be_extended(member, scheduler, dev):
    pod = member("one", times=FAST)
    first, second = scheduler(pod), scheduler(member("two", times=FAST))
    run_despite_load(first)
    lose(first, pod, dev, "frozen process")
    assert first.say(f"extend {HOUR} {HOUR}") == "extended"
    assert first.say("return") == "ran"
    first.signal(signal.SIGKILL)
    assert_never_runs(second)


def test_an_extension_can_shorten_lock_at_least_for(two):
    first, second = two
    assert run(first, at_least=HOUR) == "running"
    assert [first.say(f"extend {HOUR} 0"), first.say("return")] == ["extended", "ran"]
    run_soon(second)


def test_with_fast_failover_a_dead_pod_does_not_keep_its_lock(member, scheduler, dev):
    pod = member("one", times=FAST)
    first = scheduler(pod, "fast")
    second = scheduler(member("two", times=FAST), "fast")
    run_despite_load(first)
    lose(first, pod, dev, "killed sidecar")
    run_despite_load(second)


def test_a_task_that_waited_for_a_proof_has_its_whole_limit(false, scheduler):
    proving = says.answer(503, b'{"error":"silent","reason":"uncertain","proofMs":100}')
    false.routes[b"/v1/lock"] = says.whole(proving)
    false.act = says.whole(says.granted())
    program = scheduler(false.address)
    program.tell(f"run job {2 * SHORT} 0")
    eventually(lambda: false.targets)
    assert program.is_silent(2 * SHORT / 1000)
    false.routes[b"/v1/lock"] = says.bound(says.granted())
    assert program.hear() == "running"
    assert program.is_silent(0.5)
    assert generation(program) == 42


def test_long_limits_work_and_excessive_ones_warn_once(two):
    first, second = two
    for name, days in (("weekly", 7), ("monthly", 31), ("rare", 400), ("rarer", 4000)):
        assert run(first, name, days * DAY, (days - 1) * DAY) == "running"
        assert first.say("return") == "ran"
        assert run(second, name) == "skipped"
    assert re.fullmatch(r"[^|]*366 days[^|]*rare", first.say("warnings"))


@pytest.mark.parametrize("reason", ["uncertain", "forbidden"])
def test_an_unconfirmed_extension_fails_and_keeps_the_lock(false, scheduler, reason):
    false.routes[b"/v1/lock"] = says.bound(says.granted())
    false.routes[b"/v1/hold"] = says.whole(says.denied(503, reason))
    false.act = says.whole(says.granted())
    program = scheduler(false.address)
    assert run(program) == "running"
    assert program.say(f"extend {HOUR} 0").startswith("LockCanNotBeExtendedException")
    assert "/v1/unlock?grant=g-1" not in false.targets
    assert program.say("return") == "ran"
    assert "/v1/unlock?grant=g-1" in false.targets
