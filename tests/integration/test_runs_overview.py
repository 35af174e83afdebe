"""`tenure runs -A` for stored records. tests/charts has it with real jobs, CronJobs and RBAC."""

import json
import time
from typing import Any

import pytest
from test_runs_of_jobs import DAY, PAST, RUNNING, store
from tests.harness.dev_server import LEASES
from tests.harness.full_runs import departed_nonce, full_runs
from tests.harness.job_pods import overview, runs
from tests.harness.job_records import job_name, stamp
from tests.harness.process import run


def result(outcome: str, ago: int, error: str = "") -> dict[str, Any]:
    times = dict.fromkeys(("scheduled", "started", "ended"), stamp(time.time() - ago))
    code = int(outcome != "succeeded")
    return {"outcome": outcome, "attempt": 1, "holder": "a", "code": code, "error": error, **times}


def store_runs(dev: Any, *rows: tuple[str, int, int]) -> None:
    """A row has a key, the age of its run, and its exit code."""
    lease = full_runs("any")
    lease["metadata"]["annotations"]["tenure.dev/key-runs"] = json.dumps(
        [[key, f"day-{ago}", stamp(time.time() - ago), departed_nonce(0), code]
         for key, ago, code in rows]
    )  # fmt: skip
    assert dev.request("POST", LEASES.format("default"), lease).status == 201


def test_each_state_of_a_schedule_has_its_place_and_its_verdict(dev: Any) -> None:
    assert "no job" in runs(dev.kubeconfig, "-A", "--check", code=1).stderr
    failed = result("failed", 60, "no rows")
    missed = {"outcome": "missed", "scheduled": PAST, "firstMissed": PAST, "missed": 3}
    waiting = {**RUNNING, "holder": "", "scheduled": failed["scheduled"]}
    store(dev, "new")
    store(dev, "ok", results=[result("succeeded", 9), failed, result("interrupted", 99), missed])
    store(dev, "paused", owed_in=-DAY, paused=True, results=[failed])
    store(dev, "due", owed_in=-60)
    store(dev, "retrying", current=waiting, results=[failed])
    assert " MMMIF. " in runs(dev.kubeconfig, "-n", "default", "--check").stdout
    store(dev, "failing", results=[failed])
    runs(dev.kubeconfig, "-A", "--check", code=1)
    assert "failing is failing" in runs(dev.kubeconfig, "--group=shop", "--check", code=1).stderr
    now = time.time()
    store(dev, "missed", owed_in=-60, mark=stamp(now), next=stamp(now + DAY), results=[missed])
    store(dev, "overdue", owed_in=-DAY, current=RUNNING)
    store(dev, "stalled", mark=stamp(now + DAY))
    store(dev, "broken", mark="yesterday")
    jobs = overview(dev.kubeconfig, "-A")
    assert jobs.pop(job_name("broken"))["state"] == "undecodable"
    assert " ".join(jobs) == "stalled overdue failing missed retrying due paused new ok"
    assert [job["state"] for job in jobs.values()] == list(jobs)
    assert jobs["overdue"]["cause"].endswith("its pod died")
    assert jobs["paused"]["cause"].endswith(", for at least 24h")
    assert not any(job["removeCommand"] for job in jobs.values())
    for key, job in jobs.items():
        runs(dev.kubeconfig, "--group=shop", f"--lock={key}", "--check", code=int(job["problem"]))


@pytest.mark.parametrize("fields", [{"schedule": "@fortnightly"}, {"timeZone": "Mars/Olympus"}])
def test_a_schedule_that_cannot_be_read_is_not_green(dev: Any, fields: Any) -> None:
    store(dev, results=[result("succeeded", 9)], **fields)
    assert overview(dev.kubeconfig, "-A", "--check", code=1)["bill"]["state"] == "undecodable"


def test_the_printed_command_removes_a_retired_schedule(dev: Any) -> None:
    for key in ("old", "$(reboot)"):
        store(dev, key, owed_in=-DAY)
    jobs = overview(dev.kubeconfig, "-A")
    assert jobs["$(reboot)"]["removeCommand"] == ""
    program, *words = jobs["old"]["removeCommand"].split()
    assert program == "tenure" and run(*words).returncode == 0
    assert list(overview(dev.kubeconfig, "-A")) == ["$(reboot)"]


