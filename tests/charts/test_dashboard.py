"""Each panel changes under its fault, and only for the namespace that has it.

A real Prometheus scrapes real sidecars and monitors. The plotted series are left in
panels.json, in the test's temporary folder.
"""

import contextlib
import json
import math
import pathlib
import time
from typing import Any

import pytest
import yaml
from test_monitoring import DASHBOARD, filled, rules
from tests.harness.dev_server import DevServer
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.free_port import free_port
from tests.harness.http_socket import ask
from tests.harness.job_pods import JobPod, overview, runs
from tests.harness.monitor import Monitor
from tests.harness.process import Process
from tests.harness.prometheus import Prometheus
from tests.harness.waiting import eventually

TABLE, *GRAPHS = DASHBOARD["panels"]
DURATION, FAILED, MISSED, HELD, LOST, SHARDS, WAIT, SLOW, AGE = GRAPHS


class Plotter(Prometheus):
    def __init__(
        self, folder: pathlib.Path, pods: dict[tuple[str, str], int], monitor: Monitor
    ) -> None:
        """TenureJobNotDone waits only a moment. test_job_alerts.py has its real times."""
        short = {"TenureJobNotDone": {"for": "4s"}}
        own = [one | short.get(one["alert"], {}) for one in rules()]
        path = folder / "rules.yaml"
        path.write_text(yaml.safe_dump({"groups": [{"name": "tenure", "rules": own}]}))
        self.start = time.time()
        super().__init__(folder, path, {"tenure": {"scrape_interval": "1s"}})
        self.discover("tenure", {**pods, ("ops", "monitor"): monitor.address[1]})

    def plot(self, panel: Any) -> dict[str, list[tuple[float, float]]]:
        """The lines by their legends."""
        lines = {}
        for target in panel["targets"]:
            span = {"start": self.start, "end": time.time(), "step": 1}
            with contextlib.suppress(OSError):  # it is starting
                for one in self.ask(filled(target["expr"]), "query_range", **span):
                    legend = target["legendFormat"].format().format(**one["metric"])
                    assert legend not in lines
                    lines[legend] = [(at - self.start, float(y)) for at, y in one["values"]]
        return lines

    def wait_for_line(self, panel: Any, legend: str, low: float, high: float = math.inf) -> None:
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
    started.append(monitor := Monitor(tmp_path, server.kubeconfig))
    pods = {(name, name): port for name, port in ports.items()}
    started.append(prometheus := Plotter(tmp_path, pods, monitor))
    group, lease = "shop/orders", "shop/leader"
    prometheus.wait_for_line(SLOW, lease, 0, 2)
    for panel, fault in (
        (FAILED, lambda: pod.schedule("failing", "@every 5s", "exit 3")),
        (MISSED, lambda: pod.schedule("slow", "@every 1s", "sleep 3")),
        (WAIT, lambda: pod.exec("true", "--lock=held")),
        (SHARDS, lambda: pod.exec("exit 1", "--shards=2")),
    ):
        prometheus.wait_for_line(panel, group, 0, 0)
        job = fault()
        prometheus.wait_for_line(panel, group, 2)
        job.terminate()
    pod.schedule("killed", "@every 5s", "kill -9 $$")
    prometheus.wait_for_line(FAILED, f"{group} interrupted", 1)
    server.fault("delay", "update", delayMs=2100)
    prometheus.wait_for_line(SLOW, lease, 2.1)
    server.heal()
    prometheus.wait_for_line(HELD, lease, 1, 1)
    prometheus.wait_for_line(LOST, f"lease {lease}", 0, 0)
    assert ask(pod.sidecar.control_socket, "POST", "/v1/lock?key=client&wait=30s").status == 200
    server.fault("fail", status=500)
    prometheus.wait_for_line(HELD, lease, 0, 0)
    prometheus.wait_for_line(LOST, f"lease {lease}", 1)
    prometheus.wait_for_line(LOST, f"group {group}", 1)
    prometheus.wait_for_line(LOST, f"membership of {group}", 1)
    server.heal()

    plots = {panel["title"]: prometheus.plot(panel) for panel in GRAPHS}
    (tmp_path / "panels.json").write_text(json.dumps(plots))
    for panel in (FAILED, MISSED, LOST, SHARDS):
        lines = plots[panel["title"]]
        assert {y for name in lines if "web/" in name for _, y in lines[name]} == {0}, lines
    prometheus.wait_for_line(HELD, "web/leader", 1, 1)
    prometheus.wait_for_line(WAIT, "web/orders", 0, 0)
    prometheus.wait_for_line(SLOW, "web/leader", 0, 2)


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
    started.append(monitor := Monitor(tmp_path, server.kubeconfig))
    pods = {("shop", name): port for name, port in ports.items()}
    started.append(prometheus := Plotter(tmp_path, pods, monitor))
    wait_for(*missing)
    rows = [one["metric"] for one in prometheus.ask(filled(TABLE["targets"][0]["expr"]))]
    assert sorted(row["problem"] for row in rows) == ["false"] * len(done) + ["true"] * len(missing)
    prometheus.wait_for_line(AGE, "shop/orders.runs fine", 0, 30)
    prometheus.wait_for_line(DURATION, "shop/orders/fine", 1, 19)
    declare(start("b"))
    (tmp_path / "mended").touch()
    runs(server.kubeconfig, "-n", "shop", "--group=orders", "--lock=exits", "pause")
    wait_for("hangs")
    # The old pod's last report is that of a hung job.
    for process in (first.sidecar, *commands):
        process.terminate()
    wait_for()
    assert set(alerted()) == set(missing)
