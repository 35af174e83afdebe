"""`tenure exec --on-acquire` and `--fence`, as far as they need no database."""

import os
import signal
import socket
import subprocess

import pytest
from tests.harness.lease_times import short_lease, steady
from tests.harness.process import BINARY, run
from tests.harness.waiting import eventually

pytestmark = steady

USAGE, LOST = 64, 79
ONCE = ["--once", "--run-id", "b-1"]


def ended(job):
    return job.process.wait(), job.stdout


@pytest.mark.quick
def test_hooks_run_in_order_before_the_command_with_its_variables(holder, gated):
    flags = ["--on-acquire", "echo one $TENURE_GENERATION", "--on-acquire", "[ a,b = a,b ]",
             "--on-acquire", "echo two"]  # fmt: skip
    job = gated(holder, "sh", "-c", "echo three >&2; echo out", flags=flags)
    assert ended(job) == (0, "out\n")
    assert job.said == [f"one {holder.generation()}", "two", "three"]


def test_a_hook_leaves_the_input_and_the_arguments_to_the_command(holder):
    words = ["exec", "--control-socket", holder.control_socket, "--on-acquire", "cat", "--"]
    command = ["sh", "-c", 'cat; printf "<%s>" "$@"', "sh", "--", "", "--fence=x", "$HOME"]
    done = subprocess.run(
        [BINARY, *words, *command], input="rows", capture_output=True, text=True, timeout=60
    )
    assert (done.returncode, done.stdout) == (0, "rows<--><><--fence=x><$HOME>")


@pytest.mark.parametrize(("hook", "code"), [("exit 3", 3), ("kill -9 $$", 137), ("no-such", 127)])
def test_a_failed_hook_runs_nothing_and_the_run_is_not_done(holder, gated, hook, code):
    job = gated(holder, "echo", "ran", flags=[*ONCE, "--on-acquire", hook, "--on-acquire", "true"])
    assert ended(job) == (code, "")
    assert f"--on-acquire failed with {code}" in job.stderr
    assert ended(gated(holder, "echo", "ran", flags=ONCE)) == (0, "ran\n")


def test_a_run_that_is_done_runs_no_hook(holder, gated):
    flags = [*ONCE, "--on-acquire", "echo hook"]
    jobs = [gated(holder, "true", flags=flags)]
    assert ended(jobs[0]) == (0, "")
    jobs.append(gated(holder, "true", flags=flags))
    assert ended(jobs[1]) == (0, "")
    assert ["hook" in job.said for job in jobs] == [True, False]


def test_a_missing_command_keeps_its_exit_code(holder, gated):
    job = gated(holder, "no-such", flags=["--on-acquire", "true"])
    assert ended(job) == (127, "") and "cannot run no-such" in job.stderr


@pytest.mark.parametrize(("hook", "code"), [("echo  plain words", 0), ("echo $HOME", 126)])
def test_without_a_shell_only_plain_words_run(holder, hook, code):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("hiding /bin/sh needs a mount namespace")
    hidden = ["unshare", "--mount", "sh", "-c", 'mount --bind /dev/null /bin/sh && exec "$@"', "sh"]
    words = ["exec", "--control-socket", holder.control_socket, "--on-acquire", hook, "--", "true"]
    done = subprocess.run([*hidden, BINARY, *words], capture_output=True, text=True, timeout=60)
    assert done.returncode == code
    assert ("needs /bin/sh" if code else "plain words") in done.stderr


def hook_pid(job):
    return int(eventually(lambda: [line for line in job.said if line.isdigit()])[0])


@short_lease
def test_a_hook_is_killed_when_the_lease_is_lost(holder, gated):
    flags = ["--on-acquire", "trap '' TERM; echo $$; exec sleep 600", "--on-uncertain", "ignore"]
    job = gated(holder, "echo", "ran", flags=flags)
    pid = hook_pid(job)
    holder.kill()
    assert ended(job) == (LOST, "")
    assert not os.path.exists(f"/proc/{pid}")


@pytest.mark.parametrize("scope", ["group", "command"])
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGWINCH])
def test_a_stop_signal_during_a_hook_starts_nothing(holder, gated, scope, number):
    hook = "trap 'exit 0' TERM WINCH; echo $$; while :; do sleep 0.05; done"
    job = gated(holder, "echo", "ran", flags=["--on-acquire", hook, "--signal-scope", scope])
    pid = hook_pid(job)
    job.process.signal(number)
    assert ended(job) == (128 + number, "")
    assert not os.path.exists(f"/proc/{pid}")


