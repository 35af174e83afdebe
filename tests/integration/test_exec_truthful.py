"""`tenure exec` exits with 0 only if the work was done: leftovers, signals, nesting, outages."""

import os
import signal
import subprocess
import time

import pytest
from tests.harness.guarded import state
from tests.harness.lease_times import short_lease, steady
from tests.harness.process import BINARY, run
from tests.harness.process_tree import children
from tests.harness.waiting import eventually

pytestmark = steady

ONCE = ["--once", "--run-id", "day:1"]
UNTIL = 'until [ -e "$0" ]; do sleep 0.02; done'
# Ends once a process of another session runs, as `eval "$(ssh-agent)"` does.
DAEMON = f"""setsid sh -c 'touch "$0"; exec sleep 600' "$0" & {UNTIL}"""
USAGE = 64


@pytest.fixture
def recorded(holder, gated):
    def check():
        again = gated(holder, "echo", "ran", flags=ONCE)
        assert again.wait() == 0, again.stderr
        return again.stdout == ""

    return check


@pytest.fixture
def script(holder, gated, tmp_path):
    """Starts a script and waits for its first line. UNTIL waits for the file `go`."""

    def start(text, *flags):
        job = gated(holder, "bash", "-c", text, str(tmp_path / "go"), flags=flags)
        eventually(lambda: job.stdout, what=lambda: job.stderr)
        return job

    return start


@short_lease
def test_background_work_finishes_even_beyond_one_lease_duration(script, recorded):
    job = script("(sleep 3.5; echo done) & echo up", *ONCE, "--leftover-timeout=1m")
    assert (job.wait(), job.stdout) == (0, "up\ndone\n")
    assert recorded()


def test_a_process_substitution_finishes_by_default(script):
    job = script("echo done | tee >(sleep 0.3; cat) >/dev/null", *ONCE)
    assert (job.wait(), job.stdout) == (0, "done\n")


@pytest.mark.parametrize(
    "flags,timeout,code,done",
    [(ONCE, "100ms", 143, False), ([], "100ms", 0, False), (ONCE, "0", 0, True)],
)
def test_stopped_leftovers_fail_a_once_run(script, recorded, flags, timeout, code, done):
    job = script("sleep 600 & echo up", *flags, "--leftover-timeout", timeout)
    assert job.wait() == code
    assert "--leftover-timeout" in job.stderr
    assert recorded() == done == ("warning: a stopped process" in job.stderr)


def test_a_run_without_leftovers_gets_no_warning(script):
    job = script("echo up", *ONCE, "--leftover-timeout=0")
    assert (job.wait(), job.said) == (0, [])


def test_a_daemon_is_not_unfinished_work(script, recorded):
    job = script(f"{DAEMON}; setsid sh -c 'sleep 0.3; echo done' & echo up", *ONCE)
    assert (job.wait(), job.stdout) == (0, "up\ndone\n")
    assert "warning: a stopped process may still have been working" in job.stderr
    assert recorded()


@pytest.mark.parametrize(
    "rest,flags,code",
    [("", [], 0), ("sleep 600 &", [], 143), ("", ["--leftover-timeout=1m"], 143)],
)
def test_a_stop_signal_after_the_command_fails_only_unfinished_work(
    script, recorded, rest, flags, code
):
    job = script(f"{DAEMON}; {rest} echo $$", *ONCE, *flags)
    eventually(lambda: not state(int(job.stdout)))
    time.sleep(0.3)  # for the watchdog's report
    job.signal(signal.SIGTERM)
    assert (job.wait(), recorded()) == (code, code == 0)
    assert ("warning:" in job.stderr) == (code == 0)


def test_stopped_leftovers_of_an_inner_exec_fail_the_outer_run(script, holder, recorded):
    inner = f"{BINARY} exec --control-socket {holder.control_socket} --leftover-timeout=100ms"
    assert script(f"{inner} -- sh -c 'sleep 600 & echo up'", *ONCE).wait() == 143
    assert not recorded()


def test_a_lost_lease_stops_the_workers_in_any_scope(sidecar, gated, dev):
    pod = sidecar("one", "--absent-lease", "take", "--lease", "a,b", times=())
    text = "trap : TERM; (trap 'echo stop; exit' TERM; echo up; sleep 600 & wait) & wait; wait"
    job = gated(pod, "sh", "-c", text, flags=["--lease=a,b", "--signal-scope=command"])
    eventually(lambda: job.stdout)
    dev.delete("a")
    assert (job.wait(), job.stdout) == (79, "up\nstop\n")


@short_lease
def test_leftovers_are_stopped_when_the_lease_is_lost(script, holder):
    job = script("sleep 600 & echo up", "--leftover-timeout=10m")
    holder.signal(signal.SIGKILL)
    assert job.wait() == 79


@pytest.mark.parametrize(
    "number,flags",
    [
        (signal.SIGWINCH, []),
        (signal.SIGPWR, []),
        (signal.SIGRTMIN + 3, []),
        (signal.SIGUSR1, ["--stop-signal", "SIGUSR1"]),
    ],
)
def test_a_stop_signal_fails_the_run_and_ends_a_wait(
    script, gated, holder, recorded, number, flags
):
    job = script(f"trap 'echo bye; exit 0' {int(number)}; echo up; {UNTIL}", *ONCE, *flags)
    waiting = gated(holder, "echo", "ran", flags=[*ONCE, *flags])
    eventually(lambda: "waiting" in waiting.stderr)
    for one, said in ((waiting, ""), (job, "up\nbye\n")):
        one.signal(number)
        assert (one.wait(), one.stdout) == (128 + number, said)
    assert not recorded()


