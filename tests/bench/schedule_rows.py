"""The measurements of scheduled jobs, as a part of locks.py."""

import contextlib
import datetime
import json
import os
import queue
import statistics
import threading
import time

from tests.harness import http_socket
from tests.harness.group_stage import post

FIRINGS = 40


def _replica(member, query, delays):
    """A client's loop, with no work. It ends with its sidecar."""
    with (
        contextlib.suppress(OSError, AssertionError, KeyError),
        http_socket.Connection(member.control_socket, timeout=None) as link,
    ):
        while True:
            grant = link.ask("POST", f"/v1/schedule?{query}").json()
            due = datetime.datetime.fromisoformat(grant["scheduledTime"]).timestamp()
            delays.put(1000 * (time.time() - due))
            link.ask("POST", f"/v1/unlock?grant={grant['grant']}&code=0")


def _start_replicas(stage, count, query):
    members = [stage.member() for _ in range(count)]
    delays = queue.Queue()
    for member in members:
        threading.Thread(target=_replica, args=(member, query, delays), daemon=True).start()
    return members, delays


def _stop(members):
    for member in members:
        member.terminate()
    for member in members:
        member.wait(60)


@contextlib.contextmanager
def _requests(plane):
    """The verbs of the sidecars' requests meanwhile, without renewals and watches."""
    verbs = []
    with open(plane.audit_log, "rb") as log:
        log.seek(0, os.SEEK_END)
        yield verbs
        for line in log:
            if b'"userAgent":"tenure/' in line and line.endswith(b"\n"):
                event = json.loads(line)
                name = event.get("objectRef", {}).get("name", "")
                if event["verb"] != "watch" and ".member." not in name:
                    verbs.append(event["verb"])


def _lock_ms(member):
    began = time.perf_counter()
    grant = post(member, "/v1/lock?key=plain&wait=30s").json()["grant"]
    elapsed = time.perf_counter() - began
    post(member, f"/v1/unlock?grant={grant}")
    return 1000 * elapsed


def firings(stage, replicas):
    """Returns the median delay, the median time of a lock, and the writes of a firing."""
    members, delays = _start_replicas(stage, replicas, f"key=job-{replicas}&schedule=@every+1s")
    time.sleep(20)  # until the record has all its results
    measured, locks = [], []
    while not delays.empty():
        delays.get()
    for _ in range(FIRINGS):
        measured.append(delays.get(timeout=60))
        time.sleep(0.5)
        locks.append(_lock_ms(members[0]))
    with _requests(stage.plane) as verbs:
        for _ in range(FIRINGS):
            delays.get(timeout=60)
        time.sleep(0.5)
    _stop(members)
    writes = sum(verb not in ("get", "list") for verb in verbs)
    return statistics.median(measured), statistics.median(locks), writes / FIRINGS


def idle_requests(stage, seconds):
    members, _ = _start_replicas(stage, 3, "key=idle&schedule=0+0+29+2+*")
    time.sleep(5)
    with _requests(stage.plane) as verbs:
        time.sleep(seconds)
    _stop(members)
    return len(verbs)
