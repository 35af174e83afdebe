"""Which alerts fire for real sidecars. promtool evaluates one scrape, held for 12 minutes."""

import functools
import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_monitoring import write_sidecar_rules
from tests.harness.fixtures import dev, sidecar, started  # noqa: F401
from tests.harness.http_socket import ask
from tests.harness.prometheus import program
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually

SAMPLE = re.compile(r"^(\w+)(?:\{(.*)\})? (\S+)$", re.MULTILINE)
TAKE = ("--absent-lease", "take")


@pytest.fixture
def start(sidecar):  # noqa: F811
    """Sidecars with the default timings, which a busy machine can keep."""
    return lambda name, *flags: sidecar(name, *TAKE, *flags, times=("--renew-interval=500ms",))


@pytest.fixture
def expect(tmp_path):
    """expect({namespace: [sidecars]}, alert names...): waits until just these would fire."""
    promtool, rules = program("promtool"), write_sidecar_rules(tmp_path)

    def differences(pods, alerts, earlier):
        series = [
            {
                "series": f'{name}{{namespace="{namespace}",pod="{pod.name}",{labels}}}',
                "values": f"{float(earlier.get(name, value)):f} {float(value):f}x15",
            }
            for namespace, group in pods.items()
            for pod in group
            for name, labels, value in SAMPLE.findall(pod.probe("/metrics").text)
        ]
        firing = {
            "expr": 'group by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": "12m",
            "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts],
        }
        test = {"interval": "1m", "input_series": series, "promql_expr_test": [firing]}
        path = tmp_path / "replay.yaml"
        path.write_text(json.dumps({"rule_files": [str(rules)], "tests": [test]}))
        done = subprocess.run(
            [promtool, "test", "rules", path], capture_output=True, text=True, check=False
        )
        return done.stdout + done.stderr if done.returncode else ""

    def wait(pods, *alerts, earlier=None):
        """`earlier`: metrics that had another value in the first minute."""
        found = functools.partial(differences, pods, alerts, earlier or {})
        eventually(lambda: not found(), what=found, pause=0.2)

    return wait


def gauge(pod, name):
    """The sum over its leases; 0 before it serves metrics."""
    try:
        samples = SAMPLE.findall(pod.probe("/metrics").text)
    except (OSError, AssertionError):
        return 0
    return sum(float(value) for found, _, value in samples if found == name)


def annotate(server, lease, key, value):
    path = f"/apis/coordination.k8s.io/v1/namespaces/default/leases/{lease}"
    patch = {"metadata": {"annotations": {key: value}}}
    reply = server.request("PATCH", path, patch, {"Content-Type": "application/merge-patch+json"})
    assert reply.status == 200, reply


def test_unused_slots_raise_no_alert(start, expect):
    pod = start("a", "--slots=3")
    eventually(lambda: gauge(pod, "tenure_lease_held") == 1)
    expect({"shop": [pod]})


def test_a_pause_raises_no_alert_and_a_blocked_lease_does(start, expect, dev):  # noqa: F811
    pod = start("a")
    pod.wait_for("held")
    annotate(dev, "job", "tenure.dev/paused", "maintenance")
    eventually(lambda: gauge(pod, "tenure_acquisition_refused") == 1)
    expect({"shop": [pod]})
    annotate(dev, "job", "tenure.dev/generation", "malformed")
    annotate(dev, "job", "tenure.dev/paused", None)
    expect({"shop": [pod]}, "TenureLeaseWithoutHolder", "TenureCannotTakeLease")


def test_a_holder_elsewhere_and_a_lease_that_must_wait_its_turn_raise_no_alert(start, expect):
    holder = start("holder", "--lease", "a", "--step-aside-after=never")
    holder.wait_for("held")
    standby = start("standby", "--lease", "a,b")
    standby.wait_for("standby", lease="b")
    expect({"shop": [holder], "other": [standby]})


def test_a_holder_that_never_renews_raises_an_alert(sidecar, expect):  # noqa: F811
    holder = sidecar("holder", *TAKE, times=("--ride-out=10m",))
    holder.wait_for("held")
    holder.kill()
    standby = sidecar("standby")
    standby.wait_for("standby")
    expect({"shop": [standby]}, "TenureLeaseWithoutHolder")


