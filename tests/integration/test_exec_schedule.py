"""`tenure exec --lock KEY --schedule`, with real sidecars."""

# ruff: noqa: F811

import datetime
import http.server
import itertools
import os
import signal
import socketserver
import threading
import types
from time import sleep

import pytest
from group_members import member, records  # noqa: F401
from tests.harness.guarded import kill_both_guards, reap
from tests.harness.process import BINARY, run
from tests.harness.sidecar import FAST
from tests.harness.waiting import eventually

pytestmark = pytest.mark.quick

USAGE, FORBIDDEN, NOT_FOUND = 64, 77, 127
EVERY_SECOND = "@every 1s"
JOB = ["--lock", "billing", "--schedule", EVERY_SECOND]
NOTE = 'echo "$TENURE_SCHEDULED_TIME $TENURE_ATTEMPT $POD ${TENURE_LAST_SUCCESS:--}" >>"$ROWS"'
ONLY_AT_FIRST = '[ "$TENURE_ATTEMPT" != 1 ] || '
HANG = "{ echo on; sleep 600 & wait; }"
PATIENCE = 60  # seconds


def now():
    return datetime.datetime.now(datetime.UTC)


def single_firing(lead):
    """A time in about `lead` seconds, and a schedule that fires only then during a test."""
    # @every counts from the epoch, so a period fires at its multiples.
    return next(
        (time, f"@every {period}s")
        for time in itertools.count(int(now().timestamp()) + lead + 1)
        for period in range(600, 50_000)
        if time % period == 0
    )


class Job:
    """Replicas whose commands note each attempt in one file."""

    def __init__(self, folder, gated, dev):
        self.file = folder / "rows"
        self.file.touch()
        self._gated = gated
        self._dev = dev
        self.replicas = {}

    def start(self, pods, script="true", *flags, schedule=EVERY_SECOND, program="sh"):
        given = ["--lock=billing", f"--schedule={schedule}", "--retry-pause=100ms", *flags]
        for name, pod in pods.items():
            variables = {"POD": name, "ROWS": str(self.file)}
            command = program, "-c", f"{NOTE}; {script}"
            self.replicas[name] = self._gated(pod, *command, flags=given, environment=variables)
        return self.replicas[name]

    def fire_once(self, *arguments, **options):
        """Starts again with a later firing if the machine was too slow to declare it in time."""
        for lead in (1, 5, 25):
            time, self.schedule = single_firing(lead)
            replica = self.start(*arguments, schedule=self.schedule, **options)
            eventually(lambda: self.schedule in self.record(), PATIENCE, self.log)
            if now().timestamp() < time:
                break
            for one in self.replicas.values():
                one.signal(signal.SIGTERM)
                one.wait()
            self._dev.delete(*records(self._dev, "job"))
            self.file.write_text("")
        return replica

    def record(self):
        leases = (self._dev.lease(name) for name in records(self._dev, "job"))
        return "".join(one["metadata"]["annotations"]["tenure.dev/job"] for one in leases)

    def rows(self, count=0):
        """Waits for `count` attempts."""

        def read():
            return [line.split() for line in self.file.read_text().splitlines()]

        eventually(lambda: len(read()) >= count, PATIENCE, self.log)
        names = "time", "attempt", "pod", "last_success"
        return [types.SimpleNamespace(**dict(zip(names, row, strict=True))) for row in read()]

    def log(self):
        return "".join(one.stderr for one in self.replicas.values())

    def logged(self, text, count=1):
        eventually(lambda: self.log().count(text) >= count, PATIENCE, self.log)

    def working(self):
        """The replica whose command hangs."""
        replica = self.replicas[self.rows(1)[0].pod]
        eventually(lambda: replica.stdout, what=self.log)
        return replica


@pytest.fixture
def job(tmp_path, gated, dev):
    return Job(tmp_path, gated, dev)


@pytest.fixture
def one(member):
    return {"a": member("a")}


@pytest.fixture
def two(member):
    return {name: member(name) for name in "ab"}


