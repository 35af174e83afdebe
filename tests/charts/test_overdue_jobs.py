"""From a scheduled job to its alert: kube-apiserver, the chart's Roles and policies, the monitor
and Prometheus."""

import datetime
import json
import time

import pytest
import yaml
from administrator import Administrator
from cluster import PATHS
from test_monitoring import rules
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.http_socket import Connection, ask
from tests.harness.job_records import job_lease, job_name, stamp
from tests.harness.prometheus import monitoring

pytestmark = pytest.mark.thorough

DAY = 86_400
MEMBER = ("--group=shop", "--lease=ledger")
FIRING = 'ALERTS{alertname="TenureJobNotDone",alertstate="firing",group="shop",namespace="jobs"%s}'


@pytest.fixture
def admin(tmp_path, empty_plane, started, helm):  # noqa: F811
    made = Administrator(tmp_path, started, empty_plane, helm)
    made.enter("jobs")
    made.install_chart(
        f"--set 'groups[0].name=shop,groups[0].namespace={made.namespace}'",
        f"--set 'leases[0].name=ledger,leases[0].namespace={made.namespace}'",
    )
    return made


def store(admin, key, owed_in, **fields):
    lease = job_lease(key, time.time() + owed_in, **fields)
    admin.server.request("POST", PATHS["Lease"].format(admin.namespace), lease)


def run_once(pod, key, options):
    """One successful firing. Returns its scheduled time in Unix seconds."""
    connection = Connection(pod.control_socket)
    connection.send("POST", f"/v1/schedule?key={key}&{options}")
    grant = connection.read().json()
    unlock = f"/v1/unlock?grant={grant['grant']}&code=0"
    assert ask(pod.control_socket, "POST", unlock, None, b"", 60).status == 200
    connection.socket.close()
    return datetime.datetime.fromisoformat(grant["scheduledTime"]).timestamp()


def test_the_alert_needs_no_period_and_no_pod(admin, tmp_path):
    # It succeeded two days ago and fires tomorrow, as a weekday job does on Sunday.
    today = datetime.datetime.now(datetime.UTC)
    days = ",".join(str((today.isoweekday() + n) % 7) for n in range(1, 6))
    monday = today.replace(hour=2, minute=0, second=0).timestamp() + DAY
    friday = stamp(monday - 3 * DAY)
    success = {"scheduled": friday, "ended": friday, "holder": "a:1"}
    weekdays = {"schedule": f"0 2 * * {days}", "mark": friday, "lastSuccess": success}
    store(admin, "weekdays", monday - time.time(), **weekdays)
    store(admin, "paused", -DAY, paused=True)

    pod = admin.sidecar("a", *MEMBER, "--ride-out=1m")
    scheduled = run_once(pod, "tick", "schedule=@every%202s&overdueAfter=3s")
    pod.terminate()
    assert pod.wait(60) == 0, pod.stderr

    # The chart's rule with a shorter wait. test_job_alerts.py tests the real one.
    rule = next(one for one in rules() if one["alert"] == "TenureJobNotDone") | {"for": "8s"}
    path = tmp_path / "rules.yaml"
    path.write_text(yaml.safe_dump({"groups": [{"name": "tenure", "rules": [rule]}]}))
    tick = "tenure runs --group shop --lock tick"
    with monitoring(admin.server.admin, tmp_path, path) as monitor:
        firing = monitor.wait_for(FIRING % "")
        assert [one["metric"]["key"] for one in firing] == ["tick"]
        assert len(monitor.ask("ALERTS")) == 1
        monitor.wait_for(f'tenure_job_overdue_timestamp_seconds{{key="tick"}} == {scheduled + 5}')
        assert monitor.ask('tenure_job_overdue_timestamp_seconds{key="weekdays"} > time()')
        assert len(monitor.ask("count by (key) (tenure_run_last_success_timestamp_seconds)")) == 2
        assert "tick is overdue" in admin.run("tenure runs --group shop --check", 1)

        admin.run(f"{tick} pause && tenure runs --group shop --check")
        monitor.wait_for("absent(ALERTS)")
        admin.run(f"{tick} resume")
        monitor.wait_for(FIRING % ',key="tick"')
        (page,) = monitor.alerts()
        assert page["annotations"]["summary"].endswith("has not done its work: overdue")
        admin.run(page["annotations"]["description"].split("`")[-2])
        monitor.wait_for("absent(ALERTS)")


def test_a_job_is_paused_started_and_resumed_without_a_pod(admin):
    store(admin, "billing", DAY)
    admin.follow("docs/operations/maintenance.md", "Start, pause or remove a scheduled job")
    stored = admin.server.lease(admin.namespace, job_name("billing"))
    record = json.loads(stored["metadata"]["annotations"]["tenure.dev/job"])
    assert not record.get("paused")
    assert record["requested"] == "2026-01-05T02:00:00Z"
