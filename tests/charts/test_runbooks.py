"""The commands of docs/operations and of the network guides, against the chart's defaults.

No kubelet runs here. The API server admits the pods, and processes stand in for them."""

import itertools
import json
import pathlib
import re
import shlex

import pytest
from administrator import Administrator
from cluster import install_operator_kinds
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.manifests import container, pod_template, workload
from tests.harness.manual import ROOT, blocks, commands
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

CHECK = "docs/operations/check.md"
MAINTENANCE = "docs/operations/maintenance.md"
MONITORING = "docs/operations/monitoring.md"
RESTORE = "docs/operations/restore-and-migration.md"
TROUBLESHOOTING = "docs/operations/troubleshooting.md"
NETWORK = "docs/guides/network.md"

# Far longer than a test waits, so that expiry cannot pass for a release.
LEDGER = ("--lease=ledger", "--ride-out=10m", "--renew-interval=1s")
MERGE = "application/merge-patch+json"
SERIAL = itertools.count()


@pytest.fixture
def admin(tmp_path, own_plane, started, helm):  # noqa: F811
    """In a new namespace whose default account may hold the lease `ledger`."""
    made = Administrator(tmp_path, started, own_plane, helm)
    made.enter(f"books-{next(SERIAL)}")
    made.install_chart(f"--set leases[0].name=ledger,leases[0].namespace={made.namespace}")
    made.wait_for_crd()
    made.follow(CHECK, "Check an installation")
    return made


def holding(admin, name, *flags):
    pod = admin.sidecar(name, *LEDGER, *flags)
    pod.wait_for("held")
    return pod


def standing_by(admin, name):
    pod = admin.sidecar(name, *LEDGER)
    pod.wait_for("standby")
    return pod


def lease(admin):
    return admin.server.lease(admin.namespace, "ledger")


def assert_guarded(admin):
    assert "tenure.dev/unguard" in admin.run("kubectl delete lease ledger --dry-run=server", 1)


def create_pod(admin, name, template):
    admin.apply(workload("Pod", template, name))
    return json.loads(admin.run(f"kubectl get pod {name} -o json"))


def deploy(admin):
    admin.apply(workload("Deployment", pod_template({"lease": "ledger"}), "ledger"))


def allow_group(admin):
    group = f"groups[0].name=shop,groups[0].namespace={admin.namespace}"
    admin.install_chart("--reuse-values", f"--set {group}")


def without_kubelet(script, pod, process):
    """Checks each `kubectl exec` and `logs` against the pod, and runs it on `process`."""
    spec = pod["spec"]
    containers = {one["name"]: one for one in spec["containers"] + spec["initContainers"]}

    def replace(match):
        verb, _, name, rest = match.groups()
        if verb == "logs":
            assert name in containers
            return f"cat {process.log}"
        command = rest.removeprefix(" -- ")
        if name == "tenure":
            assert command.startswith("/tenure ")
            return f"TENURE_SOCKET={process.status_socket} {command[1:]}"
        assert "/run/tenure-control" in [m["mountPath"] for m in containers[name]["volumeMounts"]]
        return command.replace("/run/tenure-control/control.sock", process.control_socket)

    return re.sub(r"kubectl (exec|logs) (\S+) -c (\S+)(.*)", replace, script)


def test_every_block_of_commands_has_a_test():
    here = pathlib.Path(__file__)
    source = here.read_text() + here.with_name("test_restore.py").read_text()
    source += (ROOT / "tests/integration/test_manual.py").read_text()
    tested = {(globals()[page], title) for page, title in re.findall(r'([A-Z]+), "(.+?)"', source)
              if page in globals()}  # fmt: skip
    jobs = here.with_name("test_overdue_jobs.py").read_text()
    tested |= set(re.findall(r'follow\("(docs/.+?)", "(.+?)"', jobs))
    pages = [path.relative_to(ROOT) for path in (ROOT / "docs/operations").glob("*.md")]
    for page in (*map(str, pages), NETWORK):
        parts = re.split(r"^#+ (.*)\n(?=\n)", (ROOT / page).read_text(), flags=re.MULTILINE)
        for title, text in zip(parts[1::2], parts[2::2], strict=True):
            if re.search(r"^(```sh|kubectl |tenure |helm )", text, re.MULTILINE):
                assert (page, title) in tested


