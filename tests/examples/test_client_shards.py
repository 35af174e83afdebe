"""clients/: shards() runs each shard in one pod, drains it before it moves, and rejoins."""

import re
import resource
import signal

import pytest
from pod import FAST
from tests.harness.guarded_writers import WITH_SHARDS, variants
from tests.harness.process import favour_session

pytestmark = pytest.mark.parametrize("language", variants(*WITH_SHARDS, quick=["python"]))

SOON = ("--rebalance-delay", "200ms")


@pytest.fixture
def worker(scenario):
    """Starts a program that calls shards(): worker(sidecar or control socket, count)."""

    def start(pod, count):
        made = scenario(str(getattr(pod, "control_socket", pod)), "shards")
        assert made.hear() == "ready"
        made.tell(f"join {count}")
        return made

    return start


def hear(program, word, count):
    """The generation of each shard in the next `count` lines, which start with `word`."""
    lines = [program.hear(120) for _ in range(count)]
    found = [re.fullmatch(rf"{word} (\d+)(?:/\d+)? ?(\d*) ?\S*", line) for line in lines]
    assert all(found), [line for line, each in zip(lines, found, strict=True) if not each]
    generations = {int(each[1]): int(each[2] or 0) for each in found}
    assert len(generations) == count, lines
    return generations


def are_newer(later, earlier):
    return all(generation > earlier[number] for number, generation in later.items())


@pytest.mark.ci
def test_a_shard_writes_its_checkpoint_before_it_moves(member, worker):
    first = worker(member("one", *SOON), 6)
    began = hear(first, "start", 6)
    assert sorted(began) == list(range(6))
    assert all(re.fullmatch(r"start \d/6 \d+ \S+", line) for line in first.heard[1:])

    second = worker(member("two", *SOON), 6)
    drained, moved = hear(first, "checkpoint", 3), hear(second, "start", 3)
    assert drained.items() <= began.items()
    assert moved.keys() == drained.keys() and are_newer(moved, began)

    second.tell("stop")
    assert hear(second, "checkpoint", 3) == moved
    assert second.hear() == "stopped"
    assert second.wait() == 0
    assert are_newer(hear(first, "start", 3), moved)


@pytest.mark.thorough
def test_failed_work_is_restarted_and_keeps_its_shard(member, worker):
    program = worker(member("one"), 2)
    began = hear(program, "start", 2)
    for _ in range(2):
        program.tell("fail 1")
        assert hear(program, "start", 1) == {1: began[1]}


@pytest.mark.thorough
def test_a_terminating_sidecar_drains_and_its_successor_is_joined(member, worker):
    pod = member("one")
    program = worker(pod, 3)
    began = hear(program, "start", 3)
    pod.terminate()
    assert hear(program, "checkpoint", 3) == began
    assert pod.wait() == 0
    assert program.is_silent(1.5)
    member("one")
    assert are_newer(hear(program, "start", 3), began)


@pytest.mark.thorough
@pytest.mark.parametrize("fault", ["frozen sidecar", "killed sidecar", "frozen process"])
def test_lost_shards_stop_and_the_pod_rejoins(member, worker, fault):
    pod = member("one", times=FAST)
    program = worker(pod, 3)
    began = hear(program, "start", 3)
    if fault == "frozen process":
        program.signal(signal.SIGSTOP)
        second = worker(member("two", times=FAST), 3)
        hear(second, "start", 3)
        second.signal(signal.SIGKILL)
        program.signal(signal.SIGCONT)
    elif fault == "frozen sidecar":
        pod.freeze()
    else:
        pod.popen.kill()
    hear(program, "lost", 3)
    if fault == "frozen sidecar":
        pod.thaw()
    elif fault == "killed sidecar":
        member("one", times=FAST)
    assert are_newer(hear(program, "start", 3), began)


@pytest.mark.thorough
def test_a_second_process_of_the_pod_waits_and_takes_over(member, worker):
    pod = member("one", times=("--lease-duration", "120s"))  # no lapse within the test
    first = worker(pod, 2)
    began = hear(first, "start", 2)
    second, third = worker(pod, 2), worker(pod, 2)
    assert second.is_silent(1)
    assert third.say("stop") == "stopped"
    first.signal(signal.SIGKILL)
    assert are_newer(hear(second, "start", 2), began)


@pytest.mark.thorough
def test_a_new_count_starts_when_the_old_one_has_stopped(member, worker):
    old = worker(member("one"), 2)
    hear(old, "start", 2)
    new = worker(member("two"), 4)
    assert new.is_silent(1)
    old.tell("stop")
    assert sorted(hear(new, "start", 4)) == [0, 1, 2, 3]


@pytest.mark.thorough
def test_one_process_runs_the_largest_count(member, worker, dev):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 4096), hard))
    try:
        pod = member("one", "--lock-rate=0", "--drain-timeout=120s")
        program = worker(pod, 1024)
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    for process in (dev, pod, program):
        favour_session(process.pid)  # as a CPU request does
    began = hear(program, "start", 1024)
    program.tell("stop")
    assert hear(program, "checkpoint", 1024) == began
    assert program.hear() == "stopped"


@pytest.mark.thorough
def test_a_pod_that_cannot_join_is_told_the_remedy(member, sidecar, worker, tmp_path):
    plain = sidecar("plain", "--absent-lease", "take")
    plain.wait_for("held")
    assert re.match("error: .*tenure.dev/group", worker(plain, 2).hear())
    assert re.match("error: .*1024", worker(member("one"), 1025).hear())
    assert re.match("error: .*tenure.dev/control", worker(tmp_path / "no/control.sock", 2).hear())
