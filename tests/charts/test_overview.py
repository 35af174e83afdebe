"""`tenure runs -A` on a real API server, without the CRD. No kubelet runs here."""

import pathlib
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from hazard_cases import guarded
from test_restore import Plane
from tests.harness.control_plane import ControlPlane
from tests.harness.dev_server import LEASES
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.job_pods import JobPod, overview, runs
from tests.harness.job_records import job_lease
from tests.harness.terminal_picture import on_terminal
from tests.harness.waiting import eventually
from tests.harness.workload import ACCOUNT, Workload, allowed

RBAC = "/apis/rbac.authorization.k8s.io/v1"
SCHEDULES = {
    ("billing", "ledger"): ["dunning", "exchange-rates", "payouts", "reconcile", "tax-report"],
    ("shop", "store"): ["cart-expiry", "newsletter", "price-feed", "sitemap", "stock-sync"],
    ("data", "etl"): ["compact", "ingest", "rollup", "search-index", "vacuum"],
}
EXPRESSIONS = ["@every 2s", "@every 3s", "0 6 * * FRIL", "30 2 * * *", "0 22 L * *"]


@pytest.fixture
def server(kubernetes: None) -> Iterator[ControlPlane]:
    """Of its own, because -A would see the jobs of other tests."""
    with ControlPlane(audit_level="None") as made:
        yield made


def add_cronjob(server: Any, namespace: str, name: str) -> None:
    cronjob = guarded("CronJob", {"lease": name, "exec-flags": "--once"}, name=name)
    server.request("POST", f"/apis/batch/v1/namespaces/{namespace}/cronjobs", cronjob)


def add_schedule(server: Any, namespace: str, key: str) -> None:
    server.request("POST", LEASES.format(namespace), job_lease(key, time.time() + 86_400))


def start_twenty_jobs(server: Any, folder: pathlib.Path, processes: list[Any]) -> None:
    def pod(name: str, namespace: str, *flags: str) -> JobPod:
        where = f"--kubeconfig={server.admin}", f"--namespace={namespace}"
        return JobPod(folder, processes, name, *where, *flags)

    pods = {}
    for (namespace, group), keys in SCHEDULES.items():
        Workload(server, namespace, [], [])
        pods[group] = pod(group, namespace, f"--group={group}")
        for key, expression in zip(keys, EXPRESSIONS, strict=True):
            pods[group].schedule(key, expression)
    broken = folder / "broken"
    pods["ledger"].schedule("invoices", "@every 2s", f"test ! -e {broken} || exit 3")
    abandoned = pods["etl"].schedule("backup", "@every 2s", "true", "--overdue-after=1s")
    for number in range(4):
        flags = f"--lock=export:{number}", "--once", "--run-id=first"
        assert pods["store"].exec("true", *flags).wait() == 0
    add_cronjob(server, "billing", "statements")
    for name, namespace in (("statements", "billing"), ("migrate", "shop")):
        job = pod(f"{name}-20270105-x7k2p", namespace, f"--lease={name}", "--absent-lease=take")
        assert job.exec("true", "--once", "--run-id=first").wait() == 0
    eventually(lambda: len(overview(server.admin, "-A")) == 20, pause=1)
    for (namespace, group), keys in SCHEDULES.items():
        for key in keys[2:]:
            runs(server.admin, "-n", namespace, f"--group={group}", f"--lock={key}", "start")
    eventually(
        lambda: all(job["lastSuccess"] for job in overview(server.admin, "-A").values())
        and len(overview(server.admin, "-A")["invoices"]["recent"]) > 4, pause=1,
    )  # fmt: skip
    broken.touch()
    abandoned.terminate()
    runs(server.admin, "-n", "shop", "--group=store", "--lock=newsletter", "pause")


def test_among_twenty_jobs_the_three_that_need_attention_come_first(
    server: Any, tmp_path: pathlib.Path, started: list[Any]  # noqa: F811
) -> None:
    start_twenty_jobs(server, tmp_path, started)
    expected = re.compile(
        r"NAMESPACE .*\n"
        r"data +etl/backup +overdue .* and no pod runs it.*\n"
        r"billing +ledger/invoices +failing .*FFF .*exited with 3\n"
        r"(.* due .*\n)*"  # on a starved machine
        r"shop +store/newsletter +paused .* `tenure runs pause`.*\n"
    )

    def table() -> str:
        return runs(server.admin, "-A").stdout

    eventually(lambda: expected.match(table()), what=table, pause=1)
    shown = on_terminal(116, "runs", "-A", "--timeout=60s", KUBECONFIG=str(server.admin))
    assert "\x1b[31mfailing" in shown and "20 jobs: 1 overdue, 1 failing" in shown
    print(runs(server.admin, "-A", "--check", code=1, COLUMNS="80").stdout)
    while started:
        started.pop().stop()
    jobs = overview(server.admin, "-A", "--check", code=1)
    states = [jobs[name]["state"] for name in ("backup", "invoices", "newsletter")]
    assert len(jobs) == 20 and states == ["overdue", "failing", "paused"]
    assert {job["kind"] for job in jobs.values()} == {"schedule", "key", "lease", "cronjob"}
    assert len(overview(server.admin, "-n", "data")) == 6


