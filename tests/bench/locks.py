#!/usr/bin/env python3
"""Measures locks and shards on a kube-apiserver of its own, and prints Markdown tables."""

import argparse
import concurrent.futures
import contextlib
import functools
import json
import os
import resource
import statistics
import subprocess
import threading
import time
import traceback
import uuid

from subject import DURATION, ControlPlane, Tenure  # first: sets sys.path

import cgroup_rows
from tests.harness import http_socket
import process_cost
import schedule_rows
from tests.harness.full_runs import departed_identity, digest, lease_of
from tests.harness.group_stage import GroupStage, go_tool, post
from tests.harness.waiting import eventually


def row(*cells):
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def table(*heads):
    print("\n| " + " | ".join(heads) + " |\n" + "|---" * len(heads) + "|")


def compare(stage, members, rounds):
    plane = stage.plane
    return go_tool("bench", {
        "Leases": plane.url + stage.leases, "Token": stage.work.token(), "Rounds": rounds,
        "Authority": str(plane.ca_bundle), "Etcd": f"127.0.0.1:{plane._etcd_port}",
        "Sockets": [stage.member("--lock-rate=0").control_socket for _ in range(members)],
    })  # fmt: skip


def speed(stage, options):
    got = compare(stage, 1, options.rounds)
    table("A new key each time", "Tenure", "Raw create and delete", "Ratio", "etcd's mutex")
    for title, callers, field in [
        ("Acquire, median ms, 1 caller", 1, "MedianMs"),
        ("Locks a second, 1 caller", 1, "PerSecond"),
        ("Locks a second, 16 callers", 16, "PerSecond"),
    ]:
        ours, raw, etcd = (got[f"{name} {callers}"][field] for name in ("tenure", "raw", "etcd"))
        row(title, f"{ours:.4g}", f"{raw:.4g}", f"{ours / raw:.2f}", f"{etcd:.4g}")


def hot_key(stage, options):
    """The result varies between runs, so each run has a new group and new sidecars."""

    def spread(values: list[float], digits: int = 0) -> str:
        figures = statistics.median(values), min(values), max(values)
        median, least, most = (f"{figure:.{digits}f}" for figure in figures)
        return f"{median} ({least} to {most})"

    runs = []
    for _ in range(options.runs):
        with GroupStage(stage.plane, Tenure.program) as fresh:
            runs.append(compare(fresh, 8, options.rounds))
    ours, etcd = ([run[name] for run in runs] for name in ("tenure 8", "etcd 8"))
    ratios = [one["PerSecond"] / other["PerSecond"] for one, other in zip(ours, etcd, strict=True)]
    table(f"8 pods, one key, held 5 ms: median (range) of {len(runs)} runs",
          "Tenure", "etcd's mutex", "Ratio")  # fmt: skip
    for title, figure, digits, ratio in (
        ("Locks a second", lambda one: one["PerSecond"], 0, spread(ratios, 2)),
        ("Fewest turns of a pod / most", lambda one: one["FewestTurns"] / one["MostTurns"], 2, ""),
        ("Longest wait, ms", lambda one: one["WorstMs"], 0, ""),
    ):
        row(title, *(spread(list(map(figure, each)), digits) for each in (ours, etcd)), ratio)


def once(stage, options):
    """Alternates with a plain lock, from an empty record of runs until it is full."""

    def timed(target):
        began = time.perf_counter()
        grant = link.ask("POST", target).json()["grant"]
        assert link.ask("POST", f"/v1/unlock?grant={grant}&code=0").status == 200
        return 1000 * (time.perf_counter() - began)

    def stored_bytes(name):
        lease = stage.plane.request("GET", f"{stage.leases}/{name}")
        return len(json.dumps(lease, separators=(",", ":")))

    with http_socket.Connection(stage.member("--lock-rate=0").control_socket) as link:
        runs = (f"/v1/once?key=job&run={uuid.uuid4()}&wait=30s" for _ in range(900))
        pairs = [(timed(run), timed("/v1/lock?key=plain&wait=30s")) for run in runs]
        link.ask("POST", "/v1/lock?key=job&wait=30s")
        written = stored_bytes(lease_of("job")) + stored_bytes(f"shop.lock.{digest('job')}")
    table("Median ms, with the unlock", "Once by key", "Plain lock", "Ratio")
    for title, part in ("First 100 runs", pairs[:100]), ("With full records", pairs[-100:]):
        ours, plain = (statistics.median(times) for times in zip(*part, strict=True))
        row(title, f"{ours:.3g}", f"{plain:.3g}", f"{ours / plain:.2f}")
    table("A run with full records", "Measured")
    row("Its Lease of runs and its lock, kB as JSON", f"{written / 1000:.1f}")


