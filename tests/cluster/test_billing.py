"""A nightly job that was triggered twice, with a fault in the middle: each customer gets
one invoice."""

import figures
import pytest
from nights import BEGUN, CUSTOMERS, HIT, NIGHTS, SCENES, WithSidecar, title
from tests.harness.cronjob_guide import tuned_cronjob
from tests.harness.waiting import eventually
from told import told

pytestmark = pytest.mark.thorough


def test_a_second_run_of_the_same_id_runs_nothing(shop, stores, invoices):
    jobs = WithSidecar(shop, stores, "billing-again")
    for name in ("first", "second"):
        shop.apply(jobs.job(name, "again"))
        shop.kubectl("wait", "--for=condition=complete", f"job/{name}", "--timeout=60s")
    first, second = (
        shop.kubectl("logs", f"job/{name}", "-c", "app").stdout
        for name in ("first", "second")
    )
    assert "bills 20 customers" in first
    assert "run night:again is recorded as done; nothing was run" in second
    assert "bills" not in second
    assert invoices("again") == list(range(CUSTOMERS))
    told(shop, jobs.lease, "", state="Released")
    shop.delete("job", "first", "second")


def documented_job():
    """Of the tuned CronJob in docs/guides/cronjobs.md."""
    _, cronjob = tuned_cronjob()
    return cronjob["spec"]["jobTemplate"]["spec"]


def test_a_job_that_lost_its_lease_fails_and_is_not_tried_again(shop, stores, invoices):
    jobs = WithSidecar(shop, stores, "billing-lost")
    made = jobs.job("lost", "lost")
    (app,) = made["spec"]["template"]["spec"]["containers"]
    app["env"].append({"name": "WORK", "value": "0.6"})  # longer than the lease lasts
    documented = documented_job()
    del documented["template"]
    made["spec"].update(documented)
    shop.apply(made)
    eventually(lambda: invoices("lost"), 180, "the first invoice")
    pod = shop.holder("billing-lost")
    pod.cut_off()
    try:
        shop.kubectl("wait", "--for=condition=failed", "job/lost", "--timeout=60s")
    finally:
        pod.reconnect()
    assert "exit code 79" in shop.kubectl("describe", "job", "lost").stdout
    assert "the lease was lost" in pod.logs("app")
    assert shop.get("job", "lost")["status"]["failed"] == 1
    # Somebody looked, and starts it again.
    shop.apply(jobs.job("anew", "lost"))
    shop.kubectl("wait", "--for=condition=complete", "job/anew", "--timeout=60s")
    assert invoices("lost") == list(range(CUSTOMERS))
    shop.delete("job", "lost", "anew")


@pytest.mark.parametrize("scene", SCENES, ids=title)
def test_each_customer_is_billed_once(nights, scene):
    nights[scene].result()


def test_the_database_has_no_duplicate_or_missing_invoice(nights, invoices):
    failed = [scene for scene, future in nights.items() if future.exception()]  # waits
    duplicates, missing = figures.billing_errors(list(map(invoices, BEGUN)), CUSTOMERS)
    figures.note(
        figures.BILLING,
        tenure=f"{duplicates} duplicate and {missing} missing in {len(BEGUN)} nights; "
        f"{len(HIT)} of {len(SCENES) * NIGHTS} planned faults hit; "
        f"{len(failed)} of {len(SCENES)} scenarios failed",
    )
    assert BEGUN and (duplicates, missing) == (0, 0)