def test_a_lease_is_moved_and_paused(admin):
    first = holding(admin, "ledger-0")
    second = standing_by(admin, "ledger-1")
    admin.follow(MAINTENANCE, "Move a lease to another pod")
    second.wait_for("held")
    first.kill()
    assert "ledger-1" in admin.follow(MONITORING, "See who holds a lease")

    pause, resume = commands(MAINTENANCE, "Pause a lease")
    assert "paused" in admin.run(pause)
    eventually(lambda: not lease(admin)["spec"].get("holderIdentity"))
    admin.run(resume)
    second.wait_for("held")
    assert json.loads(admin.follow(CHECK, "Use it in a pipeline"))["success"]


@pytest.mark.validation
def test_a_lease_is_freed_only_once_its_holder_is_known_to_be_dead(admin):
    uid = create_pod(admin, "ledger-0", pod_template({}))["metadata"]["uid"]
    holder = holding(admin, "ledger-0", f"--pod-uid={uid}")
    generation = holder.generation()
    standby = standing_by(admin, "ledger-1")
    assert "is alive" in admin.follow(MAINTENANCE, "Force a release", code=1)
    holder.freeze()
    assert "nothing proves" in admin.run("sleep 1; tenure free --lease ledger --timeout 0", 75)
    assert lease(admin)["spec"]["holderIdentity"].startswith("ledger-0_")
    assert_guarded(admin)

    holder.kill()
    exited = {"name": "app", "state": {"terminated": {"exitCode": 137}}}
    status = {"status": {"phase": "Failed", "containerStatuses": [exited]}}
    path = f"/api/v1/namespaces/{admin.namespace}/pods/ledger-0/status"
    admin.server.request("PATCH", path, status, patch=MERGE)
    assert "released" in admin.follow(MAINTENANCE, "Force a release")
    eventually(lambda: standby.generation() > generation)
    assert_guarded(admin)

    standby.kill()
    last = standing_by(admin, "ledger-2")
    admin.follow(MAINTENANCE, "Skip the wait")
    last.wait_for("held")
    assert_guarded(admin)


@pytest.mark.thorough
@pytest.mark.validation
def test_the_lease_of_a_missing_pod_is_freed_after_it_has_expired(admin):
    holder = admin.sidecar("ledger-0", "--lease=ledger")
    holder.wait_for("held")
    holder.kill()
    output = admin.follow(MAINTENANCE, "Force a release")
    assert "waiting" in output and "released" in output
    assert_guarded(admin)
    assert "is free" in admin.follow(MAINTENANCE, "Force a release")
    holding(admin, "ledger-1", "--absent-lease=wait")


@pytest.mark.thorough
def test_waiting_does_not_name_a_pod_that_was_deleted(admin):
    def waiting():
        return admin.run("kubectl get tenure ledger -o jsonpath={.status.waiting} || :")

    def run_job(pod):
        flags = f"--control-socket {pod.control_socket} -- sh -c 'echo on; exec sleep 600'"
        return admin.start(f"tenure exec {flags}")

    job = run_job(holding(admin, "ledger-0"))
    eventually(lambda: job.stdout)
    standby = standing_by(admin, "ledger-1")
    queued = run_job(standby)
    eventually(lambda: waiting() == "ledger-1", pause=0.2)
    # In the kubelet's order: the application, then the sidecar.
    queued.terminate()
    queued.wait()
    standby.stop()
    eventually(lambda: waiting() == "", pause=0.2)


@pytest.fixture
def store(admin):
    """A PostgreSQL server with the example fence, as psql's default."""
    from tests.harness import store_server

    store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])
    from tests.harness.postgresql_server import PostgresqlServer

    with store_server.running(PostgresqlServer) as server:
        admin.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(server.port)}
        admin.environment["PGUSER"] = server.USER
        admin.fence_ledger()
        yield server


