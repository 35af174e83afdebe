"""An application with four kinds of work, each counted in PostgreSQL. It uses the default
lease times and the default run ids."""

import collections
import json
import pathlib
import time
from collections.abc import Callable
from typing import Any

from pods import ASKS, Shop, deployment
from tests.harness.manifests import container, pod_template, workload
from tests.harness.waiting import eventually

TICK = 10  # seconds
INDEXES = 4
PATIENCE = 180  # seconds
REVISION = "{{ .Release.Revision }}"


def current_tick() -> int:
    return int(time.time() // TICK)


class Workloads:
    """A chart with a CronJob, a hook Job and three polling replicas, and an Indexed Job."""

    def __init__(
        self, shop: Shop, shell: Callable[..., str], sql: Callable[..., Any], database: str
    ) -> None:
        self.shop = shop
        self.shell = shell
        self.sql = sql
        self._database = database
        self._chart = self._write_chart(shop.cluster.folder / shop.name)
        sql("DROP TABLE IF EXISTS work, blocked")
        sql("CREATE TABLE work (kind text, item text, pod text)")
        sql("CREATE TABLE blocked (kind text)")

    def deploy(self) -> None:
        """Each revision runs the hook and replaces all replicas."""
        self.shell(f"helm upgrade --install app {self._chart} --namespace {self.shop.name}")
        self.shop.rolled_out("poller", PATIENCE)

    def start_indexed_job(self) -> None:
        """Its first pod keeps running until `finish_indexed_job`."""
        self.sql("INSERT INTO blocked VALUES ('indexed')")
        job = self._job("Job", "indexed", "$(JOB_COMPLETION_INDEX)")
        job["spec"] |= {"completionMode": "Indexed", "completions": INDEXES, "parallelism": 1}
        self.shop.apply(job)

    def finish_indexed_job(self) -> None:
        """The other pods start while the first one holds the lease."""
        patch = json.dumps({"spec": {"parallelism": INDEXES}})
        self.shop.kubectl("patch", "job", "indexed", "--patch", patch)
        self.until(lambda: self.shop.get("job", "indexed")["status"].get("ready") == INDEXES)
        self.sql("DELETE FROM blocked")
        self.wait_for_job("indexed")

    def repeat_scheduled_job(self, minute: int) -> None:
        """Kubernetes may create the Job of one scheduled time twice."""
        name = f"cron-{minute}"
        self.shop.delete("job", name)
        self.shop.kubectl("create", "job", name, "--from=cronjob/cron")
        self.wait_for_job(name)

    def wait_for_job(self, name: str) -> None:
        self.until(lambda: self.shop.get("job", name)["status"].get("completionTime"))

    def until(self, condition: Callable[[], Any]) -> Any:
        return eventually(condition, PATIENCE, self.story, pause=0.5)

    def story(self) -> str:
        rows = self.sql("SELECT * FROM work ORDER BY item, kind")
        return "\n".join([*(" ".join(row) for row in rows), self.shop.story()])

    def counts(self, kind: str) -> collections.Counter[int]:
        """How often each item was done, by the number at the end of its name."""
        rows = self.sql("SELECT item FROM work WHERE kind = %s", kind)
        return collections.Counter(int(item.rpartition("-")[2]) for (item,) in rows)

    def sidecar_images(self) -> set[str]:
        """Of the replicas, including those that are terminating."""
        pods = self.shop.labelled("pod", "app", "poller")
        return {one["image"] for pod in pods for one in pod["spec"]["initContainers"]}

    def _pod(self, notes: dict[str, str], *arguments: str, **more: Any) -> Any:
        app = container(
            image="registry.example.com/app:1", command=["/app/counted_work.py", *arguments],
            env=[{"name": "POSTGRESQL", "value": self._database}], **more,
        )  # fmt: skip
        return pod_template(notes, app)

    def _job(self, kind: str, name: str, item: str) -> Any:
        notes = {"lease": name, "exec": "app", "exec-flags": "--once"}
        return workload(kind, self._pod(notes, "job", name, item), name)

    def _write_chart(self, folder: pathlib.Path) -> pathlib.Path:
        cron = self._job("CronJob", "cron", "$(JOB_NAME)")
        cron["spec"] |= {"schedule": "* * * * *", "successfulJobsHistoryLimit": 30}
        hook = self._job("Job", "hook", REVISION)
        hook["metadata"]["annotations"] = {"helm.sh/hook": "post-install,pre-upgrade"}
        pod = self._pod({"lease": "poller"}, "poll", str(TICK), readinessProbe=ASKS)
        pod["metadata"]["annotations"]["revision"] = REVISION
        (folder / "templates").mkdir(parents=True)
        (folder / "Chart.yaml").write_text("apiVersion: v2\nname: app\nversion: 1.0.0\n")
        for thing in (cron, hook, deployment("poller", pod)):
            path = folder / "templates" / f"{thing['metadata']['name']}.yaml"
            path.write_text(json.dumps(thing, indent=1))
        return folder
