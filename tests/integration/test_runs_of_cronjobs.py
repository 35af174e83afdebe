"""`tenure runs -A` for CronJobs. A server with fixed lists gives them a past, and a fixed time."""

import email.utils
import http.server
import json
import pathlib
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from tests.harness.full_runs import departed_nonce, full_runs
from tests.harness.job_pods import overview, runs
from tests.harness.job_records import stamp
from tests.harness.manifests import pod_template, workload

MIDNIGHT = 20_820 * 86_400
NOW = 8  # All times here are hours after that midnight. The CronJobs fire at 02:00.


def at(hour: float) -> str:
    return stamp(MIDNIGHT + hour * 3600)


class Lists(http.server.BaseHTTPRequestHandler):
    server: "Cluster"

    def do_GET(self) -> None:
        items = self.server.items[self.path.split("?")[0].split("/")[-1]]
        body = json.dumps({"items": items}).encode()
        self.send_response_only(200)
        self.send_header("Date", email.utils.formatdate(MIDNIGHT + NOW * 3600, usegmt=True))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Cluster(http.server.HTTPServer):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Lists)
        self.items: dict[str, list[Any]] = {"leases": [], "cronjobs": [], "jobs": []}
        self.kubeconfig = folder / "kubeconfig"
        self.kubeconfig.write_text(
            f"clusters: [{{name: a, cluster: {{server: 'http://127.0.0.1:{self.server_port}'}}}}]\n"
            "contexts: [{name: a, context: {cluster: a}}]\ncurrent-context: a\n"
        )

    def add(self, resource: str, thing: dict[str, Any], **metadata: Any) -> None:
        metadata |= {"namespace": "shop", "uid": "1", "resourceVersion": "1"}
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

    def lease(self, *runs: tuple[str, float, int], **notes: str) -> None:
        """A run has the name of its Job, its end and its exit code."""
        notes["runs"] = "\n".join(f"{job} {at(end)} {job}-x7k2p {code}" for job, end, code in runs)
        annotations = {f"tenure.dev/{key}": value for key, value in notes.items()}
        self.add("leases", {"spec": {}}, name="shared", annotations=annotations)

    def shown(self, *fields: str) -> dict[str, str]:
        jobs = overview(self.kubeconfig, "-A")
        return {name: " ".join(str(jobs[name][one]) for one in fields).strip() for name in jobs}


