"""Nights of billing: a job is triggered twice, and a fault hits it in the middle."""

import concurrent.futures
import contextlib
import itertools
import time

from pods import Gone
from soak import TRIALS
from tests.harness.manifests import container, pod_template, workload
from tests.harness.waiting import eventually

NIGHTS = max(1, TRIALS // 7)  # for each fault
CUSTOMERS = 20
AT_ONCE = 4  # they mostly wait
SERIAL = itertools.count(1)
BEGUN = []  # every night, whatever became of it
HIT = []  # the nights in which the fault hit the running job


def killed(pod):
    pod.kill("app")


def out_of_memory(pod):
    pod.run_out_of_memory("app")


def sidecar_killed(pod):
    pod.kill("tenure")


def deleted(pod):
    pod.shop.kubectl("delete", "pod", pod.name, "--wait=false")


def frozen(pod):
    """Past its lease, while the second job takes over."""
    pod.freeze()
    time.sleep(8)
    pod.thaw()


class WithSidecar:
    """Jobs whose sidecar is injected."""

    def __init__(self, shop, stores, lease):
        self.lease = lease
        self._url = stores["POSTGRESQL"]

    def job(self, name, night):
        """`night` in the run's id, so that the second one knows what the first has
        done."""
        app = container(
            "app", image="registry.example.com/app:1", command=["/app/bill.py", night],
            env=[{"name": "POSTGRESQL", "value": self._url}],
            resources={"limits": {"memory": "64Mi"}},
        )  # fmt: skip
        notes = {
            "lease": self.lease, "exec": "app",
            "exec-flags": f"--once --run-id=night:{night}", "flags": "--preset=fast",
        }  # fmt: skip
        gate = [{"name": "tenure.dev/inject"}]
        made = workload("Job", pod_template(notes, app, schedulingGates=gate), name)
        made["spec"]["backoffLimit"] = 4
        return made


class WithoutSidecar:
    """Jobs of the CronJob of tests/cluster/books, under `tenure exec --direct`."""

    lease = "bill"

    def __init__(self, shop, stores, lease):
        self._spec = shop.get("cronjob", "bill")["spec"]["jobTemplate"]["spec"]

    def job(self, name, night):
        """As `kubectl create job --from=cronjob/bill` makes it, with NIGHT set."""
        made = workload("Job", self._spec["template"], name)
        made["spec"] = {**self._spec, **made["spec"]}
        (app,) = made["spec"]["template"]["spec"]["containers"]
        (variable,) = [one for one in app["env"] if one["name"] == "NIGHT"]
        variable["value"] = night
        return made


SCENES = [
    (WithSidecar, killed), (WithSidecar, out_of_memory), (WithSidecar, sidecar_killed),
    (WithSidecar, deleted), (WithSidecar, frozen), (WithoutSidecar, frozen),
]  # fmt: skip


@contextlib.contextmanager
def played(shop, stores, invoices):
    """{scene: its future}. Several at once, each with a lease of its own."""

    def play(kind, fault):
        jobs = kind(shop, stores, f"billing-{fault.__name__.replace('_', '-')}")
        for _ in range(NIGHTS):
            # On a busy machine a job may end before the fault comes. That night
            # shows nothing.
            assert any(bill_twice(shop, invoices, jobs, fault) for _ in range(5))

    pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
    try:
        yield {scene: pool.submit(play, *scene) for scene in SCENES}
    finally:
        # A run that is broken off does not wait for the nights that are left: without
        # a cluster they end.
        pool.shutdown(wait=False, cancel_futures=True)


def bill_twice(shop, invoices, jobs, fault):
    """Whether the fault hit the job at work."""
    night = f"{next(SERIAL):04}"
    BEGUN.append(night)
    names = [f"bill-{night}-{trigger}" for trigger in ("a", "b")]
    shop.apply(*(jobs.job(name, night) for name in names))
    eventually(lambda: invoices(night), 180, "the first invoice", pause=0.1)
    hit = strikes(fault, shop.holder(jobs.lease))
    if hit:
        HIT.append(night)
    done = [f"job/{name}" for name in names]
    shop.kubectl("wait", "--for=condition=complete", *done, "--timeout=90s")
    assert invoices(night) == list(range(CUSTOMERS))
    shop.delete("job", *names)
    return hit


def strikes(fault, pod):
    try:
        if pod:
            fault(pod)
    except Gone:
        return False
    return pod is not None


def title(scene):
    return "-".join(part.__name__ for part in scene)
