"""clients/: once() runs a job once across pods, processes and threads."""

import re
import signal

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import WITH_GRANTS, variants
from tests.harness.process import run
from tests.harness.waiting import eventually

pytestmark = pytest.mark.parametrize("language", variants(*WITH_GRANTS, quick=["python"]))

# A busy machine must not cost these tests the lease.
STEADY = {"times": ("--preset", "default")}


@pytest.fixture
def holder(sidecar):
    made = sidecar("holder", "--absent-lease", "take", **STEADY)
    made.wait_for("held")
    return made


@pytest.fixture
def standby(holder, sidecar):
    made = sidecar("standby", **STEADY)
    made.wait_for("standby")
    return made


@pytest.fixture
def worker(scenario):
    """Starts a program that calls once(): worker(control socket)."""

    def start(control_socket, environment=None):
        made = scenario(str(control_socket), "once", environment)
        assert made.hear() == "ready"
        return made

    return start


def begin(program, run_id):
    assert program.say(f"run {run_id}").startswith(f"running {run_id} ")


def complete(program, run_id):
    begin(program, run_id)
    assert program.say("return") == f"ran {run_id}"


def exec_once(pod, run_id):
    """What `tenure exec --once` prints for a command that prints "ran"."""
    done = run(
        "exec", "--control-socket", pod.control_socket, "--status-socket", pod.status_socket,
        "--once", "--run-id", run_id, "--", "echo", "ran",
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


@pytest.mark.parametrize("ticks", [3, pytest.param(25, marks=pytest.mark.thorough)])
def test_each_tick_runs_once_in_two_pods_of_four_processes(
    holder, standby, worker, language, ticks
):
    threads = 2 if language == "shell" else 4
    workers = [worker(pod.control_socket) for pod in (holder, standby) for _ in range(4)]
    for tick in range(ticks):
        for each in workers[:: 1 if tick % 2 else -1]:
            each.tell(f"race tick-{tick} {threads}")
        lines = [each.hear(120) for each in workers]
        counts = [re.fullmatch(r"(\d+) worked, (\d+) ran, (\d+) skipped", line) for line in lines]
        assert all(counts), lines
        totals = [sum(int(count[column]) for count in counts) for column in (1, 2, 3)]
        assert totals == [1, 1, 8 * threads - 1], lines


@pytest.mark.thorough
def test_more_callers_than_the_sidecar_admits_all_get_an_outcome(holder, worker, language):
    callers = 36 if language == "shell" else 100
    first, *others = (worker(holder.control_socket) for _ in range(3))
    begin(first, "a")
    for each in others:
        each.tell(f"race a {callers}")
    assert others[0].is_silent(2)
    assert first.say("return") == "ran a"
    assert {each.hear(120) for each in others} == {f"0 worked, 0 ran, {callers} skipped"}


@pytest.mark.ci
def test_records_are_shared_with_exec(holder, standby, worker):
    one = worker(standby.control_socket)
    assert exec_once(holder, "by-exec") == "ran"
    assert one.say("run by-exec") == "skipped by-exec"
    run_id = "a&lease=b+c#d?e;f"  # stays text
    complete(one, run_id)
    assert exec_once(holder, run_id) == ""
    assert one.say(f"run {run_id}") == f"skipped {run_id}"


@pytest.mark.ci
def test_a_failure_is_passed_on_and_a_waiting_pod_runs_it(holder, standby, worker):
    one, two = worker(holder.control_socket), worker(standby.control_socket)
    begin(one, "a")
    two.tell("run a")
    assert two.is_silent(0.3)
    assert one.say("fail") == "failed: broken"
    assert two.hear().startswith("running a")
    assert two.say("return") == "ran a"
    assert one.say("run a") == "skipped a"


def test_a_run_whose_process_is_killed_is_run_by_the_next(sidecar, worker):
    # The grant of this sidecar does not lapse within the test.
    holder = sidecar("holder", "--absent-lease", "take", times=("--lease-duration", "120s"))
    one, two = worker(holder.control_socket), worker(holder.control_socket)
    begin(one, "a")
    one.tell("wait")
    two.tell("run a")
    assert two.is_silent(0.3)
    one.signal(signal.SIGKILL)
    assert two.hear().startswith("running a")
    assert two.say("return") == "ran a"


@pytest.mark.thorough
@pytest.mark.parametrize("command", ["wait", "return"])
def test_a_run_that_loses_the_lease_is_not_recorded(sidecar, worker, command):
    first = sidecar("first", "--absent-lease", "take")
    one = worker(first.control_socket)
    begin(one, "a")
    two = worker(sidecar("second").control_socket)
    first.freeze()
    if command == "wait":
        assert one.say("wait").startswith("not held")
    begin(two, "a")
    first.thaw()
    if command == "return":
        assert one.say("return").startswith("not held")
    assert two.say("fail") == "failed: broken"
    complete(two, "a")


def test_a_timeout_is_not_a_skip(holder, standby, worker):
    one = worker(holder.control_socket)
    begin(one, "a")
    for pod, seconds in ((holder, 0), (standby, 1)):
        assert worker(pod.control_socket).say(f"run a {seconds}").startswith("not held")
    assert one.say("return") == "ran a"


def test_a_bad_run_id_is_an_error(holder, worker):
    said = worker(holder.control_socket).say(f"run {'x' * 254}")
    assert said.startswith("error: the sidecar answered 400")


def test_the_control_socket_is_found_as_exec_finds_it(holder, worker, tmp_path):
    complete(worker("", {"TENURE_CONTROL_SOCKET": holder.control_socket}), "a")
    (tmp_path / "tenure").mkdir()
    (tmp_path / "tenure/control-b.sock").symlink_to(holder.control_socket)
    environment = {
        "XDG_RUNTIME_DIR": str(tmp_path), "TENURE_INSTANCE": "b",
        "TENURE_CONTROL_SOCKET": "", "KUBERNETES_SERVICE_HOST": "",
    }  # fmt: skip
    assert worker("", environment).say("run a") == "skipped a"


def test_a_pod_without_the_control_socket_is_told_the_remedy(worker, tmp_path):
    for path in (tmp_path / "unmounted/control.sock", "none"):
        said = worker(path).say("run a")
        assert said.startswith("error:") and str(path) in said and "tenure.dev/control" in said
    said = worker(tmp_path / "control.sock").say("run a 1")
    assert said.startswith("not held:") and "`tenure run`" in said


def test_a_sidecar_that_is_still_starting_is_waited_for(worker, sidecar, tmp_path):
    (tmp_path / "late").mkdir(mode=0o700)
    one = worker(tmp_path / "late/control.sock")
    one.tell("run a")
    assert one.is_silent(0.3)
    sidecar("late", "--absent-lease", "take", **STEADY)
    assert one.hear().startswith("running a")


@pytest.mark.parametrize(
    "reply",
    [says.denied(503, "unrecorded"), says.answer(200, b'{"unlocked":true}')],
    ids=["unrecorded", "unconfirmed"],
)
def test_a_run_is_retried_at_the_limit_and_fails_without_its_record(false, worker, reply):
    false.routes[b"/v1/term"] = says.whole(says.denied(503, "limit"))
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted())
    false.routes[b"/v1/unlock"] = says.whole(reply)
    one = worker(false.address)
    one.tell("run a")
    eventually(lambda: len(false.targets) >= 2)
    false.routes[b"/v1/term"] = says.bound(says.granted())
    assert one.hear() == "running a 42"
    assert one.say("return").startswith("not held")


def test_a_success_is_reported_again_after_a_broken_connection_and_while_recording(false, worker):
    recording = says.answer(503, b'{"error":"not yet","reason":"unrecorded","recording":true}')
    replies = [b"", recording, recording, says.answer(200, b'{"unlocked":true,"recorded":true}')]
    false.routes[b"/v1/term"] = says.bound(says.granted())
    false.routes[b"/v1/grant"] = says.late(0.05, says.granted())
    false.routes[b"/v1/unlock"] = lambda connection: connection.sendall(replies.pop(0))
    complete(worker(false.address), "a")
    assert not replies