def ended_holds(stage, _options):
    """Each hold was left by another pod, as one Job for each customer leaves them."""

    until = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() + 720 * 3600))

    def leave(number):
        key = f"customer:{number}"
        metadata = {
            "name": f"shop.lock.{digest(key)}",
            "labels": {"tenure.dev/group": "shop"},
            "annotations": {"tenure.dev/key": key, "tenure.dev/ended": until},
        }
        spec = {"holderIdentity": departed_identity(number), "leaseDurationSeconds": DURATION}
        stage.plane.request("POST", stage.leases, {"metadata": metadata, "spec": spec})

    def requests_of_a_pod():
        with open(stage.plane.audit_log, "rb") as log:
            log.seek(0, os.SEEK_END)
            member = stage.member()
            grant = post(member, "/v1/lock?key=a&wait=30s").json()["grant"]
            post(member, f"/v1/unlock?grant={grant}")
            member.terminate()
            assert member.wait() == 0
            lines = [line for line in log if b'"userAgent":"tenure/' in line]
        return len(lines), sum(b'"verb":"list"' in line for line in lines)

    table("A new pod takes one lock", "Requests", "Of those, pages of its list")
    row("In an empty group", *requests_of_a_pod())
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(leave, range(3000)))
    row("Beside 3,000 ended holds", *requests_of_a_pod())


def expired_hold(stage, options):
    def first_try(target):
        """The first request of a new pod, which then ends."""
        member = stage.member()
        began = time.perf_counter()
        grant = post(member, target).json()["grant"]
        took = 1000 * (time.perf_counter() - began)
        post(member, f"/v1/unlock?grant={grant}")
        member.terminate()
        assert member.wait() == 0
        return took

    expired, free = [], []
    for index in range(options.rounds):
        free.append(first_try(f"/v1/lock?key={index}&holdAtLeast=1s"))
        time.sleep(1)
        expired.append(first_try(f"/v1/lock?key={index}"))
    ours, plain = statistics.median(expired), statistics.median(free)
    table("A new pod's first try", "Expired hold", "Free key", "Ratio")
    row("Median ms", f"{ours:.3g}", f"{plain:.3g}", f"{ours / plain:.2f}")


def dead_pod(stage, options):
    def trial(index):
        holder, waiter = pairs[index]
        assert post(holder, f"/v1/lock?key={index}&wait=30s").status == 200
        time.sleep(1 + 2 * index / len(pairs))  # at any point between two renewals
        holder.kill()
        began = time.monotonic()
        assert post(waiter, f"/v1/lock?key={index}&wait=55s").status == 200
        return time.monotonic() - began

    pairs = [(stage.member(), stage.member()) for _ in range(10)]
    with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
        times = list(pool.map(trial, range(len(pairs))))
    table(f"Lease duration {DURATION} s, {len(times)} trials", "Median, s", "Worst, s")
    row("Dead pod until the next grant", f"{statistics.median(times):.1f}", f"{max(times):.1f}")