def test_three_replicas_do_each_firing_once(member, job):
    job.start({name: member(name) for name in "abc"})
    rows = job.rows(4)
    times = [row.time for row in rows]
    assert times == sorted(set(times))
    assert [row.last_success for row in rows] == ["-", *times[:-1]]
    assert {row.attempt for row in rows} == {"1"}
    job.logged(f"job billing: firing {times[0]}, attempt 1 (")
    for replica in job.replicas.values():
        assert '"@every 1s" in UTC fires next at' in replica.said[0]
        assert replica.said[0].count("Z") == 3


def test_the_command_gets_the_variables_of_its_attempt(one, gated):
    stale = {"TENURE_RUN_ID": "outer", "TENURE_LAST_SUCCESS": "outer"}
    script = "env | grep ^TENURE_; echo; exec sleep 600"
    replica = gated(one["a"], "sh", "-c", script, flags=JOB, environment=stale)
    eventually(lambda: replica.stdout.endswith("\n\n"), what=lambda: replica.stderr)
    seen = dict(line.split("=", 1) for line in replica.stdout.split())
    assert datetime.datetime.fromisoformat(seen["TENURE_SCHEDULED_TIME"]) <= now()
    assert seen["TENURE_RUN_ID"] == seen["TENURE_SCHEDULED_TIME"]
    assert (seen["TENURE_LAST_SUCCESS"], seen["TENURE_ATTEMPT"]) == ("", "1")
    assert (seen["TENURE_LOCK"], seen["TENURE_LOCK_1_GROUP"]) == ("billing", "shop")
    assert seen["TENURE_GENERATION"] == seen["TENURE_LOCK_1_GENERATION"]


def test_a_nested_exec_runs_once_and_a_nested_schedule_needs_its_own_key(one, job):
    inner = f"{BINARY} exec --control-socket {one['a'].control_socket}"
    script = f"{inner} --lock=step --once -- echo step; {inner} --lock=billing"
    replica = job.fire_once(one, f"{script} --schedule='@every 1s' -- true")
    job.logged("failed: sh exited with 64")
    assert replica.stdout == "step\n"
    assert "an enclosing `tenure exec` holds this key" in replica.stderr
    assert "is not a setting" not in replica.stderr


def test_a_failure_is_not_retried_and_does_not_end_the_loop(two, job):
    job.start(two, "exit 3")
    rows = job.rows(3)
    assert len({row.time for row in rows}) == len(rows)
    assert {row.last_success for row in rows} == {"-"}
    job.logged("failed: sh exited with 3", 2)
    assert "sh exited with 3" in job.record()


def test_a_failure_is_retried_until_it_succeeds(two, job):
    job.fire_once(two, '[ "$TENURE_ATTEMPT" = 3 ]', "--retries=5")
    job.logged("succeeded")
    rows = job.rows()
    assert [(row.time, row.attempt) for row in rows] == [(rows[0].time, n) for n in "123"]


def test_a_failed_step_fails_the_attempt(one, job):
    step = '--on-acquire=[ "$TENURE_ATTEMPT" = 2 ]'
    job.fire_once(one, "true", step, "--retries=1")
    assert [row.attempt for row in job.rows(1)] == ["2"]
    job.logged("failed: sh or a step before it exited with 1")


def resumed(job):
    first, second = job.rows(2)
    assert (second.time, second.attempt) == (first.time, "2")
    job.logged("succeeded")
    return first.pod, second.pod


@pytest.mark.parametrize("code", [0, 1])
def test_a_stopped_command_is_resumed_in_another_pod_whatever_its_code(two, job, code):
    job.fire_once(two, f"trap 'exit {code}' TERM; {ONLY_AT_FIRST}{HANG}")
    stopped = job.working()
    stopped.signal(signal.SIGTERM)
    assert stopped.wait() == 0
    assert stopped.said[-1].endswith("did not complete: sh was told to stop by signal 15")
    assert "trap '' TERM) and set --reload-signal=TERM" in job.log()
    assert set(resumed(job)) == {"a", "b"}


def test_a_command_that_finishes_after_sigterm_succeeds_and_ends_the_loop(one, job):
    job.start(one, f"trap 'exit 0' TERM; {HANG}", "--reload-signal=TERM", "--leftover-timeout=0")
    stopped = job.working()
    stopped.signal(signal.SIGTERM)
    assert stopped.wait() == 0
    assert stopped.said[-1].endswith("succeeded") and "--reload-signal" not in job.log()


