"""What a pod has of Kubernetes: a namespace, a ServiceAccount with a minimal
Role, and a token, handed over as a kubeconfig or as an in-cluster mount."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import time
from typing import Any

from tests.harness.waiting import eventually

RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/{}"
ACCOUNT = "sidecar"


def write_kubeconfig(path, server, ca_file, user, namespace="default"):
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [
            {
                "name": "test",
                "cluster": {"server": server, "certificate-authority": str(ca_file)},
            }
        ],
        "users": [{"name": "user", "user": user}],
        "contexts": [
            {
                "name": "test",
                "context": {"cluster": "test", "user": "user", "namespace": namespace},
            }
        ],
        "current-context": "test",
    }
    replace_file(path, json.dumps(document, indent=1))  # JSON is YAML
    return path


def credential_of(token):
    """How the audit log names it: audit.Event.credential."""
    claims = token.split(".")[1]
    padded = claims + "=" * (-len(claims) % 4)
    return "JTI=" + json.loads(base64.urlsafe_b64decode(padded))["jti"]


def replace_file(path, text):
    """As the kubelet does: a reader sees the old file or the new one."""
    path = pathlib.Path(path)
    fresh = path.with_name(f".{path.name}.new")
    fresh.write_text(text)
    fresh.chmod(0o644)
    os.replace(fresh, path)


def allowed(plane: Any, namespace: str, account: str, **what: str) -> bool:
    spec = {
        "user": f"system:serviceaccount:{namespace}:{account}",
        "groups": [f"system:serviceaccounts:{namespace}"],
        "resourceAttributes": {"namespace": namespace, **what},
    }
    path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
    return bool(plane.request("POST", path, {"spec": spec})["status"]["allowed"])


class Workload:
    def __init__(self, plane, namespace, leases, verbs):
        self.plane = plane
        self.namespace = namespace
        self.leases = leases
        self.folder = plane.folder / namespace
        self.folder.mkdir()
        plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        plane.request(
            "POST",
            f"/api/v1/namespaces/{namespace}/serviceaccounts",
            {"metadata": {"name": ACCOUNT}},
        )
        self._rbac = RBAC.format(namespace)
        if verbs:
            self.grant(verbs)

    @property
    def user(self):
        return f"system:serviceaccount:{self.namespace}:{ACCOUNT}"

    def grant(self, verbs):
        """Makes the Role and binds it, where it was made without verbs."""
        self.plane.request("POST", f"{self._rbac}/roles", self._role(verbs))
        self.plane.request("POST", f"{self._rbac}/rolebindings", self._binding())
        self._wait_granted(verbs)

    def grant_rules(self, name: str, rules: list[dict]) -> None:
        """Adds a further Role, and waits until its first rule is in force."""
        role = {"metadata": {"name": name}, "rules": rules}
        self.plane.request("POST", f"{self._rbac}/roles", role)
        self.plane.request("POST", f"{self._rbac}/rolebindings", self._binding(name))
        rule = rules[0]
        target = {
            "group": rule["apiGroups"][0],
            "resource": rule["resources"][0],
            "name": rule.get("resourceNames", [""])[0],
        }
        eventually(lambda: self._allowed(rule["verbs"][0], **target), what=name)

    def set_verbs(self, verbs):
        """Replaces the Role's verbs and waits until that is in force."""
        role = f"{self._rbac}/roles/{ACCOUNT}"
        self.plane.request("PUT", role, self._role(list(verbs)))
        self._wait_granted(verbs)

    def token(self, seconds=3600, bound_to=None):
        """From TokenRequest (at least 600 s). With `bound_to`, the name of a
        Secret made here: deleting it revokes the token, see revoke."""
        spec = {"expirationSeconds": seconds}
        if bound_to:
            secret = self.plane.request(
                "POST",
                f"/api/v1/namespaces/{self.namespace}/secrets",
                {"metadata": {"name": bound_to}},
            )
            spec["boundObjectRef"] = {
                "kind": "Secret",
                "apiVersion": "v1",
                "name": bound_to,
                "uid": secret["metadata"]["uid"],
            }
        answer = self.plane.request(
            "POST",
            f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{ACCOUNT}/token",
            {
                "apiVersion": "authentication.k8s.io/v1",
                "kind": "TokenRequest",
                "spec": spec,
            },
        )
        return answer["status"]["token"]

    def revoke(self, bound_to):
        """In force within the API server's token cache, 10 s."""
        path = f"/api/v1/namespaces/{self.namespace}/secrets/{bound_to}"
        self.plane.request("DELETE", path)

    def short_token(self, seconds):
        """A token that is refused `seconds` from now. TokenRequest grants ten
        minutes at least, so it is signed here with the API server's own key;
        the server allows a minute of leeway beyond `exp`."""
        path = f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{ACCOUNT}"
        uid = self.plane.request("GET", path)["metadata"]["uid"]
        now = int(time.time())
        claims = {
            "iss": "https://kubernetes.default.svc",
            "aud": ["https://kubernetes.default.svc"],
            "sub": self.user,
            "iat": now - 3600,
            "nbf": now - 3600,
            "exp": now + seconds - 60,
            "kubernetes.io": {
                "namespace": self.namespace,
                "serviceaccount": {"name": ACCOUNT, "uid": uid},
            },
        }
        parts = ({"alg": "RS256"}, claims)
        signed = ".".join(_base64(json.dumps(part)) for part in parts)
        signature = subprocess.run(
            ["openssl", "dgst", "-sha256", "-sign", self.plane.pki / "sa.key"],
            input=signed.encode(),
            capture_output=True,
            check=True,
        ).stdout
        return f"{signed}.{_base64(signature)}"

    def kubeconfig(self, name="kubeconfig", token=None, token_file=None, port=None):
        """A kubeconfig with the token inside, or with a tokenFile. `port`: of a
        relay to the API server."""
        if token_file:
            user = {"tokenFile": str(token_file)}
        else:
            user = {"token": token or self.token()}
        path = self.folder / name
        url = f"https://127.0.0.1:{port}" if port else self.plane.url
        return write_kubeconfig(path, url, self.plane.ca_bundle, user, self.namespace)

    def mount(self, name="mount", token=None):
        """A folder as the kubelet mounts it: token, ca.crt, namespace."""
        folder = self.folder / name
        folder.mkdir(exist_ok=True)
        replace_file(folder / "token", token or self.token())
        replace_file(folder / "namespace", self.namespace)
        shutil.copyfile(self.plane.ca_bundle, folder / "ca.crt")
        return folder

    def in_cluster_environment(self):
        """What the kubelet adds to a container's environment."""
        return {
            "KUBERNETES_SERVICE_HOST": self.plane.host,
            "KUBERNETES_SERVICE_PORT": str(self.plane.port),
        }

    def _role(self, verbs):
        return {
            "metadata": {"name": ACCOUNT, "namespace": self.namespace},
            "rules": [
                {
                    "apiGroups": ["coordination.k8s.io"],
                    "resources": ["leases"],
                    "resourceNames": self.leases,
                    "verbs": list(verbs),
                }
            ],
        }

    def _binding(self, role=ACCOUNT):
        return {
            "metadata": {"name": role},
            "roleRef": {
                "apiGroup": "rbac.authorization.k8s.io",
                "kind": "Role",
                "name": role,
            },
            "subjects": [
                {"kind": "ServiceAccount", "name": ACCOUNT, "namespace": self.namespace}
            ],
        }

    def _allowed(self, verb, **target):
        name = self.leases[0] if self.leases else ""
        lease = {"group": "coordination.k8s.io", "resource": "leases", "name": name}
        return allowed(self.plane, self.namespace, ACCOUNT, verb=verb, **lease | target)

    def _wait_granted(self, verbs):
        deadline = time.monotonic() + 20.0
        every = ("get", "create", "update", "watch", "list")
        while any(self._allowed(verb) != (verb in verbs) for verb in every):
            if time.monotonic() > deadline:
                raise RuntimeError(f"RBAC of {self.user} did not become {verbs}")
            time.sleep(0.02)


def _base64(part):
    raw = part.encode() if isinstance(part, str) else part
    return base64.urlsafe_b64encode(raw).rstrip(b"=").decode()