@pytest.mark.thorough
def test_the_jobs_of_the_real_controllers_show_in_their_cronjob(kubernetes: None) -> None:
    with Plane(audit_level="None") as plane:
        plane.start_controllers()
        Workload(plane, "shop", [], [])
        for name, deadline in (("fails", 1), ("pending", None)):
            spec = {"schedule": "* * * * *", "concurrencyPolicy": "Forbid"}
            cronjob = guarded("CronJob", name=name, spec=spec, pod={"serviceAccountName": ACCOUNT})
            cronjob["spec"]["jobTemplate"]["spec"]["activeDeadlineSeconds"] = deadline
            plane.request("POST", "/apis/batch/v1/namespaces/shop/cronjobs", cronjob)

        def wait_for(row: str) -> None:
            def table() -> str:
                return runs(plane.admin, "-A").stdout

            eventually(lambda: re.search(row, table()), 180, table, pause=2)

        wait_for(r"cronjob/fails +failing .* Job fails-\d+ failed: DeadlineExceeded")
        wait_for(r"cronjob/pending +due .* Job pending-\d+ has no ready pod")
        pods = "/api/v1/namespaces/shop/pods"
        name = plane.request("GET", pods)["items"][-1]["metadata"]["name"]
        for status, row in (
            ({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}, "running"),
            ({"phase": "Succeeded"}, r"\w+ +\d+s ago +in \d+s +\.\s"),
        ):
            merge = "application/merge-patch+json"
            plane.request("PATCH", f"{pods}/{name}/status", {"status": status}, patch=merge)
            wait_for(f"cronjob/pending +{row}")


def listing(group: str, *resources: str) -> list[dict[str, Any]]:
    return [{"apiGroups": [group], "resources": resources, "verbs": ["list"]}]


@pytest.mark.thorough
def test_a_namespace_that_may_not_be_read_is_named(server: Any) -> None:
    own, _ = (Workload(server, name, [], []) for name in ("shop", "secret"))
    for namespace in ("shop", "secret"):
        add_schedule(server, namespace, f"of-{namespace}")
    add_cronjob(server, "shop", "nightly")
    user = own.kubeconfig()
    said = runs(user, "-n", "shop", "--check", code=77).stderr
    assert "leases or cronjobs there: shop" in said and "no job" not in said
    own.grant_rules("leases", listing("coordination.k8s.io", "leases"))
    assert list(overview(user, "-n", "shop", code=77)) == ["of-shop"]
    own.grant_rules("cronjobs", listing("batch", "cronjobs"))
    assert overview(user, "-n", "shop", code=77)["nightly"]["state"] in ("unknown", "due")
    own.grant_rules("jobs", listing("batch", "jobs"))
    assert len(overview(user, "-n", "shop", "--check")) == 2
    done = runs(user, "-A", "--check", code=77)
    assert "of-shop" in done.stdout and "other namespaces were not checked" in done.stderr

    role = {"metadata": {"name": "names"}, "rules": listing("", "namespaces")}
    server.request("POST", f"{RBAC}/clusterroles", role)
    server.kubectl("create", "clusterrolebinding", "a", "--clusterrole=names", f"--user={own.user}")
    eventually(lambda: allowed(server, "shop", ACCOUNT, resource="namespaces", verb="list"))
    done = runs(user, "-A", "--check", code=77)
    print(done.stdout, done.stderr)
    assert "secret" in done.stderr and "shop" not in done.stderr
    assert "2 jobs" in done.stdout and "incomplete" in done.stdout
    document = runs(user, "-A", "--output=json", code=77).stdout
    assert '{"namespace":"secret","resources":["leases","cronjobs"]}' in document


@pytest.mark.thorough
def test_requests_grow_with_pages(server: Any) -> None:
    def reads() -> int:
        """By the server's own count."""
        metrics = server.request("GET", "/metrics")["message"]
        lines = r'^apiserver_request_total.*"(?:leases|cronjobs|jobs)".*"(?:GET|LIST)".* (\d+)$'
        return sum(map(int, re.findall(lines, metrics, re.MULTILINE)))

    def add(number: int) -> None:
        (add_schedule if number % 10 else add_cronjob)(server, f"team{number % 7}", f"j{number}")

    for number in range(7):
        Workload(server, f"team{number}", [], [])
    # The API server has a Lease of its own, which begins a tenth page.
    for first, total, requests in ((0, 100, 3), (100, 1000, 12)):
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(add, range(first, total)))
        expected = reads() + requests
        assert len(overview(server.admin, "-A")) == total
        eventually(lambda expected=expected: reads() == expected, what=reads, pause=0.5)
