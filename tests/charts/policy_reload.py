"""Waits for the API server, which reloads its admission policies once a second."""

import itertools
from typing import Any

from tests.harness import binaries
from tests.harness.control_plane import ApiError, ControlPlane
from tests.harness.waiting import eventually

SERIAL = itertools.count()
FAILING_PATCH = {"expression": "[JSONPatch{op: 'remove', path: '/absent'}]"}
REFUSING: dict[str, dict[str, Any]] = {
    "validating": {"validations": [{"expression": "false"}]},
    "mutating": {
        "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "JSONPatch", "jsonPatch": FAILING_PATCH}],
    },
}


def wait_for_reload(plane: ControlPlane) -> None:
    """All changes of policies are in force once a later policy of their kind is."""
    if binaries.minor() >= 30:
        _try_policy(plane, "validating", "v1", validationActions=["Deny"])
    if binaries.injects():
        _try_policy(plane, "mutating", "v1beta1" if binaries.minor() < 36 else "v1")


def _try_policy(plane: ControlPlane, kind: str, version: str, **binding: Any) -> None:
    """The policy refuses only a ConfigMap with its own name."""
    name = f"reload-{next(SERIAL)}"
    named = {"metadata": {"name": name}}
    rule = {
        "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
        "resources": ["configmaps"], "resourceNames": [name],
    }  # fmt: skip
    prefix = f"/apis/admissionregistration.k8s.io/{version}/{kind}admission"
    specs = {
        f"{prefix}policies": {"matchConstraints": {"resourceRules": [rule]}, **REFUSING[kind]},
        f"{prefix}policybindings": {"policyName": name, **binding},
    }

    def refuses() -> bool:
        try:
            plane.request("POST", "/api/v1/namespaces/default/configmaps?dryRun=All", named)
        except ApiError as error:
            return "denied request" in str(error)
        return False

    for path, spec in specs.items():
        plane.request("POST", path, {**named, "spec": spec})
    eventually(refuses, 90, f"the {kind} policies are reloaded")
    for path in specs:
        plane.request("DELETE", f"{path}/{name}")
