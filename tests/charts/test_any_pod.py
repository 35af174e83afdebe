"""Whatever a pod has beside the sidecar stays as it is, and an injected pod can be
changed, debugged and copied like any other."""

import pytest
from cluster import PATHS, SHOP
from tests.harness.control_plane import ApiError
from tests.harness.manifests import container, pod_template, without_tenure, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.injection
TENURES = f"/apis/tenure.dev/v1alpha1/namespaces/{SHOP}/tenures"

SPEC = {
    "automountServiceAccountToken": False,  # its volume has a random name
    "imagePullSecrets": [{"name": "mine"}],
    "securityContext": {"fsGroup": 2000, "runAsUser": 10001, "supplementalGroups": [3000]},
    "shareProcessNamespace": True,
    "hostUsers": False,
    "terminationGracePeriodSeconds": 5,
    "initContainers": [container("mesh", restartPolicy="Always"), container("migrate")],
    "volumes": [
        {"name": "data", "emptyDir": {"medium": "Memory"}},
        {"name": "settings", "configMap": {"name": "x", "optional": True}},
    ],
}
APP = container(
    args=["--fast", "$(A)"],
    env=[{"name": "A", "value": "1"}],
    envFrom=[{"configMapRef": {"name": "x"}}],
    lifecycle={"preStop": {"sleep": {"seconds": 1}}},
    volumeMounts=[
        {"name": "data", "mountPath": "/run", "subPath": "run"},
        {"name": "settings", "mountPath": "/etc/app.yaml", "subPath": "app.yaml"},
    ],
)


def test_the_rest_of_a_pod_stays(cluster):
    def made(notes):
        pod = pod_template(notes, APP, container("proxy"), **SPEC)
        return cluster.create(workload("Pod", pod))["spec"]

    injected = made({"lease": "billing", "exec": "app", "exec-flags": "--timeout=10m"})
    assert len(injected["initContainers"]) == 4
    assert without_tenure(injected) == without_tenure(made({}))


def test_a_pod_may_leave_its_name_to_the_api_server(cluster):
    pod = workload("Pod", pod_template({"lease": "billing"}))
    pod["metadata"] |= {"name": None, "generateName": "billing-"}
    assert cluster.create(pod)["spec"]["initContainers"][0]["name"] == "tenure"


def test_the_registrys_secret_joins_those_of_the_service_account(cluster):
    """Kubernetes leaves the account's out where the pod names one itself."""
    account = {"metadata": {"name": "puller"}, "imagePullSecrets": [{"name": "theirs"}]}
    cluster.post(f"/api/v1/namespaces/{SHOP}/serviceaccounts", account)
    pod = workload("Pod", pod_template({"lease": "x"}, serviceAccountName="puller"))
    assert cluster.create(pod)["spec"]["imagePullSecrets"] == [
        {"name": "theirs"}, {"name": "registry-login"},
    ]  # fmt: skip


def test_an_injected_pod_can_be_changed_debugged_and_copied(cluster):
    pod = workload("Pod", pod_template({"lease": "billing", "exec": "app"}), "seen")
    made = cluster.create(pod, keep=True)["spec"]

    def run(*words):
        cluster.plane.kubectl("-n", SHOP, *words)

    def now(name):
        return cluster.plane.request("GET", f"{PATHS['Pod'].format(SHOP)}/{name}")["spec"]

    run("label", "pod", "seen", "a=b")
    debug = ("debug", "seen", "--profile=restricted", "--image=registry.example.com/tools")
    run(*debug)
    assert now("seen").pop("ephemeralContainers")
    run(*debug, "--copy-to=copy")
    copy = now("copy")
    assert copy["initContainers"] == made["initContainers"]
    assert copy["containers"][0]["command"] == made["containers"][0]["command"]
    for name in ("seen", "copy"):
        run("delete", "pod", name, "--wait=false", "--grace-period=0", "--force")


def policy(cluster, name, **spec):
    """A Tenure resource that says what all pods of its lease keep to."""
    made = {"apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure",
            "metadata": {"name": name}, "spec": spec}  # fmt: skip
    return cluster.post(TENURES, made)


def settings(cluster, lease, sidecar=None, **notes):
    """Of the sidecar in a new pod, those that are set."""
    pod = workload("Pod", pod_template({"lease": lease, **notes}))
    if sidecar:
        pod["spec"] |= {"initContainers": [sidecar]}
    made = cluster.create(pod)["spec"]["initContainers"][0]
    names = [one["name"] for one in made["env"]]
    assert len(names) == len(set(names))
    return {one["name"]: one["value"] for one in made["env"] if one.get("value")}


def test_new_pods_get_the_policy_of_their_lease(cluster):
    usual = settings(cluster, "shared")
    policy(cluster, "shared", rideOut="2m", readinessPolicy="connected")
    wanted = {"TENURE_RIDE_OUT": "2m", "TENURE_READINESS_POLICY": "connected"}
    eventually(lambda: settings(cluster, "shared") == usual | wanted)
    assert settings(cluster, "other") == usual


def test_the_pods_own_flags_win_and_the_charts_settings_do_not(cluster):
    policy(cluster, "urgent", preset="fast")
    wanted = {"TENURE_PRESET": "fast"}
    eventually(lambda: wanted.items() <= settings(cluster, "urgent").items())
    flags = {"flags": "--ride-out=1m"}
    assert "TENURE_PRESET" not in settings(cluster, "urgent", **flags)

    # As if the chart's `sidecar.settings` had a ride-out, which goes with no preset.
    pod = workload("Pod", pod_template({"lease": "urgent"}))
    sidecar = cluster.create(pod)["spec"]["initContainers"][0]
    sidecar["env"] = [one for one in sidecar["env"] if one["name"] != "TENURE_PRESET"]
    sidecar["env"].append({"name": "TENURE_RIDE_OUT", "value": "1m"})
    given = settings(cluster, "urgent", sidecar)
    assert given["TENURE_PRESET"] == "fast" and "TENURE_RIDE_OUT" not in given


def test_a_policy_with_two_answers_is_refused(cluster):
    with pytest.raises(ApiError, match="remove one of the two"):
        policy(cluster, "torn", rideOut="2m", preset="fast")
