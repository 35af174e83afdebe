"""Workers without probes get good and bad releases in the cases that test_rollout_events.py
lacks. Each history has a namespace of its own, and they run side by side."""

import concurrent.futures
import json
import time

import pytest
from reader import Reader
from tests.harness.manifests import ACCEPT_BARE
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough

GOOD = "trap exit TERM; sleep 3600 & wait"
BAD = "sleep 1; exit 1"
# Seconds: a lease duration, and a restart after the kubelet's back-off. After the first retry of a
# crash, the next one is further away.
LONG_ENOUGH = 25


class Worker(Reader):
    workload = "deployment/worker"

    def release(self, script, replicas=1, notes=None, more=(), **spec):
        annotations = {"tenure.dev/exec": "app", **(notes or {"tenure.dev/lease": "worker"})}
        app = {"name": "app", "image": "busybox", "command": ["sh", "-c", script]}
        labels = {"app": "worker"}
        template = {
            "metadata": {"labels": labels, "annotations": annotations},
            "spec": {"containers": [app, *more]},
        }
        spec |= {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        workload = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "worker"}}
        (self.folder("README.md") / "worker.json").write_text(json.dumps(workload | {"spec": spec}))
        self.run(f"tenure inject --image={IMAGE} {ACCEPT_BARE} worker.json | kubectl apply -f -")

    def documents(self, label=""):
        return self.labelled("pod", "app", "worker")

    def ready(self):
        return self.names() - self.unready()

    def settle(self):
        self.kubectl("rollout", "status", self.workload, "--timeout=240s")
        self.until(lambda: not self.unready())

    def terms(self):
        return self.get("lease", "worker")["spec"]["leaseTransitions"]

    def assert_stalls(self, terms):
        """Returns the failed pod, once an old one leads after this many terms in all."""
        self.until(lambda: self.terms() >= min(terms))
        self.until(lambda: "has failed in pod" in self.run("tenure list"))
        time.sleep(LONG_ENOUGH)
        (failed,) = self.unready()
        assert self.leader("worker") in self.ready(), self.story()
        assert self.terms() in terms, self.story()
        assert f"has failed in pod {failed}" in self.run("tenure list")
        assert "failed-trial" in self.run("! tenure check --output=json")
        self.run(f"! kubectl rollout status {self.workload} --timeout=1s")
        return failed


def one_replica(worker):
    worker.release(GOOD)
    worker.settle()
    good = worker.names()
    worker.release(BAD)
    worker.kubectl("delete", "pod", worker.assert_stalls({4}))  # an attempt, and its first retry
    worker.assert_stalls({6})
    worker.kubectl("rollout", "undo", worker.workload)
    worker.settle()
    assert (worker.names(), worker.terms()) == (good, 6)
    (pod,) = worker.documents()
    assert pod["status"]["containerStatuses"][0]["restartCount"] == 0
    worker.kubectl("rollout", "restart", worker.workload)
    worker.settle()
    worker.kubectl("scale", worker.workload, "--replicas=2")
    worker.settle()
    assert worker.terms() == 7 and not worker.names() & good


def no_surge(worker):
    strategy = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}
    worker.release(GOOD, replicas=2, strategy=strategy)
    worker.settle()
    worker.release(BAD, replicas=2, strategy=strategy)
    worker.assert_stalls({4, 5})  # The rollout may delete the leader first.
    worker.release(GOOD + " # fixed", replicas=2, strategy=strategy)
    worker.settle()
    assert worker.terms() in (5, 6)


def shards(worker):
    def release(script, count):
        flags = "--rebalance-delay=2s"
        notes = {"group": "shop", "exec-flags": f"--shards={count}", "flags": flags}
        worker.release(script, notes={f"tenure.dev/{key}": notes[key] for key in notes})

    release(GOOD, 8)
    worker.settle()
    good = worker.names()
    release(BAD, 8)
    worker.until(lambda: "failing" in worker.run("tenure locks"))
    worker.until(lambda: "failed-trial" in worker.run("tenure check --output=json || true"))
    worker.until(lambda: " 8/8 " in worker.run("tenure locks"))
    assert worker.ready() == good and len(worker.unready()) == 1
    release(GOOD, 4)
    worker.until(lambda: " 4/4 " in worker.run("tenure locks"))
    worker.settle()


def another_container(worker):
    def release(image):
        notes = {"tenure.dev/lease": "worker", "tenure.dev/flags": "--label-pod"}
        other = {"name": "other", "image": image, "command": ["sh", "-c", GOOD]}
        worker.release(GOOD, notes=notes, more=[other])

    release("busybox")
    worker.settle()
    good = worker.names()
    release("busybox:missing")
    worker.until(worker.unready)
    time.sleep(LONG_ENOUGH)
    assert (worker.ready(), worker.terms()) == (good, 0)
    release("busybox:latest")
    worker.settle()
    assert worker.terms() == 1


HISTORIES = another_container, one_replica, no_surge, shards


@pytest.fixture(scope="module")
def outcomes(cluster, pushed, shell):
    def play(history):
        worker = Worker(cluster, shell, "trial-" + history.__name__.replace("_", "-"))
        try:
            history(worker)
        finally:
            worker.kubectl("delete", "deployment", "--all", "--wait=false")

    with concurrent.futures.ThreadPoolExecutor(len(HISTORIES)) as pool:
        yield {history: pool.submit(play, history) for history in HISTORIES}


@pytest.mark.parametrize("history", HISTORIES)
def test_a_bad_release_keeps_the_old_pods(outcomes, history):
    outcomes[history].result()
