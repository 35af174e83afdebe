"""From real runs to the alert: kube-apiserver, the chart's Roles, the monitor and Prometheus."""

import pathlib
import time
from typing import Any

import pytest
import yaml
from administrator import Administrator
from test_monitoring import DASHBOARD
from tests.harness.control_plane import ControlPlane
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.helm import Helm
from tests.harness.prometheus import monitoring, write_rules

pytestmark = pytest.mark.thorough

PERIOD = {"namespace": "shop", "expectWithin": "45s", "for": "4s"}
KEY = 'digest "é" {{ \\'
JOBS = [
    {**PERIOD, "lease": "billing"},
    {**PERIOD, "group": "orders", "key": KEY},
    {**PERIOD, "lease": "never"},
]
FIRING = 'ALERTS{alertname="TenureRunOverdue",alertstate="firing",namespace="shop",%s}'
LATE = FIRING % 'reason="late"'
SUCCESS = "tenure_run_last_success_timestamp_seconds"
FAILURE = "tenure_run_last_failure_timestamp_seconds"


def run_both(admin: Administrator, run_id: str, code: int) -> int:
    """One run under the lease and one by key, in a pod that then ends. Returns a Unix time
    before them."""
    before = int(time.time())
    pod = admin.sidecar(run_id, "--lease=billing", "--group=orders", "--ride-out=1m")
    once = f"TENURE_CONTROL_SOCKET={pod.control_socket} tenure exec --once --run-id={run_id}"
    admin.run(f"{once} -- sh -c 'exit {code}'", code)
    admin.run(f"{once} --lock='{KEY}' -- sh -c 'exit {code}'", code)
    pod.terminate()
    assert pod.wait(60) == 0, pod.stderr
    return before


def test_the_alert_fires_when_runs_stop_and_resolves_after_a_success(
    tmp_path: pathlib.Path,
    own_plane: ControlPlane,
    started: list[Any],  # noqa: F811
    helm: Helm,
) -> None:
    admin = Administrator(tmp_path, started, own_plane, helm)
    admin.enter("shop")
    admin.install_chart(
        "--set 'leases[0].name=billing,leases[0].namespace=shop'",
        "--set 'groups[0].name=orders,groups[0].namespace=shop'",
    )
    rules = write_rules(helm, tmp_path, JOBS)
    _, listed = yaml.safe_load(rules.read_text())["groups"]
    rules.write_text(yaml.safe_dump({"groups": [listed]}))

    with monitoring(own_plane.admin, tmp_path, rules, f"--show-key=shop/orders/{KEY}") as monitor:
        first = run_both(admin, "first", 0)
        # Two jobs, scraped with and without honor_labels.
        monitor.wait_for(f'count({SUCCESS}{{exported_namespace="shop"}} >= {first}) == 4')
        assert not monitor.ask(FAILURE)

        monitor.wait_for(f"count({LATE}) == 2")
        late = [one["metric"] for one in monitor.ask(LATE)]
        subjects = {(one.get("lease"), one.get("group"), one.get("key")) for one in late}
        assert subjects == {("billing", None, None), (None, "orders", KEY)}
        monitor.wait_for(FIRING % 'reason="missing",lease="never"')

        failed = run_both(admin, "second", 3)
        monitor.wait_for(f"count({FAILURE} >= {failed}) == 4")
        assert len(monitor.ask(f"{SUCCESS} < {failed}")) == 4
        assert len(monitor.ask(LATE)) == 2
        for target in DASHBOARD["panels"][-1]["targets"]:
            ages = monitor.ask(target["expr"].replace("$namespace", "shop"))
            assert {one["metric"]["name"] for one in ages} == {"billing", "orders.runs"}

        run_both(admin, "third", 0)
        for job in ('lease="billing"', 'group="orders"'):
            monitor.wait_for(f"absent({FIRING % job})")
