"""`tenure monitor` for stored records. tests/charts has it with RBAC and Prometheus."""

import re
import time

import pytest
from listed_cluster import cluster  # noqa: F401
from test_runs_of_jobs import DAY, store
from test_runs_overview import result, store_runs
from tests.harness import http_socket
from tests.harness.dev_server import LEASES
from tests.harness.job_pods import JobPod, overview, runs
from tests.harness.job_records import job_lease
from tests.harness.manifests import pod_template, workload
from tests.harness.monitor import Monitor
from tests.harness.process import run
from tests.harness.waiting import eventually

FRESHNESS = {"tenure_monitor_up_to_date", "tenure_monitor_last_read_timestamp_seconds"}


@pytest.fixture
def monitor(dev, tmp_path, started):
    def start(*flags):
        started.append(Monitor(tmp_path, dev.kubeconfig, *flags))
        return started[-1]

    return start


def value(monitor, name):
    (series,) = monitor.scrape()[name]
    return series["value"]


@pytest.mark.quick
def test_it_serves_the_verdict_of_the_overview(dev, monitor):
    store(dev, "ok", results=[result("succeeded", 9)])
    store(dev, "failing", results=[result("failed", 9)])
    store(dev, 'Zürich "a"\\', owed_in=-DAY)
    store(dev, "paused", owed_in=-DAY, paused=True)
    store(dev, "broken", mark="yesterday")
    store_runs(dev, ("export:eu", 10, 0), ("export:us", 20, 3))
    one = monitor()
    eventually(one.ready)
    served = {
        job["key"] or job["name"].removeprefix("lease/"): (job["state"], job["problem"] == "true")
        for job in one.scrape()["tenure_job_state"]
    }
    listed = overview(dev.kubeconfig, "-A")
    assert len(listed) == 6
    assert served == {name: (job["state"], job["problem"]) for name, job in listed.items()}
    store(dev, "later")
    eventually(lambda: one.states().get("shop/later") == "new")
    one.terminate()
    assert one.wait() == 0


def test_it_serves_the_times_of_leases_keys_and_schedules(dev, monitor, tmp_path, started):
    now = time.time()
    store(dev, "bill", results=[result("succeeded", 100), result("failed", 200)])
    store(dev, "paused", paused=True)
    store_runs(dev, ("digest", 300, 1), ("digest", 400, 0), ("mail:1", 9, 0), ("mail:2", 9, 0))
    flags = f"--kubeconfig={dev.kubeconfig}", "--lease=report", "--absent-lease=take"
    pod = JobPod(tmp_path, started, "report", *flags)
    assert pod.exec("true", "--once", "--run-id=first").wait() == 0
    one = monitor("--show-key=default/shop/digest")
    eventually(lambda: "lease/report" in one.states())
    served = one.scrape()

    def ages(name):
        assert {series["exported_namespace"] for series in served[name]} == {"default"}
        return {(s["name"], s["key"]): round(now - s["value"], -2) for s in served[name]}

    assert ages("tenure_run_last_success_timestamp_seconds") == {
        ("report", ""): 0, ("shop.runs", "bill"): 100, ("shop.runs", "digest"): 400,
        ("shop.runs", "mail:*"): 0,
    }  # fmt: skip
    assert ages("tenure_run_last_failure_timestamp_seconds") == {
        ("shop.runs", "bill"): 200, ("shop.runs", "digest"): 300,
    }  # fmt: skip
    assert ages("tenure_job_overdue_timestamp_seconds") == {("shop.runs", "bill"): -DAY - 3600}


@pytest.mark.quick
def test_other_keys_than_those_of_schedules_appear_only_by_prefix(dev, monitor):
    store(dev, "bill:eu")
    hidden = "ada@example.org", "ada@example.org:inbox", "ada-1815", "ada1815:x", "ada/x"
    store_runs(
        dev, ("mail:ada@example.org", 10, 0), ("mail:ada@example.org", 20, 0),
        ("digest:eu", 10, 0), ("digest:ada", 10, 0), ("a/b c", 10, 3),
        *((key, 10, 0) for key in hidden), ("lovelace", 10, 3), ("ada", 10, 0),
    )  # fmt: skip
    shown = "default/shop/digest:eu", "default/shop/a/b c", "web/shop/lovelace", "default/x/ada"
    one = monitor(*(f"--show-key={key}" for key in shown))
    eventually(one.ready)
    assert not re.findall(".*(?:ada|lovelace).*", one.text() + one.stderr)
    served = one.scrape()
    assert sorted((job["key"], job["state"]) for job in served["tenure_job_state"]) == [
        ("*", "failing"), ("a/b c", "failing"), ("bill:eu", "new"), ("digest:*", "succeeded"),
        ("mail:*", "succeeded"),
    ]  # fmt: skip
    keys = {job["key"] for job in served["tenure_run_last_success_timestamp_seconds"]}
    assert keys == {"*", "digest:eu", "digest:*", "mail:*"}


def test_a_cronjob_is_served_with_its_lease_but_not_with_a_hidden_key(cluster, tmp_path, started):  # noqa: F811
    cluster.cronjob("report", 2, 2.1)
    for name in "ada", "digest":
        notes = {"group": "orders", "exec": "app", "exec-flags": f"--once --lock=mail:{name}"}
        made = workload("CronJob", pod_template(notes))
        cluster.add("cronjobs", made, name=f"mail-{len(name)}")
    one = Monitor(tmp_path, cluster.kubeconfig, "--show-key=shop/orders/mail:digest")
    started.append(one)
    eventually(one.ready)
    uses = {series["name"]: series["uses"] for series in one.scrape()["tenure_cronjob_info"]}
    assert uses == {"cronjob/report": "shared", "cronjob/mail-6": "orders/mail:digest"}
    assert "cronjob/mail-3" in one.states() and "ada" not in one.text()


