"""Pods, workloads and Leases for a cluster that has the chart, by requests alone: no
kubelet runs them."""

import contextlib
import re
from datetime import datetime, timedelta, timezone

import yaml
from policy_reload import wait_for_reload
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.manifests import pod_template, workload
from tests.harness.waiting import eventually

SHOP = "shop"  # every pod in it may use every Lease
OTHER = "other"  # none may
PATHS = {
    "Pod": "/api/v1/namespaces/{}/pods",
    "Deployment": "/apis/apps/v1/namespaces/{}/deployments",
    "StatefulSet": "/apis/apps/v1/namespaces/{}/statefulsets",
    "DaemonSet": "/apis/apps/v1/namespaces/{}/daemonsets",
    "Job": "/apis/batch/v1/namespaces/{}/jobs",
    "CronJob": "/apis/batch/v1/namespaces/{}/cronjobs",
    "Lease": "/apis/coordination.k8s.io/v1/namespaces/{}/leases",
    "Role": "/apis/rbac.authorization.k8s.io/v1/namespaces/{}/roles",
    "RoleBinding": "/apis/rbac.authorization.k8s.io/v1/namespaces/{}/rolebindings",
    "ResourceQuota": "/api/v1/namespaces/{}/resourcequotas",
}


def objects_in(text: str) -> list[dict]:
    return [one for one in yaml.load_all(text, yaml.CSafeLoader) if one]


def micro(seconds=0):
    """A time as a Lease has it, so many seconds from now."""
    then = datetime.now(timezone.utc) + timedelta(seconds=seconds)
    return then.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def install_operator_kinds(plane):
    """In place of the Prometheus Operator's own CRDs."""
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    for kind in "PodMonitor", "PrometheusRule", "Prometheus":
        plural = f"{kind.lower()}s".replace("ss", "ses")
        plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{plural}.monitoring.coreos.com"},
            "spec": {
                "group": "monitoring.coreos.com", "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural}, "versions": [version],
            },
        })  # fmt: skip
    eventually(lambda: plane.kubectl("api-resources").stdout.count("monitoring.coreos") == 3)


class Cluster:
    def __init__(self, plane):
        self.plane = plane
        for name in (SHOP, OTHER):
            labels = {"pod-security.kubernetes.io/enforce": "restricted"}
            self.post("/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
            # A controller would make it, and none runs here.
            for account in ("default", "billing"):
                self.post(
                    f"/api/v1/namespaces/{name}/serviceaccounts",
                    {"metadata": {"name": account}},
                )

    def post(self, path, body, **more):
        return self.plane.request("POST", path, body, **more)

    def create(self, thing, namespace=SHOP, keep=False):
        """The object as the API server would store it, or has stored it."""
        path = PATHS[thing["kind"]].format(namespace)
        return self.post(path + ("" if keep else "?dryRun=All"), thing)

    def refused(self, thing, namespace=SHOP):
        """Why the API server does not take it."""
        try:
            made = self.create(thing, namespace)
        except ApiError as error:
            return error.body["message"]
        raise AssertionError(f"it was taken: {made}")

    def warnings(self, thing, namespace=SHOP):
        """What `kubectl apply` shows beside an object that is taken."""
        path = PATHS[thing["kind"]].format(namespace) + "?dryRun=All&fieldValidation=Strict"
        headers, _ = self.plane.exchange("POST", path, thing, timeout=60)
        quoted = (one.partition('"')[2][:-1] for one in headers.get_all("Warning", []))
        return "".join(re.sub(r"\\(.)", r"\1", f"Warning: {one}\n") for one in quoted)

    def wait_for_policies(self):
        """Until they are in force, a moment after they were made."""
        if binaries.minor() < 30:
            return
        wait_for_reload(self.plane)
        asks = workload("Pod", pod_template({"lease": "billing"}))

        def injected() -> bool:
            """The injection also needs its parameters and the pod's permission."""
            with contextlib.suppress(ApiError):
                return "initContainers" in self.create(asks)["spec"]
            return False

        if binaries.injects():
            eventually(injected, 30, lambda: self.refused(asks))
        self.refused(workload("Pod", pod_template({"exec": "app"})))
