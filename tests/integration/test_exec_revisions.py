"""--trial-timeout with the real sidecar, `tenure exec` and `tenure probe`. A thread plays the
kubelet's readiness probe."""

import signal
import subprocess
import threading

import pytest
from tests.harness.process import BINARY, run
from tests.harness.waiting import eventually

GRACE = "TENURE_TRIAL_GRACE_SECONDS"
SERVES = "trap 'echo stop $POD >> $LOG; exit' TERM; echo start $POD >> $LOG; sleep 600 & wait"
CRASHES = "echo start $POD >> $LOG; exit 1"


class Pod:
    def __init__(self, sidecar, wrapper, state, check):
        self.sidecar, self.wrapper = sidecar, wrapper
        self.results = []
        self._probe = [BINARY, "probe", f"--state={state}", "--for=readiness"]
        self._probe += [f"--readiness={word}" for word in check]
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run_probes)
        self._thread.start()

    def _run_probes(self):
        while not self._done.wait(0.2):
            done = subprocess.run(self._probe, env={GRACE: "30"}, capture_output=True, check=False)
            self.results.append(done.returncode == 0)

    def wait_until_ready(self):
        eventually(lambda: self.results[-1:] == [True], 60, lambda: self.wrapper.stderr)

    def wait_for_probes(self):
        count = len(self.results)
        eventually(lambda: len(self.results) > count + 3)

    def state(self):
        return self.sidecar.status()["revision"]["state"]

    def stop(self):
        self._done.set()
        self._thread.join()


@pytest.fixture
def log(tmp_path):
    (tmp_path / "log").touch()
    return lambda: (tmp_path / "log").read_text().splitlines()


@pytest.fixture
def pod(sidecar, gated, started, tmp_path):
    """The revision is the first letter of the name."""

    def start(name, script=SERVES, check=(), flags=(), timeout="1m", grace="30", program="sh"):
        own = sidecar(
            name, f"--trial-timeout={timeout}", "--absent-lease=take", "--group=shop",
            "--rebalance-delay=1s", "--lease-duration=5s", times=(),
            environment={"POD_TEMPLATE_HASH": name[0]},
        )  # fmt: skip
        eventually(lambda: own.certainty() in ("held", "standby"))
        state = tmp_path / f"{name}.state"
        variables = {GRACE: grace, "POD": name, "LOG": str(tmp_path / "log")}
        words = [f"--probe-state={state}", *flags]
        wrapper = gated(own, program, "-c", script, flags=words, environment=variables)
        started.append(Pod(own, wrapper, state, check))
        return started[-1]

    return start


@pytest.mark.quick
def test_a_crashing_revision_is_never_ready_and_the_old_command_returns(pod, log):
    old = pod("a1")
    old.wait_until_ready()
    assert old.state() == "proven"
    new = pod("b1", CRASHES)
    eventually(lambda: log() == ["start a1", "stop a1", "start b1", "start a1"], what=log)
    assert new.wrapper.wait() == 1
    new.wait_for_probes()
    assert not any(new.results)
    assert "Revision b has failed its trial in pod b1" in new.sidecar.stderr
    assert "revision b has requested the lease" in old.wrapper.stderr
    old.wait_until_ready()


def test_a_good_revision_is_ready_at_its_first_check_and_its_standbys_after_the_proof(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", check=["exec=/bin/true", "delay=600", "timeout=60"])
    new.wait_until_ready()
    standby = pod("b2")
    standby.wait_until_ready()
    assert standby.state() == "proven"
    assert log() == ["start a1", "stop a1", "start b1"]


def test_a_revision_that_is_never_ready_is_stopped_after_the_timeout(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", check=["exec=/bin/false"], timeout="2s")
    eventually(lambda: log()[2:] == ["start b1", "stop b1", "start a1"], what=log)
    new.wait_for_probes()
    assert (new.state(), any(new.results)) == ("failed", False)


def test_a_displaced_command_gets_its_stop_signal_and_is_killed_after_the_grace_period(pod, log):
    script = "trap 'echo usr1 >> $LOG' USR1; while :; do sleep 0.1; done"
    old = pod("a1", script, flags=["--stop-signal=USR1"], grace="2")
    old.wait_until_ready()
    pod("b1")
    assert old.wrapper.wait() == 128 + signal.SIGKILL
    eventually(lambda: log() == ["usr1", "start b1"], what=log)


def test_a_pod_that_is_deleted_while_it_is_displaced_exits(pod, log):
    script = "trap 'echo stop >> $LOG; trap \"exit 0\" TERM' TERM; while :; do sleep 0.1; done"
    old = pod("a1", script)
    old.wait_until_ready()
    pod("b1")
    eventually(log)
    old.wrapper.signal(signal.SIGTERM)
    assert old.wrapper.wait() == 0


def test_a_command_that_cannot_be_run_displaces_nobody(pod, log):
    pod("a1").wait_until_ready()
    new = pod("b1", program="/nothere")
    renewals = pod("a2").sidecar.status
    eventually(lambda: renewals().get("holderSilentMs") is not None and len(new.results) > 20)
    assert (log(), new.state(), any(new.results)) == (["start a1"], "untried", False)


def test_a_shard_worker_is_ready_once_a_shard_stays_healthy_or_if_none_is_due(pod, log):
    pod("a1", flags=["--shards=2"]).wait_until_ready()
    bad = pod("b1", CRASHES, flags=["--shards=2"])
    eventually(lambda: log().count("start b1") >= 3, 60, log)
    assert not any(bad.results)
    bad.wrapper.signal(signal.SIGTERM)
    pod("c1", flags=["--shards=2"]).wait_until_ready()
    assert "start c1" in log()
    for name, count in ("c2", 2), ("d1", 3):
        pod(name, flags=[f"--shards={count}"]).wait_until_ready()
    assert "start d1" not in log()


def test_a_schedule_is_ready_as_without_the_flag(pod):
    pod("a1", flags=["--lock=job", "--schedule=0 0 1 1 *"]).wait_until_ready()


@pytest.mark.parametrize(
    ("flags", "revision", "cause"),
    [
        (["--lease=a", "--slots=2"], "a", "--slots or several leases"),
        (["--lease=a,b"], "a", "--slots or several leases"),
        (["--lease=a"], "", "Deployment, StatefulSet or DaemonSet"),
        (["--lease=a", "--trial-timeout=0s"], "a", "such as 2m"),
    ],
)
def test_the_sidecar_refuses_a_trial_that_cannot_work(flags, revision, cause):
    variables = {"CONTROLLER_REVISION_HASH": revision}
    done = run("run", "--trial-timeout=1m", *flags, environment=variables)
    assert done.returncode == 78 and cause in done.stderr, done.stderr
