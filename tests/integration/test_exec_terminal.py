"""`tenure exec` on a terminal: the command can ask there, and Ctrl-C and Ctrl-Z
do what they do without `tenure exec`."""

import os
import signal
import time

import pytest
from pseudo_terminal import Terminal
from tests.harness.guarded import state
from tests.harness.lease_times import short_lease, steady
from tests.harness.process import BINARY, Process, run
from tests.harness.waiting import eventually

pytestmark = steady

CTRL_C, CTRL_Z = b"\x03", b"\x1a"


@pytest.fixture
def terminal(started):
    def start(*program, **environment):
        made = Terminal([str(word) for word in program], environment)
        started.append(made)
        return made

    return start


def exec_words(holder, *words):
    sockets = ["--control-socket", holder.control_socket]
    return [BINARY, "exec", *sockets, "--status-socket", holder.status_socket, *words]


def test_a_command_can_ask_on_the_terminal(holder, terminal):
    ask = 'printf "password: " >/dev/tty; read answer </dev/tty; echo "got $answer"'
    asked = terminal(*exec_words(holder, "--", "sh", "-c", ask))
    asked.read_until("password: ")
    asked.type(b"blue\n")
    asked.read_until("got blue")
    assert asked.end() == 0


def test_it_can_ask_under_several_leases(dev, terminal):
    flags = ["--direct", "--kubeconfig", dev.kubeconfig, "--absent-lease", "take"]
    ask = 'read answer; echo "got $answer"'
    asked = terminal(BINARY, "exec", *flags, "--lease", "a,b", "--", "sh", "-c", ask)
    asked.type(b"blue\n")
    asked.read_until("got blue")
    assert asked.end() == 0


def test_output_that_nobody_takes_does_not_hold_up_the_watchdog(holder, terminal):
    """The command dies by a signal, so the terminal's settings are restored. Meanwhile
    its child is blocked in a write."""
    script = "read a; yes & sleep 1; kill -KILL $$"
    job = terminal(*exec_words(holder, "--", "sh", "-c", f"echo on; {script}"))
    job.read_until("on")
    job.type(b"\n")
    eventually(lambda: not holder.status()["workRunning"], what="the work is ended")
    assert job.end() == 128 + signal.SIGKILL


def test_sigstop_for_the_command_stops_it_alone(holder, gated):
    job = gated(holder, "sh", "-c", "echo $$; kill -STOP $$; echo went on")
    eventually(lambda: job.stdout)
    pid = int(job.stdout.split()[0])
    time.sleep(1)  # nothing tells that nothing happens
    eventually(lambda: state(pid) == "T")
    os.kill(pid, signal.SIGCONT)
    assert job.wait() == 0 and "went on" in job.stdout


def test_after_the_answer_ctrl_c_ends_the_command(holder, terminal):
    script = 'read a </dev/tty; echo "got $a"; exec sleep 60'
    asked = terminal(*exec_words(holder, "--", "sh", "-c", script))
    asked.type(b"blue\n")
    asked.read_until("got blue")
    asked.type(CTRL_C)
    assert asked.end() == 128 + signal.SIGINT


@pytest.mark.parametrize("once", [[], ["--once", "--run-id", "billing:2026-12-23"]])
def test_ctrl_c_comes_once_and_ends_a_run_that_is_not_recorded(holder, terminal, once):
    script = 'trap "echo caught; n=1" INT; echo begun; until [ "$n" ]; do sleep 0.1; done'
    job = terminal(*exec_words(holder, *once, "--", "sh", "-c", script))
    job.read_until("begun")
    job.type(CTRL_C)
    job.read_until("caught")
    job.end()
    assert job.text.count("caught") == 1
    assert "done" not in run("runs", "--status-socket", holder.status_socket).stdout


def test_ctrl_c_ends_the_script_around_it(holder, terminal):
    words = exec_words(holder, "--", "sh", "-c", "echo on; exec sleep 60")
    script = terminal("bash", "-c", '"$@"; exit 0', "-", *words)
    script.read_until("on")
    script.type(CTRL_C)
    assert script.end() == -signal.SIGINT


def test_ctrl_c_reaches_a_command_with_a_process_group_of_its_own(holder, terminal):
    job = terminal(*exec_words(holder, "--", "timeout", "60", "sh", "-c", "echo on; sleep 60"))
    job.read_until("on")
    job.type(CTRL_C)
    assert job.end() != 0


def test_ctrl_z_does_nothing_where_no_shell_could_continue(holder, terminal):
    # No child: one that stops between vfork and exec keeps its parent from it.
    script = 'trap "echo over; exit 0" CONT; echo on; while :; do :; done'
    job = terminal(*exec_words(holder, "--", "sh", "-c", script))
    job.read_until("on")
    job.type(CTRL_Z)
    job.read_until("over")
    assert job.end() == 0


@short_lease
def test_a_job_that_ctrl_z_stopped_goes_on_or_ends_with_its_claim(
    holder, terminal, tmp_path
):
    stamp = tmp_path / "stamp"
    work = f"while :; do echo $$ >>{stamp}; sleep 0.05; done"
    # Not sh: a child that stops between vfork and exec keeps its parent from stopping.
    words = exec_words(holder, "--", "bash", "-c", f"'{work}'")
    shell = terminal("bash", "--norc", "--noediting", "-i", PS1="$ ")

    def grows():
        before = stamp.stat().st_size
        time.sleep(0.5)  # nothing tells that nothing happens
        return stamp.stat().st_size > before

    shell.type(" ".join(str(word) for word in words).encode() + b"\n")
    eventually(stamp.exists)
    shell.type(CTRL_Z)
    shell.read_until("Stopped")
    assert not grows()
    shell.type(b"fg\n")
    eventually(grows)
    shell.text = ""
    shell.type(CTRL_Z)
    shell.read_until("Stopped")
    pid = int(stamp.read_text().split()[0])
    holder.kill()
    eventually(lambda: not os.path.exists(f"/proc/{pid}"))
    shell.type(b"fg\n")
    shell.read_until("lease was lost")
    shell.type(b"exit\n")
    shell.end()
