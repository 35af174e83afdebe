"""Who may write what: the guard of Leases, and the label of a sidecar's own pod."""

import contextlib
import itertools

import pytest
from cluster import PATHS, SHOP, micro
from tests.harness.control_plane import ApiError
from tests.harness.manifests import pod_template, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.validation
LEASES = PATHS["Lease"].format(SHOP)
MERGE = "application/merge-patch+json"
HOLDER, NEXT = "a-0_uid_1", "b-0_uid_2"
serial = itertools.count()


def record(holder, generation, author, renewed=0, duration=15):
    """What a write of the sidecar `author` looks like."""
    mark = f"{author}:{next(serial)}"
    return {
        "metadata": {"annotations": {
            "tenure.dev/generation": str(generation), "tenure.dev/write": mark,
        }},
        "spec": {
            "holderIdentity": holder, "leaseDurationSeconds": duration,
            "acquireTime": micro(renewed), "renewTime": micro(renewed),
        },
    }  # fmt: skip


def without_mark(change):
    """The same write by another program, which carries our annotations along."""
    del change["metadata"]
    return change


@pytest.fixture
def lease(cluster):
    """A Lease that HOLDER holds with generation 40; `write` changes it."""

    class Held:
        name = f"lease-{next(serial)}"
        path = f"{LEASES}/{name}"

        def write(self, change, **more):
            return cluster.plane.request("PATCH", self.path, change, patch=MERGE, **more)

        def refused(self, change, **more):
            with pytest.raises(ApiError) as caught:
                self.write(change, **more)
            return caught.value.body["message"]

        def delete(self):
            return cluster.plane.request("DELETE", self.path)

    held = Held()
    body = record(HOLDER, 40, HOLDER)
    body["metadata"] |= {"name": held.name, "labels": {"tenure.dev/guarded": "true"}}
    cluster.post(LEASES, body)
    return held


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(lambda: record(HOLDER, 40, HOLDER), id="renewal"),
        pytest.param(lambda: record("", 40, HOLDER, duration=1), id="release"),
        # Its clock may be behind: it has waited by its own.
        pytest.param(lambda: record(NEXT, 41, NEXT, renewed=-9), id="take-over"),
        pytest.param(
            lambda: without_mark(record("elector", 0, "", renewed=60)),
            id="foreign take-over after the end",
        ),
        pytest.param(
            lambda: {"metadata": {"annotations": {"tenure.dev/wanted": NEXT}}}, id="note"
        ),
    ],
)
def test_what_the_protocol_does_is_let_through(lease, change):
    lease.write(change())


@pytest.mark.parametrize(
    "change,said",
    [
        (
            lambda: without_mark(record("", 0, "", duration=1)),
            "If that pod is dead: tenure free -n shop --lease ",
        ),
        (lambda: without_mark(record("elector", 0, "")), "only it may renew or release"),
        (lambda: record("", 40, NEXT, duration=1), "only it may renew or release"),
        (lambda: record(HOLDER, 39, HOLDER), "may only rise"),
        (
            lambda: {"metadata": {"annotations": {"tenure.dev/generation": None}}},
            "may only rise",
        ),
        (lambda: record(NEXT, 40, NEXT), "a new holder needs a new generation"),
        (
            lambda: {"metadata": {"labels": {"tenure.dev/guarded": None}}},
            "tenure.dev/guarded has to stay",
        ),
    ],
)
def test_what_would_break_the_lease_is_refused(lease, change, said):
    assert said in lease.refused(change())


def test_deletion_is_refused_until_the_command_in_the_message_was_run(cluster, lease):
    with pytest.raises(ApiError) as caught:
        lease.delete()
    said = caught.value.body["message"]
    command = said[said.index("kubectl -n") :]
    cluster.plane.kubectl(*command.split()[1:])
    lease.delete()


def test_a_namespace_takes_its_leases_along(cluster):
    cluster.post("/api/v1/namespaces", {"metadata": {"name": "going"}})
    path = PATHS["Lease"].format("going")
    body = record(HOLDER, 40, HOLDER)
    body["metadata"] |= {"name": "x", "labels": {"tenure.dev/guarded": "true"}}
    cluster.post(path, body)
    with pytest.raises(ApiError):
        cluster.plane.request("DELETE", f"{path}/x")
    cluster.plane.request("DELETE", "/api/v1/namespaces/going")

    def deleted():
        """The policy reads the namespace from a cache."""
        with contextlib.suppress(ApiError):
            return cluster.plane.request("DELETE", f"{path}/x")

    eventually(deleted)