def test_a_crashed_command_is_resumed(one, job):
    job.fire_once(one, ONLY_AT_FIRST + "kill -9 $$")
    resumed(job)
    assert "did not complete: sh was ended by signal 9" in job.log()


@pytest.mark.parametrize("killed", ["supervisor", "watchdog", "both", "sidecar"])
def test_a_kill_is_followed_by_a_resume(member, job, killed):
    pods = {name: member(name, fast=True) for name in "ab"}
    job.fire_once(pods, ONLY_AT_FIRST + "{ echo on; exec sleep 600; }")
    replica = job.working()
    watchdog = replica.watchdog()
    if killed == "supervisor":
        replica.process.kill()
        reap(watchdog)
    elif killed == "watchdog":
        os.kill(watchdog, signal.SIGKILL)
    elif killed == "both":
        kill_both_guards(replica)
    else:
        pods[job.rows()[0].pod].kill()
    resumed(job)
    assert replica.process.running == (killed in ("watchdog", "sidecar"))


def test_an_exec_that_is_frozen_at_its_firing_uses_up_no_attempt(member, job, dev):
    options = {"schedule": "0 0 29 2 *"}
    frozen = job.start({"a": member("a", fast=True)}, "true", "--resumes=0", **options)
    eventually(job.record, PATIENCE, job.log)
    frozen.process.freeze()
    run("runs", f"--kubeconfig={dev.kubeconfig}", "--group=shop", "--lock=billing", "start")
    eventually(lambda: '"manual":true' in job.record(), PATIENCE, job.record)
    job.start({"b": member("b")}, "true", "--resumes=0", **options)
    job.logged("succeeded")
    frozen.process.thaw()
    job.logged("was withdrawn")
    assert [(row.pod, row.attempt) for row in job.rows()] == [("b", "1")]


def test_the_longest_run_stops_the_command_and_fails_the_attempt(one, job):
    flags = "--max-runtime=1s", "--retries=1", "--resumes=0"
    job.fire_once(one, f"trap 'exit 0' TERM; {ONLY_AT_FIRST}{HANG}", *flags)
    resumed(job)
    assert "did not complete: the lock was lost: " in job.log() and "maximum runtime" in job.log()


def test_unfinished_background_work_fails_the_attempt(one, job):
    job.start(one, "sleep 600 &", "--leftover-timeout=100ms")
    job.logged("failed: sh left background processes unfinished")


def test_a_missing_command_is_refused_at_the_start(one, job):
    broken = job.start(one, schedule="@yearly", program="/no/such/program")
    assert broken.wait(PATIENCE) == NOT_FOUND
    assert "cannot run /no/such/program" in broken.said[-1]


def test_a_command_that_cannot_be_executed_fails_and_does_not_end_the_loop(one, job, tmp_path):
    script = tmp_path / "bill"
    script.write_bytes(b"true\n")  # only running it shows that it lacks a #! line
    script.chmod(0o755)
    job.start(one, program=str(script))
    job.logged(f"failed: cannot run {script}", 2)
    assert "cannot run" in job.record()


def test_a_command_that_aborts_has_failed(one, job):
    job.start(one, "ulimit -c 0; kill -ABRT $$")
    job.logged("failed: sh was ended by signal 6", 2)
    assert {row.attempt for row in job.rows()} == {"1"}


def test_an_idle_replica_passes_its_probes_and_exits_at_sigterm(one, job, tmp_path):
    def probes():
        state = f"--state={tmp_path}/state"
        kinds = "liveness", "readiness"
        return [run("probe", state, f"--for={k}", f"--{k}=exec=false").returncode for k in kinds]

    script = 'echo on; until [ -e "$ROWS.go" ]; do sleep 0.05; done'
    job.fire_once(one, script, f"--probe-state={tmp_path}/state")
    replica = job.working()
    assert probes()[0] == 1
    (tmp_path / "rows.go").touch()
    job.logged("succeeded")
    assert probes() == [0, 0]
    replica.signal(signal.SIGTERM)
    assert replica.wait() == 0


