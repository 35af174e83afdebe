#!/usr/bin/env python3
"""Measures rollouts and busy leases beside the last release, and prints a Markdown table.

Pods are processes at the default timings. Each cell has its own `tenure dev`, and all cells
run at the same time.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from tests.apiserver.relay import Relay
from tests.harness import releases
from tests.harness.dev_server import DevServer
from tests.harness.process import BINARY, Process
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

# It stamps its start and its end, and exits with 0 at SIGTERM, as most servers do.
SERVER = 'trap "date +%s.%N >>$0; kill \\$!; exit" TERM; date +%s.%N >>$0; sleep 9999 & wait'


class Pods(contextlib.ExitStack):
    def __init__(self, program, seconds):
        super().__init__()
        self.program, self.seconds = program, seconds
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.dev = DevServer(self.folder)
        self.callback(self.dev.stop)
        self._names = (f"p{number}" for number in itertools.count())

    def access(self, kubeconfig=None):
        config = kubeconfig or self.dev.kubeconfig
        return ["--kubeconfig", config, "--lease", "job", "--absent-lease", "take"]

    def sidecar(self, kubeconfig=None):
        flags = [*self.access(kubeconfig), "--reader-grace", "250ms"]
        pod = Sidecar(self.folder, next(self._names), flags, times=(), program=self.program)
        self.callback(pod.stop)
        eventually(lambda: pod.certainty() in ("held", "standby"))
        return pod

    def exec(self, pod, *words):
        """Without a pod, it is `exec --direct`."""
        direct = ["--direct", *self.access()]
        where = ["--control-socket", pod.control_socket] if pod else direct
        words = ["exec", *where, *words]
        process = Process(self.folder, next(self._names), words, program=self.program, tied=False)
        self.callback(process.stop)
        return process

    def repeat(self, *calls):
        """Repeats each call without a pause, and returns the exit codes of each."""
        running = [self.exec(*call) for call in calls]
        codes = [[] for _ in calls]
        end = time.monotonic() + self.seconds
        while time.monotonic() < end:
            for index, process in enumerate(running):
                if not process.running:
                    codes[index].append(process.wait())
                    running[index] = self.exec(*calls[index])
            time.sleep(0.02)
        return codes

    def rates(self, sidecars, *flags):
        """The jobs of one second that each pod completes in a minute."""
        codes = self.repeat(*((pod, *flags, "--", "sleep", "1") for pod in sidecars))
        return [one.count(0) * 60 / self.seconds for one in codes]


def rollout(pods):
    """Leader changes / seconds without a leader: 5 pods, the oldest replaced every 4 s"""
    stamps = pods.folder / "stamps"

    def start():
        pod = pods.sidecar()
        return pods.exec(pod, "--", "sh", "-c", SERVER, stamps), pod

    replicas = [start() for _ in range(5)]
    rollouts = max(pods.seconds // 20, 1)
    time.sleep(4)
    for _ in range(5 * rollouts):
        for process in replicas.pop(0):
            process.terminate()
            process.wait()
        replicas.append(start())
        time.sleep(4)
    times = [float(line) for line in stamps.read_text().split()]
    gaps = [began - ended for ended, began in zip(times[1::2], times[2::2], strict=True)]
    return f"{len(gaps) / rollouts:.1f} / {sum(gaps) / rollouts:.1f}"


def busy(pods):
    """Jobs a minute: three busy pods"""
    return f"{sum(pods.rates([pods.sidecar() for _ in range(3)])):.0f}"


def slow(pods, count, *flags):
    sidecars = [pods.sidecar() for _ in range(count)]
    pods.dev.fault("slowAdmission", "update", delayMs=2300)
    return " and ".join(f"{rate:.0f}" for rate in pods.rates(sidecars, *flags))


def slow_alone(pods):
    """Jobs a minute: a lone pod, writes of 2.3 s"""
    return slow(pods, 1, "--timeout", "5s")


def slow_pair(pods):
    """Jobs a minute: two busy pods, writes of 2.3 s"""
    return slow(pods, 2)


def further(pods):
    """Jobs a minute: a pod 50 ms further away / each of two near ones"""
    relay = pods.enter_context(Relay(pods.dev.address, delay=0.025))
    config = pods.folder / "far.kubeconfig"
    near = f":{pods.dev.address[1]}"
    config.write_text(pods.dev.kubeconfig.read_text().replace(near, f":{relay.port}"))
    *others, far = pods.rates([pods.sidecar(), pods.sidecar(), pods.sidecar(config)])
    return f"{far:.0f} / {statistics.mean(others):.0f}"


def retrying(pods):
    """Tries of `--direct --timeout 8s` that ran, beside three pods with jobs of 10 s"""
    others = [(pods.sidecar(), "--", "sleep", "10") for _ in range(3)]
    codes = pods.repeat(*others, (None, "--timeout", "8s", "--", "true"))[-1]
    return f"{codes.count(0)} of {len(codes)}"


def dead_waiters(pods):
    """Tries with `--timeout 1s` that ran, behind three killed waiters"""
    first = pods.sidecar()
    pods.exec(first, "--", "sleep", "4")
    sidecars = [pods.sidecar() for _ in range(4)]
    jobs = {pod: pods.exec(pod, "--", "sleep", "9999") for pod in sidecars}
    time.sleep(10)
    (holder,) = (pod for pod in sidecars if pod.certainty() == "held")
    for pod in set(sidecars) - {holder}:
        pod.kill()
    for process in (first, holder, jobs[holder]):
        process.terminate()
    live = pods.sidecar()
    codes = [pods.exec(live, "--timeout", "1s", "--", "true").wait() for _ in range(3)]
    return f"{codes.count(0)} of 3"


ROWS = (rollout, busy, slow_alone, slow_pair, further, retrying, dead_waiters)


def measure(row, program, seconds):
    with Pods(program, seconds) as pods:
        return row(pods)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=400)
    seconds = parser.parse_args().seconds
    builds = {releases.LAST_VERSION: releases.program(), "This version": BINARY}
    print(f"| | {' | '.join(builds)} |\n|---{'|---' * len(builds)}|")
    with concurrent.futures.ThreadPoolExecutor(len(ROWS) * len(builds)) as pool:
        cells = {r: [pool.submit(measure, r, b, seconds) for b in builds.values()] for r in ROWS}
        for row, results in cells.items():
            texts = (f"failed: {r.exception()!r}" if r.exception() else r.result() for r in results)
            print(f"| {row.__doc__} | {' | '.join(texts)} |")


if __name__ == "__main__":
    main()
