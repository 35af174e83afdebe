"""A control plane that is emptied between its users, for a fraction of the CPU time of a start."""

import base64
import http.client
import json
from typing import Any

from tests.harness import binaries
from tests.harness.control_plane import ApiError, ControlPlane
from tests.harness.waiting import eventually

# The API server may create these after it reports that it is ready.
BUILT_IN = {
    "services/specs/default/kubernetes",
    *(f"namespaces/{name}" for name in ("default", "kube-public", "kube-node-lease")),
}
FAILING_PATCH = {"expression": "[JSONPatch{op: 'remove', path: '/absent'}]"}
REFUSING: dict[str, dict[str, Any]] = {
    "validating": {"validations": [{"expression": "false"}]},
    "mutating": {
        "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "JSONPatch", "jsonPatch": FAILING_PATCH}],
    },
}


def encoded(key: str) -> str:
    return base64.b64encode(key.encode()).decode()


class ReusablePlane(ControlPlane):
    _uses = 0

    def emptied(self) -> "ReusablePlane":
        """Deletes what was created since the first call, outside kube-system. It deletes in
        etcd, because no controller runs here that would finish the deletion of a namespace."""
        self._uses += 1
        if self._uses == 1:
            eventually(lambda: self._keys() >= BUILT_IN, 60, "the built-in objects", pause=0.1)
            self._initial = self._keys()
        else:
            # A policy that outlives the CRD of its parameter can miss the next CRD for 30 s.
            self._delete("validatingadmission", "mutatingadmission")
            self._wait_for_reload()
            self._delete("")
            eventually(lambda: "tenure.dev" not in str(self.request("GET", "/apis")), pause=0.1)
        return self

    def _call_etcd(self, method: str, **keys: str) -> Any:
        body = {name: encoded(f"/registry/{key}") for name, key in keys.items()}
        options = {"keys_only": True} if method == "range" else {}
        connection = http.client.HTTPConnection("127.0.0.1", self._etcd_port, timeout=60)
        try:
            connection.request("POST", f"/v3/kv/{method}", json.dumps({**body, **options}))
            response = connection.getresponse()
            assert response.status == 200, response.read()
            return json.load(response)
        finally:
            connection.close()

    def _keys(self) -> set[str]:
        found = self._call_etcd("range", key="", range_end="~")["kvs"]
        return {base64.b64decode(one["key"]).decode().removeprefix("/registry/") for one in found}

    def _delete(self, *prefixes: str) -> None:
        for key in sorted(self._keys() - self._initial):
            if key.startswith(prefixes) and "kube-system" not in key.split("/"):
                self._call_etcd("deleterange", key=key)

    def _wait_for_reload(self) -> None:
        """Deleted policies have ended once a later policy of their kind is in force."""
        names = []
        if binaries.minor() >= 30:
            names.append(self._add_policy("validating", "v1", validationActions=["Deny"]))
        if binaries.injects():
            names.append(self._add_policy("mutating", "v1beta1" if binaries.minor() < 36 else "v1"))
        eventually(lambda: all(map(self._refuses, names)), 90, "reloaded policies", pause=0.1)

    def _add_policy(self, kind: str, version: str, **binding: Any) -> str:
        """Returns its name, which is also that of the only ConfigMap that it refuses."""
        name = f"{kind}-{self._uses}"
        rule = {
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
            "resources": ["configmaps"], "resourceNames": [name],
        }  # fmt: skip
        for resource, spec in (
            ("policies", {"matchConstraints": {"resourceRules": [rule]}, **REFUSING[kind]}),
            ("policybindings", {"policyName": name, **binding}),
        ):
            path = f"/apis/admissionregistration.k8s.io/{version}/{kind}admission{resource}"
            self.request("POST", path, {"metadata": {"name": name}, "spec": spec})
        return name

    def _refuses(self, name: str) -> bool:
        path = "/api/v1/namespaces/default/configmaps?dryRun=All"
        try:
            self.request("POST", path, {"metadata": {"name": name}})
        except ApiError as error:
            return "denied request" in str(error)
        return False