@pytest.mark.injection
def test_recovery_raises_the_generation_and_outlives_the_lease(admin, store):
    deploy(admin)
    ((_, _, settings),) = blocks("docs/reference/crd.md", "Spec")
    manifest = shlex.quote(settings.replace("billing", "ledger"))
    admin.run(f"kubectl apply --server-side -f - <<< {manifest}")
    token = 48211374
    admin.run(f"psql -c 'UPDATE tenure_account.lease SET generation = {token}'")
    before = holding(admin, "before")
    assert before.generation() < token

    (read,) = commands(RESTORE, "Recover")
    (set_minimum,) = commands(RESTORE, "With the Tenure resource")
    admin.run(read + set_minimum)
    assert admin.run("kubectl get tenure ledger -o jsonpath={.spec.rideOut}") == "2m"
    before.stop()
    after = admin.sidecar("after", *LEDGER)
    eventually(lambda: after.generation() > token)
    generation = after.generation()

    after.stop()
    assert str(generation) in admin.run(commands(RESTORE, "1. Stop the workloads")[0])
    assert_guarded(admin)
    admin.follow(RESTORE, "Delete a Lease")
    # kubectl refuses two restarts within one second.
    admin.run(f"token={generation}\nsleep 1\n" + set_minimum)
    last = admin.sidecar("last", *LEDGER)
    eventually(lambda: last.generation() > generation)


@pytest.mark.thorough
def test_a_finalizer_is_shown_and_removed(admin):
    allow_group(admin)
    pod = admin.sidecar("a", *LEDGER, "--group=shop")
    lock = f"tenure exec --control-socket {pod.control_socket} --lock export --timeout 30s --"
    patch = shlex.quote(json.dumps({"metadata": {"finalizers": ["example.com/backup"]}}))
    record = "$(kubectl get leases -o name | grep shop.lock)"
    admin.run(f"{lock} sh -c 'kubectl patch {record} -p \"$0\"' {patch}")
    eventually(lambda: "terminating" in admin.run("tenure locks"))
    (group,) = json.loads(admin.run("tenure locks -o json"))["groups"]
    assert group["locks"][0]["terminating"]
    admin.follow(TROUBLESHOOTING, "Remove a finalizer")
    admin.run(f"{lock} true")


@pytest.mark.thorough
def test_a_group_recovers_with_the_computed_offset(admin, store):
    allow_group(admin)
    admin.run("psql -c 'CREATE TABLE orders (id int)'")
    admin.run("tenure fence postgres --group shop --table orders | psql -q -v ON_ERROR_STOP=1")

    def write(name, offset, code=0):
        pod = admin.sidecar(name, *LEDGER, "--group=shop", f"--generation-offset={offset}")
        flags = f"--control-socket {pod.control_socket} --lock export --fence postgres"
        output = admin.run(f"tenure exec {flags} -- psql -c 'INSERT INTO orders VALUES (1)'", code)
        pod.stop()
        return output

    write("before", 48211374)  # as in a cluster with higher resource versions
    assert "stale generation" in write("restored", 0, 125)
    write("recovered", int(admin.follow(RESTORE, "Locks and shards")))


@pytest.mark.injection
@pytest.mark.thorough
def test_a_pod_is_inspected_and_recovers_without_the_crd_or_a_restart(admin):
    notes = {"lease": "ledger", "control": "app", "flags": "--min-generation=7000000"}
    pod = create_pod(admin, "ledger-0", pod_template(notes))
    process = admin.sidecar("ledger-0", *pod["spec"]["initContainers"][0]["args"][1:])
    eventually(lambda: process.generation() > 7000000)

    def follow(page, title, first=""):
        script = "".join(commands(page, title)).replace("-n default", f"-n {admin.namespace}")
        return admin.run(first + without_kubelet(script, pod, process))

    find_holder = commands(RESTORE, "Without a restart")[0].splitlines()[0]
    assert admin.run(find_holder + '\necho "${holder%%_*}"') == "ledger-0\n"
    answer = json.loads(follow(RESTORE, "Without a restart", "token=9000000\n"))
    # The sidecar may have acquired the lease again before it answers.
    assert answer["certainty"] == "standby" or int(answer["generation"]) > 9000000
    eventually(lambda: process.generation() > 9000000)
    assert "held, generation" in follow(TROUBLESHOOTING, "Troubleshooting")

    admin.apply(workload("Job", pod_template({"lease": "ledger", "exec": "app"}), "tonight"))
    admin.run(f"tenure exec --control-socket {process.control_socket} --once --run-id n-1 -- true")
    assert "n-1" in follow(TROUBLESHOOTING, "A job did not run")


