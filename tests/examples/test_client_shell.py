"""clients/shell in pipelines, subshells and background jobs.

A line that makes a test send a signal is printed with `env echo`: zsh repeats the output of its
own `echo` if a trap interrupts it and exits.
"""

import os
import re
import shutil
import signal

import false_sidecar as says
import pytest
from lease_pause import pause
from tests.harness.client_readme import Page
from tests.harness.guarded_writers import CLIENTS, Writer, call, variants
from tests.harness.waiting import eventually

MAIN = """
main() {
  trap 'echo lost; exit' TERM
  tenure_held || exit
  echo began
  while read -r _; do tenure_generation; echo "generation $tenure_generation"; done
  while :; do sleep 0.1; done
}
"""


@pytest.fixture(
    params=variants("sh", "bash", "zsh --emulate sh", "busybox sh", quick=["sh", "bash"])
)
def script(request, false, tmp_path, started):
    shell = request.param.split()
    if not shutil.which(shell[0]):
        pytest.skip(f"THE SHELL CLIENT DID NOT RUN IN {shell[0].upper()}: it is not installed")

    def start(text, environment=None):
        command = [*shell, "-c", f'. "{CLIENTS}/shell/tenure.sh"\n{text}']
        environment = environment or {"TENURE_SOCKET": false.address}
        started.append(made := Writer(command, tmp_path, environment))
        return made

    return start


def two_more_queries(false):
    asked = false.asked
    eventually(lambda: false.asked >= asked + 2)


@pytest.mark.parametrize("call", ["main | cat", "(main)", ': "$(main >&3)"'])
def test_a_term_in_a_subshell_lasts_and_its_loss_stops_only_that_subshell(script, false, call):
    one = script(f"exec 3>&1\n{MAIN}\n{call}\necho after")
    assert one.hear() == "began"
    two_more_queries(false)
    assert one.say("ask") == "generation 42"
    false.act = says.whole(says.standby())
    assert [one.hear(), one.hear()] == ["lost", "after"]


def test_subshells_and_background_jobs_use_the_term_of_the_script(script):
    one = script("""
        tenure_held
        show() { tenure_generation && echo "$1 $tenure_generation"; }
        echo a | while read -r name; do show "$name"; done
        echo "$(show b)"
        show c &
        wait
        show d
    """)
    assert [one.hear() for _ in range(4)] == ["a 42", "b 42", "c 42", "d 42"]


def test_a_term_in_a_subshell_leaves_the_term_of_the_script_alone(script):
    one = script("""
        tenure_held
        (tenure_held; tenure_leave)
        sleep 1.5
        tenure_generation; echo "generation $tenure_generation"
    """)
    assert one.hear() == "generation 42"


def test_a_refusal_that_a_subshell_sees_ends_the_term_of_the_script(script, false):
    one = script("""
        trap : TERM
        tenure_held; echo began
        until read -r _; do :; done
        (tenure_generation) || echo refused
        until read -r _; do :; done
        tenure_generation || echo ended
    """)
    assert one.hear() == "began"
    false.act = says.whole(says.standby())
    assert one.say("ask") == "refused"
    false.act = says.whole(says.held())
    assert one.say("ask") == "ended"


def test_the_work_of_a_loop_stops_when_the_script_is_killed(script, false):
    one = script("""
        work() { trap 'echo stopped; exit' TERM; env echo began; while :; do sleep 0.1; done; }
        tenure_each_term '' work
    """)
    assert one.hear() == "began"
    one.signal(9)
    assert one.hear() == "stopped"


@pytest.mark.parametrize("options", ["+eu", "-eu"])
def test_a_loop_in_a_pipeline_reads_its_input_and_returns_the_failure(script, options):
    one = script(f"""
        set {options}
        work() {{ read -r line; echo "$1 $line"; [ "$line" = a ] || return 7; }}
        printf 'a\\nb\\n' | tenure_each_term '' work got || echo "status $?"
        printf 'c\\n' | tenure_each_term '' work got
    """)
    assert [one.hear() for _ in range(4)] == ["got a", "got b", "status 7", "got c"]
    assert one.wait() == 7


@pytest.mark.ci
def test_a_loop_goes_on_after_a_loss(script, false):
    one = script("""
        set -eu
        work() { tenure_generation; echo "began $tenure_generation"; while :; do sleep 0.1; done; }
        tenure_each_term '' work
    """)
    assert one.hear() == "began 42"
    false.act = says.whole(says.held("43"))
    assert one.hear() == "began 43"


