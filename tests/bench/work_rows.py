"""The time without work: from one application's last unit of work to the next one's first."""

import contextlib
import random
import subprocess
import sys
import time

from subject import HERE, INTERVAL, Stage, Tenure, wait_until  # first: sets sys.path

from fault_rows import summary
from tests.harness.process import Process

PATIENCE = 30  # seconds, after which a trial has failed


class Pod:
    """A sidecar and its application. `mode`: see stamping_worker.py."""

    def __init__(self, stage, subject, mode, cleanup):
        self.sidecar = sidecar = stage.start(subject)
        wait_until(sidecar.ready, PATIENCE, "sidecar ready")
        sidecar.unwatch()
        command = [sys.executable, "-B", HERE / "stamping_worker.py", mode]
        if mode == "exec":
            socket = f"--control-socket={sidecar.control_socket}"
            command = [subject.program, "exec", socket, "--", *command]
        else:
            command.append(sidecar.status_socket if mode == "client" else sidecar.address[1])
        self.app = Process(stage.folder, f"{sidecar.name}-app", command[1:], program=command[0])
        cleanup.callback(self.app.stop)

    def stamps(self):
        return [int(line) for line in self.app.stdout.split("\n")[:-1]]


def roll_out(stage, old, new):
    """As the kubelet stops a pod: the application first, then its native sidecar."""
    old.app.terminate()
    old.app.wait(PATIENCE)
    old.sidecar.terminate()


def hand_over(stage, old, new):
    subprocess.run(
        [old.sidecar.program, "hand-over", "--lease=work", f"--to={new.sidecar.name}",
         f"--kubeconfig={stage.plane.admin}", f"--namespace={stage.namespace}"],
        capture_output=True, timeout=PATIENCE, check=True,
    )  # fmt: skip


def _trial(plane, subject, mode, change):
    with Stage(plane, ["work"]) as stage, contextlib.ExitStack() as cleanup:
        old = Pod(stage, subject, mode, cleanup)
        wait_until(old.stamps, PATIENCE, "first work")
        new = Pod(stage, subject, mode, cleanup)
        time.sleep(1 + random.uniform(0, INTERVAL))  # at any point between two renewals
        change(stage, old, new)
        wait_until(new.stamps, PATIENCE, "the successor works")
        time.sleep(0.1)  # so that an overlap shows
        return (new.stamps()[0] - old.stamps()[-1]) / 1e6


def without_work(plane, subject, trials):
    scenarios = {"roll-out": ("leader", roll_out)}
    if issubclass(subject, Tenure):
        scenarios = {
            "roll-out": ("client", roll_out),
            "roll-out under exec": ("exec", roll_out),
            "tenure hand-over": ("client", hand_over),
        }
    rows = {}
    for name, scenario in scenarios.items():
        gaps = []
        for _ in range(trials):
            try:
                gaps.append(_trial(plane, subject, *scenario))
            except (RuntimeError, subprocess.SubprocessError) as error:
                print(f"{subject.kind}, {name}: {error}", file=sys.stderr)
        rows[name] = summary(gaps) | {
            "trials": trials,
            "failed": trials - len(gaps),
            "overlaps": sum(gap < 0 for gap in gaps),
        }
    return rows