@pytest.fixture
def member(tmp_path, started, dev):  # noqa: F811
    """Members without a lease, whose grants last five minutes without a query."""

    def join(name, *flags):
        words = ["--kubeconfig", dev.kubeconfig, "--group=orders", *flags]
        pod = Sidecar(tmp_path, name, words, times=("--ride-out=5m", "--renew-interval=1s"))
        started.append(pod)
        eventually(lambda: gauge(pod, "tenure_group_view_fresh") == 1)
        return pod

    return join


def call(pod, target, method="POST"):
    return ask(pod.control_socket, method, f"/v1/{target}", None, b"", 60).json()


def test_a_group_without_a_lease_raises_no_alert(member, expect):
    expect({"shop": [member("a")]})


def test_a_failing_shard_raises_an_alert(member, expect):
    pod = member("a")
    worker = call(pod, "join?shards=1&wait=30s")["grant"]
    (shard,) = eventually(lambda: call(pod, f"shards?grant={worker}", "GET")["shards"])
    expect({"shop": [pod]})
    for _ in range(3):
        call(pod, f"result?grant={shard['grant']}&code=1")
    expect({"shop": [pod]}, "TenureShardsFailing")
    assert gauge(pod, "tenure_shard_failures_total") == 3


def test_shards_that_cannot_be_created_raise_an_alert(member, expect, dev):  # noqa: F811
    pod = member("a")
    worker = call(pod, "join?shards=2&wait=30s")["grant"]
    eventually(lambda: gauge(pod, "tenure_shards_held") == 2)
    dev.fault("fail", "create", status=403)
    for shard in call(pod, f"shards?grant={worker}", "GET")["shards"]:
        call(pod, f"unlock?grant={shard['grant']}")
    eventually(lambda: dev.strikes() > 1)
    expect({"shop": [pod]}, "TenureShardsUnassigned")


def test_a_group_that_lost_its_workers_raises_an_alert(member, expect):
    pod, bystander = member("a"), member("b")
    worker = call(pod, "join?shards=2&wait=30s")["grant"]
    eventually(lambda: gauge(bystander, "tenure_group_workers") == 1)
    earlier = {"tenure_group_workers": gauge(bystander, "tenure_group_workers")}
    for shard in call(pod, f"shards?grant={worker}", "GET")["shards"]:
        call(pod, f"unlock?grant={shard['grant']}")
    call(pod, f"unlock?grant={worker}")
    expect({"shop": [bystander]}, "TenureGroupWithoutWorkers", earlier=earlier)


def test_different_offsets_raise_an_alert_until_the_odd_member_leaves(member, expect):
    old, new = member("old"), member("new", "--generation-offset=500")
    grant = call(old, "lock?key=a&wait=30s&holdAtLeast=1h")["grant"]
    call(old, f"unlock?grant={grant}&code=0")
    expect({"shop": [new]}, "TenureGenerationOffsetsDiffer")
    old.stop()
    expect({"shop": [new]})
    assert gauge(new, "tenure_group_records") == 1


def test_falling_generations_raise_an_alert(member, expect, dev):  # noqa: F811
    dev.storage(versions="5000000")
    pod = member("a")
    call(pod, f"unlock?grant={call(pod, 'lock?key=a&wait=30s')['grant']}")
    dev.storage(versions="40")
    eventually(lambda: call(pod, "lock?key=a&wait=2s").get("reason") == "forbidden")
    expect({"shop": [pod]}, "TenureGenerationsRefused")


def test_a_waiting_caller_shows_how_long_it_has_waited(member):
    pod = member("a")
    grant = call(pod, "lock?key=a&wait=30s")["grant"]
    with ThreadPoolExecutor() as pool:
        pool.submit(call, pod, "lock?key=a&wait=50s")
        eventually(lambda: 1 < gauge(pod, "tenure_locks_longest_wait_seconds") < 60)
        call(pod, f"unlock?grant={grant}")
    eventually(lambda: gauge(pod, "tenure_locks_longest_wait_seconds") == 0)
