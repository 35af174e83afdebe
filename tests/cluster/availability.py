#!/usr/bin/python3
"""Measures on real pods for how long requests to the leader guide's Service fail in each event,
beside a plain Deployment with one replica, and prints a Markdown table. TENURE_POD_BINARY names
the program. A workload that does not recover after an event ends the run."""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import functools
import random
import re
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import cluster as whole
import images
import leader_service
from leader_service import NAME, Json, LeaderService
from tests.harness.project import VERSION
from tests.harness.waiting import eventually

INTERVAL = 0.05  # between requests; at this rate, no source port is reused within two minutes
SLOW = 1.0  # a later response counts as a failure
BAD_RELEASE = 30  # seconds until the undo; above the guide's minReadySeconds, or all would stall
TRIAL = 10
OUTAGE = 60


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

    def served(service: LeaderService) -> bool:
        began = time.monotonic()
        return service.traffic.request() is not None and time.monotonic() - began < SLOW

    def send() -> None:
        due = time.monotonic()
        while not stop.wait(max(0, due - time.monotonic())):
            due += INTERVAL
            for service in services:
                sent[service].append(pool.submit(served, service))

    with concurrent.futures.ThreadPoolExecutor(256) as pool:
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
    app = template["spec"]["containers"][0]
    app["readinessProbe"]["httpGet"]["path"] = "/missing"
    # It passes its liveness probe, but gives no answer that counts as served.
    app["livenessProbe"] = {"tcpSocket": {"port": app["livenessProbe"]["httpGet"]["port"]}}
    app["command"] = ["sh", "-c", app["command"][-1].replace("index.html", "other.html")]
    if notes := template["metadata"].get("annotations"):
        flags = notes["tenure.dev/flags"]
        notes["tenure.dev/flags"] = re.sub(r"(--trial-timeout=)\S+", rf"\g<1>{TRIAL}s", flags)


def bad_release(damage: Callable[[Json], None], *services: LeaderService) -> Results:
    with metered(*services) as results:
        for service in reversed(services):  # a StatefulSet first, because it may wait
            service.release_broken(damage)
        time.sleep(BAD_RELEASE)
        for service in services:
            replaced = 1 if service.kind == "StatefulSet" else 0  # it has no surge
            good = service.good_pods()
            kept = len(good) == service.replicas - replaced
            results[service].stalled = kept and service.traffic.request() in good
            service.undo()
            if replaced:  # nor does it replace an unready pod
                unready = {pod.name for pod in service.pods(NAME)} - good
                service.kubectl("delete", "pod", *unready, "--wait=false", check=False)
        for service in services:
            service.settle()
    return results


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


def roll_out(plain: LeaderService, guarded: LeaderService) -> Results:
    with metered(guarded) as results:
        guarded.release()
        eventually(lambda: guarded.traffic.request() in guarded.good_pods(), 240, guarded.story, 1)
        # Replacing the standbys takes a minute, and changes no endpoint.
        others = in_turn(LeaderService.release, plain)
        guarded.settle()
    return results | others


def kill_node(plain: LeaderService, guarded: LeaderService) -> Results:
    node = guarded.leader().node
    if plain.leader().node is not node:
        plain.move(plain.leader(), node)
    with contextlib.ExitStack() as power, metered(plain, guarded) as results:
        end = time.monotonic() + OUTAGE
        power.enter_context(leader_service.without_power(guarded.cluster, node))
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


EVENTS: dict[str, tuple[str, Callable[..., Results]]] = {
    "unready": (
        f"A release is never ready, with `--trial-timeout={TRIAL}s`",
        functools.partial(bad_release, never_ready),
    ),
    "crash": ("A release crashes at once", functools.partial(bad_release, crash)),
    "delete": ("The leader's pod is deleted", functools.partial(in_turn, delete)),
    "drain": ("The leader's node is drained", functools.partial(in_turn, drain)),
    "rollout": ("A good rollout", roll_out),
    "node": (f"The leader's node loses power: the first {OUTAGE} s", kill_node),
    "outage": (f"No pod reaches the API server for {OUTAGE} s", cut_off),
}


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


def measure(event: str, rounds: int, *services: LeaderService) -> Iterator[str]:
    """Yields a row for each service after the first, which is the plain one."""
    title, happen = EVENTS[event]
    results: list[Results] = []
    for _ in range(rounds):
        began = time.monotonic()
        for service in services:
            service.settle()
            service.spread()
        results.append(happen(*services))
        figures = ", ".join(f"{one.name} {results[-1][one].failed:.2f} s" for one in services)
        print(f"{event}: {figures}; took {time.monotonic() - began:.0f} s", file=sys.stderr)
    plain, *cells = (cell([one[service] for one in results]) for service in services)
    for service, guarded in zip(services[1:], cells, strict=True):
        kind = ", with Tenure in a StatefulSet" if service.kind == "StatefulSet" else ""
        yield f"| {title}{kind} | {plain} | {guarded} |"


def measure_all(cluster: Any, events: list[str], rounds: int) -> Iterator[str]:
    plain = LeaderService(cluster, "plain", leader_service.plain())
    guarded = LeaderService(cluster, "guarded", leader_service.from_guide())
    if "crash" in events:  # its pods start one by one, during the first event
        stateful = LeaderService(cluster, "stateful", leader_service.stateful())
    for event in events:
        if event == "crash":
            yield from measure(event, rounds, plain, guarded, stateful)
            stateful.delete("statefulset", NAME)
        else:
            yield from measure(event, rounds, plain, guarded)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS))
    given = parser.parse_args()
    if given.rounds < 1 or not images.OWN_BINARY:
        parser.error("set TENURE_POD_BINARY, and give at least one round")
    if reason := whole.unavailable():
        sys.exit(reason)
    with whole.Cluster(nodes=2) as cluster:
        for name in ("empty:1", "library/busybox:latest"):
            images.build_and_push(cluster, name, images.IMAGES[name])
        images.build_and_push(cluster, f"tenure:{VERSION}", images.own_tenure)
        events = [event for event in EVENTS if event in given.events]
        rows = list(measure_all(cluster, events, given.rounds))
    heading = f"Seconds of failed requests, median (range) of {given.rounds}"
    print(f"| {heading} | Plain Deployment | With Tenure |", "|---|---|---|", *rows, sep="\n")


if __name__ == "__main__":
    main()
