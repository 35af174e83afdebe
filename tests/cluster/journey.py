"""The workloads of all guides in one namespace, and the counts of their work."""

import concurrent.futures
import contextlib
import itertools
import re
from collections.abc import Iterator
from typing import Any

import network
from pods import CUT
from reader import HELM, Reader
from tests.harness import front_page, manual
from traffic import Traffic

ASKING = "docs/guides/ask-from-a-cronjob.md"
CRONJOBS = "docs/guides/cronjobs.md"
GENERATION = "docs/guides/read-the-generation.md"
INSTALL = "docs/guides/install.md"
LEADER = "docs/guides/deployments.md"
LOCKS = "docs/guides/locks.md"
SCHEDULE = "docs/guides/schedule-a-job.md"
SHARDS = "docs/guides/shards.md"
# The page of each Deployment, whose manifest is NAME.yaml. Helm installs one more, `shop`.
DEPLOYMENTS = {
    "counter": GENERATION, "ledger": LEADER, "exports": LOCKS, "billing": SCHEDULE,
    "workers": SHARDS,
}  # fmt: skip
FIRST_STEPS = {
    ASKING: ("Annotate the CronJob", "Start two runs at once"),
    HELM: ("Install a release",),
    GENERATION: ("Send it with each write", "Fence a transaction", "Deploy the application"),
    INSTALL: ("Run a first job",),
    LEADER: ("Add the sidecar", "Find the leader"),
    LOCKS: ("Fence the table", "Deploy the program"),
    SCHEDULE: ("Run a script in three replicas",),
    SHARDS: ("Run a command for each shard",),
}


