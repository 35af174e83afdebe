"""From a scheduled job to its alert: kube-apiserver, the chart's CRD, Roles and policies,
kube-state-metrics and Prometheus."""

import datetime
import time

import pytest
import yaml
from administrator import Administrator
from cluster import PATHS
from test_monitoring import rules
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.http_socket import Connection, ask
from tests.harness.job_records import job_lease, stamp
from tests.harness.run_monitor import monitoring
from tests.harness.slow_webhook import SlowWebhook
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

DAY = 86_400
MEMBER = ("--group=shop", "--lease=ledger")
FIRING = 'ALERTS{alertname="TenureJobOverdue",alertstate="firing",group="shop",namespace="jobs"%s}'


@pytest.fixture
def admin(request, tmp_path, own_plane, started, helm):  # noqa: F811
    made = Administrator(tmp_path, started, own_plane, helm)
    made.enter(request.param)
    made.install_chart(
        f"--set 'groups[0].name=shop,groups[0].namespace={made.namespace}'",
        f"--set 'leases[0].name=ledger,leases[0].namespace={made.namespace}'",
    )
    made.wait_for_crd()
    return made


def store(admin, key, owed_in, **fields):
    lease = job_lease(key, time.time() + owed_in, **fields)
    admin.server.request("POST", PATHS["Lease"].format(admin.namespace), lease)


def published(admin):
    path = f"/apis/tenure.dev/v1alpha1/namespaces/{admin.namespace}/tenures"
    items = admin.server.request("GET", path)["items"]
    jobs = [job for one in items for job in one.get("status", {}).get("jobs", [])]
    return {job["key"]: job.get("overdueAt") for job in jobs}


def run_once(pod, key, options):
    """One successful firing. Returns its scheduled time in Unix seconds."""
    connection = Connection(pod.control_socket)
    connection.send("POST", f"/v1/schedule?key={key}&{options}")
    grant = connection.read().json()
    unlock = f"/v1/unlock?grant={grant['grant']}&code=0"
    assert ask(pod.control_socket, "POST", unlock, None, b"", 60).status == 200
    connection.socket.close()
    return datetime.datetime.fromisoformat(grant["scheduledTime"]).timestamp()


@pytest.mark.parametrize("admin", ["jobs"], indirect=True)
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
    assert published(admin).keys() == {"tick", "weekdays", "paused"}, pod.stderr
    assert published(admin)["tick"] == stamp(scheduled + 5)

    # The chart's rule with shorter waits. alerts_test.yaml tests the real ones.
    (rule,) = (one for one in rules() if one["alert"] == "TenureJobOverdue")
    rule |= {"for": "8s", "expr": rule["expr"].replace("[3m]", "[6s]")}
    path = tmp_path / "rules.yaml"
    path.write_text(yaml.safe_dump({"groups": [{"name": "tenure", "rules": [rule]}]}))
    tick = "tenure runs --group shop --lock tick"
    with monitoring(admin.server, tmp_path, path) as monitor:
        firing = monitor.wait_for(FIRING % "")
        assert [one["metric"]["key"] for one in firing] == ["tick"]
        assert len(monitor.ask("ALERTS")) == 1
        assert monitor.ask('tenure_job_overdue_timestamp_seconds{key="weekdays"} > time()')
        assert len(monitor.ask("count by (key) (tenure_run_last_success_timestamp_seconds)")) == 2
        assert "tick is overdue" in admin.run("tenure runs --group shop --check", 1)

        admin.run(f"{tick} pause && tenure runs --group shop --check")
        monitor.wait_for("absent(ALERTS)")
        admin.run(f"{tick} resume")
        monitor.wait_for(FIRING % ',key="tick"')
        admin.run(f"{tick} forget")
        monitor.wait_for("absent(ALERTS)")
    assert published(admin).keys() == {"weekdays", "paused"}


@pytest.mark.parametrize("admin", ["slow"], indirect=True)
def test_an_exiting_pod_waits_for_a_slow_report_of_its_success(admin, tmp_path):
    request = admin.server.request
    with SlowWebhook(request, tmp_path / "webhook", "slow", 2, resource="tenures"):
        admin.run(
            "tenure exec --direct --tenure-resource --group=shop --lock=bill"
            " --once --run-id=night:1 -- true"
        )
    tenure = request("GET", "/apis/tenure.dev/v1alpha1/namespaces/slow/tenures/shop.runs")
    assert [run["key"] for run in tenure["status"]["runs"] if "lastSuccess" in run] == ["bill"]


@pytest.mark.parametrize("admin", ["hurried"], indirect=True)
def test_a_report_ends_with_the_drain_timeout_and_a_warning(admin, tmp_path):
    with SlowWebhook(admin.server.request, tmp_path / "webhook", "hurried", 5, resource="tenures"):
        output = admin.run(
            "tenure exec --direct --tenure-resource --drain-timeout=2s --group=shop --lock=bill"
            " --once --run-id=night:1 -- true 2>&1"
        )
    assert "an overdue alert may be false" in output


@pytest.mark.parametrize("admin", ["lost"], indirect=True)
def test_a_report_that_died_with_its_sidecar_is_made_up_for(admin):
    store(admin, "billing", DAY)
    admin.sidecar("survivor", *MEMBER)
    eventually(lambda: published(admin))
    mute = admin.sidecar("mute", *MEMBER, "--no-tenure-resource")
    scheduled = run_once(mute, "tick", "schedule=@every%202s")
    assert "tick" not in published(admin)
    mute.kill()
    eventually(lambda: published(admin).get("tick") == stamp(scheduled + 3602), 120)

    # The survivor has not written this record, so only the commands publish.
    admin.follow("docs/operations/maintenance.md", "Start, pause or remove a scheduled job")
    assert published(admin)["billing"].endswith("T03:00:00Z")
    admin.follow("docs/operations/monitoring.md", "Alert on a scheduled job")

    admin.add_account("operator")
    admin.run(
        "kubectl create role operator --verb=get,update --resource=leases &&"
        " kubectl create rolebinding operator --role=operator --serviceaccount=lost:operator"
    )
    pause = "tenure runs -n lost --group shop --lock billing pause"
    said = admin.run(f"{pause} --kubeconfig {admin.kubeconfig_of('operator')}", 77)
    assert "is paused" in said and "repeat the command" in said
    admin.run(pause)
    assert published(admin)["billing"] is None