@pytest.mark.thorough
def test_monitoring_is_added_with_the_labels_that_prometheus_selects(admin):
    """kube-prometheus-stack selects the name of its release by default."""
    install_operator_kinds(admin.server)
    for pods, rules in ({"example.com/team": "a", "b": "c"}, {}), 2 * [{"release": "2027"}]:
        selectors = {"podMonitorSelector": pods, "ruleSelector": rules}
        admin.apply({
            "apiVersion": "monitoring.coreos.com/v1", "kind": "Prometheus",
            "metadata": {"name": "any"},
            "spec": {name: {"matchLabels": one} if one else {} for name, one in selectors.items()},
        })  # fmt: skip
        admin.follow(MONITORING, "Collect metrics")
        for kind, labels, count in ("podmonitors", pods, 2), ("prometheusrules", rules, 1):
            selector = ",".join(f"{key}={value}" for key, value in labels.items())
            selected = admin.run(f"kubectl -n tenure-system get {kind} -l '{selector}' -o name")
            assert len(selected.split()) == count
    assert "tenure-dashboard" in admin.run("kubectl -n tenure-system get configmaps")


def test_the_monitor_runs_without_the_operator(admin):
    (command,) = commands(MONITORING, "Without the operator")
    on_loopback = command.replace(":7423", "127.0.0.1:0").strip()
    assert "serving /metrics" in admin.run(f"timeout 5 {on_loopback}", 124)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("family", "prefix", "bits"), [("IPv4", "192.0.2.", 32), ("IPv6", "2001:db8::", 128)]
)
def test_the_network_policy_names_every_api_server(admin, family, prefix, bits):
    addresses = [f"{prefix}1", f"{prefix}2"]
    admin.run("kubectl -n default delete endpointslice kubernetes --ignore-not-found")
    admin.server.request("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
        "metadata": {"name": "kubernetes"}, "addressType": family, "ports": [{"port": 6443}],
        "endpoints": [{"addresses": [address]} for address in addresses],
    })  # fmt: skip
    admin.follow(NETWORK, "Add the rules")
    policy = json.loads(admin.run("kubectl get networkpolicy ledger-tenure -o json"))
    (egress,) = policy["spec"]["egress"]
    assert egress["to"] == [{"ipBlock": {"cidr": f"{address}/{bits}"}} for address in addresses]
    assert egress["ports"] == [{"port": 6443, "protocol": "TCP"}]


@pytest.mark.thorough
@pytest.mark.injection
def test_a_mesh_is_bypassed_and_its_proxy_outlives_the_sidecar(admin):
    deploy(admin)
    admin.follow(NETWORK, "Istio")
    admin.follow(NETWORK, "Linkerd")
    template = json.loads(admin.run("kubectl get deployment ledger -o json"))["spec"]["template"]
    annotations = template["metadata"]["annotations"]
    assert annotations["traffic.sidecar.istio.io/excludeOutboundIPRanges"] == "10.96.0.1/32"
    assert annotations["config.linkerd.io/skip-outbound-ports"] == "443,6443"
    template["spec"]["initContainers"] = [container("proxy", restartPolicy="Always")]
    pod = create_pod(admin, "ledger-0", template)
    assert [one["name"] for one in pod["spec"]["initContainers"]] == ["proxy", "tenure"]
