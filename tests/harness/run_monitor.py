"""kube-state-metrics and Prometheus on loopback, with the chart's configuration and rules."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from tests.harness.control_plane import ControlPlane
from tests.harness.free_port import free_port
from tests.harness.helm import CHART, ROOT, Helm
from tests.harness.process import Process
from tests.harness.waiting import eventually
from tests.harness.workload import write_kubeconfig

NAME = "kube-state-metrics"
VALUES = yaml.safe_load((CHART / f"files/{NAME}-values.yaml").read_text())[NAME]
RENDER = (
    "template", "tenure", CHART, "--show-only=templates/monitoring.yaml",
    "--api-versions=monitoring.coreos.com/v1/PrometheusRule",
)  # fmt: skip
PATIENCE = 180  # seconds


def program(name: str) -> str:
    found = shutil.which(name)
    if not found:
        pytest.skip(f"MONITORING WAS NOT TESTED: no {name}; apt-get install prometheus")
    return found


def find_exporter() -> str:
    """Builds kube-state-metrics on first use, which needs the network."""
    command = [str(ROOT / "tools/find_tool.sh"), NAME]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == 69:  # no Go
        pytest.skip(f"THE ALERT ON A MISSED RUN WAS NOT TESTED: {done.stderr.strip()}")
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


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


class RunMonitor:
    def __init__(self, port: int, exporter: Process, prometheus: Process) -> None:
        self._port = port
        self.exporter = exporter
        self.prometheus = prometheus

    def ask(self, expression: str) -> list[dict[str, Any]]:
        query = urllib.parse.urlencode({"query": expression})
        url = f"http://127.0.0.1:{self._port}/api/v1/query?{query}"
        with urllib.request.urlopen(url, timeout=60) as answer:
            return json.load(answer)["data"]["result"]

    def wait_for(self, expression: str) -> list[dict[str, Any]]:
        """Until the query has a result."""

        def result() -> list[dict[str, Any]]:
            with contextlib.suppress(OSError):  # Prometheus is starting
                return self.ask(expression)
            return []

        return eventually(result, PATIENCE, lambda: f"{expression}\n{self._story()}", pause=0.5)

    def _story(self) -> str:
        logs = self.exporter.stderr[-2000:] + self.prometheus.stderr[-2000:]
        with contextlib.suppress(OSError):
            logs += str(self.ask('{__name__=~"tenure_.*|ALERTS|up"}'))
        return logs


def _exporter_access(plane: ControlPlane, folder: pathlib.Path) -> pathlib.Path:
    """An account that may read namespaces, as in any installation, and has the chart's rules."""
    own = {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["list", "watch"]}
    role = {"metadata": {"name": NAME}, "rules": [own, *VALUES["rbac"]["extraRules"]]}
    plane.request("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", role)
    plane.kubectl("create", "serviceaccount", NAME)
    plane.kubectl(
        "create", "clusterrolebinding", NAME, f"--clusterrole={NAME}",
        f"--serviceaccount=default:{NAME}",
    )  # fmt: skip
    user = {"token": plane.kubectl("create", "token", NAME).stdout.strip()}
    return write_kubeconfig(folder / f"{NAME}.kubeconfig", plane.url, plane.ca_bundle, user)


@contextlib.contextmanager
def monitoring(
    plane: ControlPlane, folder: pathlib.Path, rules: pathlib.Path
) -> Iterator[RunMonitor]:
    exporter_program, prometheus_program = find_exporter(), program("prometheus")
    metrics, web = free_port(), free_port()
    (folder / "resources.yaml").write_text(yaml.safe_dump(VALUES["customResourceState"]["config"]))
    exporter_flags = [
        f"--kubeconfig={_exporter_access(plane, folder)}", "--resources=namespaces",
        f"--custom-resource-state-config-file={folder / 'resources.yaml'}",
        "--host=127.0.0.1", f"--port={metrics}",
        "--telemetry-host=127.0.0.1", f"--telemetry-port={free_port()}",
    ]  # fmt: skip
    # The target has its own `namespace`, as under the operator. Installations differ in
    # honor_labels, so it is scraped both ways.
    target = {"targets": [f"127.0.0.1:{metrics}"], "labels": {"namespace": "monitoring"}}
    settings = {
        "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
        "rule_files": [str(rules)],
        "scrape_configs": [
            {"job_name": f"honor-{honor}", "honor_labels": honor, "static_configs": [target]}
            for honor in (True, False)
        ],
    }
    (folder / "prometheus.yaml").write_text(yaml.safe_dump(settings))
    prometheus_flags = [
        f"--config.file={folder / 'prometheus.yaml'}", f"--storage.tsdb.path={folder / 'tsdb'}",
        f"--web.listen-address=127.0.0.1:{web}",
    ]  # fmt: skip
    with contextlib.ExitStack() as stack:
        exporter = Process(folder, NAME, exporter_flags, program=exporter_program)
        stack.callback(exporter.stop)
        prometheus = Process(folder, "prometheus", prometheus_flags, program=prometheus_program)
        stack.callback(prometheus.stop)
        monitor = RunMonitor(web, exporter, prometheus)
        monitor.wait_for("sum(up) == 2")
        yield monitor
