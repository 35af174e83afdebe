"""Locks on a real API server under freezes, kills and partitions.

TENURE_LOCK_GRANTS sets the length of the history.
"""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import time

import pytest
from tests.harness import network_cut
from tests.harness.group_stage import GroupStage, go_tool
from tests.harness.process_tree import send
from tests.harness.sidecar import FAST
from tests.harness.waiting import boot_now_ns, eventually

GRANTS = int(os.environ.get("TENURE_LOCK_GRANTS", "1000"))
# Seconds: within the renew deadline, beyond it, and beyond the lease duration.
PAUSES = (0.5, 2.5, 4.5)


class Pod:
    """A sidecar and three applications, which outlive its restarts."""

    def __init__(self, stage, history, chance):
        self._stage, self._history, self._chance = stage, history, chance
        self.user = network_cut.fresh_user()
        self._link = stage.folder / f"socket-{self.user}"
        self.killed_at = {}  # by pid
        self.start_sidecar()
        self.apps = [self._app() for _ in range(3)]

    def start_sidecar(self):
        self.sidecar = self._stage.member("--lock-rate=0", user=self.user)
        self._link.unlink(missing_ok=True)
        self._link.symlink_to(self.sidecar.control_socket)

    def _app(self):
        arguments = self._link, self._history, str(self._chance.random())
        worker = pathlib.Path(__file__).with_name("lock_worker.py")
        return subprocess.Popen([sys.executable, "-B", worker, *arguments])

    def kill_app(self, restart=True):
        app = self.apps.pop(0)
        self.killed_at[app.pid] = boot_now_ns()
        app.kill()
        assert app.wait() == -signal.SIGKILL
        if restart:
            self.apps.append(self._app())

    def kill_apps(self):
        while self.apps:
            self.kill_app(restart=False)


@contextlib.contextmanager
def frozen(*pids):
    send(pids, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def inflict(fault, pod, plane, seconds):
    if fault == "kill sidecar":
        pod.sidecar.kill()
        pod.start_sidecar()
    if fault == "kill application":
        pod.kill_app()
    during = {
        "freeze sidecar": lambda: frozen(pod.sidecar.pid),
        "freeze application": lambda: frozen(*(app.pid for app in pod.apps)),
        "freeze etcd": lambda: frozen(plane.etcd_pid),
        "cut requests": lambda: network_cut.NetworkCut(pod.user, plane.port, "requests"),
        "cut answers": lambda: network_cut.NetworkCut(pod.user, plane.port, "answers"),
    }
    with during.get(fault, contextlib.nullcontext)():
        time.sleep(seconds if fault in during else 0.5)


FAULTS = (
    "freeze sidecar", "cut answers", "kill sidecar", "freeze application", "kill application",
    "cut requests", "freeze etcd",
)  # fmt: skip


def granted(path):
    return path.read_text().count("Granted")


def read_history(path, killed_at):
    """Each grant ends when its caller stopped, was killed, or ran out of time."""
    grants = collections.defaultdict(dict)
    for line in path.read_text().splitlines():
        name, facts = json.loads(line)
        grants[name] |= facts
    for grant in grants.values():
        grant["Ended"] = min(grant["until"], grant.get("stopped") or killed_at[grant["pid"]])
    return [grant for grant in grants.values() if grant["Ended"] > grant["Granted"]]


def violations(grants):
    ordered = sorted(grants, key=lambda grant: (grant["Key"], grant["Granted"]))
    return [
        (a, b)
        for a, b in itertools.pairwise(ordered)
        if a["Key"] == b["Key"]
        and (a["Ended"] > b["Granted"] or a["Generation"] >= b["Generation"])
    ]


def test_the_checkers_refuse_an_overlap_and_a_falling_generation(programs):
    def grant(key, generation, begins, ends):
        return {"Key": key, "Generation": generation, "Asked": begins, "Granted": begins + 1,
                "Ended": ends}  # fmt: skip

    grants = [
        grant("sound", 1, 0, 10), grant("sound", 2, 20, 30),
        grant("overlap", 1, 0, 25), grant("overlap", 2, 20, 30),
        grant("falling", 2, 0, 10), grant("falling", 1, 20, 30),
    ]  # fmt: skip
    assert go_tool("check", grants) == {"sound": "Ok", "overlap": "Illegal", "falling": "Illegal"}
    assert [a["Key"] for a, _ in violations(grants)] == ["falling", "overlap"]


def test_grants_never_overlap_and_generations_rise_under_faults(plane):
    if reason := network_cut.unavailable():
        pytest.skip(reason)
    chance = random.Random(26)
    faults = collections.Counter()
    with GroupStage(plane, times=FAST) as stage, contextlib.ExitStack() as cleanup:
        history = stage.folder / "history"
        history.touch()
        pods = []
        for _ in range(4):
            pods.append(Pod(stage, history, chance))
            cleanup.callback(pods[-1].kill_apps)
        for fault in itertools.cycle(FAULTS):
            before = granted(history)
            if before >= GRANTS * 1.01 and len(faults) == len(FAULTS):
                break
            inflict(fault, chance.choice(pods), plane, chance.choice(PAUSES))
            faults[fault] += 1
            eventually(lambda n=before: granted(history) > n + 50, 60, pause=0.2)
        cleanup.close()
        # The records of killed sidecars and applications go, and then the members.
        eventually(lambda: len(stage.stored()) == len(pods), 60, stage.stored, pause=0.5)
        for pod in pods:
            pod.sidecar.terminate()
            assert pod.sidecar.wait() == 0
        assert stage.stored() == []
        killed_at = {pid: at for pod in pods for pid, at in pod.killed_at.items()}
        grants = read_history(history, killed_at)
    print(f"{len(grants)} grants; faults: {dict(faults)}")
    assert len(grants) >= GRANTS
    assert violations(grants) == []
    assert set(go_tool("check", grants).values()) == {"Ok"}
