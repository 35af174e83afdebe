#!/usr/bin/env python3
"""Measures on real pods for how long requests to the leader guide's Service fail in each event,
beside plain Deployments with one replica. It prints a Markdown table, and a short one for the
README. TENURE_POD_BINARY names the program. A workload that does not recover ends the run."""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import multiprocessing
import random
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator

import cluster as whole
import images
import leader_service
from leader_service import NAME, Edit, Json, LeaderService
from tests.harness.project import VERSION
from tests.harness.waiting import eventually

INTERVAL = 0.05  # between requests; at this rate, no source port is reused within two minutes
SLOW = 1.0  # a later response counts as a failure
# Seconds until the undo: above the injected minReadySeconds, or all would stall, and below the time
# to the first retry, which would interrupt the leader once more.
BAD_RELEASE = 30
STAGGER = 5  # seconds between the bad releases of two workloads
STARTUP = 10  # seconds that a startup probe allows
OUTAGE = 60
POWER_CUT = 90  # longer than the lease of RIDE_OUT
RIDE_OUT = "--ride-out=1m"

# The heading of each workload's column. The StatefulSet gets a row instead.
COLUMNS = {
    "plain": "Rolling update",
    "recreate": "`Recreate`",
    "guarded": "Tenure",
    "patient": f"Tenure with `{RIDE_OUT}`",
}
MANIFESTS: dict[str, Callable[[], dict[str, Json]]] = {
    "plain": leader_service.plain,
    "recreate": leader_service.recreate,
    "guarded": leader_service.from_guide,
    "patient": functools.partial(leader_service.with_flag, RIDE_OUT),
    "stateful": leader_service.stateful,
}


@dataclasses.dataclass
class Result:
    failed: float = 0  # seconds
    recovered: bool = False  # whether the last request succeeded
    stalled: bool | None = None
    leader_changes: int | None = None


Results = dict[LeaderService, Result]


@contextlib.contextmanager
def metered(*services: LeaderService) -> Iterator[Results]:
    """Sends requests on a fixed schedule, so that one that hangs delays no other."""
    results = {service: Result() for service in services}
    sent: dict[LeaderService, list[concurrent.futures.Future[bool]]] = {s: [] for s in services}
    stop = threading.Event()
    changes = {service: service.leader_changes() for service in services if service.guarded}

    def served(service: LeaderService, due: float) -> bool:
        return service.traffic.request() is not None and time.monotonic() - due < SLOW

    def send() -> None:
        due = time.monotonic()
        while not stop.wait(max(0, due - time.monotonic())):
            for service in services:
                sent[service].append(pool.submit(served, service, due))
            due += INTERVAL

    # A request to a dead node hangs for 5 s, so each Service can occupy 100 threads.
    with concurrent.futures.ThreadPoolExecutor(200 * len(services)) as pool:
        sender = pool.submit(send)
        try:
            time.sleep(1 + 2 * random.random())  # no fixed phase to probes and renewals
            yield results
        finally:
            stop.set()
            sender.result()
    for service, result in results.items():
        outcomes = [request.result() for request in sent[service]]
        result.failed, result.recovered = outcomes.count(False) * INTERVAL, outcomes[-1]
        if service.guarded:
            result.leader_changes = service.leader_changes() - changes[service]


def crash(template: Json) -> None:
    template["spec"]["containers"][0]["command"] = ["sh", "-c", "exit 1"]


def never_ready(template: Json) -> None:
    """It responds with 404, to clients and to probes."""
    app = template["spec"]["containers"][0]
    app["command"] = ["sh", "-c", app["command"][-1].replace("index.html", "other.html")]
    app["startupProbe"] = app["readinessProbe"] | {
        "periodSeconds": 2,
        "failureThreshold": STARTUP // 2,
    }


