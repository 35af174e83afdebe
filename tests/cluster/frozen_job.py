"""A CronJob whose program writes numbered bills, and trials with it: a Job's pod is frozen, a
second Job takes over, and then the first one resumes.

TENURE_TRIALS  freezes with the fence, and as many without (3)
TENURE_SEED    chooses the instants (24)
"""

import abc
import collections
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from pods import Gone, Pod, Shop
from soak import TRIALS
from tests.harness.manifests import container, pod_template, workload
from tests.harness.process_tree import send_nowait
from tests.harness.waiting import eventually

SEED = os.environ.get("TENURE_SEED", "24")
PATIENCE = 180  # seconds
TABLES = (
    "CREATE TABLE billing_bill (id serial PRIMARY KEY, number int NOT NULL, run text NOT NULL)",
    "CREATE TABLE billing_counter (id serial PRIMARY KEY, last int NOT NULL)",
    "INSERT INTO billing_counter (last) VALUES (0)",
)
POSTGRES_SESSIONS = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND "
Counts = collections.Counter[str]


def arguments(pid: int) -> list[bytes]:
    """Empty for a process that has ended."""
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[:-1]
    except OSError:
        return []


def named(pids: list[int], *programs: bytes) -> list[int]:
    return [pid for pid in pids if any(word.endswith(programs) for word in arguments(pid)[:1])]


def beginning(pids: list[int]) -> list[int]:
    """The child of exec that begins the term, and then becomes the program."""
    return [pid for pid in pids if arguments(pid)[1:2] == [b"exec-steps"]]


def writers(pids: list[int]) -> list[int]:
    return beginning(pids) + named(pids, b"python3")


def job_prefix(pod: Pod) -> str:
    """How the names of all pods of the same Job start."""
    return f"{pod.name.rpartition('-')[0]}-"


