"""How `tenure exec` stops a command for another revision: as the kubelet would."""

import http.server
import os
import signal
import threading

import pytest
from tests.harness.waiting import boot_now, eventually
from trial_pods import NEVER

LOOP = "while :; do sleep 0.1; done"
HANGS = "echo $$ > $LOG.pid; echo hook >> $LOG; sleep 600"


def hook(script):
    return "exec=sh\nexec=-c\nexec=" + script.replace("\n", "\n ")


@pytest.fixture
def displaced(pod):
    def start(*arguments, **options):
        old = pod("a1", *arguments, **options)
        old.wait_until_ready()
        pod("b1")
        return old

    return start


def test_the_command_gets_its_stop_signal_and_is_killed_after_the_grace_period(displaced, log):
    script = f"trap 'echo usr1 >> $LOG' USR1; {LOOP}"
    old = displaced(script, flags=["--stop-signal=USR1"], grace_seconds=2)
    assert old.wrapper.wait() == 128 + signal.SIGKILL
    eventually(lambda: log() == ["usr1", "start b1"], what=log)


def test_a_pod_that_is_deleted_while_it_is_displaced_exits(displaced, log):
    old = displaced(f"trap 'echo stop >> $LOG; trap \"exit 0\" TERM' TERM; {LOOP}")
    eventually(log)
    old.wrapper.signal(signal.SIGTERM)
    assert old.wrapper.wait() == 0


@pytest.mark.quick
@pytest.mark.parametrize("code", [0, 1])
def test_the_hook_precedes_the_stop_signal_whatever_it_returns(displaced, log, code):
    old = displaced(pre_stop=hook(f"sleep 0.5\necho hook >> $LOG\nexit {code}"))
    eventually(lambda: log() == ["start a1", "hook", "stop a1", "start b1"], what=log)
    assert ("the preStop hook failed" in old.wrapper.stderr) == (code != 0)
    old.wrapper.wait()
    assert "the container then restarts" in old.wrapper.stderr


@pytest.mark.parametrize("name", ["HUP", "QUIT", "WINCH"])
def test_a_reload_changes_no_later_stop_and_ends_no_standby(pod, log, name):
    script = f"trap 'echo reload >> $LOG' {name}; trap 'echo stop >> $LOG; exit' TERM; {LOOP}"
    options = {"flags": ["--signal-scope=command"], "pre_stop": hook("echo hook >> $LOG")}
    old = pod("a1", script, **options)
    old.wait_until_ready()
    standby = pod("a2", **options)
    standby.wait_until_ready()
    for one in old, standby:
        one.wrapper.signal(signal.Signals[f"SIG{name}"])
    eventually(lambda: log() == ["reload"], what=log)
    pod("b1")
    eventually(lambda: log() == ["reload", "hook", "stop", "start b1"], what=log)
    assert standby.wait_for_probes()


@pytest.mark.parametrize("text", ["exec=/nothere", "nonsense"])
def test_a_hook_that_cannot_be_run_does_not_prevent_the_stop(displaced, log, text):
    displaced(pre_stop=text)
    eventually(lambda: log() == ["start a1", "stop a1", "start b1"], what=log)


def test_an_http_hook_is_requested(displaced, log):
    seen = []

    class Drain(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            seen.append((self.path, self.headers["X-Why"], log()))
            self.send_response(204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Drain) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        displaced(pre_stop=f"http=/drain\nport={server.server_port}\nheader=X-Why:stop")
        eventually(lambda: "start b1" in log(), what=log)
    assert seen == [("/drain", "stop", ["start a1"])]


def test_during_a_sleep_beyond_the_lease_duration_the_pod_is_ready_and_live(displaced, log):
    old = displaced(pre_stop="sleep=8")
    eventually(lambda: "stopping the command" in old.wrapper.stderr)
    began, probes = boot_now(), len(old.results)
    assert old.probe("liveness", NEVER)
    eventually(lambda: boot_now() > began + 6)
    assert all(old.results[probes:]) and log() == ["start a1"]
    eventually(lambda: log() == ["start a1", "stop a1", "start b1"], what=log)
    assert "lost" not in old.wrapper.stderr


def test_after_a_hook_that_only_sleeps_exec_waits_again(displaced, log):
    old = displaced(pre_stop=hook("sleep 0.1"))
    eventually(lambda: "start b1" in log(), what=log)
    assert old.wait_for_probes()


def test_a_hook_may_stop_the_command_itself(displaced, log):
    old = displaced(f"echo $$ > $LOG.pid; {LOOP}", pre_stop=hook("kill $(cat $LOG.pid); sleep 600"))
    eventually(lambda: log() == ["start b1"], what=log)
    assert old.wrapper.wait() == 128 + signal.SIGTERM


@pytest.mark.parametrize("cause", ["grace period", "SIGTERM", "lost lease"])
def test_a_hook_that_hangs_is_killed_and_the_command_gets_one_signal(
    displaced, log, tmp_path, cause
):
    script = "trap 'echo stop >> $LOG; left=5' TERM\n"
    script += "while [ $((left -= 1)) != 0 ]; do sleep 0.1; done"
    grace = 2 if cause == "grace period" else 600
    old = displaced(script, pre_stop=hook(HANGS), grace_seconds=grace)
    eventually(lambda: log() == ["hook"], what=log)
    if cause == "SIGTERM":
        old.wrapper.signal(signal.SIGTERM)
    elif cause == "lost lease":
        old.sidecar.kill()
    eventually(lambda: log() == ["hook", "stop", "start b1"], what=log)
    with pytest.raises(ProcessLookupError):
        os.killpg(int((tmp_path / "log.pid").read_text()), 0)
