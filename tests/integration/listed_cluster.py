"""An API server with fixed lists, which gives CronJobs a past and a fixed time."""

import email.utils
import http.server
import json
import pathlib
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from tests.harness.full_runs import digest, lease_of
from tests.harness.job_pods import overview
from tests.harness.job_records import stamp
from tests.harness.manifests import pod_template, workload

MIDNIGHT = 20_820 * 86_400
NOW = 8  # All times here are hours after that midnight. The CronJobs fire at 02:00.


def at(hour: float) -> str:
    return stamp(MIDNIGHT + hour * 3600)


def pod_of(job: str, index: str = "") -> str:
    """As the Job controller names it."""
    end = f"-{index}-" if index else ""
    return f"{job}-"[: 58 - len(end)].removesuffix("-" if index else "") + end + "x7k2p"


class Lists(http.server.BaseHTTPRequestHandler):
    server: "Cluster"

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        resource = path.split("/")[-1]
        status = 403 if resource == self.server.forbidden else 200
        # Only the overview is served, so a history is empty.
        items = [] if "labelSelector" in query else self.server.items.get(resource)
        body = json.dumps({"items": items}).encode()
        self.send_response_only(404 if items is None else status)
        self.send_header("Date", email.utils.formatdate(MIDNIGHT + NOW * 3600, usegmt=True))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Cluster(http.server.HTTPServer):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Lists)
        self.items: dict[str, list[Any]] = {"leases": [], "cronjobs": [], "jobs": []}
        self.forbidden = ""
        self.kubeconfig = folder / "kubeconfig"
        self.kubeconfig.write_text(
            f"clusters: [{{name: a, cluster: {{server: 'http://127.0.0.1:{self.server_port}'}}}}]\n"
            "contexts: [{name: a, context: {cluster: a}}]\ncurrent-context: a\n"
        )

    def add(self, resource: str, thing: dict[str, Any], **metadata: Any) -> None:
        metadata = {"namespace": "shop", "uid": "1", "resourceVersion": "1"} | metadata
        self.items[resource].append(thing | {"metadata": metadata})

    def cronjob(
        self, name: str, fired: float, succeeded: float, job: Any = None, **spec: Any
    ) -> None:
        made = workload("CronJob", pod_template({"lease": "shared", "exec": "app"}))
        made["spec"]["jobTemplate"]["spec"] |= job or {}
        made["spec"] |= {"schedule": "0 2 * * *", **spec}
        made["status"] = {"lastScheduleTime": at(fired), "lastSuccessfulTime": at(succeeded)}
        self.add("cronjobs", made, name=name, creationTimestamp=at(-1000))

    def job(
        self, owner: str, end: str = "", reason: str = "Why", hours: Any = (2, 2.1), **status: Any
    ) -> Any:
        """`hours`: its creation, and the last change of its status."""
        created, changed = map(at, hours)
        condition = {"type": end, "status": "True", "lastTransitionTime": changed, "reason": reason}
        self.add(
            "jobs", {"status": {"conditions": [condition] if end else None, **status}},
            name=f"{owner}-{round(MIDNIGHT / 60 + hours[0] * 60)}", creationTimestamp=created,
            ownerReferences=[{"kind": "CronJob", "name": owner}],
            managedFields=[{"time": changed, "fieldsV1": {"f:status": {}}}],
        )  # fmt: skip
        return self.items["jobs"][-1]

    def one_off(self, name: str, end: str = "", **more: Any) -> None:
        self.job(name, end, **more)["metadata"] |= {"name": name, "ownerReferences": []}

    def lease(self, *ended: tuple[str, float, int], name: str = "shared", **notes: str) -> Any:
        """A run has the name of its Job, its end and its exit code."""
        lines = (f"{job} {at(end)} {pod_of(job)} {code}" for job, end, code in ended)
        notes = {"runs": "\n".join(lines)} | notes
        annotations = {f"tenure.dev/{key}": value for key, value in notes.items()}
        self.add("leases", {"spec": {}}, name=name, annotations=annotations)
        return self.items["leases"][-1]

    def key_runs(self, key: str, *ended: tuple[str, float, int]) -> None:
        rows = [
            [key, job, at(end), f"{pod_of(job)}_uid_1:{digest(job)}", code]
            for job, end, code in ended
        ]
        self.add(
            "leases", {}, name=lease_of(key), labels={"tenure.dev/runs-of": "shop"},
            annotations={"tenure.dev/key-runs": json.dumps(rows)},
        )  # fmt: skip

    def shown(self, *fields: str) -> dict[str, str]:
        jobs = overview(self.kubeconfig, "-A", code=77 if self.forbidden else 0)
        return {name: " ".join(str(jobs[name][one]) for one in fields).strip() for name in jobs}


@pytest.fixture
def cluster(tmp_path: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(tmp_path) as made:
        threading.Thread(target=made.serve_forever, args=[0.02]).start()
        yield made
        made.shutdown()