@pytest.fixture
def cluster(tmp_path: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(tmp_path) as made:
        threading.Thread(target=made.serve_forever, args=[0.02]).start()
        yield made
        made.shutdown()


def test_a_cronjob_is_judged_without_any_lease(cluster: Cluster) -> None:
    cluster.add("cronjobs", workload("CronJob", pod_template({})), name="unguarded")
    cluster.cronjob("fine", 2, 2.1)
    cluster.cronjob("zoned", 1, 1.1, timeZone="Europe/Berlin")
    cluster.cronjob("other-zone", 1, 1.1)
    cluster.cronjob("suspended", -46, -45, suspend=True)
    cluster.cronjob("skipped", -22, -21)
    for name in ("failed", "stuck", "long"):
        cluster.cronjob(name, 2, -21)
    cluster.cronjob("hung", -22, -45)
    cluster.job("failed", "Failed")
    cluster.job("stuck")
    cluster.job("long", ready=1)
    cluster.job("hung", ready=1)
    assert cluster.shown("state", "cause", "lastError") == {
        "fine": "ok", "zoned": "ok", "other-zone": "ok",
        "long": "running Job long-29980920 has run for 6h",
        "suspended": "paused the CronJob is suspended",
        "skipped": "overdue was due 6h ago, and no Job was created",
        "failed": "overdue was due 6h ago Job failed-29980920 failed: Why",
        "stuck": "overdue was due 6h ago, and Job stuck-29980920 has no pod; "
        "kubectl describe job shows why",
        "hung": "overdue was due 30h ago, and Job hung-29980920 has run for 6h",
    }  # fmt: skip
    firings = cluster.shown("nextFiring")
    assert [firings[one] for one in ("fine", "zoned", "other-zone")] == [at(26), at(25), ""]


def test_a_retry_pause_does_not_read_like_a_refused_pod(cluster: Cluster) -> None:
    for name, failed_at in (("retries", 7.99), ("refused", 7.6)):
        cluster.cronjob(name, 7.5, -16, schedule="30 7 * * *")
        cluster.job(name, hours=(failed_at, failed_at), failed=1)
    causes = cluster.shown("cause")
    assert causes["retries"].endswith(" waits to retry")
    assert causes["refused"].endswith(" has no pod; kubectl describe job shows why")


def test_cronjobs_that_share_a_lease_keep_their_own_results(cluster: Cluster) -> None:
    cluster.cronjob("bill", 2, -21)
    cluster.cronjob("bill-2", 2, 2.1)
    cluster.job("bill", "Failed")
    cluster.lease(("hook", 3, 0), ("bill-2-29980920", 2.1, 0), ("bill-29980920", 2.05, 3))
    assert cluster.shown("state", "lastError") == {
        "bill": "overdue run bill-29980920 exited with 3", "bill-2": "ok", "shared": "succeeded",
    }  # fmt: skip
    assert [one.count("outcome") for one in cluster.shown("recent").values()] == [2, 1, 1]


def test_the_only_cronjob_of_a_lease_has_its_manual_runs_and_its_pause(cluster: Cluster) -> None:
    cluster.cronjob("bill", 2, -21)
    cluster.lease(("trial", 3, 0), paused="audit")
    shown = cluster.shown("state", "cause", "lastSuccess")
    assert shown == {"bill": f"paused its lease is paused: audit {at(3)}"}


@pytest.mark.parametrize(
    ("cronjob", "failed", "then", "state"),
    [
        (True, "bill:2027-01-02", "bill:2027-01-01", "failing"),
        (True, "bill:2027-01-02", "bill:2027-01-03", "ok"),
        (True, "bill-29980920", "bill-29979480", "failing"),
        (True, "bill-29980920", "again:6bd55461", "ok"),
        (False, "bill:2027-01-02", "bill:2027-01-01", "failing"),
        (False, "order-17", "order-12", "succeeded"),
    ],
)
def test_a_backfill_hides_no_failure(
    cluster: Cluster, cronjob: bool, failed: str, then: str, state: str
) -> None:
    if cronjob:
        cluster.cronjob("bill", 2, 3)
    cluster.lease((then, 3, 0), (failed, 2.1, 3))
    assert list(cluster.shown("state").values()) == [state]


def test_a_cronjob_under_a_lock_has_one_row(cluster: Cluster) -> None:
    pod = pod_template({"group": "shop", "exec": "app", "exec-flags": "--lock=report --once"})
    cluster.cronjob("keyed", 2, -21, jobTemplate={"spec": {"template": pod}})
    lease = full_runs("report")
    rows = [[key, key, at(2.1), departed_nonce(0), 3] for key in ("report", "other")]
    lease["metadata"]["annotations"]["tenure.dev/key-runs"] = json.dumps(rows)
    cluster.add("leases", lease, **lease["metadata"])
    shown = cluster.shown("lastError")
    assert shown == {"keyed": "run report exited with 3", "other": "run other exited with 3"}


def test_a_run_that_its_deadline_ended_names_that_cause(cluster: Cluster) -> None:
    cluster.cronjob("bill", 2, -21)
    cluster.job("bill", "Failed", reason="DeadlineExceeded")
    cluster.lease(("bill-29980920", 2.1, 143))
    error = cluster.shown("lastError")["bill"]
    assert error.endswith("exited with 143; Job bill-29980920 failed: DeadlineExceeded")


HOURLY = {"schedule": "0 * * * *"}
ALL_DAY = {"activeDeadlineSeconds": 18 * 3600}


def test_a_skip_beside_an_older_job_is_no_success_and_clears_no_failure(cluster: Cluster) -> None:
    for name in ("hung", "deleted", "killed", "again", "long", "stuck"):
        cluster.cronjob(name, 8, 8, **HOURLY)
        if name != "deleted":
            cluster.job(name, "Complete", hours=(8, 8))
    for name in ("hung", "deleted"):
        cluster.job(name, ready=1)
    cluster.job("killed", "FailureTarget", hours=(7, 7.99))
    cluster.job("again", "Failed", hours=(5, 6.5))
    cluster.job("again", ready=1, hours=(7, 7))
    # Skips have displaced the successes after this failure.
    cluster.job("long", "Failed")
    cluster.job("long", ready=1, hours=(7, 7))
    # Its pod never started, so the later Jobs do the work.
    cluster.job("stuck", active=1)
    assert cluster.shown("state", "lastSuccess") == {
        "hung": "overdue", "deleted": "overdue", "killed": "failing", "again": "failing",
        "long": "running", "stuck": f"ok {at(8)}",
    }  # fmt: skip


def test_a_job_that_waited_for_an_older_one_clears_its_failure(cluster: Cluster) -> None:
    cluster.cronjob("queued", 7, 7.6, **HOURLY)
    cluster.job("queued", "Failed", hours=(6, 7.5))
    cluster.job("queued", "Complete", hours=(7, 7.6))
    assert cluster.shown("problem", "lastSuccess") == {"queued": f"False {at(7.6)}"}


def test_the_deadline_counts_only_for_a_job_that_has_pods_or_is_queued(cluster: Cluster) -> None:
    for name in ("lost", "refused", "retry-refused", "backs-off", "pending", "queued"):
        cluster.cronjob(name, -22 if name == "lost" else 2, -21, ALL_DAY)
    cluster.job("refused", hours=(7.9, 7.9))
    cluster.job("retry-refused", failed=1)
    cluster.job("backs-off", failed=1, hours=(2, 7.9))
    cluster.job("pending", active=1)
    cluster.job("queued")["spec"] = {"suspend": True}
    assert cluster.shown("state") == {
        "lost": "overdue", "refused": "overdue", "retry-refused": "overdue",
        "backs-off": "retrying", "pending": "due", "queued": "due",
    }  # fmt: skip


def test_every_counts_from_the_last_firing_and_a_new_schedule_gets_a_period(
    cluster: Cluster,
) -> None:
    cluster.cronjob("dead", 7.9, -64, schedule="@every 30m")
    cluster.cronjob("daily", -11, -10.9, schedule="@every 24h")
    cluster.cronjob("changed", -21, -20.9)
    cluster.cronjob("changed-in-work", 1.5, -22, ALL_DAY, schedule="0 */6 * * *")
    cluster.job("changed-in-work", ready=1, hours=(1.5, 1.5))
    assert cluster.shown("state", "nextFiring") == {
        "dead": f"overdue {at(8.4)}", "daily": f"ok {at(13)}", "changed": "ok",
        "changed-in-work": "running",
    }  # fmt: skip


def test_one_index_is_no_success_of_its_job(cluster: Cluster) -> None:
    indexed = {"completionMode": "Indexed"}
    for name, succeeded in (("deleted", -21), ("hung", -45), ("doomed", -21), ("mended", 2.2)):
        cluster.cronjob(name, 2, succeeded, indexed)
    cluster.job("hung", ready=1)
    cluster.job("doomed", ready=1, failedIndexes="0")
    cluster.lease(
        ("deleted-29980920-1", 2.2, 0), ("deleted-29980920-0", 2.1, 3),
        ("hung-29980920-0", 2.1, 0),
        ("mended-29980920-1", 2.2, 0), ("mended-29980920-0", 2.195, 3),
    )  # fmt: skip
    assert cluster.shown("state", "lastError") == {
        "deleted": "overdue run deleted-29980920-0 exited with 3", "hung": "overdue",
        "doomed": "overdue Job doomed-29980920 failed: index 0",
        "mended": "ok run mended-29980920-0 exited with 3",
    }  # fmt: skip


def test_a_deleted_job_that_ended_beside_its_successor_counts_until_the_next_firing(
    cluster: Cluster,
) -> None:
    for name, fired in (("today", 2), ("yesterday", -22)):
        cluster.cronjob(name, 2, fired + 0.5, {"completionMode": "Indexed"})
        cluster.job(name, ready=1, hours=(fired, fired + 0.6))
    # It could then also be a later Job that has skipped.
    assert cluster.shown("state", "lastSuccess") == {
        "today": f"running {at(2.5)}", "yesterday": "overdue",
    }  # fmt: skip


def test_a_retry_is_under_way_but_hides_no_earlier_failure(cluster: Cluster) -> None:
    for name in ("evicted", "unrecorded", "twice"):
        cluster.cronjob(name, 2, -21)
        cluster.job(name, ready=1, failed=int(name == "unrecorded"))
    cluster.lease(("evicted-29980920", 3, 143), ("twice-29980920", 3, 1), ("twice-29979480", 0, 1))
    assert cluster.shown("state", "cause") == {
        "evicted": "retrying Job evicted-29980920 has run for 6h",
        "unrecorded": "retrying Job unrecorded-29980920 has run for 6h",
        "twice": "failing",
    }


def test_a_suspension_shows_its_age(cluster: Cluster) -> None:
    cluster.cronjob("bill", -3000, -3000, suspend=True)
    cluster.items["cronjobs"][0]["metadata"]["managedFields"] = [
        {"time": at(NOW - 90 * 24), "fieldsV1": {"f:spec": {"f:suspend": {}}}},
        {"time": at(NOW), "fieldsV1": {"f:spec": {"f:schedule": {}}}},
    ]
    assert cluster.shown("cause") == {"bill": "the CronJob is suspended, for at least 90d"}


@pytest.mark.parametrize("user", ["", "cronjob", "holder", "other pod"])
def test_only_the_unused_lease_of_a_deleted_cronjob_is_offered_for_deletion(
    cluster: Cluster, user: str
) -> None:
    cluster.lease(("web-6d5f7c9b8" if user == "other pod" else "gone-29980920", 2.1, 3))
    if user == "cronjob":
        cluster.cronjob("one", 2, 2.1)
        cluster.cronjob("two", 2, 2.1)
    if user == "holder":
        held = {"holderIdentity": "a", "renewTime": at(NOW), "leaseDurationSeconds": 15}
        cluster.items["leases"][0]["spec"] = held
    command = f"kubectl --kubeconfig={cluster.kubeconfig} -n shop delete lease shared"
    assert cluster.shown("removeCommand")["shared"] == ("" if user else command)
    assert (f"{command}\n" in runs(cluster.kubeconfig, "-A", COLUMNS="60").stdout) == (not user)