def bad_release(damage: Edit, *services: LeaderService) -> Results:
    """Side by side, but shifted, so that no two wait for the same change of kube-proxy."""

    def play(position: int, service: LeaderService) -> Result:
        time.sleep(position * STAGGER)
        with metered(service) as results:
            release = service.release_broken(damage)
            time.sleep(BAD_RELEASE)
            replaced = 1 if service.kind == "StatefulSet" else 0  # it has no surge
            good = service.good_pods()
            kept = len(good) == service.replicas - replaced
            results[service].stalled = kept and service.traffic.request() in good
            service.undo()
            if replaced:  # nor does it replace an unready pod
                service.kubectl("delete", "pod", f"--selector=release={release}", "--wait=false")
            service.settle()
        return results[service]

    with concurrent.futures.ThreadPoolExecutor(len(services)) as pool:
        return dict(zip(services, pool.map(play, itertools.count(), services), strict=True))


def in_turn(event: Callable[[LeaderService], None], *services: LeaderService) -> Results:
    """One at a time, because all Services share kube-proxy's one change a second."""
    results: Results = {}
    for service in services:
        with metered(service) as own:
            event(service)
            service.settle()
        results |= own
    return results


def delete(service: LeaderService) -> None:
    service.kubectl("delete", "pod", service.leader().name)


def drain(service: LeaderService) -> None:
    node = service.leader().node.name
    service.kubectl(
        "drain", node, "--delete-emptydir-data", f"--pod-selector=subject={service.name}"
    )
    service.kubectl("uncordon", node)


def roll_out(plain: LeaderService, recreate: LeaderService, guarded: LeaderService) -> Results:
    with metered(guarded) as results:
        guarded.release()
        eventually(lambda: guarded.traffic.request() in guarded.good_pods(), 240, guarded.story, 1)
        # Replacing the standbys takes a minute, and changes no endpoint.
        others = in_turn(LeaderService.release, plain, recreate)
        guarded.settle()
    return results | others


def kill_node(*services: LeaderService) -> Results:
    last = services[-1]
    node = last.leader().node
    for service in services:
        service.lead_from(node)
    with contextlib.ExitStack() as power, metered(*services) as results:
        end = time.monotonic() + POWER_CUT
        power.enter_context(leader_service.without_power(last.cluster, node))
        time.sleep(end - time.monotonic())
    return results


def cut_off(*services: LeaderService) -> Results:
    pods = [pod for service in services for pod in service.pods(NAME)]
    with metered(*services) as results:
        for pod in pods:
            pod.cut_off()
        time.sleep(OUTAGE)
        for pod in pods:
            pod.reconnect()
        for service in services:
            service.settle()
    return results


@dataclasses.dataclass
class Event:
    title: str
    happen: Callable[..., Results]
    workloads: tuple[str, ...] = "plain", "recreate", "guarded"


EVENTS = {
    "unready": Event(
        f"A release is never ready, and its startup probe allows {STARTUP} s",
        functools.partial(bad_release, never_ready),
    ),
    "crash": Event(
        "A release crashes at once",
        functools.partial(bad_release, crash),
        ("plain", "recreate", "guarded", "stateful"),
    ),
    "delete": Event("The leader's pod is deleted", functools.partial(in_turn, delete)),
    "drain": Event("The leader's node is drained", functools.partial(in_turn, drain)),
    "rollout": Event("A good rollout", roll_out),
    "node": Event(f"The leader's node loses power for {POWER_CUT} s", kill_node, tuple(COLUMNS)),
    "outage": Event(f"No pod reaches the API server for {OUTAGE} s", cut_off, tuple(COLUMNS)),
}
# These mostly wait, so they run beside the others, in a cluster with its own kube-proxy.
WAITING = "node", "outage"
# The README's table has these events, below a row that is not measured here. For Tenure, the
# property `overlap` of tests/sim/rollout proves it.
IN_README = "crash", "rollout", "node", "outage"
COPIES = "Two copies run at once | In every rollout | After a deleted pod or a lost node | No | No"
Rounds = dict[str, list[Result]]  # by workload


def median_and_range(values: list[float], form: str) -> str:
    return f"{statistics.median(values):{form}} ({min(values):{form}} to {max(values):{form}})"