@pytest.mark.parametrize("options", ["+eu", "-eu"])
def test_once_records_only_a_function_that_succeeds(script, sockets, options):
    one = script(f"""
        set {options}
        work() {{ trap 'echo cleanup' EXIT; read -r code; echo "$1 $code"; return "$code"; }}
        attempt() {{ tenure_once -l job a work got && echo "$tenure_ran" || echo "status $?"; }}
        printf '7\\n0\\n0\\n' | {{ attempt; attempt; attempt; }}
        tenure_once b true
        for id in '' 'a b'; do tenure_once "$id" true || echo "status $?"; done
    """, sockets)  # fmt: skip
    assert [one.hear() for _ in range(9)] == [
        "got 7", "cleanup", "status 7", "got 0", "cleanup", "true", "false",
        "status 64", "status 64",
    ]  # fmt: skip


def test_once_inside_a_term_leaves_that_term_alone(script, sockets):
    one = script("""
        set -eu
        tenure_held; tenure_generation; before=$tenure_generation
        tenure_once a tenure_generation
        (tenure_held; tenure_leave)
        tenure_generation; echo "$tenure_ran $((tenure_generation - before))"
        tenure_leave
    """, sockets)  # fmt: skip
    assert one.hear() == "true 0"


def test_a_run_that_ends_at_once_keeps_its_status(script, sockets):
    one = script("""
        for id in $(seq 20); do tenure_once "run-$id" true || echo "$id: $?"; done
        echo finished
    """, sockets)  # fmt: skip
    assert one.hear(120) == "finished"


def test_a_run_that_is_interrupted_is_not_recorded_whatever_its_status(script, sockets):
    one = script("""
        trap : TERM
        work() { trap 'exit 0' TERM; env echo began; while :; do sleep 0.1; done; }
        tenure_once a work || echo interrupted
        tenure_once a true; echo "$tenure_ran"
    """, sockets)  # fmt: skip
    assert one.hear() == "began"
    one.signal(15)
    assert [one.hear(), one.hear()] == ["interrupted", "true"]


@pytest.mark.thorough
def test_a_loop_is_drained_by_a_pause_and_goes_on_after_it(script, sockets, dev):
    one = script("""
        set -eu
        work() { trap 'echo stopped; exit' TERM; env echo began; while :; do sleep 0.1; done; }
        tenure_each_term '' work
    """, sockets)  # fmt: skip
    assert one.hear() == "began"
    pause(dev, "moving the database")
    assert one.hear() == "stopped"
    eventually(lambda: not dev.lease("job")["spec"]["holderIdentity"])
    pause(dev, None)
    assert one.hear() == "began"


def test_set_e_fails_a_run_at_its_first_failed_command(script, sockets):
    text = """
        set -e
        work() { "$1"; echo "went on"; }
        tenure_once day1 work {}
        echo "ran $tenure_ran"
    """
    assert script(text.replace("{}", "false"), sockets).wait() == 1
    retry = script(text.replace("{}", "true"), sockets)
    assert [retry.hear(), retry.hear()] == ["went on", "ran true"]


def test_the_readme_runs_a_job_once(sidecar, tmp_path):
    flags = "--lease", "billing", "--absent-lease", "take"
    holder = sidecar("holder", *flags, times=("--preset", "default"))
    holder.wait_for("held")
    (code,) = Page("shell").files_under("Run once").values()
    (tmp_path / "tenure.sh").symlink_to(CLIENTS / "shell/tenure.sh")
    options = {"folder": tmp_path, "environment": {"TENURE_CONTROL_SOCKET": holder.control_socket}}
    first, second = (call("sh", "-c", code, "sh", "2026-11-29", **options) for _ in range(2))
    assert first.startswith("billing 2026-11-29 with generation")
    assert second == "2026-11-29 was already billed\n"


@pytest.mark.thorough
def test_a_shell_keeps_its_one_lock_and_a_subshell_takes_another(script, member):
    one = script(
        """
        set -eu
        tenure_lock 'a b'
        tenure_lock c || echo "again $?"
        tenure_held || echo "lease $?"
        (tenure_lock -t 0 'a b' || echo "same $?")
        (tenure_lock -t 0 a+b && echo "$tenure_key" && tenure_leave)
        tenure_generation && echo "$tenure_key"
        tenure_lock -t soon a || echo "usage $?"
        tenure_leave
        TMPDIR=/missing tenure_lock 'a b' && echo "without TMPDIR"
        tenure_leave
        """,
        {"TENURE_CONTROL_SOCKET": member("one").control_socket},
    )
    expected = ["again 64", "lease 64", "same 1", "a+b", "a b", "usage 64", "without TMPDIR"]
    assert [one.hear() for _ in expected] == expected


