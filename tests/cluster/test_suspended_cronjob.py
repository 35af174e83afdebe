"""A CronJob succeeds and is suspended, and Prometheus raises the chart's alert."""

import json
import pathlib

import pytest
from pods import Shop
from tests.harness.helm import Helm
from tests.harness.manifests import container, pod_template, workload
from tests.harness.prometheus import monitoring, write_rules

pytestmark = pytest.mark.thorough

JOB = {"namespace": "shop", "lease": "minutely", "expectWithin": "100s", "for": "4s"}
SUCCESS = 'tenure_run_last_success_timestamp_seconds{exported_namespace="shop",name="minutely"}'
ALERT = 'ALERTS{alertname="TenureRunOverdue",alertstate="firing",lease="minutely",reason="late"}'


def suspend(shop: Shop, suspended: bool) -> None:
    patch = json.dumps({"spec": {"suspend": suspended}})
    shop.kubectl("patch", "cronjob", "minutely", "--patch", patch)


def test_a_suspended_cronjob_raises_the_alert(shop: Shop, tmp_path: pathlib.Path) -> None:
    app = container(image="busybox", command=["sh", "-c", "true"])
    notes = {"lease": "minutely", "exec": "app", "exec-flags": "--once"}
    cron = workload("CronJob", pod_template(notes, app), "minutely")
    # Finished Jobs are deleted at once, so only the Lease remembers them.
    cron["spec"] |= {"schedule": "* * * * *", "successfulJobsHistoryLimit": 0}
    rules = write_rules(Helm("4", tmp_path), tmp_path, [JOB])
    with monitoring(shop.cluster.admin, tmp_path, rules) as monitor:
        try:
            shop.apply(cron)
            monitor.wait_for(SUCCESS)
            assert not monitor.ask(ALERT)
            suspend(shop, True)
            monitor.wait_for(ALERT)
            suspend(shop, False)
            monitor.wait_for(f"absent({ALERT})")
        finally:
            shop.delete("cronjob", "minutely")
