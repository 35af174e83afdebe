"""`tenure monitor` for stored records. tests/charts has it with RBAC and Prometheus."""

import time

import pytest
from test_runs_of_jobs import DAY, store
from test_runs_overview import result, store_runs
from tests.harness import http_socket
from tests.harness.dev_server import LEASES
from tests.harness.job_pods import JobPod, overview
from tests.harness.job_records import job_lease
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
    one = monitor()
    eventually(lambda: "lease/report" in one.states())
    served = one.scrape()

    def ages(name):
        assert {series["exported_namespace"] for series in served[name]} == {"default"}
        return {(s["name"], s["key"]): round(now - s["value"], -2) for s in served[name]}

    assert ages("tenure_run_last_success_timestamp_seconds") == {
        ("report", ""): 0, ("shop.runs", "bill"): 100, ("shop.runs", "digest"): 400,
    }  # fmt: skip
    assert ages("tenure_run_last_failure_timestamp_seconds") == {
        ("shop.runs", "bill"): 200, ("shop.runs", "digest"): 300,
    }  # fmt: skip
    assert ages("tenure_job_overdue_timestamp_seconds") == {("shop.runs", "bill"): -DAY - 3600}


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
