"""The sidecar with the settings and the Role that the chart gives it."""

import json
import time

import pytest
from cluster import SHOP
from tests.harness.control_plane import ApiError
from tests.harness.manifests import pod_template, workload
from tests.harness.process import Process, run
from tests.harness.workload import write_kubeconfig

ACCOUNT = "billing"


@pytest.fixture
def kubeconfig(cluster, tmp_path):
    """With a token of the account to which the chart bound the lease `billing`. The
    right for the whole namespace is taken away, so that nothing else helps."""
    plane = cluster.plane
    plane.kubectl("-n", SHOP, "delete", "rolebinding", "tenure-lease")
    path = f"/api/v1/namespaces/{SHOP}/serviceaccounts/{ACCOUNT}/token"
    token = cluster.post(path, {"spec": {"audiences": []}})["status"]["token"]
    ca = plane.ca_bundle
    yield write_kubeconfig(tmp_path / "kubeconfig", plane.url, ca, {"token": token}, SHOP)
    plane.kubectl(
        "-n", SHOP, "create", "rolebinding", "tenure-lease", "--clusterrole=tenure-lease",
        f"--group=system:serviceaccounts:{SHOP}",
    )  # fmt: skip


def sidecar(folder, name, kubeconfig, container, *more):
    """The program as the chart's container starts it, but for where its sockets and
    its API server are."""
    given = {one["name"]: one["value"] for one in container["env"] if "value" in one}
    given["POD_NAME"] = name
    words = [
        *container["args"], f"--kubeconfig={kubeconfig}", "--probe-port=0",
        f"--status-socket={folder / name}.sock", *more,
    ]  # fmt: skip
    return Process(folder, name, words, given)


def container_of(cluster):
    template = pod_template({"lease": ACCOUNT}, serviceAccountName=ACCOUNT)
    pod = cluster.create(workload("Pod", template))
    return pod["spec"]["initContainers"][0]


def used(plane):
    """What the account did to the Lease, as rights: a PUT that makes the object takes
    `create`. And what it was refused."""
    verbs, refused = set(), []
    *lines, _unfinished = plane.audit_log.read_bytes().split(b"\n")
    for line in lines:
        event = json.loads(line)
        if event["user"]["username"] != f"system:serviceaccount:{SHOP}:{ACCOUNT}":
            continue
        code = event.get("responseStatus", {}).get("code")
        if code == 403:
            refused.append((event["verb"], event["requestURI"]))
        verbs.add("create" if code == 201 else event["verb"])
    return verbs, refused


@pytest.mark.injection
def test_the_role_is_enough_and_has_no_verb_too_many(cluster, kubeconfig, tmp_path):
    container = container_of(cluster)
    began = [
        sidecar(tmp_path, name, kubeconfig, container, "--preset=fast")
        for name in ("a", "b")
    ]
    try:
        wanted = {"get", "create", "update", "watch"}
        deadline = time.monotonic() + 30
        while used(cluster.plane)[0] != wanted or not held(cluster):
            assert time.monotonic() < deadline, used(cluster.plane)
            assert all(one.running for one in began), logs(began)
            time.sleep(0.2)
    finally:
        for one in began:
            one.terminate()
    assert [one.wait(15) for one in began] == [0, 0], logs(began)
    assert used(cluster.plane) == (wanted, [])
    # The guard let the whole of it through, the release as well.
    assert not held(cluster)
    role = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{SHOP}/roles/tenure-billing"
    (rule,) = [
        one for one in cluster.plane.request("GET", role)["rules"]
        if one["resources"] == ["leases"]
    ]  # fmt: skip
    assert set(rule["verbs"]) == wanted and rule["resourceNames"] == ["billing"]


def held(cluster):
    try:
        return cluster.plane.lease(SHOP, ACCOUNT)["spec"].get("holderIdentity")
    except ApiError:
        return None


def logs(processes):
    return "\n".join(one.stderr for one in processes)


@pytest.mark.parametrize("name", ["Deployment/shop", "StatefulSet/shop"])
def test_the_program_takes_the_containers_command_line(shop, name):
    """Without and with the control socket."""
    made = shop[name]
    container = made["spec"]["template"]["spec"]["initContainers"][0]
    given = {one["name"]: one["value"] for one in container["env"] if "value" in one}
    done = run(*container["args"], "--print-config", environment=given)
    assert done.returncode == 0, done.stderr
    for line in ("readerGrace: 250ms", "drainTimeout: 50s", "statusTcp: false"):
        assert line in done.stdout