@pytest.mark.parametrize("name", ["HUP", "USR1"])
def test_a_reload_signal_during_a_step_stops_nothing(holder, tmp_path, name):
    program = tmp_path / "hook"
    program.write_text(f"#!/bin/sh\nkill -{name} 0\n")  # the group, as exec forwards it
    program.chmod(0o755)
    flag = f"--on-acquire={program}"
    words = ["exec", "--control-socket", holder.control_socket, flag, "--reload-signal", name]
    done = subprocess.run(
        [BINARY, *words, "--", "/bin/echo", "ran"], env={**os.environ, "PATH": str(tmp_path)},
        capture_output=True, text=True, timeout=60, start_new_session=True,
    )  # fmt: skip
    assert (done.returncode, done.stdout) == (0, "ran\n"), done.stderr


def test_the_command_inherits_no_blocked_or_ignored_signal_from_the_hook(holder, gated):
    command = "grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"
    plain = ended(gated(holder, *command))
    assert plain[0] == 0 and ended(gated(holder, *command, flags=["--on-acquire", ":"])) == plain


def no_server(folder):
    return {"PGHOST": str(folder), "PGCONNECT_TIMEOUT": "1"}


@pytest.mark.parametrize("store", ["postgres", "mysql"])
def test_only_no_require_fence_runs_a_command_without_its_term(holder, tmp_path, store):
    words = "exec", "--control-socket", holder.control_socket, f"--fence={store}"
    for flags, expected in ([], (125, "")), (["--no-require-fence"], (0, "ran\n")):
        variables = {"PATH": str(tmp_path), **no_server(tmp_path)}
        done = run(*words, *flags, "--", "/bin/echo", "ran", environment=variables)
        assert (done.returncode, done.stdout) == expected and "could not begin" in done.stderr


def test_a_stop_signal_while_the_term_begins_starts_no_command(holder, gated):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(60)
        variables = {"PGHOST": "127.0.0.1", "PGPORT": str(server.getsockname()[1])}
        flags = "--fence=postgres", "--no-require-fence"
        job = gated(holder, "echo", "ran", flags=flags, environment=variables)
        with server.accept()[0]:
            job.process.signal(signal.SIGTERM)
            assert ended(job) == (128 + signal.SIGTERM, "")


def test_with_several_leases_the_steps_run_once_under_all(dev, tmp_path):
    done = run(
        "exec", "--direct", "--kubeconfig", str(dev.kubeconfig), "--absent-lease=take",
        "--no-require-fence",
        "--lease=b,a", "--fence=postgres", "--on-acquire", 'echo "hook $TENURE_GENERATION_B"', "--",
        "/bin/sh", "-c", 'echo "$TENURE_GENERATION_A $TENURE_GENERATION_B $PGOPTIONS"',
        environment={"PATH": str(tmp_path), "PGOPTIONS": "-c work_mem=8MB", **no_server(tmp_path)},
        folder=tmp_path,
    )  # fmt: skip
    a, b, options = done.stdout.split(" ", 2)
    assert [line for line in done.stderr.splitlines() if line.startswith("hook")] == [f"hook {b}"]
    assert options.startswith("-c work_mem=8MB ")
    assert f"tenure.term=a/{a}/" in options and f",b/{b}/" in options


def test_without_a_lease_the_steps_are_skipped():
    done = run(
        "exec", "--fence=postgres", "--on-acquire=false", "--", "printenv", "PGOPTIONS",
        environment={"TENURE_DISABLED": "1", "PGOPTIONS": "-c a=b"},
    )  # fmt: skip
    assert (done.returncode, done.stdout) == (0, "-c a=b\n") and "are skipped" in done.stderr


@pytest.mark.parametrize("disabled", ["0", "1"])
@pytest.mark.parametrize("flags", [["--fence", "redis"], ["--on-acquire", " "], ["--fence", ""]])
def test_wrong_flags_are_refused_before_waiting(flags, disabled):
    done = run("exec", *flags, "--", "true", environment={"TENURE_DISABLED": disabled})
    assert done.returncode == USAGE and flags[0] in done.stderr