def test_the_loop_outlasts_its_sidecar_and_leaks_nothing(member, job):
    pod = member("a", fast=True)
    replica = job.start({"a": pod})
    job.logged("succeeded")
    pod.terminate()
    pod.wait()
    job.logged("asking the sidecar again")
    # The count is higher for a second after the sidecar has ended, and briefly at other times.
    files = min(sleep(0.1) or replica.process.open_files() for _ in range(20))
    before = len(job.rows())
    pod = member("a", fast=True)
    job.rows(before + 2)
    pod.terminate()
    pod.wait()
    eventually(lambda: replica.process.open_files() <= files)


def test_the_loop_outlasts_an_outage(member, job, dev):
    job.fire_once({"a": member("a", fast=True)}, ONLY_AT_FIRST + HANG)
    job.working()
    dev.freeze()
    job.logged("the lock was lost")
    dev.thaw()
    resumed(job)


def test_direct_needs_no_sidecar(process, dev, tmp_path):
    flags = "--direct", *FAST, f"--kubeconfig={dev.kubeconfig}", "--group=shop", *JOB
    flags += ("--resumes=0",)  # or b may repeat the firing that the SIGTERM for a interrupts
    command = "sh", "-c", "echo $TENURE_SCHEDULED_TIME"
    variables = {"TMPDIR": str(tmp_path)}
    both = [process(name, "exec", *flags, "--", *command, environment=variables) for name in "ab"]

    def times():
        return [time for one in both for time in one.stdout.split()]

    eventually(lambda: len(times()) >= 3, PATIENCE, lambda: both[0].stderr)
    for one in both:
        one.terminate()
    assert [one.wait() for one in both] == [0, 0]
    assert len(set(times())) == len(times())
    assert records(dev) == records(dev, "job")


def test_a_sidecar_without_a_group_is_a_setup_error(holder, gated):
    replica = gated(holder, "true", flags=JOB)
    assert replica.wait() == USAGE
    assert "--group" in replica.said[-1]


def test_a_denied_record_is_a_setup_error(one, gated, dev):
    dev.fault("fail", "create", status=403)
    replica = gated(one["a"], "true", flags=JOB)
    assert replica.wait(PATIENCE) == FORBIDDEN


def test_a_socket_without_the_route_is_a_setup_error(tmp_path):
    class WithoutTheRoute(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.wfile.write(b"HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\n{}")

    path = str(tmp_path / "other.sock")
    with socketserver.UnixStreamServer(path, WithoutTheRoute) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        done = run("exec", f"--control-socket={path}", *JOB, "--", "true")
    assert done.returncode == USAGE
    assert "not a control socket" in done.stderr


@pytest.mark.parametrize(
    ("flags", "cause"),
    [
        (["--schedule=@every 1s"], "--schedule needs --lock KEY"),
        (["--schedule=@every 1s", "--shards=2"], "does not work with --shards"),
        (["--lock=a", "--retries=1"], "--retries works only with --schedule"),
        (["--lock=a", "--schedule=0 0 2 * * *"], "--schedule: "),
        ([*JOB, "--lease=a"], "--lease does not work with --lock"),
        ([*JOB, "--lock=b"], "works with one --lock only"),
        ([*JOB, "--time-zone=Europe/Berlim"], "--time-zone: "),
        ([*JOB, "--retries=101"], "--retries: expected a count from 0 to 100"),
        ([*JOB, "--max-runtime=0"], "--max-runtime: expected at least 1s"),
        *(
            ([*JOB, flag], f"{flag.partition('=')[0]} does not work with --schedule")
            for flag in ("--once", "--rerun", "--run-id=a", "--timeout=1s", "--timeout-code=1",
                         "--skip-if-held", "--hold-at-least=1s")
        ),
    ],
)  # fmt: skip
def test_wrong_usage_is_refused_at_the_start(flags, cause):
    done = run("exec", *flags, "--", "echo", "ran")
    assert (done.returncode, done.stdout) == (USAGE, "")
    assert cause in done.stderr


def test_disabled_runs_nothing_and_says_what_to_do():
    done = run("exec", *JOB, "--", "echo", "ran", environment={"TENURE_DISABLED": "1"})
    assert (done.returncode, done.stdout) == (USAGE, "")
    assert "tenure dev" in done.stderr