def test_no_metric_of_a_sidecar_names_a_key_without_a_schedule(dev, tmp_path, started):
    pod = JobPod(tmp_path, started, "a", f"--kubeconfig={dev.kubeconfig}", "--group=shop")
    for script, code in ("exit 3", 3), ("true", 0):
        command = pod.exec(script, "--lock=mail:lovelace", "--once", "--run-id=lovelace")
        assert command.wait() == code
    pod.exec("sleep 999", "--lock=mail:lovelace")
    eventually(lambda: 'tenure_locks_held{group="shop"} 1' in pod.sidecar.probe("/metrics").text)
    assert "lovelace" not in pod.sidecar.probe("/metrics").text
    assert "mail:lovelace" in pod.log, "SECURITY.md says that the log has keys"


@pytest.mark.parametrize("key", ["digest", "shop/digest", "default/shop/", "/shop/a", "default//a"])
def test_a_shown_key_needs_its_namespace_and_group(key):
    done = run("monitor", f"--show-key={key}")
    assert done.returncode == 64 and "NAMESPACE/GROUP/KEY" in done.stderr


def test_only_a_job_without_pods_has_the_command_that_forgets_it(dev, monitor):
    store(dev, "retired", owed_in=-DAY)
    store(dev, "failing", results=[result("failed", 9)])
    one = monitor()
    eventually(one.ready)
    (removal,) = one.scrape()["tenure_job_removal_info"]
    assert removal["name"] == "shop/retired"
    runs(dev.kubeconfig, *removal["command"].removeprefix("tenure runs ").split())
    eventually(lambda: one.states() == {"shop/failing": "failing"})


def test_it_dates_the_third_failure_that_a_success_has_followed(dev, monitor):
    now = time.time()
    failures = [result("failed", ago) for ago in (200, 300, 400, 500)]
    store(dev, "flaky", results=[result("failed", 9), result("succeeded", 100), *failures])
    store(dev, "twice", results=[result("succeeded", 9), result("interrupted", 99), *failures[:2]])
    store(dev, "failing", results=failures)
    one = monitor()
    eventually(one.ready)
    (third,) = one.scrape()["tenure_job_third_failure_timestamp_seconds"]
    assert (third["name"], round(now - third["value"], -2)) == ("shop/flaky", 400)


@pytest.mark.parametrize(
    "fault", [{"action": "fail", "status": 500}, {"action": "fail", "status": 401},
              {"action": "close"}],
)  # fmt: skip
def test_a_failed_reading_withdraws_every_job(dev, monitor, fault):
    store(dev)
    one = monitor()
    eventually(one.states)
    dev.fault(verb="list", **fault)
    eventually(lambda: set(one.scrape()) == FRESHNESS)
    assert value(one, "tenure_monitor_up_to_date") == 0
    assert value(one, "tenure_monitor_last_read_timestamp_seconds") > time.time() - 600
    eventually(lambda: "cannot list leases" in one.stderr)
    dev.heal()
    eventually(one.states)


def test_a_forbidden_list_is_named(dev, monitor):
    store(dev)
    one = monitor("-n", "default")
    eventually(one.states)
    dev.fault("fail", "list", status=403)
    eventually(lambda: not one.states())
    (forbidden,) = one.scrape()["tenure_monitor_forbidden"]
    assert forbidden["exported_namespace"] == "default"


def test_a_scrape_does_not_wait_for_the_api_server(dev, monitor):
    dev.fault("silence", "list")
    one = monitor()
    eventually(dev.strikes)
    assert value(one, "tenure_monitor_up_to_date") == 0
    assert not one.ready(), "the scrape has outlasted the request"


def test_it_reads_all_namespaces_or_the_named_ones(dev, tmp_path, started):
    for name in "abc":
        lease = job_lease(f"of-{name}", time.time() + DAY)
        assert dev.request("POST", LEASES.format(name), lease).status == 201
    for flags, expected in (((), "abc"), (("-na", "-nc", "-na"), "ac")):
        one = Monitor(tmp_path, dev.kubeconfig, *flags, name=expected)
        started.append(one)
        eventually(one.ready)
        jobs = one.scrape()["tenure_job_state"]
        assert "".join(job["exported_namespace"] for job in jobs) == expected


def test_other_requests_get_an_error(monitor):
    one = monitor()
    assert http_socket.ask(one.address, "GET", "/").status == 404
    assert http_socket.ask(one.address, "DELETE", "/metrics").status == 405
    assert http_socket.ask(one.address, "GET", "a b").status == 505


def test_a_taken_port_is_refused(dev, monitor):
    port = monitor().address[1]
    done = run("monitor", f"--kubeconfig={dev.kubeconfig}", f"--listen=127.0.0.1:{port}")
    assert done.returncode == 78 and "--listen" in done.stderr


@pytest.mark.parametrize(
    "flag", ["--listen=7423", "--listen=host:1", "--listen=:99999", "--listen=::1:80",
             "--listen=[]:1", "--interval=0s", "--interval=soon", "--namespace=a,b"],
)  # fmt: skip
def test_a_wrong_flag_is_named(dev, flag):
    done = run("monitor", f"--kubeconfig={dev.kubeconfig}", flag)
    assert done.returncode == 64 and flag.split("=")[0] in done.stderr
