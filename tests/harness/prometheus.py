"""Prometheus on loopback, with the chart's rules."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
import yaml
from tests.harness.free_port import free_port
from tests.harness.helm import CHART, Helm
from tests.harness.monitor import Monitor
from tests.harness.process import Process
from tests.harness.waiting import eventually
from tests.harness.workload import replace_file

RENDER = (
    "template", "tenure", CHART, "--show-only=templates/monitoring.yaml",
    "--api-versions=monitoring.coreos.com/v1/PrometheusRule",
    "--set=sidecar.image.repository=registry.example.com/tenure",
)  # fmt: skip
PATIENCE = 180  # seconds


def program(name: str) -> str:
    found = shutil.which(name)
    if not found:
        pytest.skip(f"MONITORING WAS NOT TESTED: no {name}; apt-get install prometheus")
    return found


def promtool_test(folder: pathlib.Path, tests: str) -> None:
    (folder / "tests.yaml").write_text(tests)
    command = [program("promtool"), "test", "rules", str(folder / "tests.yaml")]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def values_flag(folder: pathlib.Path, jobs: list[dict[str, Any]]) -> str:
    path = folder / "values.yaml"
    path.write_text(yaml.safe_dump({"prometheusRule": {"enabled": True, "jobs": jobs}}))
    return f"--values={path}"


def write_rules(helm: Helm, folder: pathlib.Path, jobs: list[dict[str, Any]]) -> pathlib.Path:
    """The rule file that the Prometheus Operator would make of the chart's PrometheusRule."""
    rule = yaml.safe_load(helm(*RENDER, values_flag(folder, jobs)))
    path = folder / "rules.yaml"
    path.write_text(yaml.safe_dump(rule["spec"]))
    return path


class Prometheus(Process):
    def __init__(
        self,
        folder: pathlib.Path,
        rules: pathlib.Path,
        jobs: Mapping[str, Mapping[str, Any]],
        interval: str = "2s",
    ) -> None:
        """`jobs`: the settings of each scrape job. `interval`: of evaluations, and the default
        of scrapes."""
        self._folder = folder
        self._address = f"127.0.0.1:{free_port()}"
        for job in jobs:
            self.discover(job, {})
        settings = {
            "global": {"scrape_interval": interval, "evaluation_interval": interval},
            "rule_files": [str(rules)],
            "scrape_configs": [
                {"job_name": job, "file_sd_configs": [{"files": [f"{job}.json"]}], **more}
                for job, more in jobs.items()
            ],
        }
        (folder / "prometheus.yaml").write_text(json.dumps(settings))
        flags = [f"--config.file={folder}/prometheus.yaml", f"--storage.tsdb.path={folder}/tsdb"]
        flags.append(f"--web.listen-address={self._address}")
        super().__init__(folder, "prometheus", flags, program=program("prometheus"))

    def discover(self, job: str, pods: Mapping[tuple[str, str], int]) -> None:
        """Replaces a job's targets. `pods`: the port of each namespace and pod name."""
        targets = [
            {"targets": [f"127.0.0.1:{port}"], "labels": {"namespace": namespace, "pod": pod}}
            for (namespace, pod), port in pods.items()
        ]
        replace_file(self._folder / f"{job}.json", json.dumps(targets))

    def ask(self, expression: str, path: str = "query", **fields: float) -> list[dict[str, Any]]:
        query = urllib.parse.urlencode({"query": expression, **fields})
        url = f"http://{self._address}/api/v1/{path}?{query}"
        with urllib.request.urlopen(url, timeout=60) as answer:
            return list(json.load(answer)["data"]["result"])

    def alerts(self) -> list[dict[str, Any]]:
        """The pending and firing ones, with their annotations."""
        with urllib.request.urlopen(f"http://{self._address}/api/v1/alerts", timeout=60) as answer:
            return list(json.load(answer)["data"]["alerts"])

    def wait_for(self, expression: str) -> list[dict[str, Any]]:
        """Until the query has a result."""

        def result() -> list[dict[str, Any]]:
            with contextlib.suppress(OSError):  # it is starting
                return self.ask(expression)
            return []

        def story() -> str:
            known = self.ask('{source="tenure-monitor"} or {__name__=~"ALERTS|up"}')
            return f"{expression}\n{self.stderr[-2000:]}\n{known}"

        return list(eventually(result, PATIENCE, story, pause=0.5))


@contextlib.contextmanager
def monitoring(
    kubeconfig: pathlib.Path, folder: pathlib.Path, rules: pathlib.Path, *flags: str
) -> Iterator[Prometheus]:
    """Scrapes a monitor of all namespaces. Installations differ in honor_labels, so it does that
    both ways."""
    jobs = {f"honor-{honor}": {"honor_labels": honor} for honor in (True, False)}
    with contextlib.ExitStack() as stack:
        monitor = Monitor(folder, kubeconfig, *flags)
        stack.callback(monitor.stop)
        prometheus = Prometheus(folder, rules, jobs)
        stack.callback(prometheus.stop)
        for job in jobs:
            prometheus.discover(job, {("tenure-system", "monitor"): monitor.address[1]})
        prometheus.wait_for("sum(tenure_monitor_up_to_date) == 2")
        yield prometheus
