"""docs/reference/metrics.md has every metric of a sidecar and the monitor, with its labels, and
no other. docs/operations/monitoring.md has every alert of the chart."""

import re

import pytest
import yaml
from listed_cluster import cluster  # noqa: F401
from open_api import ROOT
from test_runs_of_jobs import DAY, store
from test_runs_overview import result
from tests.harness.monitor import Monitor
from tests.harness.process import Process
from tests.harness.waiting import eventually

SAMPLE = re.compile(r"^(\w+?)(?:\{(.*)\})? \S+$", re.MULTILINE)
LABEL = re.compile(r'(\w+)="')
ALERTS = ROOT / "charts/tenure/files/alerts.yaml"


@pytest.fixture
def served(sidecar, dev, cluster, tmp_path, started):  # noqa: F811
    """{family: its labels}"""
    one = sidecar("one", "--absent-lease", "take", "--client-go-metric-alias", "--group=shop")
    one.wait_for("held")
    words = [f"--control-socket={one.control_socket}", "--lock=bill", "--schedule=@every 1s"]
    started.append(Process(tmp_path, "bill", ["exec", *words, "--", "true"]))
    eventually(lambda: "tenure_job_last_duration_seconds{" in one.probe("/metrics").text)
    text = one.probe("/metrics").text
    histograms = re.findall(r"^# TYPE (\w+) histogram$", text, re.MULTILINE)
    found = {}
    for name, labels in SAMPLE.findall(text):
        for histogram in histograms:
            if name.startswith(histogram):
                name = histogram
        found.setdefault(name, set()).update(LABEL.findall(labels))
    failures = [result("failed", ago) for ago in (97, 98, 99)]
    store(dev, "stored", results=[result("succeeded", 9), *failures])
    store(dev, "retired", owed_in=-DAY)
    # The fake API server has no CronJobs.
    cluster.cronjob("report", 2, 2.1)
    started.append(of_cronjobs := Monitor(tmp_path, cluster.kubeconfig, name="cronjobs"))
    eventually(of_cronjobs.states)
    monitor = Monitor(tmp_path, dev.kubeconfig, "--namespace=default")
    started.append(monitor)
    eventually(monitor.states)
    readings = of_cronjobs.scrape() | monitor.scrape()
    dev.fault("fail", "list", status=403)
    eventually(lambda: "tenure_monitor_forbidden" in monitor.scrape())
    for name, (series, *_) in (readings | monitor.scrape()).items():
        found[name] = set(series) - {"source", "value"}
    return found


def rows(page):
    for line in page.splitlines():
        if line.startswith("| "):
            yield [cell.strip() for cell in line.strip("|").split(" | ")]


def quoted(text):
    return set(re.findall(r"`(\w+)`", text))


@pytest.mark.quick
def test_the_page_has_each_metric_with_its_labels(served):
    page = (ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
    described = {"leader_election_master_status": {"name"}}
    for cells in rows(page):
        for name in quoted(cells[0]):
            if re.match(r"(tenure|process)_", name):
                described[name] = quoted(cells[1])
    assert "`leader_election_master_status` (label\n`name`)" in page
    assert described == served


@pytest.mark.skipif(not ALERTS.exists(), reason="the chart is not in this tree")
def test_the_page_has_each_alert_of_the_chart_and_they_ask_for_what_there_is(served):
    (group,) = yaml.safe_load(ALERTS.read_text(encoding="utf-8"))["groups"]
    page = (ROOT / "docs/operations/monitoring.md").read_text(encoding="utf-8")
    names = (re.sub(r"^\[(\w+)\]\(.*\)$", r"\1", cells[0]) for cells in rows(page))
    # The chart's templates make TenureRunOverdue from the user's list of jobs.
    explained = {name for name in names if name.startswith("Tenure")} - {"TenureRunOverdue"}
    assert explained == {rule["alert"] for rule in group["rules"]}
    for rule in group["rules"]:
        asked = set(re.findall(r"\btenure_\w+?(?=_bucket\b|\b)", rule["expr"]))
        assert asked and asked <= set(served), rule["alert"]
