"""A control plane that is emptied between its users, for a fraction of the CPU time of a start."""

import base64

from policy_reload import wait_for_reload
from tests.harness.control_plane import ControlPlane
from tests.harness.waiting import eventually

# The API server may create these after it reports that it is ready.
BUILT_IN = {
    "services/specs/default/kubernetes",
    *(f"namespaces/{name}" for name in ("default", "kube-public", "kube-node-lease")),
}
# The API server writes these at any time.
ITS_OWN = "configmaps/kube-system/", "leases/kube-system/", "namespaces/kube-system"
# Of the built-in objects, these decide admission and access. The prefixes include bindings.
RESTORED = "namespaces/", "role", "clusterrole"


def encoded(key: str) -> str:
    return base64.b64encode(f"/registry/{key}".encode()).decode()


class ReusablePlane(ControlPlane):
    _initial: dict[str, str] | None = None

    def emptied(self) -> "ReusablePlane":
        """Deletes what was created since the first call, and restores namespaces and RBAC. It
        writes to etcd, because no controller here would finish the deletion of a namespace."""
        if self._initial is None:
            eventually(lambda: self._stored().keys() >= BUILT_IN, 60, "the built-in objects")
            self._initial = self._stored()
        else:
            # A policy that outlives the CRD of its parameter can miss the next CRD for 30 s.
            self._delete("validatingadmission", "mutatingadmission")
            wait_for_reload(self)
            self._delete_services()
            self._delete("")
            for key, value in self._initial.items() - self._stored().items():
                if key.startswith(RESTORED):
                    self._call_etcd("put", key=encoded(key), value=value)
            eventually(lambda: "tenure.dev" not in str(self.request("GET", "/apis")))
        return self

    def _stored(self) -> dict[str, str]:
        return {
            base64.b64decode(one["key"]).decode().removeprefix("/registry/"): one["value"]
            for one in self._call_etcd("range", key=encoded(""), range_end=encoded("~"))["kvs"]
        }

    def _delete_services(self) -> None:
        """Through the API server, which then frees their addresses and node ports."""
        for key in self._stored().keys() - self._initial:
            if key.startswith("services/specs/"):
                namespace, name = key.split("/")[2:]
                self.request("DELETE", f"/api/v1/namespaces/{namespace}/services/{name}")

    def _delete(self, *prefixes: str) -> None:
        for key in sorted(self._stored().keys() - self._initial):
            if key.startswith(prefixes) and not key.startswith(ITS_OWN):
                self._call_etcd("deleterange", key=encoded(key))
