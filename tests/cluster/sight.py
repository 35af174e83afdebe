"""Asks every sidecar of the cluster, many times a second, whether it holds: over the
same socket as its application, from outside the pod."""

import contextlib
import itertools
import os
import pathlib
import threading

from tests.harness import oracle
from tests.harness.sampler import Sampler, parse_leader, parse_status
from tests.harness.waiting import boot_now_ns, eventually

FOLDER = "volumes/kubernetes.io~empty-dir/tenure-status"
LOOK = 0.02  # seconds between two looks for new pods
SECOND = 1_000_000_000


# What to ask, and how to read the answer.
SIDECAR = "/v1/status", parse_status
ELECTOR = "/leader", parse_leader  # of the client-go peer


class Sight:
    """With `with`: of the pods whose names begin with `prefix`, or one of several."""

    def __init__(self, cluster, prefix, question=SIDECAR):
        self._prefix = prefix
        self._question = question
        self._places = [node.folder for node in cluster.nodes]
        # The path of a socket may have 107 bytes, and the kubelet's are longer.
        self._links = cluster.folder / "sockets"
        self._links.mkdir(exist_ok=True)
        self._samplers = {}
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._look, daemon=True)

    def __enter__(self):
        self.began = boot_now_ns()
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._thread.join()
        for sampler in self._samplers.values():
            sampler.stop()

    def history(self):
        """{pod: samples}, as the oracle of the API server's ring takes it."""
        every = list(self._samplers.values())
        return {sampler.name: sampler.samples for sampler in every if sampler.samples}

    def violations(self):
        history = self.history()
        return oracle.overlaps(history) + oracle.unordered_generations(history)

    def terms(self):
        """In their order: who held, from when to when at least."""
        history = self.history()
        every = [w for name in history for w in oracle.windows(name, history[name])]
        return sorted((w for w in every if w.last > w.first), key=lambda w: w.first)

    def gaps(self):
        """Seconds in which nobody held, between each two terms."""
        pairs = itertools.pairwise(self.terms())
        return [(after.first - before.last) / SECOND for before, after in pairs]

    def holder(self, prefix=""):
        """The pod that held at its last answer, or None."""
        for name, samples in self.history().items():
            if name.startswith(prefix) and samples[-1].certainty == "held":
                return name
        return None

    def _look(self):
        while not self._stopping.wait(LOOK):
            for place in self._places:
                for logs in (place / "pods").glob("*"):
                    _, name, uid = logs.name.split("_")
                    if uid not in self._samplers and name.startswith(self._prefix):
                        self._meet(name, uid, place / "kubelet/pods" / uid / FOLDER)
            for uid, sampler in self._samplers.items():
                if not os.path.exists(self._links / uid):
                    sampler.stop()  # its pod is gone

    def _meet(self, name, uid, folder):
        if (folder / "tenure.sock").exists():
            link = self._links / uid
            if not os.path.lexists(link):
                link.symlink_to(folder)
            self._samplers[uid] = Sampler(name, f"{link}/tenure.sock", *self._question)
            self._samplers[uid].start()


@contextlib.contextmanager
def watching(cluster, app):
    """A Sight of an App of which one pod holds by now."""
    with Sight(cluster, app.name, app.question) as sight:
        eventually(sight.terms, 60, "somebody holds")
        yield sight


def seconds_since(instant):
    return (boot_now_ns() - instant) / SECOND


def seconds_until_held(samples):
    """From the first answer on."""
    held = next(s.answered for s in samples if s.certainty == "held")
    return (held - samples[0].answered) / SECOND


def answers_after(samples, instant):
    """What was asked before that and answered after it, and everything since."""
    return [sample for sample in samples if sample.answered >= instant]