class FrozenJob(abc.ABC):
    """Has a lease and a database of its own, and runs one trial at a time."""

    BILLS: int  # for each Job
    # By turns: whether the delay counts from the first process or the first bill, and its limit.
    INSTANTS: Sequence[tuple[bool, float]]

    def __init__(self, shop: Shop, database: Any, name: str) -> None:
        self.shop = shop
        self.database = database
        self.name = name
        self._serial = 0
        self._fenced = False

    @abc.abstractmethod
    def is_blocked(self) -> bool:
        """Whether a session has waited for seconds."""

    @abc.abstractmethod
    def in_transaction(self) -> bool:
        """Whether a session has an open transaction."""

    def tables(self, pod: Pod) -> set[str]:
        """Those that the pod's Job has created."""
        return set()

    def value(self, sql: str, *values: Any) -> Any:
        return self.database.admin(sql, *values)[0][0]

    def deploy(
        self, image: str, command: list[str], variables: dict[str, str], fence: str | None
    ) -> None:
        env: list[Any] = [{"name": name, "value": value} for name, value in variables.items()]
        env.append({"name": "RUN", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}})
        app = container(image=f"registry.example.com/{image}", command=command, env=env)
        notes = {"lease": self.name, "exec": "app", "flags": "--preset=fast"}
        if fence:
            self._fenced = True
            notes["exec-flags"] = f"--fence={fence}"
        cronjob = workload("CronJob", pod_template(notes, app), self.name)
        cronjob["spec"]["suspend"] = True
        # An overloaded machine can cost a pod its lease (79). Nothing else is retried.
        codes = {"containerName": "app", "operator": "NotIn", "values": [79]}
        policy = {"rules": [{"action": "FailJob", "onExitCodes": codes}]}
        cronjob["spec"]["jobTemplate"]["spec"]["podFailurePolicy"] = policy
        self.shop.apply(cronjob)

    def trials(self, numbers: range, chance: random.Random) -> Iterator[Counts]:
        for number in numbers:
            at_start, longest = self.INSTANTS[number % len(self.INSTANTS)]
            # On a busy machine the job can end before the freeze. That shows nothing.
            for _ in range(10):
                found = self.trial(at_start, chance.uniform(0, longest))
                yield found
                if found["freezes"]:
                    break

    def trial(self, at_start: bool, delay: float) -> Counts:
        """Freezes `delay` seconds after the first process starts, or after the first bill."""
        with contextlib.ExitStack() as cleanup:
            old = self._start(cleanup)
            processes, freeze = self._until(lambda: self._controls(old))
            # A term begins within milliseconds, so processes are polled more often than rows.
            ask_database = itertools.cycle([True] + [False] * 9 * at_start)
            self._until(
                lambda: (at_start and writers(processes()))
                or (next(ask_database) and self._ids(old)),
                0.005 if at_start else 0.03,
            )
            time.sleep(delay)
            try:
                freeze()
            except Gone:
                return Counts({"repeated": 1})
            frozen = processes()
            if not writers(frozen) or len(self._ids(old)) >= self.BILLS:
                old.thaw()
                return Counts({"repeated": 1})
            found = Counts({"freezes": 1, "in the begin": int(bool(beginning(frozen)))})
            return found + self._take_over(cleanup, old, processes)

    def _take_over(
        self, cleanup: contextlib.ExitStack, old: Pod, processes: Callable[[], list[int]]
    ) -> Counts:
        writing = set(writers(processes()))
        tenure = [pid for pid in named(processes(), b"/tenure") if pid not in writing]
        cleanup.callback(send_nowait, tenure, signal.SIGCONT)
        try:
            new = self._start(cleanup)
            in_transaction = self.in_transaction()
            blocked = self._is_blocked_before(new, 1)
            committed, created = self._ids(old), self.tables(old)
            blocked |= self._is_blocked_before(new, self.BILLS)
            # The worst order: the command resumes before Tenure can kill it.
            send_nowait(tenure, signal.SIGSTOP)
        finally:
            old.thaw()
        self._until(lambda: writing.isdisjoint(processes()) and len(self._ids(new)) >= self.BILLS)
        # Stale: committed after the successor began, or inserted after its first row.
        first = min(self._ids(new))
        stale = [row for row in self._ids(old) if row not in committed or row > first]
        duplicates = self.value(
            "SELECT count(*) - count(DISTINCT number) FROM billing_bill "
            "WHERE run LIKE %s OR run LIKE %s", f"{job_prefix(old)}%", f"{job_prefix(new)}%",
        )  # fmt: skip
        return Counts({
            "before the first bill": int(not committed), "in a transaction": int(in_transaction),
            "with stale rows": int(bool(stale)), "with stale DDL": int(self.tables(old) != created),
            "with duplicates": int(duplicates > 0), "blocked successors": int(blocked),
        })  # fmt: skip

    def _is_blocked_before(self, new: Pod, bills: int) -> bool:
        def done() -> bool:
            return len(self._ids(new)) >= bills

        self._until(lambda: done() or self.is_blocked())
        blocked = not done()
        # The old holder may write until the new term has begun, so it must stay frozen.
        if self._fenced:
            self._until(done)
        return blocked

    def _start(self, cleanup: contextlib.ExitStack) -> Pod:
        """As `kubectl create job --from=cronjob/NAME`."""
        self._serial += 1
        name = f"{self.name}-{self._serial}"
        spec = self.shop.get("cronjob", self.name)["spec"]["jobTemplate"]["spec"]
        jobs = f"/apis/batch/v1/namespaces/{self.shop.name}/jobs"
        request = self.shop.cluster.request
        request("POST", jobs, {"metadata": {"name": name}, "spec": spec})
        cleanup.callback(request, "DELETE", f"{jobs}/{name}?propagationPolicy=Background")
        (pod,) = self._until(lambda: self.shop.labelled("pod", "job-name", name))
        return Pod(self.shop, pod["metadata"]["name"])

    @staticmethod
    def _controls(pod: Pod) -> tuple[Callable[[], list[int]], Callable[[], None]] | None:
        with contextlib.suppress(Gone, KeyError):  # not started, or not scheduled
            return pod.process_lister(), pod.freezer()
        return None

    def _ids(self, pod: Pod) -> set[int]:
        sql = "SELECT id FROM billing_bill WHERE run LIKE %s"
        return {row for (row,) in self.database.admin(sql, f"{job_prefix(pod)}%")}

    def _until(self, condition: Callable[[], Any], pause: float = 0.1) -> Any:
        return eventually(condition, PATIENCE, self._story, pause)

    def _story(self) -> str:
        words = "logs", "-l", "app=x", "-c", "app", "--prefix", "--tail=8", "--ignore-errors"
        return str(self.shop.story() + self.shop.kubectl(*words, check=False).stdout)


def run_trials(jobs: Sequence[FrozenJob]) -> tuple[Counts, list[BaseException]]:
    """Shares the trials among the jobs, which run at once. An error ends only its job's share."""
    results = []

    def lane(number: int, job: FrozenJob) -> None:
        chance = random.Random(f"{SEED}/{number}")
        for found in job.trials(range(number, TRIALS, len(jobs)), chance):
            results.append(found)
        job.shop.delete("cronjob", job.name)

    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        futures = [pool.submit(lane, number, job) for number, job in enumerate(jobs)]
    return sum(results, Counts()), [error for one in futures if (error := one.exception())]


def summary(counts: Counts, damage: Sequence[str]) -> str:
    return (
        f"{counts['freezes']} of {TRIALS} freezes ({counts['in a transaction']} in a transaction, "
        f"{counts['before the first bill']} before the first row, {counts['in the begin']} of "
        f"those while the term began, {counts['repeated']} repeated): "
    ) + ", ".join(f"{counts[name]} {name}" for name in damage)
