"""Groups with the chart installed: permissions, the guard, the scope policy and `tenure check`."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from administrator import Administrator
from cluster import PATHS
from policy_reload import wait_for_reload
from test_check import FAILED, check
from tests.harness.control_plane import ApiError
from tests.harness.fixtures import started  # noqa: F401
from tests.harness.http_socket import ask
from tests.harness.manifests import pod_template, workload
from tests.harness.manual import commands
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.validation, pytest.mark.thorough]
SERIAL = itertools.count()
GROUP = "--set 'groups[0].name=orders,groups[0].namespace={0}'"
SLOTS = "--set 'leases[0].name=billing,leases[0].namespace={0},leases[0].slots=2'"


@pytest.fixture
def admin(
    tmp_path: Any,
    own_plane: Any,
    started: list[Any],  # noqa: F811
    helm: Any,
) -> Administrator:
    """The default account is in the group "orders" and has two slots of "billing"."""
    made = Administrator(tmp_path, started, own_plane, helm)
    made.enter(f"group-{next(SERIAL)}")
    made.install_chart(GROUP.format(made.namespace), SLOTS.format(made.namespace))
    eventually(lambda: "only the Leases of its groups" in write(made, "POST", "foreign"))
    return made


def token(admin: Administrator) -> str:
    path = f"/api/v1/namespaces/{admin.namespace}/serviceaccounts/default/token"
    return str(admin.server.request("POST", path, {"spec": {}})["status"]["token"])


def write(admin: Administrator, method: str, name: str) -> str:
    """A dry run by the default account. Returns why it is refused, or ""."""
    path = PATHS["Lease"].format(admin.namespace) + ("" if method == "POST" else f"/{name}")
    body = None if method == "DELETE" else {"metadata": {"name": name}}
    try:
        admin.server.request(method, path + "?dryRun=All", body, token=token(admin))
    except ApiError as error:
        return str(error.body["message"])
    return ""


def leases(admin: Administrator, kind: str = "") -> list[str]:
    items = admin.server.request("GET", PATHS["Lease"].format(admin.namespace))["items"]
    names = [one["metadata"]["name"] for one in items]
    return [name for name in names if name.startswith(f"orders.{kind}")]


def post(sidecar: Any, target: str) -> Any:
    reply = ask(sidecar.control_socket, "POST", target, None, b"", 60)
    assert reply.status == 200, reply
    return reply.json()


def member(admin: Administrator, name: str) -> Any:
    """Its grants last a minute without a query."""
    return admin.sidecar(name, "--group=orders", "--lease=billing-0", "--ride-out=1m")


@pytest.mark.ci
def test_members_pass_the_policies_and_kubectl_does_not(admin: Administrator) -> None:
    first, second = member(admin, "a"), member(admin, "b")
    eventually(lambda: "billing-0" in admin.run("kubectl get leases"))
    grant = post(first, "/v1/lock?key=export&wait=30s")["grant"]
    (record,) = leases(admin, "lock")

    assert "may be held" in admin.run(f"kubectl delete lease {record}", 1)
    assert "may be held" in admin.run(f"kubectl delete lease {record} --force", 1)
    assert "never changed" in admin.run(f"kubectl label lease {record} tenure.dev/group-", 1)
    patch = json.dumps({"spec": {"holderIdentity": "me"}})
    assert "never changed" in admin.run(f"kubectl patch lease {record} -p '{patch}'", 1)
    admin.run(f"kubectl label lease {record} backup=yes")
    assert "orders." not in admin.run("tenure list")
    assert "belongs to the group orders" in admin.run(f"tenure free --lease {record}", 64)

    with ThreadPoolExecutor() as pool:
        waiter = pool.submit(post, second, "/v1/lock?key=export&wait=50s")
        eventually(lambda: leases(admin, "wait"))
        post(first, f"/v1/unlock?grant={grant}")
        waiter.result()

    admin.run(f"kubectl annotate lease {record} tenure.dev/unguard=yes")
    admin.run(f"kubectl delete lease {record}")
    first.terminate()
    first.wait(60)
    assert len(leases(admin, "member")) == 1


@pytest.mark.ci
@pytest.mark.parametrize("name", ["ended", "keep-until", "failing", "proven"])
def test_the_state_of_a_record_is_changed_by_members_only(admin: Administrator, name: str) -> None:
    key, path = f"tenure.dev/{name}", PATHS["Lease"].format(admin.namespace)
    metadata = {
        "name": "orders.lock.1",
        "labels": {"tenure.dev/group": "orders"},
        "annotations": {"tenure.dev/key": "export"},
    }
    admin.server.request("POST", path, {"metadata": metadata})

    def put(**changes: str) -> None:
        """As a member does it: the whole Lease, without a field manager."""
        record = admin.server.request("GET", f"{path}/orders.lock.1")
        record["metadata"]["annotations"] = metadata["annotations"] | changes
        admin.server.request("PUT", f"{path}/orders.lock.1", record, token=token(admin))

    annotate = "kubectl annotate --overwrite lease orders.lock.1"
    eventually(lambda: "only the member" in admin.run(f"{annotate} {key}=1 --dry-run=server || :"))
    put(**{key: "1"})
    put(**{key: "2"})
    edited = "kubectl get lease orders.lock.1 -o yaml | sed 's/: \"2\"/: \"3\"/' | kubectl"
    for command in (
        f"{annotate} {key}=3",
        f"{edited} replace -f -",
        f"{edited} apply -f -",
    ):
        assert "only the member" in admin.run(command, 1)
    admin.run(f"{annotate} note=kept")
    assert "tenure.dev/unguard" in admin.run(f"{annotate} {key}-", 1)
    with pytest.raises(ApiError, match="never changed"):
        put(**{key: "2", "tenure.dev/key": "import"})
    if name in ("failing", "proven"):
        put()
    else:
        with pytest.raises(ApiError, match="never changed"):
            put()
    admin.run(f"{annotate} tenure.dev/unguard=yes && {annotate} {key}=3")


def test_the_record_of_runs_is_not_deleted_by_accident(admin: Administrator) -> None:
    lease = {"metadata": {"name": "orders.runs.3"}}
    admin.server.request("POST", PATHS["Lease"].format(admin.namespace), lease)
    admin.run("kubectl label lease orders.runs.3 tenure.dev/runs-of=orders")
    delete = "kubectl delete lease orders.runs.3"
    eventually(lambda: "could run again" in admin.run(f"{delete} --dry-run=server || :"))
    assert "has to stay" in admin.run("kubectl label lease orders.runs.3 tenure.dev/runs-of-", 1)
    admin.run("kubectl annotate lease orders.runs.3 tenure.dev/unguard=yes")
    admin.run(delete)


@pytest.mark.ci
def test_a_member_updates_its_records_and_its_runs(admin: Administrator) -> None:
    pod = member(admin, "a")

    def listed() -> str:
        return admin.run("tenure locks")

    grant = post(pod, "/v1/lock?key=refresh&wait=30s&holdAtMost=1h")["grant"]
    post(pod, f"/v1/hold?grant={grant}&holdAtLeast=3h&holdAtMost=4h")
    post(pod, f"/v1/unlock?grant={grant}&code=0")
    eventually(lambda: "ended, kept for 2h" in listed(), what=listed)

    shards = f"/v1/shards?grant={post(pod, '/v1/join?shards=1&wait=30s')['grant']}"
    (shard,) = eventually(lambda: ask(pod.control_socket, "GET", shards).json()["shards"])
    for _ in range(3):
        post(pod, f"/v1/result?grant={shard['grant']}&code=1")
    eventually(lambda: "held, failing on a" in listed(), what=listed)
    post(pod, f"/v1/result?grant={shard['grant']}&code=0")
    eventually(lambda: "failing" not in listed(), what=listed)

    for _ in range(2):
        grant = post(pod, "/v1/once?key=export&run=monday&wait=30s")["grant"]
        post(pod, f"/v1/unlock?grant={grant}&code=0")
        (record,) = leases(admin, "runs")
        assert "could run again" in admin.run(f"kubectl delete lease {record}", 1)
        admin.run("tenure runs --group orders --lock export forget monday")
    assert "orders." not in admin.run("tenure list")


def test_the_guide_ends_a_hold(admin: Administrator) -> None:
    pod = member(admin, "a")
    grant = post(pod, "/v1/lock?key=refresh&wait=30s&holdAtLeast=1h")["grant"]
    post(pod, f"/v1/unlock?grant={grant}")
    (script,) = commands("docs/guides/locks.md", "End a hold early")
    admin.run(script.replace("shop.", "orders."))
    post(pod, "/v1/lock?key=refresh&wait=30s")


@pytest.mark.ci
def test_an_account_writes_only_what_is_listed(admin: Administrator) -> None:
    for kind in ("member", "lock", "wait", "worker", "shard"):
        assert write(admin, "POST", f"orders.{kind}.1") == ""
    assert write(admin, "POST", "orders.runs.15") == ""
    for name in ("billing-0", "billing-1", "orders.runs.0"):
        assert write(admin, "PUT", name) == ""
    for name in ("billing-2", "orders", "orders.other.1", "other.lock.1", "x.orders.lock.1"):
        assert f"Add {name} under `leases`" in write(admin, "PUT", name)
    for name in ("other.runs.0", "orders.runs.x", "orders.runs.0.x"):
        assert f"Add {name} under `leases`" in write(admin, "PUT", name)
    for name in ("billing-0", "elector", "orders.runs.0"):
        admin.server.request(
            "POST", PATHS["Lease"].format(admin.namespace), {"metadata": {"name": name}}
        )
        assert "only the Leases of its groups" in write(admin, "DELETE", name)

    admin.install_chart(GROUP.format(admin.namespace), f"--set 'namespaces={{{admin.namespace}}}'")
    eventually(lambda: write(admin, "POST", "any") == "")
    assert "only the Leases of its groups" in write(admin, "DELETE", "elector")


def test_removing_the_entry_revokes_it_and_uninstalling_does_not(admin: Administrator) -> None:
    admin.install_chart(SLOTS.format(admin.namespace))
    eventually(lambda: "cannot create resource" in write(admin, "POST", "orders.lock.1"))
    assert write(admin, "PUT", "billing-0") == ""

    admin.install_chart(GROUP.format(admin.namespace))
    admin.uninstall_chart()
    admin.run("kubectl get validatingadmissionpolicybinding tenure-group-scope")
    eventually(lambda: write(admin, "POST", "orders.lock.1") == "")
    eventually(lambda: "only the Leases of its groups" in write(admin, "POST", "foreign"))


@pytest.mark.injection
@pytest.mark.parametrize("source", ["check", "policy", "inject"])
def test_remedy(admin: Administrator, source: str) -> None:
    """Each of the three grants what a group needs."""
    wait_for_reload(admin.server)  # neither the fixture nor `check` waits for tenure-group-rights
    admin.add_account("worker")
    template = pod_template({"group": "orders"}, serviceAccountName="worker")
    template["spec"]["automountServiceAccountToken"] = False
    admin.apply(workload("Deployment", template))
    (admin.folder / "pod.json").write_text(json.dumps(workload("Pod", template)))
    create = f"kubectl create --dry-run=server -f {admin.folder}/pod.json"
    refusal = admin.run(create, 1)
    (finding,) = check(admin, code=FAILED)["permissions"]["findings"]
    assert "which a group needs" in finding["message"]
    flags = "--image=a:1 --accept=missing-gate -o rbac"
    inject = f"tenure inject {flags} {admin.folder}/pod.json | kubectl apply -f -"
    remedy = {"check": finding["remedy"], "policy": refusal}.get(source)
    admin.run(remedy.rpartition("of the namespace: ")[2] if remedy else inject)
    check(admin, "--wait")
    admin.run(create)


@pytest.mark.ci
def test_a_group_pod_without_a_sidecar_is_refused(admin: Administrator) -> None:
    admin.install_chart(GROUP.format(admin.namespace), "--set injection.enabled=false")
    path = admin.folder / "pod.json"
    path.write_text(json.dumps(workload("Pod", pod_template({"group": "orders"}))))
    create = "kubectl create --dry-run=server -f"
    eventually(lambda: "does not inject" in admin.run(f"{create} {path} || true"))
    admin.run(f"tenure inject --image=a:1 --rbac=none --accept=missing-gate {path} | {create} -")
