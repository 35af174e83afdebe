"""`exec --direct` finds its recorded runs, whichever release chose the Lease."""

import json
import subprocess

import pytest
from tests.harness.certificates import CertificateAuthority
from tests.harness.dev_server import LEASES, DevServer
from tests.harness.kubeconfig_text import kubeconfig
from tests.harness.recording_server import RecordingServer
from tests.harness.sidecar import FAST
from tests.harness.waiting import eventually

CONFIGURATION = 78
RUNNERS = {"POD_NAMESPACE": "runners"}
# Runs in a private mount namespace.
MOUNT_ACCOUNT = """account=/var/run/secrets/kubernetes.io/serviceaccount
mount -t tmpfs none /var/run; mkdir -p $account; cp "$0" $account/ca.crt
printf token > $account/token; printf runners > $account/namespace; exec "$@"
"""


def record(server, namespace, run_id, year=2025, name="job"):
    """Creates a released Lease as release 0f8e0ab leaves it after a run."""
    time = f"{year}-01-01T00:00:00.000000Z"
    notes = {"generation": "7", "released": time, "runs": f"{run_id} {time} old 0"}
    annotations = {f"tenure.dev/{key}": value for key, value in notes.items()}
    metadata = {"name": name, "namespace": namespace, "annotations": annotations}
    spec = {"holderIdentity": "", "leaseDurationSeconds": 1, "renewTime": time}
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease"}
    lease |= {"metadata": metadata, "spec": spec}
    assert server.request("POST", LEASES.format(namespace), lease).status == 201


def runs(server, namespace):
    lease = server.lease("job", namespace)
    return lease and json.dumps(lease["metadata"]["annotations"])


@pytest.fixture
def front(dev, started):
    started.append(RecordingServer(behind=dev.address))
    return started[-1]


@pytest.fixture
def start(process, front, tmp_path):
    """Starts a command that prints "ran". The context names the namespace `team`."""
    config = tmp_path / "config"
    config.write_text(kubeconfig(f"server: '{front.url}'", "", "namespace: team"))
    count = iter(range(100))

    def direct(*flags, environment=RUNNERS, prefix=()):
        words = ["exec", "--direct", "--lease=job", "--absent-lease=take", "--watch=false", *FAST]
        environment = {"KUBECONFIG": str(config), **environment}
        words += [*flags, "--", "echo", "ran"]
        return process(f"x{next(count)}", *words, environment=environment, prefix=prefix)

    return direct


@pytest.fixture
def ran(start):
    """Returns the ids whose command ran."""

    def attempt(*ids, **options):
        done = []
        for run_id in ids:
            one = start("--once", f"--run-id={run_id}", **options)
            assert one.wait() == 0, one.stderr
            done += [run_id] * one.stdout.count("ran")
        return done

    return attempt


@pytest.mark.parametrize("used, other", [("runners", "team"), ("team", "runners")])
def test_the_namespace_that_has_the_lease_is_used(ran, dev, used, other):
    record(dev, used, "day:1")
    assert ran("day:1", "day:2", "day:2") == ["day:2"]
    assert "day:2" in runs(dev, used) and not runs(dev, other)


def test_a_new_lease_is_created_where_kubectl_looks(ran, dev):
    assert ran("day:1") == ["day:1"]
    assert runs(dev, "team") and not runs(dev, "runners")


def test_any_slot_shows_where_the_slots_are(start, dev):
    record(dev, "runners", "day:1", name="job-1")
    assert start("--slots=2").wait() == 0
    assert not dev.lease("job-0", "team") and not dev.lease("job-1", "team")


@pytest.mark.parametrize("used, denied", [("runners", "team"), ("team", "runners")])
def test_permissions_in_one_namespace_are_enough(ran, dev, front, used, denied):
    record(dev, used, "day:1")
    front.answer = lambda asked: f"/{denied}/" in asked.route and (403, {"kind": "Status"})
    assert ran("day:1", "day:2") == ["day:2"]


