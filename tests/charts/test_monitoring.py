"""The alerts by Prometheus' own tool; the dashboard's questions by a real Prometheus that
scrapes a real sidecar and monitor."""

import json
import pathlib
import re

import pytest
import yaml
from tests.harness.dev_server import DevServer
from tests.harness.helm import CHART
from tests.harness.job_pods import JobPod
from tests.harness.monitor import Monitor
from tests.harness.prometheus import Prometheus, promtool_test

HERE = pathlib.Path(__file__).resolve().parent
ALERTS = CHART / "files/alerts.yaml"
DASHBOARD = json.loads((CHART / "files/dashboard.json").read_text())
# What Grafana puts in.
VARIABLES = {"$__rate_interval": "10s", "$namespace": ".*", "$lease": ".*", "$group": ".*"}


def rules():
    (group,) = yaml.safe_load(ALERTS.read_text())["groups"]
    return group["rules"]


def write_sidecar_rules(folder):
    own = [rule for rule in rules() if "tenure-monitor" not in rule["expr"]]
    path = folder / "rules.yaml"
    path.write_text(yaml.safe_dump({"groups": [{"name": "tenure", "rules": own}]}))
    return path


def filled(expression):
    for name, value in VARIABLES.items():
        expression = expression.replace(name, value)
    return expression


def test_each_alert_fires_for_its_fault_and_none_for_a_roll_out(tmp_path):
    tests = (HERE / "alerts_test.yaml").read_text()
    tested = set(re.findall(r"Tenure[A-Z]\w+", tests + (HERE / "test_job_alerts.py").read_text()))
    assert tested == {"TenureRunOverdue", *(rule["alert"] for rule in rules())}
    promtool_test(tmp_path, tests.replace("RULES", str(write_sidecar_rules(tmp_path))))


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    """Asks a Prometheus that scrapes a holder and a monitor; returns the samples of an answer."""
    folder = tmp_path_factory.mktemp("prometheus")
    started = [server := DevServer(folder, "api")]
    try:
        flags = f"--kubeconfig={server.kubeconfig}", "--namespace=shop", "--absent-lease=take"
        pod = JobPod(folder, started, "a", *flags, "--lease=billing", "--group=orders")
        pod.schedule("bill", "@every 1s")
        started.append(monitor := Monitor(folder, server.kubeconfig))
        started.append(asked := Prometheus(folder, ALERTS, {"tenure": {}}, "1s"))
        ports = {("shop", "a"): pod.sidecar.probe_address()[1], ("ops", "m"): monitor.address[1]}
        asked.discover("tenure", ports)
        # Enough scrapes for a rate.
        asked.wait_for("count_over_time(tenure_job_last_duration_seconds[1m]) > 4")
        asked.wait_for("rate(tenure_renew_duration_seconds_count[10s]) > 0")
        asked.wait_for("tenure_job_last_success_timestamp_seconds")
        yield asked.ask
    finally:
        for process in reversed(started):
            process.stop()


@pytest.mark.parametrize("panel", DASHBOARD["panels"], ids=lambda panel: panel["title"])
def test_every_panel_of_the_dashboard_has_an_answer(prometheus, panel):
    for target in panel["targets"]:
        expression = filled(target["expr"].removesuffix(" > 0"))
        samples = prometheus(expression)
        assert samples, expression
        used = set(re.findall(r"{{(\w+)}}", target.get("legendFormat", "")))
        assert used <= set(samples[0]["metric"]), "the legend has a label that is not there"


def test_the_table_has_a_row_for_the_job_and_names_each_column(prometheus):
    table = DASHBOARD["panels"][0]
    row = {}
    for target in table["targets"]:
        (sample,) = prometheus(filled(target["expr"]))
        row |= {**sample["metric"], f"Value #{target['refId']}": sample["value"][1]}
    assert (row["exported_namespace"], row["name"]) == ("shop", "orders/bill")
    columns = table["transformations"][-1]["options"]
    assert row.keys() - columns["excludeByName"].keys() == columns["renameByName"].keys()


def test_the_dashboard_offers_the_namespaces_of_the_jobs(prometheus):
    (variable,) = (one for one in DASHBOARD["templating"]["list"] if one["name"] == "namespace")
    found = prometheus(variable["query"]["query"].removeprefix("query_result"))
    assert [one["metric"] for one in found] == [{"namespace": "shop"}]


def test_every_alert_asks_for_metrics_that_exist(prometheus):
    """The fixture has neither of these faults. test_metrics_page.py has both."""
    faults = {"tenure_monitor_forbidden", "tenure_job_third_failure_timestamp_seconds"}
    for rule in rules():
        for metric in set(re.findall(r"\btenure_\w+", rule["expr"])) - faults:
            assert prometheus(metric), f"{rule['alert']}: there is no {metric}"


def test_no_job_alert_reads_another_exporter():
    for rule in rules():
        if re.match("TenureJob|TenureMonitor", rule["alert"]):
            assert not re.findall(r'\btenure_\w+\b(?!{source="tenure-monitor")', rule["expr"])
