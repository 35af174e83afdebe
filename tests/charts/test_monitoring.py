"""The alerts by Prometheus' own tool; the dashboard's questions by a real Prometheus that
scrapes real sidecars."""

import json
import pathlib
import re
import subprocess
import time
import urllib.parse
import urllib.request

import pytest
import yaml
from tests.harness.free_port import free_port
from tests.harness.helm import CHART
from tests.harness.process import Process
from tests.harness.run_monitor import program
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

HERE = pathlib.Path(__file__).resolve().parent
ALERTS = CHART / "files/alerts.yaml"
DASHBOARD = json.loads((CHART / "files/dashboard.json").read_text())
# Its metrics come from kube-state-metrics: see test_missed_runs.py.
(RUNS_PANEL,) = (one for one in DASHBOARD["panels"] if "last success" in one["title"])
SIDECAR_PANELS = [one for one in DASHBOARD["panels"] if one is not RUNS_PANEL]
# What Grafana puts in.
VARIABLES = {"$__rate_interval": "10s", "$namespace": ".*", "$lease": ".*", "$group": ".*"}


def test_each_alert_fires_for_its_fault_and_none_for_a_roll_out(tmp_path):
    tests = (HERE / "alerts_test.yaml").read_text()
    names = {rule["alert"] for rule in rules()}
    assert names == set(re.findall(r"Tenure[A-Z]\w+", tests)), "an alert has no test"
    (tmp_path / "tests.yaml").write_text(tests.replace("RULES", str(ALERTS)))
    done = subprocess.run(
        [program("promtool"), "test", "rules", tmp_path / "tests.yaml"],
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr


def rules():
    (group,) = yaml.safe_load(ALERTS.read_text())["groups"]
    return group["rules"]


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    """Asks a Prometheus that scrapes a holder; returns the samples of an answer."""
    folder = tmp_path_factory.mktemp("prometheus")
    server, probe, web = program("prometheus"), free_port(), free_port()
    # As the PodMonitor's targets are labelled.
    target = {"targets": [f"127.0.0.1:{probe}"], "labels": {"namespace": "shop", "pod": "a"}}
    job = {"job_name": "tenure", "scrape_interval": "1s", "static_configs": [target]}
    (folder / "c.yaml").write_text(yaml.safe_dump({"scrape_configs": [job]}))
    flags = ["--embedded", "--lease=billing", "--group=orders"]
    sidecar = Sidecar(folder, "a", flags, probe_port=probe)
    eventually(pathlib.Path(sidecar.control_socket).exists)
    words = [f"--control-socket={sidecar.control_socket}", "--lock=bill", "--schedule=@every 1s"]
    scheduled = Process(folder, "bill", ["exec", *words, "--", "true"])
    asked = Process(
        folder, "prometheus",
        [f"--config.file={folder / 'c.yaml'}", f"--storage.tsdb.path={folder / 'db'}",
         f"--web.listen-address=127.0.0.1:{web}"],
        program=server,
    )  # fmt: skip

    def ask(expression):
        query = urllib.parse.urlencode({"query": expression})
        url = f"http://127.0.0.1:{web}/api/v1/query?{query}"
        with urllib.request.urlopen(url, timeout=10) as answer:
            return json.load(answer)["data"]["result"]

    try:
        deadline = time.monotonic() + 60
        while True:
            try:
                # Enough scrapes for a rate.
                if ask("count_over_time(tenure_job_last_duration_seconds[1m]) > 4"):
                    break
            except OSError:
                pass
            assert time.monotonic() < deadline, sidecar.stderr + asked.stderr[-2000:]
            time.sleep(0.2)
        yield ask
    finally:
        for process in (asked, scheduled, sidecar):
            process.terminate()
            process.wait(30)


@pytest.mark.parametrize("panel", SIDECAR_PANELS, ids=lambda panel: panel["title"])
def test_every_panel_of_the_dashboard_has_an_answer(prometheus, panel):
    for target in panel["targets"]:
        expression = target["expr"].removesuffix(" > 0")
        for name, value in VARIABLES.items():
            expression = expression.replace(name, value)
        samples = prometheus(expression)
        assert samples, expression
        used = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
        assert used <= set(samples[0]["metric"]), "the legend has a label that is not there"


def test_every_alert_asks_for_metrics_that_exist(prometheus):
    for rule in rules():
        if rule["alert"] == "TenureJobOverdue":  # from kube-state-metrics: test_overdue_jobs.py
            continue
        for metric in set(re.findall(r"\btenure_\w+", rule["expr"])):
            assert prometheus(metric), f"{rule['alert']}: there is no {metric}"