def cell(rounds: list[Result]) -> str:
    parts = [median_and_range([one.failed for one in rounds], ".2f")]
    if down := sum(not one.recovered for one in rounds):
        parts.append(f"still down in {down} of {len(rounds)}")
    if stalled := [one.stalled for one in rounds if one.stalled is not None]:
        parts.append(f"stalled in {sum(stalled)} of {len(stalled)}")
    if changes := [float(one.leader_changes) for one in rounds if one.leader_changes is not None]:
        parts.append(f"leader changes: {median_and_range(changes, 'g')}")
    return "; ".join(parts)


def short_cell(rounds: list[Result]) -> str:
    if all(one.stalled is False for one in rounds):
        return "Until the rollback"
    if not any(one.recovered for one in rounds):
        return f"Over {POWER_CUT} s"
    median = statistics.median(one.failed for one in rounds)
    return f"{median:.0f} s" if median >= 10 else f"{round(median, 2):g} s"


def row(title: str, rounds: Rounds, text: Callable[[list[Result]], str]) -> str:
    cells = [text(rounds[name]) if name in rounds else "\N{EN DASH}" for name in COLUMNS]
    return f"| {' | '.join([title, *cells])} |"


def tables(measured: dict[str, Rounds], rounds: int) -> str:
    columns = f"| {' | '.join(COLUMNS.values())} |\n" + "|---" * (len(COLUMNS) + 1) + "|"
    full = [f"| Seconds of failed requests, median (range) of {rounds} {columns}"]
    short = [f"| {columns}", f"| {COPIES} |"]
    for name, results in measured.items():
        title = EVENTS[name].title
        full.append(row(title, results, cell))
        if name in IN_README:
            short.append(row(title, results, short_cell))
        if "stateful" in results:
            in_set = {"guarded": results["stateful"]}
            full.append(row(f"{title}, in a StatefulSet", in_set, cell))
    return "\n".join([*full, "", *short])


def measure(name: str, rounds: int, services: list[LeaderService]) -> Rounds:
    results: list[Results] = []
    for _ in range(rounds):
        began = time.monotonic()
        for service in services:
            service.settle()
            service.spread()
        results.append(EVENTS[name].happen(*services))
        figures = ", ".join(f"{one.name} {results[-1][one].failed:.2f} s" for one in services)
        print(f"{name}: {figures}; took {time.monotonic() - began:.0f} s", file=sys.stderr)
    return {service.name: [one[service] for one in results] for service in services}


def measure_in_cluster(events: list[str], rounds: int) -> dict[str, Rounds]:
    measured = {}
    with whole.Cluster(nodes=2) as cluster:
        for name in ("empty:1", "library/busybox:latest"):
            images.build_and_push(cluster, name, images.IMAGES[name])
        images.build_and_push(cluster, f"tenure:{VERSION}", images.own_tenure)
        services = {
            name: LeaderService(cluster, name, manifest())
            for name, manifest in MANIFESTS.items()
            if any(name in EVENTS[event].workloads for event in events)
        }
        for event in events:
            chosen = [services[name] for name in EVENTS[event].workloads]
            measured[event] = measure(event, rounds, chosen)
            if "stateful" in EVENTS[event].workloads:
                services["stateful"].delete("statefulset", NAME)
    return measured


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS))
    given = parser.parse_args()
    if given.rounds < 1 or not images.OWN_BINARY:
        parser.error("set TENURE_POD_BINARY, and give at least one round")
    if reason := whole.unavailable():
        sys.exit(reason)
    events = [event for event in EVENTS if event in given.events]
    lanes = [list(lane) for _, lane in itertools.groupby(events, lambda one: one in WAITING)]
    # A cluster's cgroups are named after its process.
    fresh = multiprocessing.get_context("spawn")
    with concurrent.futures.ProcessPoolExecutor(len(lanes), fresh, max_tasks_per_child=1) as pool:
        parts = list(pool.map(measure_in_cluster, lanes, itertools.repeat(given.rounds)))
    print(tables({name: part[name] for part in parts for name in part}, given.rounds))


if __name__ == "__main__":
    main()