def test_keys_of_one_kind_make_one_row_that_hides_no_failure(dev: Any) -> None:
    store_runs(
        dev, ("export:eu", 10, 0), ("export:us", 20, 3), ("export:us", 30, 0),
        ("user1", 10, 0), ("user1", 20, 1), ("user2", 30, 0),
        ("bill-2027-01-09", 10, 0), ("bill-2027-01-01", 8 * DAY, 1),
        ("s3-backup", 30 * DAY, 1), ("s3-sync", 10, 0),
        ("c0ffee12-4b1d", 10, 0), ("9f2e11aa-77c0", 10, 0),
    )  # fmt: skip
    jobs = overview(dev.kubeconfig, "-A")
    assert {name: (job["keys"], job["problem"]) for name, job in jobs.items()} == {
        "export:*": (2, True), "user*": (2, False), "bill-*": (2, False),
        "s3-backup": (1, True), "s3-sync": (1, False), "*": (2, False),
    }  # fmt: skip
    assert jobs["export:*"]["lastError"] == "run day-20 of export:us exited with 3"
    for key, code in {"export:eu": 0, "export:us": 1, "bill-2027-01-01": 0, "export:xx": 1}.items():
        runs(dev.kubeconfig, "--group=shop", f"--lock={key}", "--check", code=code)


def test_many_healthy_schedules_of_one_kind_make_one_row(dev: Any) -> None:
    for tenant in range(12):
        store(dev, f"sync:{tenant}", results=[result("succeeded" if tenant else "failed", 9)])
    _, failing, healthy = runs(dev.kubeconfig, "-A").stdout.split("\n\n")[0].splitlines()
    assert "shop/sync:0 " in failing and "shop/sync:* (11 keys)" in healthy


def test_the_table_fits_its_terminal_and_cannot_steer_it(dev: Any) -> None:
    store(dev, "a\x1b[2J", results=[result("failed", 9, "no\x1b[2J\nrows " * 12)] * 16)
    store(dev, "k" * 55)
    for columns in (80, 100, 120, 200):
        text = runs(dev.kubeconfig, "-A", COLUMNS=str(columns)).stdout
        assert max(map(len, text.splitlines())) <= columns, text
        assert "\x1b" not in text and text.count("rows") == 12 and "k" * 55 in text


def test_a_lease_in_the_environment_still_selects_its_runs(dev: Any, holder: Any) -> None:
    store(dev)
    assert "in lease default/job" in runs(dev.kubeconfig, "-ndefault", TENURE_LEASE="job").stderr
    assert "1 job: 1 new." in runs(dev.kubeconfig, "-A", TENURE_LEASE="job").stdout


@pytest.mark.parametrize("status", [404, 500])
def test_a_failed_list_is_not_an_empty_one(dev: Any, status: int) -> None:
    dev.fault("fail", "list", status=status)
    assert runs(dev.kubeconfig, "-A", "--output=json", code=69).stdout == ""


def test_all_namespaces_takes_no_name(dev: Any) -> None:
    for words in ("--lease=a", "--group=shop", "--expect-within=1h", "forget a"):
        assert "use --namespace" in runs(dev.kubeconfig, "-A", *words.split(), code=64).stderr


def test_a_backfill_does_not_hide_a_later_firing(dev: Any) -> None:
    failed, again = result("failed", 60), result("succeeded", 9)
    store(dev, "backfilled", results=[again | {"scheduled": PAST}, failed])
    store(dev, "repeated", results=[again | {"scheduled": failed["scheduled"]}, failed])
    jobs = overview(dev.kubeconfig, "-A")
    assert (jobs["backfilled"]["state"], jobs["repeated"]["state"]) == ("failing", "ok")


def test_several_namespaces_and_pasted_names_get_advice(dev: Any) -> None:
    store(dev)
    assert "use -A" in runs(dev.kubeconfig, "-na", "-ndefault", "--check", code=64).stderr
    assert "--group GROUP --lock KEY" in runs(dev.kubeconfig, "shop/bill", code=64).stderr
    assert "no pattern" in runs(dev.kubeconfig, "--group=shop", "--lock=export:*").stderr
    assert "that exact key" in runs(dev.kubeconfig, "--group=shop", "--lock=shop/bill").stderr
    assert "`tenure list`" in runs(dev.kubeconfig, "--lease=cronjob/bill", code=64).stderr