@pytest.fixture(scope="module")
def pods(cluster):
    """Two pods, and the token of the first."""
    for name in ("a-0", "b-0"):
        made = workload("Pod", pod_template({}), name)
        made = cluster.create(made, keep=True)
        if name == "a-0":
            uid = made["metadata"]["uid"]
    bound = {"kind": "Pod", "apiVersion": "v1", "name": "a-0", "uid": uid}
    asked = {"spec": {"audiences": [], "boundObjectRef": bound}}
    path = f"/api/v1/namespaces/{SHOP}/serviceaccounts/default/token"
    return cluster.post(path, asked)["status"]["token"]


def test_a_pod_holds_in_its_own_name_alone(cluster, lease, pods):
    def put(holder):
        body = cluster.plane.request("GET", lease.path)
        change = record(holder, 41, holder)
        body["metadata"]["annotations"] = change["metadata"]["annotations"]
        body["spec"] = change["spec"]
        return cluster.plane.request("PUT", lease.path, body, token=pods)

    with pytest.raises(ApiError, match="in its own name alone"):
        put("b-0_uid_9")
    put("a-0_uid_9")


def patch_pod(cluster, token, name, change):
    path = f"{PATHS['Pod'].format(SHOP)}/{name}"
    return cluster.plane.request("PATCH", path, change, patch=MERGE, token=token)


def test_a_sidecar_labels_its_own_pod(cluster, pods):
    for role in ("holder", "standby", None):
        change = {"metadata": {"labels": {"tenure.dev/role": role}}}
        patch_pod(cluster, pods, "a-0", change)


@pytest.mark.parametrize(
    "name,change",
    [
        ("b-0", {"metadata": {"labels": {"tenure.dev/role": "holder"}}}),
        ("a-0", {"metadata": {"labels": {"tenure.dev/role": "king"}}}),
        ("a-0", {"metadata": {"labels": {"app": "other"}}}),
        ("a-0", {"metadata": {"labels": {"app": None}}}),
        ("a-0", {"metadata": {"annotations": {"a": "b"}}}),
        ("a-0", {"metadata": {"finalizers": ["a.example.com/b"]}}),
        ("a-0", {"spec": {"activeDeadlineSeconds": 5}}),
    ],
)
def test_a_sidecar_changes_nothing_else(cluster, pods, name, change):
    with pytest.raises(ApiError, match="tenure: this service account may"):
        patch_pod(cluster, pods, name, change)


def other_pod(cluster, role, account="default"):
    labels = {"tenure.dev/role": role} if role else {}
    template = pod_template({}, labels=labels, serviceAccountName=account)
    made = cluster.create(workload("Pod", template, f"other-{next(serial)}"), keep=True)
    return made["metadata"]["name"]


def as_role(role, **labels):
    return {"metadata": {"labels": {"tenure.dev/role": role, **labels}}}


def test_a_sidecar_marks_a_holder_of_its_account_as_a_standby(cluster, pods):
    name = other_pod(cluster, "holder")
    version = patch_pod(cluster, pods, f"{name}?dryRun=All", as_role("standby"))["metadata"]
    change = as_role("standby")
    change["metadata"]["resourceVersion"] = version["resourceVersion"]
    marked = patch_pod(cluster, pods, name, change)
    assert marked["metadata"]["labels"]["tenure.dev/role"] == "standby"


@pytest.mark.parametrize(
    "role,change",
    [
        (None, as_role("standby")),
        ("standby", as_role("holder")),
        ("holder", as_role("holder")),
        ("holder", as_role(None)),
        ("holder", as_role("standby", app="other")),
        ("holder", {**as_role("standby"), "spec": {"activeDeadlineSeconds": 5}}),
    ],
)
def test_a_sidecar_changes_nothing_else_of_another_pod(cluster, pods, role, change):
    with pytest.raises(ApiError, match="tenure: this service account may"):
        patch_pod(cluster, pods, other_pod(cluster, role), change)


def test_a_mark_needs_the_same_account_and_the_token_of_a_pod(cluster, pods):
    accounts = f"/api/v1/namespaces/{SHOP}/serviceaccounts"
    cluster.post(accounts, {"metadata": {"name": "neighbour"}})
    unbound = cluster.post(f"{accounts}/default/token", {"spec": {}})["status"]["token"]
    for token, account in (pods, "neighbour"), (unbound, "default"):
        with pytest.raises(ApiError, match="tenure: this service account may"):
            patch_pod(cluster, token, other_pod(cluster, "holder", account), as_role("standby"))


def test_the_labels_policy_is_not_about_others(cluster, pods):
    change = {"metadata": {"labels": {"x": "y"}}}
    patch_pod(cluster, None, "b-0", change)  # an administrator