@pytest.mark.parametrize("failing", ["runners", "team"])
def test_an_outage_delays_the_choice(start, dev, front, failing):
    record(dev, failing, "day:1")
    if failing == "team":
        record(dev, "runners", "day:0", year=2024)
    front.answer = lambda asked: f"/{failing}/" in asked.route and (500, {"kind": "Status"})
    one = start("--once", "--run-id=day:1")
    eventually(lambda: "cannot tell" in one.stderr or not one.running)
    front.answer = lambda asked: None
    assert (one.wait(), one.stdout) == (0, "")


def test_of_two_leases_the_old_one_only_prevents_a_repeat(start, ran, dev):
    record(dev, "runners", "day:1", year=2024)
    record(dev, "team", "day:2")
    assert ran("day:2", "day:3") == ["day:3"]
    one = start("--once", "--run-id=day:1")
    assert (one.wait(), one.stdout) == (CONFIGURATION, "")
    assert "--namespace" in one.stderr
    chosen = start("--once", "--run-id=day:1", "--namespace=team")
    assert (chosen.wait(), chosen.stdout) == (0, "ran\n")


def test_a_second_lease_that_excludes_nobody_gets_a_warning(start, dev):
    record(dev, "team", "day:2")
    alone = start()
    assert alone.wait() == 0 and "does not exclude" not in alone.stderr
    record(dev, "runners", "day:1", year=2024)
    both = start()
    assert both.wait() == 0 and "namespace runners" in both.stderr
    assert "does not exclude" in both.stderr and "--namespace" in both.stderr
    chosen = start("--namespace=team")
    assert chosen.wait() == 0 and "does not exclude" not in chosen.stderr


def test_of_two_leases_none_is_used_while_an_earlier_release_holds_its_own(start, dev):
    record(dev, "team", "day:1", year=2024)
    record(dev, "runners", "day:1")
    lease = dev.lease("job", "runners")
    lease["spec"] |= {"holderIdentity": "old", "leaseDurationSeconds": 15}
    lease["metadata"]["annotations"]["tenure.dev/write"] = "old:" + "0" * 32
    dev.put(lease)
    one = start()
    assert (one.wait(), one.stdout) == (CONFIGURATION, "")


def test_an_unrelated_lease_of_this_release_is_no_obstacle(sidecar, ran, dev):
    record(dev, "team", "day:1")
    sidecar("one", "--namespace=runners", "--absent-lease=take").wait_for("held")
    assert ran("day:1", "day:2") == ["day:2"]


@pytest.mark.parametrize(
    "context, used",
    [("namespace: one, namespace: two", "one"), ("<<: {namespace: two}", "default")],
)
def test_repeated_and_merged_keys_do_not_move_the_lease(ran, dev, front, tmp_path, context, used):
    (tmp_path / "config").write_text(kubeconfig(f"server: '{front.url}'", "", context))
    record(dev, used, "day:1")
    assert ran("day:1", "day:2", environment={}) == ["day:2"]
    assert not runs(dev, "two")


@pytest.mark.parametrize("used", ["pod", "kubeconfig", "pod, broken kubeconfig"])
def test_in_a_pod_the_cluster_that_has_the_lease_is_used(ran, dev, started, tmp_path, used):
    if subprocess.run(["unshare", "-rm", "true"], check=False).returncode:
        pytest.skip("simulating a pod needs a mount namespace")
    started.append(own := DevServer(tmp_path, "own"))
    authority = CertificateAuthority(tmp_path / "pki")
    pair = authority.issue("s", "/CN=s", "serverAuth", "IP:127.0.0.1")
    started.append(tls := RecordingServer(pair, behind=own.address))
    pod = {
        "environment": {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(tls.port),
        },
        "prefix": ["unshare", "-rm", "sh", "-ec", MOUNT_ACCOUNT, authority.certificate],
    }
    places = [(own, "runners"), (dev, "team")]
    here, elsewhere = places if used.startswith("pod") else reversed(places)
    record(*here, "day:1")
    if "broken" in used:
        (tmp_path / "config").write_text("{")
    assert ran("day:1", "day:2", **pod) == ["day:2"]
    assert "day:2" in runs(*here) and not runs(*elsewhere)
