"""`tenure runs -A` for CronJobs. A server with fixed lists gives them a past, and a fixed time."""

# ruff: noqa: F811

import json

import pytest
from listed_cluster import NOW, Cluster, at, cluster, pod_of  # noqa: F401
from tests.harness.full_runs import departed_nonce, full_runs
from tests.harness.job_pods import runs
from tests.harness.manifests import pod_template, workload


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


@pytest.mark.parametrize("length", range(46, 53))
@pytest.mark.parametrize("index", ["", "0", "12"])
@pytest.mark.parametrize("custom_id", ["", "day:2027-01-02"])
def test_a_long_name_does_not_turn_a_retry_into_a_failure(
    cluster: Cluster, length: int, index: str, custom_id: str
) -> None:
    name = "n" * length
    cluster.cronjob(name, 2, -21, {"completionMode": "Indexed"} if index else {})
    cluster.job(name, "Complete", hours=(-22, -21))
    job = cluster.job(name, ready=1)["metadata"]["name"]
    run_id = custom_id or f"{job}:{index}".rstrip(":")
    cluster.lease(runs=f"{run_id} {at(3)} {pod_of(job, index)} 3")
    assert cluster.shown("state") == {name: "retrying"}


def test_a_schedule_is_read_as_kubernetes_reads_it_or_is_not_green(cluster: Cluster) -> None:
    for name, schedule in {
        "cron-tz": "CRON_TZ=Europe/Berlin 0 3 * * *", "tz": "TZ=UTC  @daily", "mark": "0 2 ? * ?",
        "never": "0 0 30 2 *", "month": "0 2 1 13 *", "words": "every night",
        "no-zone": "TZ=Mars/Olympus 0 2 * * *",
    }.items():  # fmt: skip
        cluster.cronjob(name, 2, 2.1, schedule=schedule)
    cluster.cronjob("late", -238, -237, schedule="CRON_TZ=UTC 0 2 * * *")
    cluster.cronjob("zone", 2, 2.1, timeZone="Mars/Olympus")
    cluster.cronjob("suspended", 2, 2.1, schedule="every night", suspend=True)
    assert cluster.shown("state") == {
        "cron-tz": "ok", "tz": "ok", "mark": "ok", "never": "succeeded", "late": "overdue",
        **dict.fromkeys(("month", "words", "no-zone", "zone"), "undecodable"),
        "suspended": "paused",
    }  # fmt: skip
    assert "Mars/Olympus" in cluster.shown("cause")["zone"]


def test_each_cronjob_has_the_runs_of_the_key_that_its_container_locks(cluster: Cluster) -> None:
    for name, flags in (("daily", "exec-flags"), ("weekly", "exec-flags.app")):
        pod = pod_template({"group": "shop", "exec": "app", flags: f"--lock  report:{name} --once"})
        cluster.cronjob(name, 2, -21, jobTemplate={"spec": {"template": pod}})
        cluster.job(name, ready=1)
        cluster.key_runs(f"report:{name}", (f"{name}-29980920", 3, 1))
    assert cluster.shown("state") == {"daily": "retrying", "weekly": "retrying"}


def test_a_job_that_completes_between_the_lists_has_not_failed(cluster: Cluster) -> None:
    cluster.cronjob("bill", 2, -21)
    cluster.job("bill", "Complete", hours=(2, NOW))
    cluster.lease(("bill-29980920", 3, 1))
    assert cluster.shown("state") == {"bill": "ok"}


@pytest.mark.parametrize("other", ["hook", "web-6d5f7c9b8"])
def test_the_success_of_another_workload_hides_no_failure(cluster: Cluster, other: str) -> None:
    cluster.cronjob("bill", 2, -21)
    cluster.one_off("hook", "Complete")
    cluster.lease((other, 3, 0), ("bill-29980920", 2.1, 3))
    assert cluster.shown("state") == {"bill": "overdue", "shared": "succeeded"}


@pytest.mark.parametrize(
    ("job", "state"),
    [({"ready": 1}, "retrying"), ({"hours": (2, 7.9)}, "retrying"), ({}, "failing"),
     ({"end": "Failed"}, "failing")],
)  # fmt: skip
def test_a_one_off_job_in_a_queue_fails_once_it_no_longer_retries(
    cluster: Cluster, job: dict, state: str
) -> None:
    cluster.one_off("import", **job)
    cluster.lease(("other", 4, 0), ("import", 3, 1))
    assert cluster.shown("state") == {"shared": state}


def test_a_killed_attempt_does_not_fail_once_its_success_is_no_longer_listed(
    cluster: Cluster,
) -> None:
    killed = f"import started {at(2)} import-x7k2p key="
    cluster.lease(runs=f"other {at(4)} other-x7k2p 0\nimport", attempts=killed)
    assert cluster.shown("state") == {"shared": "succeeded"}


def test_without_the_jobs_only_a_certain_problem_is_one(cluster: Cluster) -> None:
    cluster.forbidden = "jobs"
    cluster.cronjob("fine", 2, 2.1)
    cluster.cronjob("skipped", -22, -21)
    cluster.cronjob("long", 2, -21)
    cluster.items["cronjobs"][-1]["status"]["active"] = [{"name": "long-29980920"}]
    assert cluster.shown("state") == {"skipped": "overdue", "fine": "unknown", "long": "unknown"}


def test_a_check_of_one_lease_or_key_judges_its_cronjobs(cluster: Cluster) -> None:
    pod = pod_template({"group": "shop", "exec": "app", "exec-flags": "--lock=report --once"})
    cluster.cronjob("keyed", -22, -21, jobTemplate={"spec": {"template": pod}})
    cluster.cronjob("bill", 2, 2.1)
    for words, code, said in (
        ("--lease=shared", 0, ""),
        ("--lease=typo", 1, "uses the lease typo"),
        ("--group=shop", 1, "job cronjob/keyed is overdue: was due 6h ago"),
        ("--group=shop --lock=report", 1, "job cronjob/keyed is overdue"),
        ("--group=shop --lock=typo", 1, "no scheduled job typo"),
    ):
        done = runs(cluster.kubeconfig, "-nshop", "--check", *words.split(), code=code)
        assert said in done.stderr
