"""Each panel changes under its fault, and only for the namespace that has it.

A real Prometheus scrapes real sidecars. The plotted series are left in panels.json, in the test's
temporary folder. test_missed_runs.py covers the panel that needs kube-state-metrics.
"""

import contextlib
import json
import pathlib
import time
import urllib.parse
import urllib.request
from typing import Any

import pytest
from test_monitoring import ALERTS, SIDECAR_PANELS, VARIABLES
from tests.harness.dev_server import DevServer
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.free_port import free_port
from tests.harness.http_socket import ask
from tests.harness.job_pods import JobPod, overview, runs
from tests.harness.process import Process
from tests.harness.run_monitor import program
from tests.harness.waiting import eventually

UNDONE, DURATION, FAILED, MISSED, HELD, LOST, SHARDS, WAIT, SLOW = SIDECAR_PANELS


class Prometheus(Process):
    def __init__(self, folder: pathlib.Path, ports: dict[str, int], **labels: str) -> None:
        """`ports`: by the name of the pod, which is also that of its namespace by default."""
        targets = [
            {"targets": [f"127.0.0.1:{port}"], "labels": {"namespace": pod, "pod": pod, **labels}}
            for pod, port in ports.items()
        ]
        configuration = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "2s"},
            "rule_files": [str(ALERTS)],
            "scrape_configs": [{"job_name": "tenure", "static_configs": targets}],
        }
        (folder / "c.yaml").write_text(json.dumps(configuration))
        self._address, self.start = f"127.0.0.1:{free_port()}", time.time()
        flags = [f"--config.file={folder}/c.yaml", f"--storage.tsdb.path={folder}/db"]
        flags.append(f"--web.listen-address={self._address}")
        super().__init__(folder, "prometheus", flags, program=program("prometheus"))

    def plot(self, panel: Any) -> dict[str, list[tuple[float, float]]]:
        """The lines by their legends."""
        lines = {}
        for target in panel["targets"]:
            query = target["expr"]
            for name, value in VARIABLES.items():
                query = query.replace(name, value)
            fields = {"query": query, "start": self.start, "end": time.time(), "step": 1}
            url = f"http://{self._address}/api/v1/query_range?{urllib.parse.urlencode(fields)}"
            # OSError: it is starting.
            with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=60) as answer:
                for one in json.load(answer)["data"]["result"]:
                    legend = target["legendFormat"].format().format(**one["metric"])
                    assert legend not in lines
                    lines[legend] = [(at - self.start, float(y)) for at, y in one["values"]]
        return lines

    def wait_for(self, panel: Any, legend: str, low: float, high: float = float("inf")) -> None:
        def reached() -> bool:
            return any(low <= y <= high for _, y in self.plot(panel).get(legend, [])[-1:])

        eventually(reached, 120, lambda: f"{legend}: {self.plot(panel)}", pause=1)


@pytest.mark.thorough
def test_each_panel_shows_its_fault(
    tmp_path: pathlib.Path, started: list[Any]  # noqa: F811
) -> None:
    ports = {"web": free_port(), "shop": free_port()}
    for name, port in ports.items():
        # A server for each, so that its faults reach only one namespace.
        started.append(server := DevServer(tmp_path, f"api-{name}"))
        flags = [f"--kubeconfig={server.kubeconfig}", f"--namespace={name}", "--absent-lease=take"]
        pod = JobPod(tmp_path, started, name, *flags, "--group=orders", "--lease=leader",
                     probe_port=port, times=("--ride-out=20s", "--renew-interval=1s"))  # fmt: skip
        pod.schedule("fine", "@every 30s")
        pod.exec("sleep 999", "--lock=held")
    started.append(prometheus := Prometheus(tmp_path, ports))
    group, lease = "shop/orders", "shop/leader"
    prometheus.wait_for(SLOW, lease, 0, 2)
    for panel, fault in (
        (FAILED, lambda: pod.schedule("failing", "@every 5s", "exit 3")),
        (MISSED, lambda: pod.schedule("slow", "@every 1s", "sleep 3")),
        (WAIT, lambda: pod.exec("true", "--lock=held")),
        (SHARDS, lambda: pod.exec("exit 1", "--shards=2")),
    ):
        prometheus.wait_for(panel, group, 0, 0)
        job = fault()
        prometheus.wait_for(panel, group, 2)
        job.terminate()
    pod.schedule("killed", "@every 5s", "kill -9 $$")
    prometheus.wait_for(FAILED, f"{group} interrupted", 1)
    server.fault("delay", "update", delayMs=2100)
    prometheus.wait_for(SLOW, lease, 2.1)
    server.heal()
    prometheus.wait_for(HELD, lease, 1, 1)
    prometheus.wait_for(LOST, f"lease {lease}", 0, 0)
    assert ask(pod.sidecar.control_socket, "POST", "/v1/lock?key=client&wait=30s").status == 200
    server.fault("fail", status=500)
    prometheus.wait_for(HELD, lease, 0, 0)
    prometheus.wait_for(LOST, f"lease {lease}", 1)
    prometheus.wait_for(LOST, f"group {group}", 1)
    prometheus.wait_for(LOST, f"membership of {group}", 1)
    server.heal()

    plots = {panel["title"]: prometheus.plot(panel) for panel in SIDECAR_PANELS}
    (tmp_path / "panels.json").write_text(json.dumps(plots))
    for panel in (FAILED, MISSED, LOST, SHARDS):
        lines = plots[panel["title"]]
        assert {y for name in lines if "web/" in name for _, y in lines[name]} == {0}, lines
    prometheus.wait_for(HELD, "web/leader", 1, 1)
    prometheus.wait_for(WAIT, "web/orders", 0, 0)
    prometheus.wait_for(SLOW, "web/leader", 0, 2)
    firing = 'ALERTS{alertname="TenureJobFailed",alertstate="firing"}'
    alert = {"targets": [{"expr": firing, "legendFormat": "{{namespace}}/{{group}}"}]}
    assert list(prometheus.plot(alert)) == [group]