def test_any_signal_from_outside_the_container_is_a_stop_signal(holder, recorded):
    container = ["unshare", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*container, "true"], capture_output=True, check=False).returncode:
        pytest.skip("cannot create a PID namespace")
    words = [BINARY, "exec", "--control-socket", holder.control_socket, *ONCE, "--", "sh", "-c"]
    text = "trap 'exit 0' USR1; sleep 20 & echo up; wait"
    with subprocess.Popen([*container, *words, text], stdout=subprocess.PIPE) as job:
        job.stdout.readline()
        os.kill(children(job.pid)[0], signal.SIGUSR1)
        assert job.wait(20) == 128 + signal.SIGUSR1
    assert not recorded()


@pytest.mark.parametrize("name", ["USR1", "USR2"])
def test_a_user_signal_that_ends_the_command_fails_the_run(script, recorded, name):
    job = script(f"trap 'exit 0' {name}; sleep 3 & echo up; wait", *ONCE)
    number = signal.Signals[f"SIG{name}"]
    job.signal(number)
    assert job.wait() == 128 + number
    assert "--reload-signal" in job.stderr and not recorded()


@pytest.mark.parametrize(
    "name,flags,rest",
    [("HUP", ["--reload-signal=HUP"], 0), ("USR1", ["--reload-signal=USR1"], 0), ("USR1", [], 1.5)],
)
def test_a_reload_does_not_fail_the_run(script, recorded, name, flags, rest):
    job = script(f"""trap 'touch "$0"' {name}; echo up; {UNTIL}; sleep {rest}""", *ONCE, *flags)
    job.signal(signal.Signals[f"SIG{name}"])
    assert job.wait() == 0
    assert recorded()


def test_a_user_signal_that_the_command_survived_before_does_not_fail_the_run(script, recorded):
    text = f"""trap 'echo progress; [ $((++n)) = 2 ] && touch "$0"' USR1; echo up; {UNTIL}"""
    job = script(text, *ONCE, "--signal-scope=command")
    job.signal(signal.SIGUSR1)
    eventually(lambda: "progress" in job.stdout)
    time.sleep(1.1)
    job.signal(signal.SIGUSR1)
    assert job.wait() == 0
    assert recorded()


@pytest.mark.parametrize("scope,worker", [("command", 0), ("group", 143)])
def test_a_parent_can_drain_its_workers(script, scope, worker):
    text = f"""trap 'touch "$0"; wait $!; echo $?; exit' TERM
        sleep 600 & sh -c 'echo up; {UNTIL}' "$0" & while :; do sleep 0.02; done"""
    job = script(text, "--signal-scope", scope, "--leftover-timeout=10m")
    job.signal(signal.SIGTERM)
    job.wait()
    assert job.stdout == f"up\n{worker}\n"


@pytest.mark.parametrize(
    "flags",
    ["--stop-signal=KILL", "--signal-scope=all", "--stop-signal=1 --reload-signal=HUP"],
)
def test_a_wrong_signal_flag_is_refused(flags):
    done = run("exec", *flags.split(), "--", "true")
    assert done.returncode == USAGE and flags.partition("=")[0] in done.stderr


def test_an_inner_exec_joins_the_outer_work_during_a_shutdown(script, holder, tmp_path):
    inner = f"{BINARY} exec --control-socket {holder.control_socket} --skip-if-held --"
    job = script(f"echo up; {UNTIL}; {inner} {inner} echo ran")
    holder.terminate()
    eventually(lambda: holder.status()["draining"])
    (tmp_path / "go").touch()
    assert (job.wait(), job.stdout) == (0, "up\nran\n")


@pytest.mark.parametrize("skip", ["", "--skip-if-held"])
def test_an_inner_exec_that_would_wait_for_the_outer_is_refused(script, holder, dev, skip):
    same_run = f"--control-socket {holder.control_socket} --once"
    for flags in (same_run, f"--direct --kubeconfig {dev.kubeconfig}"):
        job = script(f"echo up; {BINARY} exec {flags} {skip} -- echo ran", *ONCE)
        assert (job.wait(), job.stdout) == (USAGE, "up\n")
        assert "enclosing" in job.stderr


@short_lease
def test_a_completed_run_is_recorded_after_an_outage(script, holder, dev, recorded, tmp_path):
    job = script(f"echo up; {UNTIL}", *ONCE)
    dev.fault("fail", status=503)
    (tmp_path / "go").touch()
    eventually(lambda: holder.status()["remainingMs"]["toValidUntil"] == 0)
    dev.heal()
    assert job.wait() == 0, job.stderr
    assert recorded()


@pytest.mark.parametrize("status", [429, 500])
@short_lease
def test_a_waiting_duplicate_is_skipped_after_writes_failed(
    script, holder, sidecar, gated, dev, tmp_path, status
):
    job = script(f"echo up; {UNTIL}", *ONCE)
    other = sidecar("other")
    other.wait_for("standby")
    duplicate = gated(other, "echo", "ran", flags=ONCE)
    eventually(lambda: other.status().get("holderActivity") == "command")
    eventually(lambda: "holderSilentMs" in other.status())
    dev.fault("fail", "update", status=status)
    (tmp_path / "go").touch()
    eventually(lambda: other.status()["holderSilentMs"] > 4500)
    dev.heal()
    assert (job.wait(), duplicate.wait(), duplicate.stdout) == (0, 0, "")
