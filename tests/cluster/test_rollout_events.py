"""Two real daemons in the leader guide's manifest, and the shard guide's workers, go through good
and bad releases. Each test prints its figure beside its target, and keeps its timeline in the
folder `events` of the cluster's reports.

Each event has a namespace of its own. Those that `-k` selects run side by side, as far as two
cores allow: each pod costs an exec probe every two seconds."""

import concurrent.futures
import os
import queue
import threading
import time
import traceback

import bad_releases as bad
import figures
import good_releases as good
import images
import pytest
import shard_releases as shards
from daemons import POWERDNS, PROMETHEUS
from scene import Scene

pytestmark = pytest.mark.thorough

# These wait for eight to twelve minutes, beside all others.
LONG = (
    good.migration_five_minutes_late,
    good.secret_five_minutes_late,
    good.unready_holder,
    bad.never_ready,
    bad.crash_is_retried,
)
# In each list, the longer events come first, so that no lane is left with one at the end.
SHORT = (
    good.long_migration,
    good.long_warm_up,
    good.busy_leader,
    good.database_away,
    good.api_server_away,
    good.migration_seconds_late,
    bad.crash_in_trial,
    bad.crash_after_the_proof,
    bad.crash_in_parallel_set,
    bad.crash_in_daemon_set,
    shards.crash_with_as_many_shards_as_replicas,
    shards.scale_up_during_a_task,
    shards.change_of_count,
    good.one_replica_scaled_to_two,
    good.database_back_before_the_old_code,
    bad.crash_after_drain_file,
    bad.copied_manifest,
    bad.crash_in_parallel_set_with_drain_file,
    good.blue_green_pair,
)
# Their targets are seconds, so they begin after the short ones.
TIMED = (
    good.reload_then_rollout,
    shards.healthy_shard_rollout,
    shards.lingering_workers,
    good.rollback,
    bad.startup_probe_never_passes,
    good.cold_successor,
    good.one_failure_beside_idle_pods,
)
SHORT_LANES, TIMED_LANES = 5, 3
STAGGER = 3  # seconds between two lanes, whose pods would otherwise start together


def play(event, cluster, postgresql):
    """The line to print, whether the event met its target, and the evidence."""
    began, trace = time.monotonic(), ""
    with Scene(cluster, event.__name__.replace("_", "-"), postgresql) as scene:
        try:
            figure, met = event(scene)
        except Exception as error:
            figure, met, trace = f"failed: {error}", False, traceback.format_exc()
        line = (
            f"{event.__name__} ({scene.subject}): {figure} (target: {event.__doc__}) "
            f"[took {time.monotonic() - began:.0f} s, load {os.getloadavg()[0]:.1f}]"
        )
        evidence = f"{line}\n{trace}\n{scene.evidence()}"
    (figures.REPORTS / "events").mkdir(parents=True, exist_ok=True)
    (figures.REPORTS / "events" / f"{event.__name__}.txt").write_text(evidence)
    return line, met, evidence


def in_background(work, *arguments):
    """An interrupted run does not wait for a daemon thread, unlike for an executor."""
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


@pytest.fixture(scope="module")
def outcomes(request, cluster, pushed, stores):
    """A future for each selected event."""
    items = [item for item in request.session.items if item.path == request.path]
    futures = {item.callspec.params["event"]: concurrent.futures.Future() for item in items}

    def lane(waiting):
        while event := waiting.get():
            try:
                futures[event].set_result(play(event, cluster, stores["POSTGRESQL"]))
            except Exception as error:  # or its test would wait for ever
                futures[event].set_exception(error)

    def play_all(*groups):
        for events, lanes in groups:
            waiting, threads = queue.SimpleQueue(), []
            for event in *filter(futures.__contains__, events), *[None] * lanes:
                waiting.put(event)
            for _ in range(min(lanes, waiting.qsize() - lanes)):
                threads.append(in_background(lane, waiting))
                time.sleep(STAGGER)
            for thread in threads:
                thread.join()

    for daemon in POWERDNS, PROMETHEUS:
        images.build_and_push(cluster, f"{daemon.name}:1", daemon.image)
    in_background(play_all, (LONG, len(LONG)))
    in_background(play_all, (SHORT, SHORT_LANES), (TIMED, TIMED_LANES))
    return futures


@pytest.mark.parametrize("event", [*SHORT, *LONG, *TIMED], ids=lambda event: event.__name__)
def test_meets_its_target(outcomes, event, capsys):
    line, met, evidence = outcomes[event].result()
    with capsys.disabled():
        print(f"\n{line}", end=" ")
    if not met:
        pytest.fail(evidence, pytrace=False)