class Journey(Reader):
    def __init__(self, cluster: Any, shell: Any, database: Any, name: str = "journey") -> None:
        super().__init__(cluster, shell, name)
        self._database = database
        self._serial = itertools.count(1)
        self.traffic: dict[str, Traffic] = {}
        self.output: dict[str, str] = {}  # of each page's first steps

    def begin(self) -> None:
        """Follows the pages side by side, since each waits for a new Lease."""
        self.set_up_helm("4")
        (self.folder("README.md") / front_page.MANIFEST_NAME).write_text(front_page.MANIFEST)
        with concurrent.futures.ThreadPoolExecutor(len(FIRST_STEPS) + 1) as pool:
            pages = {page: pool.submit(self.follow, page, *to) for page, to in FIRST_STEPS.items()}
            pages["README.md"] = pool.submit(self.run, front_page.INJECT + front_page.RUN_JOB)
        self.output = {page: future.result() for page, future in pages.items()}
        # At 02:00, a scheduled Job would be an unexpected rival.
        self.kubectl("patch", "cronjob", "report", "billing", "-p", '{"spec":{"suspend":true}}')
        self.traffic = {name: Traffic(self, name) for name in ("ledger", "shop")}

    def deploy(self, page: str, name: str, *flags: str) -> None:
        inject = f'tenure inject --image "$TENURE_IMAGE" {" ".join(flags)}'
        self.run(f"{inject} {name}.yaml | kubectl apply -f -", page)

    def start_job(self, cronjob: str) -> str:
        name = f"{cronjob}-run-{next(self._serial)}"
        self.kubectl("create", "job", name, f"--from=cronjob/{cronjob}")
        return name

    def assert_job_worked(self, name: str) -> None:
        self.until(lambda: self.get("job", name)["status"].get("succeeded"))
        assert not self.get("job", name)["status"].get("failed"), self.story()
        assert self.logs(f"job-name={name}").count("ing under generation") == 1

    def assert_one_report_at_a_time(self) -> None:
        """After a slow image pull, the second Job finds the lease free again."""
        output = self.output[ASKING]
        worked = output.count("reporting under generation")
        skipped = output.count(manual.shown(ASKING, "Start two runs at once")[1])
        assert (worked, skipped) in ((1, 1), (2, 0)), output
        pods = [pod for job in "ab" for pod in self.labelled("pod", "job-name", f"report-{job}")]
        runs = [pod["status"]["containerStatuses"][0]["state"]["terminated"] for pod in pods]
        first_end = min(run["finishedAt"] for run in runs)
        assert skipped or first_end <= max(run["startedAt"] for run in runs), runs

    def logs(self, label: str, container: str = "app") -> str:
        return self.kubectl("logs", "-l", label, "-c", container, "--tail=-1", check=False).stdout

    def number(self, query: str) -> int:
        with self._database.cursor() as cursor:
            cursor.execute(query)
            return cursor.fetchone()[0]

    def writes(self) -> dict[str, int]:
        return {
            "counter": self.number("SELECT value FROM counter"),
            "exports": self.number("SELECT count(*) FROM export"),
        }

    def shards(self) -> dict[str, dict[str, Any]]:
        leases = self.labelled("lease", "tenure.dev/group", "shop")
        found = {lease["metadata"]["name"]: lease for lease in leases}
        return {name: lease for name, lease in found.items() if ".shard." in name}

    def identities(self) -> dict[str, Any]:
        """Everything that changes if work is interrupted: generations, grants and containers."""
        found = {name: lease["metadata"]["uid"] for name, lease in self.shards().items()}
        for name in ("counter", "ledger", "shop"):
            lease = self.get("lease", name)
            found[name] = lease["metadata"]["annotations"]["tenure.dev/generation"]
        for pod in self.documents():
            statuses = pod["status"]["containerStatuses"] + pod["status"]["initContainerStatuses"]
            found[pod["metadata"]["name"]] = [one.get("containerID") for one in statuses]
        return found

    def assert_all_work(self) -> None:
        """Waits until each Deployment has rolled out, and has done new work."""
        self.kubectl("rollout", "status", "deployment", "--timeout=240s")
        self.until(lambda: not self.unready())
        before = self.writes()
        self._assert_schedule_runs_once()
        self.until(lambda: all(count > before[name] for name, count in self.writes().items()))
        assert self.number("SELECT count(*) - count(DISTINCT id) FROM export") == 0
        self.until(lambda: self.traffic["ledger"].servers() == {self.leader("ledger") or ""})
        shop = self.names("app.kubernetes.io/name=shop")
        self.until(lambda: self.traffic["shop"].servers() == shop and self.leader("shop") in shop)
        self.until(lambda: len(self.shards()) == 8)
        self.until(self._all_shards_work)

    def _all_shards_work(self) -> bool:
        log = self.kubectl("logs", "-l", "app=workers", "-c", "app", "--tail=-1", "--since=12s")
        return len(set(re.findall(r"shard \d of 8", log.stdout))) == 8

    def _assert_schedule_runs_once(self) -> None:
        def runs() -> list[str]:
            return re.findall(r"(?m)^billing for (\S+)$", self.logs("app=billing", "bill"))

        start, show, check = manual.commands(SCHEDULE, "Check that it ran")
        before = set(runs())
        self.run(start)
        firing = max(self.until(lambda: set(runs()) - before))
        self.until(lambda: re.search(f"{firing}.* succeeded", self.run(show)))
        assert runs().count(firing) == 1
        self.run(check)

    @contextlib.contextmanager
    def step(self, interrupts: bool) -> Iterator[None]:
        """Counts requests and writes until all work again. Unless the step `interrupts` work,
        no request may fail, and no lease, shard or container may be replaced."""
        if not interrupts:
            self.until(lambda: self.run("tenure locks").count(" 4/8 ") == 2)
        identities, before = self.identities(), self.writes()
        with self.traffic["ledger"].flowing() as ledger, self.traffic["shop"].flowing() as shop:
            yield
            self.assert_all_work()
        for name, results in ("ledger", ledger), ("shop", shop):
            print(f"{name}: {len(results) - results.count(None)} of {len(results)} requests served")
        print("writes:", {name: count - before[name] for name, count in self.writes().items()})
        if interrupts:
            # Every replica of `shop` serves, but a slow kube-proxy can route to a stopped one.
            assert shop.count(None) <= len(shop) / 10, self.story()
        else:
            now = self.identities()
            replaced = [name for name in identities if now.get(name) != identities[name]]
            assert not replaced, f"{replaced}\n{self.story()}"
            assert None not in ledger + shop, self.story()

    @contextlib.contextmanager
    def silence(self) -> Iterator[None]:
        """Drops all packets between pods and the API server."""
        with contextlib.ExitStack() as undo:
            for node in self.cluster.nodes:
                table = CUT.format(
                    number="all", pod=network.pods(node.number), server=network.ADDRESS,
                    port=self.cluster.port,
                )  # fmt: skip
                node.run("nft", "-f", "-", stdin=table)
                undo.callback(node.run, "nft", "delete", "table", "ip", "cut_all")
            yield
