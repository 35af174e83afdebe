"""Several sidecars on one API server that misbehaves: one holder at a time,
whatever happens, and a holder again once it is over."""

import random
import signal
import time

import pytest
from tests.harness import oracle
from tests.harness.lease_times import STEADY_DURATION, steady
from tests.harness.sampler import Sampler
from tests.harness.waiting import eventually

SEED = 20261129
TAKE = ("--absent-lease", "take")


def saw_a_holder(samplers):
    return any(s.certainty == "held" for one in samplers for s in one.samples)


@pytest.fixture
def observed():
    """Samples every answer of the sidecars given to it; judged at the end."""
    samplers = []

    def observe(*sidecars):
        for one in sidecars:
            samplers.append(Sampler(one.name, one.status_socket).start())
        # A short test can end before a sampler's first request.
        eventually(lambda: saw_a_holder(samplers), 30, "a sample of the holder")

    yield observe
    for sampler in samplers:
        sampler.stop()
    history = {sampler.name: sampler.samples for sampler in samplers}
    assert oracle.overlaps(history) == []
    assert oracle.unordered_generations(history) == []


@pytest.fixture
def three(sidecar, observed):
    sidecars = [sidecar("one", *TAKE)]
    sidecars[0].wait_for("held")
    sidecars += [sidecar(name) for name in ("two", "three")]
    for one in sidecars[1:]:
        one.wait_for("standby")
    observed(*sidecars)
    return sidecars


def holders(sidecars):
    return [one for one in sidecars if one.certainty() == "held"]


def highest(sidecars):
    return max(one.generation() for one in sidecars)


def held_generation(sidecars):
    """Waits and reads in one query, because a term can end between two."""
    return eventually(lambda: highest(sidecars), 30, "a holder")


def someone_holds(sidecars):
    return eventually(lambda: holders(sidecars), 30, "a holder")[0]


def renews_twice(holder):
    """The first renewal may have been sent before the call."""
    before = holder.status()["renewals"]
    eventually(lambda: holder.status()["renewals"] >= before + 2)


def test_a_release_is_taken_by_exactly_one(three):
    for _ in range(5):
        holder = someone_holds(three)
        generation = holder.generation()
        holder.control("release", generation)
        eventually(lambda before=generation: highest(three) > before)


def test_freezes_in_turn(three):
    rng = random.Random(SEED)
    for _ in range(4):
        holder = someone_holds(three)
        others = [one for one in three if one is not holder]
        before = holder.generation()
        holder.signal(signal.SIGSTOP)
        time.sleep(rng.uniform(1.0, 4.0))
        holder.signal(signal.SIGCONT)
        eventually(lambda: len(holders(three)) == 1, 30)
        assert held_generation(three) >= before
        assert len(holders(others)) <= 1


# name: action, verb, the fault's other fields
FAULTS = {
    "a write lands and its reply is dropped": ("close", "update", {"applied": True}),
    "a write lands and its reply never comes": ("silence", "update", {"applied": True}),
    "a write lands and 500 is answered": (
        "fail", "update", {"applied": True, "status": 500},
    ),
    "every write is a conflict": ("fail", "update", {"status": 409}),
    "every write is forbidden": ("fail", "update", {"status": 403}),
    "too many requests": ("fail", "", {"status": 429, "retryAfterSeconds": 1}),
    "the server fails": ("fail", "", {"status": 500}),
    "the server is unavailable": ("fail", "", {"status": 503}),
    "silence": ("silence", "", {}),
    "connections are closed": ("close", "", {}),
    "connections are reset": ("close", "", {"reset": True}),
    "slow before applying": ("delay", "", {"delayMs": 400}),
    "slow after applying": ("delay", "update", {"delayMs": 400, "applied": True}),
    "the watch is frozen": ("freezeWatch", "watch", {}),
}


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS.keys())
def test_one_holder_at_a_time_through(dev, three, fault):
    action, verb, fields = fault
    before = highest(three)
    dev.fault(action, verb, **fields)
    someone_holds(three).control("release", before)  # so that writes compete
    time.sleep(4.5)  # longer than D
    assert dev.strikes() or action == "freezeWatch"
    dev.heal()
    assert held_generation(three) > before or before == 0


def test_stale_reads_after_lost_replies_make_no_second_holder(dev, three):
    before = highest(three)
    dev.fault("stale", "get", steps=3)
    dev.fault("close", "update", applied=True)
    someone_holds(three).control("release", before)
    time.sleep(4.5)
    assert dev.strikes() > 2
    dev.heal()
    assert held_generation(three) >= before


@steady
def test_a_lost_reply_to_a_renewal_does_not_end_the_term(dev, three):
    before = highest(three)
    for action in ("close", "silence"):
        dev.fault(action, "update", count=1, applied=True)
        eventually(dev.strikes)
        dev.heal()
        renews_twice(three[0])
        assert highest(three) == before


@steady
def test_without_the_watch_a_standby_polls_and_takes_over(sidecar, observed):
    one = sidecar("one", *TAKE, "--watch=false")
    first = int(one.wait_for("held")["generation"])
    two = sidecar("two", "--watch=false")
    two.wait_for("standby")
    observed(one, two)
    began = time.monotonic()
    one.control("release", first)
    two.wait_for("held")
    assert time.monotonic() - began < STEADY_DURATION / 3  # it did not wait for the expiry
    assert two.generation() > first


def test_a_deleted_lease_ends_the_term_and_the_next_is_higher(dev, three):
    before = highest(three)
    dev.delete("job")
    eventually(lambda: highest(three) > before, 30)


def test_a_foreign_write_ends_the_term(dev, three):
    before = highest(three)
    dev.patch("job", {"spec": {"holderIdentity": "somebody-else", "leaseDurationSeconds": 3}})
    eventually(lambda: not holders(three))
    eventually(lambda: highest(three) > before, 30)


@steady
def test_labels_and_unknown_annotations_survive(dev, three):
    before = held_generation(three)
    added = {"labels": {"team": "blue"}, "annotations": {"example.com/note": "keep"}}
    dev.patch("job", {"metadata": added})
    renews_twice(three[0])
    assert highest(three) == before  # touching metadata ends no term
    meta = dev.lease("job")["metadata"]
    assert meta["labels"]["team"] == "blue"
    assert meta["annotations"]["example.com/note"] == "keep"


def test_twenty_sidecars_hand_over_one_by_one(sidecar, observed):
    first = sidecar("s00", *TAKE)
    first.wait_for("held")
    others = [sidecar(f"s{index:02}") for index in range(1, 20)]
    for one in others:
        one.wait_for("standby")
    sidecars = [first, *others]
    observed(*sidecars[:6])
    for _ in range(5):
        holder = someone_holds(sidecars)
        before = holder.generation()
        holder.stop()
        sidecars.remove(holder)
        eventually(lambda low=before: highest(sidecars) > low, 30)


def test_with_the_api_server_gone_nobody_holds_and_all_know_it(sidecar, dev):
    one = sidecar("one", *TAKE)
    one.wait_for("held")
    two = sidecar("two")
    two.wait_for("standby")
    dev.kill()
    # Who holds elsewhere they cannot tell, but they themselves hold nothing.
    for each in (one, two):
        eventually(lambda s=each: s.status().get("reason") == "silence")
        assert each.get("/v1/generation").status == 409
