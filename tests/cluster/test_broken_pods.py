"""A pod whose application cannot work does not keep the lease from healthy ones: not
while its image cannot be pulled, not while it crashes, not while it hangs."""

import figures
import pytest
from pods import deployment, worker
from sight import Sight, seconds_until_held
from tests.harness.waiting import eventually
from told import told

pytestmark = pytest.mark.thorough

SECONDS = 5.0  # until a healthy pod works
# The workers only poll, so they take the lease from an idle holder after three counted polls.
POLLED_TAKEOVER = 15.0
TOOK = []  # seconds, for each kind of broken pod


@pytest.fixture(scope="module", autouse=True)
def pulled(shop, stores, fence):
    """Three pods spread over both nodes, so that no measured time includes an image pull."""
    with shop.running(deployment("ledger", worker(stores))):
        pass


def broken(kind, stores):
    template = worker(stores)
    app = template["spec"]["containers"][0]
    if kind == "no image":
        app["image"] = "registry.example.com/nowhere:1"
    elif kind == "crash loop":
        app["command"] = ["python3", "-c", "raise SystemExit('no configuration')"]
    else:
        app["command"] = ["sh", "-c", "trap exit TERM; while :; do sleep 1; done"]
    return template


@pytest.mark.parametrize("kind", ["no image", "crash loop", "hangs at its start"])
def test_a_healthy_pod_works_within_seconds(cluster, shop, stores, sql, kind):
    """The broken one was there first and is the only one: it holds. Then a healthy one
    is started."""
    shop.apply(deployment("broken", broken(kind, stores), replicas=1))
    try:
        with Sight(cluster, ("broken", "healthy")) as sight:
            first = eventually(lambda: sight.holder("broken"), 60, "the broken pod holds")
            told(shop, "ledger", first, (first, "LeaseAcquired"))
            shop.apply(deployment("healthy", worker(stores), replicas=1))
            name = eventually(lambda: sight.holder("healthy"), 30, "the healthy one holds")
        assert sight.violations() == []
        took = seconds_until_held(sight.history()[name])
        TOOK.append(took)
        figures.note(figures.BROKEN, tenure=f"{max(TOOK):.1f} s in {len(TOOK)} trials")
        assert took <= POLLED_TAKEOVER
        told(shop, "ledger", name, (first, "LeaseReleased"))
    finally:
        shop.delete("deployment", "broken", "healthy")


def test_a_roll_out_that_fails_harms_nobody(shop, ledger, sight):
    """Beside the pod whose image is missing, the healthy ones go on, also when the
    holder among them is replaced."""
    holder = sight.holder()
    healthy = {pod.name for pod in ledger.pods()}
    nowhere = "app=registry.example.com/nowhere:1"
    shop.kubectl("set", "image", "deployment/ledger", nowhere)
    eventually(lambda: {pod.name for pod in ledger.pods()} - healthy, 20)
    shop.kubectl("delete", "pod", holder)
    eventually(sight.gaps, 20, "somebody holds again")
    next_one = sight.holder()
    # Of the healthy ReplicaSet, which includes the replacement of the deleted pod.
    assert next_one != holder and next_one.rpartition("-")[0] == holder.rpartition("-")[0]
    assert max(sight.gaps()) <= SECONDS
    told(shop, "ledger", next_one, (next_one, "LeaseAcquired"))