def skip(stage, _options):
    def trial(index):
        time.sleep(index / 5)  # at any point between two renewals
        flags = "--control-socket", waiter.control_socket, "--lock=job", "--skip-if-held"
        began = time.monotonic()
        command = [Tenure.program, "exec", *flags, "--", "false"]
        subprocess.run(command, capture_output=True, check=True)
        return time.monotonic() - began

    holder, waiter = stage.member(), stage.member()
    table("--skip-if-held beside another pod's holder, 10 trials", "Median, s", "Worst, s")
    for title, bind in ("Its death would be seen at once", "true"), ("Any other", "false"):
        with (
            http_socket.Connection(holder.control_socket) as link,
            concurrent.futures.ThreadPoolExecutor(10) as pool,
        ):
            grant = link.ask("POST", f"/v1/lock?key=job&wait=30s&bind={bind}").json()["grant"]
            trials = [pool.submit(trial, index) for index in range(10)]
            while not all(one.done() for one in trials):
                assert holder.get(f"/v1/grant?grant={grant}").status == 200
                time.sleep(1)
            post(holder, f"/v1/unlock?grant={grant}")
        times = [one.result() for one in trials]
        row(title, f"{statistics.median(times):.1f}", f"{max(times):.1f}")


class Worker:
    """Follows its shards, stops a draining one at once, and joins again after a loss,
    as the client libraries do."""

    def __init__(self, member, count):
        self.member = member
        self.shards = set()
        self.grants = set()  # all that it ever had
        self.joins = 0
        threading.Thread(target=self._run, args=(count,), daemon=True).start()
        eventually(lambda: self.joins, 120)

    def _run(self, count):
        socket = self.member.control_socket
        with contextlib.suppress(OSError), http_socket.Connection(socket, timeout=None) as link:
            while True:
                reply = link.ask("POST", f"/v1/join?shards={count}&wait=50s")
                if reply.status == 200:
                    self.joins += 1
                    self._follow(link, reply.json()["grant"])
                self.shards = set()
                time.sleep(1)
        self.shards = set()

    def _follow(self, link, worker):
        while (reply := link.ask("GET", f"/v1/shards?grant={worker}&wait=2s")).status == 200:
            listed = reply.json()["shards"]
            self.shards = {one["shard"] for one in listed if not one["draining"]}
            self.grants |= {one["grant"] for one in listed}
            for shard in listed:
                if shard["draining"]:
                    link.ask("POST", f"/v1/unlock?grant={shard['grant']}")


def await_balance(workers, count):
    def balanced():
        shares = [len(worker.shards) for worker in workers]
        return sum(shares) == count and max(shares) - min(shares) <= 1

    eventually(balanced, 600, lambda: sorted(len(one.shards) for one in workers), pause=0.2)
    return sorted(len(worker.shards) for worker in workers)


def writes_a_second(plane, seconds):
    """Updates, creates and deletes of Leases, from the audit log."""
    with open(plane.audit_log, "rb") as log:
        log.seek(0, os.SEEK_END)
        began = time.monotonic()
        time.sleep(seconds)
        text = log.read()
        elapsed = time.monotonic() - began
    lines = [line for line in text.splitlines() if b'"resource":"leases"' in line]
    verbs = "update", "create", "delete"
    return [sum(f'"verb":"{verb}"'.encode() in line for line in lines) / elapsed for verb in verbs]


def shards(stage, options):
    count, seconds = 1024, 20
    began = time.monotonic()
    workers = [Worker(stage.member(), count) for _ in range(options.members)]
    shares = await_balance(workers, count)
    took = time.monotonic() - began
    updates, *others = writes_a_second(stage.plane, seconds)
    table(f"{count:,} shards on {len(workers)} members", "Measured")
    row("Shares", f"{shares[0]} to {shares[-1]}")
    row("From the first member's start to that balance, s", f"{took:.0f}")
    row("Workers that lost their grant and joined again", sum(one.joins > 1 for one in workers))
    row("Renewals a second", f"{updates:.0f}")
    row("Other writes a second", f"{sum(others):.2g}")


def roll_out(stage, options):
    count, pods = 64, 5
    old = [Worker(stage.member(), count) for _ in range(pods)]
    await_balance(old, count)
    new, before = [], sum(len(worker.grants) for worker in old)
    for worker in old:  # with a surge of one pod
        new.append(Worker(stage.member(), count))
        time.sleep(2)
        worker.member.terminate()
        assert worker.member.wait() == 0
    await_balance(new, count)
    moves = sum(len(worker.grants) for worker in old + new) - before
    table(f"Roll-out of {pods} pods with {count} shards", "Measured")
    row("Moves for each shard", f"{moves / count:.2f}")


