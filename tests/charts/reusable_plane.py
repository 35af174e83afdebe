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


def encoded(key: str) -> str:
    return base64.b64encode(f"/registry/{key}".encode()).decode()


class ReusablePlane(ControlPlane):
    _initial: set[str] | None = None

    def emptied(self) -> "ReusablePlane":
        """Deletes what was created since the first call, outside kube-system. It deletes in
        etcd, because no controller runs here that would finish the deletion of a namespace."""
        if self._initial is None:
            eventually(lambda: self._keys() >= BUILT_IN, 60, "the built-in objects", pause=0.1)
            self._initial = self._keys()
        else:
            # A policy that outlives the CRD of its parameter can miss the next CRD for 30 s.
            self._delete("validatingadmission", "mutatingadmission")
            wait_for_reload(self)
            self._delete_services()
            self._delete("")
            eventually(lambda: "tenure.dev" not in str(self.request("GET", "/apis")), pause=0.1)
        return self

    def _keys(self) -> set[str]:
        found = self._call_etcd("range", key=encoded(""), range_end=encoded("~"), keys_only=True)
        keys = (base64.b64decode(one["key"]).decode() for one in found["kvs"])
        return {key.removeprefix("/registry/") for key in keys}

    def _delete_services(self) -> None:
        """Through the API server, which then frees their addresses and node ports."""
        for key in self._keys() - self._initial:
            if key.startswith("services/specs/"):
                namespace, name = key.split("/")[2:]
                self.request("DELETE", f"/api/v1/namespaces/{namespace}/services/{name}")

    def _delete(self, *prefixes: str) -> None:
        for key in sorted(self._keys() - self._initial):
            if key.startswith(prefixes) and "kube-system" not in key.split("/"):
                self._call_etcd("deleterange", key=encoded(key))