@pytest.mark.thorough
def test_a_trapped_signal_ends_the_wait_for_a_lock(script, member, tmp_path):
    pod, files = member("one"), tmp_path / "files"
    files.mkdir()
    environment = {"TENURE_CONTROL_SOCKET": pod.control_socket, "TMPDIR": str(files)}
    assert script("tenure_lock a && echo locked; read -r _", environment).hear() == "locked"
    waiter = script('trap : TERM; tenure_lock a; echo "$?"; read -r _', environment)

    def waiting():
        return re.search(r"^tenure_locks_waiting\S* (\d+)", pod.probe("/metrics").text, re.M)[1]

    eventually(lambda: waiting() == "1")
    waiter.signal(signal.SIGTERM)
    assert int(waiter.hear()) > 128
    eventually(lambda: waiting() == "0")
    assert len(list(files.iterdir())) == 1  # the holder's


@pytest.mark.thorough
@pytest.mark.parametrize("trap", [":", "exit"])
def test_a_grant_that_crosses_a_signal_keeps_no_hold(script, false, trap):
    # curl has the grant's id, and waits for one more byte.
    body = says.granted().partition(b"\r\n\r\n")[2]
    false.routes[b"/v1/lock"] = says.bound(says.answer(200, body, missing=1))
    environment = {"TENURE_CONTROL_SOCKET": false.address}
    waiter = script(f"trap {trap} TERM; tenure_lock -m 60 a; read -r _", environment)
    eventually(lambda: false.targets)
    assert waiter.is_silent(1)
    waiter.signal(signal.SIGTERM)
    eventually(lambda: "/v1/unlock?grant=g-1&code=1" in false.targets)


def test_a_run_by_key_that_completes_after_sigterm_is_recorded(script, member):
    one = script("""
        work() {
          trap 'tenure_complete; exit 0' TERM
          env echo began
          while :; do sleep 0.1; done
        }
        trap : TERM
        for _ in 1 2; do tenure_once -k 'a b' id work; echo "$? $tenure_ran"; done
    """, {"TENURE_CONTROL_SOCKET": member("one").control_socket})  # fmt: skip
    assert one.hear() == "began"
    one.signal(signal.SIGTERM)
    assert [one.hear(), one.hear()] == ["0 true", "0 false"]


@pytest.mark.thorough
def test_a_run_by_key_stays_connected_until_its_work_has_stopped(script, member, tmp_path):
    """Neither a signal to the process group nor the end of the script may free the key."""
    environment = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    one = script("""
        work() {
          trap : TERM
          env echo began
          until [ -e finish ]; do sleep 0.1; done
          tenure_complete
        }
        tenure_once -k a id work
    """, environment)  # fmt: skip
    assert one.hear() == "began"
    os.killpg(one.pid, signal.SIGTERM)
    other = script('tenure_once -k a id true; echo "$? $tenure_ran"', environment)
    assert other.is_silent(1)
    (tmp_path / "finish").touch()
    assert other.hear() == "0 false"


def test_a_mistake_fails_before_any_request(script, false):
    mistakes = (
        "tenure_once id no_such_function", "tenure_once -x true id true",
        "tenure_once -k '' id true", "tenure_each_term '' no_such_function",
        "tenure_held '' 5s", "tenure_complete", "tenure_once -K true true",
    )  # fmt: skip
    sockets = dict.fromkeys(("TENURE_SOCKET", "TENURE_CONTROL_SOCKET"), false.address)
    one = script("".join(f"{each}; echo $?\n" for each in mistakes), sockets)
    assert [one.hear() for _ in mistakes] == ["64"] * len(mistakes)
    assert not false.targets


def test_a_run_that_ends_right_after_tenure_complete_keeps_its_status(script, sockets):
    one = script("""
        work() { sleep 0.05; tenure_complete; }
        for id in 1 2 3 4 5 6 7 8 9 10; do tenure_once "run$id" work; echo "$? $tenure_ran"; done
    """, sockets)  # fmt: skip
    assert [one.hear() for _ in range(10)] == ["0 true"] * 10