def connection(stack, member):
    # Without a timeout, so that it waits while the listen queue is full.
    return stack.enter_context(http_socket.Connection(member.control_socket, timeout=None))


def memory(stage, options):
    """Each grant has its bound connection and a waiting query, as with a client library."""
    table("Records", "Grants in the sidecar", "Private memory, MB", "RSS, MB", "Cgroup peak, MB")
    others = [stage.member("--lock-rate=0", "--lease-duration=10m") for _ in range(10)]
    made = 0

    def keep(index):
        target = f"/v1/lock?key=kept-{index}&wait=50s"
        assert post(others[index % len(others)], target).status == 200

    for records, grants in (0, 0), (1000, 100), (10_000, 1000):
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(keep, range(made, records - grants)))
        made = records - grants
        with contextlib.ExitStack() as stack:
            group = stack.enter_context(cgroup_rows.new_group())
            enter = cgroup_rows.entering(group)
            member = stage.member("--lock-rate=0", "--lease-duration=10m", prefix=enter)
            stack.callback(member.wait, 60)
            stack.callback(member.terminate)
            connect = functools.partial(connection, stack, member)
            ids = [
                connect().ask("POST", f"/v1/lock?key=own-{i}&wait=50s&bind=true").json()["grant"]
                for i in range(grants)
            ]
            for grant in ids:
                connect().send("GET", f"/v1/grant?grant={grant}&wait=2s")
            time.sleep(1)
            used = process_cost.memory(member.pid)
            peak = int((group / cgroup_rows.PEAK).read_text()) / 1e6
        sizes = used["privateDirtyMb"], used["rssMb"], peak
        row(f"{records:,}", f"{grants:,}", *(f"{size:.1f}" for size in sizes))


def holds(stage, options):
    """One sidecar fills the group with holds. Its default memory limit is 32 MiB."""
    member = stage.member("--lock-rate=0", "--lease-duration=10m")

    def hold(index):
        taken = post(member, f"/v1/lock?key=kept-{index}&wait=50s&holdAtLeast=1h").json()
        assert post(member, f"/v1/unlock?grant={taken['grant']}").status == 200

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(hold, range(10_000)))
    used = process_cost.memory(member.pid)["privateDirtyMb"]
    table("Holds of one sidecar", "Private memory, MB", "Of the default limit")
    row("10,000", f"{used:.1f}", f"{used * 1e6 / (32 << 20):.0%}")


def schedules(stage, options):
    table("Replicas", "Due time to grant, median ms", "Uncontended lock", "Writes for a firing")
    for replicas in 3, options.members:
        row(replicas, *(f"{value:.3g}" for value in schedule_rows.firings(stage, replicas)))
    table("Three replicas of an idle job", "Measured")
    row("Requests in 30 s, without renewals", schedule_rows.idle_requests(stage, 30))


PARTS = {
    part.__name__: part
    for part in (
        speed, hot_key, once, ended_holds, expired_hold, dead_pod, skip, roll_out, shards, memory,
        holds, schedules,
    )
}  # fmt: skip


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--runs", type=int, default=7, help="of hot_key, each with all rounds")
    # The renewals of 100 members and their watch events saturate two cores.
    parser.add_argument("--members", type=int, default=50)
    options = parser.parse_args()
    if "memory" in options.parts and not cgroup_rows.available():
        print("memory: skipped, because no control group can be created")
        options.parts.remove("memory")
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print(f"{os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}")
    failed = []
    with ControlPlane(audit_level="Metadata") as plane:
        for name in options.parts:
            try:
                with GroupStage(plane, Tenure.program) as stage:
                    PARTS[name](stage, options)
            except Exception:  # a failure is a result, and the other parts still run
                traceback.print_exc()
                failed.append(name)
    if failed:
        raise SystemExit(f"FAILED: {', '.join(failed)}")


if __name__ == "__main__":
    main()
