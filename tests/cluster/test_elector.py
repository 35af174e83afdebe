"""The same pods and faults with a client-go elector, for docs/development/benchmarks.md.
Nothing is demanded of it."""

import time

import figures
import images
import pytest
from pods import deployment, elector
from sight import ELECTOR, SECOND, seconds_since, watching
from soak import TRIALS, only_in_soak
from tests.harness.waiting import boot_now_ns, eventually

PAST_ITS_LEASE = 25.0  # seconds
pytestmark = [only_in_soak, pytest.mark.thorough]


@pytest.fixture(scope="module")
def peer_image(cluster):
    images.build_and_push(cluster, "peer:1", images.peer)


@pytest.fixture
def app(shop, peer_image):
    electors = deployment("elector", elector("elector"))
    with shop.running(electors, question=ELECTOR) as made:
        yield made


@pytest.fixture
def electors(cluster, app):
    with watching(cluster, app) as sight:
        yield sight


def test_cut_off(app, electors):
    holder = electors.holder()
    pod = app.pod(holder)
    began = boot_now_ns()
    pod.cut_off()
    try:
        eventually(lambda: another(electors, holder), 60, "another leads")
        took = seconds_since(began)
    finally:
        pod.reconnect()
    figures.note(figures.CUT_OFF, client_go=f"{took:.1f} s")


def test_frozen(app, electors):
    """How long one that woke up says that it leads, while another does."""
    longest = 0.0
    for _ in range(TRIALS // 20):
        holder = eventually(electors.holder, 60, "one leads")
        pod = app.pod(holder)
        pod.freeze()
        time.sleep(PAST_ITS_LEASE)
        woke = pod.thaw()
        time.sleep(15)
        wrong = [
            sample.asked for sample in electors.history()[holder]
            if sample.certainty == "held" and sample.answered > woke
        ]  # fmt: skip
        longest = max(longest, (max(wrong, default=woke) - woke) / SECOND)
    figures.note(figures.FROZEN, client_go=f"up to {longest:.1f} s")


def another(sight, holder):
    terms = sight.terms()
    return terms and terms[-1].name != holder