@pytest.mark.thorough
def test_the_alert_and_the_overview_name_exactly_the_jobs_whose_work_is_missing(
    tmp_path: pathlib.Path, started: list[Any]  # noqa: F811
) -> None:
    started.append(server := DevServer(tmp_path, "api"))
    ports = {"a": free_port(), "b": free_port()}

    def start(name: str) -> JobPod:
        flags = f"--kubeconfig={server.kubeconfig}", "--namespace=shop", "--group=orders"
        return JobPod(tmp_path, started, name, *flags, probe_port=ports[name])

    def first_attempt(then: str) -> str:
        mark = f"{tmp_path}/$TENURE_LOCK$TENURE_SCHEDULED_TIME"
        return f'test -e "{mark}" || {{ touch "{mark}"; {then}; }}'

    broken = f"test -e {tmp_path}/mended ||"
    missing = {
        "exits": [f"{broken} exit 3"],
        "killed": [f"{broken} kill -9 $$", "--resumes=2"],
        "hangs": [f"{broken} sleep 999", "--overdue-after=10s"],
        'overruns "\\': [f"{broken} sleep 999", "--max-runtime=1s"],
    }
    done = {
        "fine": ["sleep 1"],
        "retried": [first_attempt("exit 3"), "--retries=1"],
        "resumed": [first_attempt("kill -9 $$")],
    }

    def declare(pod: JobPod) -> list[Process]:
        return [
            pod.schedule(key, "@every 20s", *words, "--retry-pause=1s")
            for key, words in (missing | done).items()
        ]

    def alerted() -> dict[str, Any]:
        expression = 'ALERTS{alertname="TenureJobNotDone",alertstate="firing"}'
        return prometheus.plot({"targets": [{"expr": expression, "legendFormat": "{{key}}"}]})

    def wait_for(*keys: str) -> None:
        def named() -> tuple[set[str], set[str]]:
            jobs = overview(server.kubeconfig, "-A")
            now = time.time() - prometheus.start
            firing = {key for key, line in alerted().items() if line[-1][0] > now - 3}
            return firing, {key for key in jobs if jobs[key]["problem"]}

        eventually(lambda: named() == (set(keys), set(keys)), 120, named, pause=1)

    first = start("a")
    commands = declare(first)
    started.append(prometheus := Prometheus(tmp_path, ports, namespace="shop"))
    wait_for(*missing)
    prometheus.wait_for(UNDONE, "shop/orders/killed", 1, 1)
    prometheus.wait_for(UNDONE, "shop/orders/resumed", 0, 0)
    prometheus.wait_for(DURATION, "shop/orders/fine", 1, 19)
    declare(start("b"))
    (tmp_path / "mended").touch()
    runs(server.kubeconfig, "-n", "shop", "--group=orders", "--lock=exits", "pause")
    wait_for("hangs")
    # The old pod's last report is that of a hung job.
    for process in (first.sidecar, *commands):
        process.terminate()
    wait_for()
    assert set(alerted()) == set(missing)
