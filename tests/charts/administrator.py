"""A terminal with an administrator's kubeconfig, for the tests of operations."""

import json
import pathlib
from typing import Any

from tests.harness import binaries
from tests.harness.manual import Terminal
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually
from tests.harness.workload import write_kubeconfig


class Administrator(Terminal):
    def __init__(self, folder: pathlib.Path, processes: list[Any], server: Any, helm: Any) -> None:
        super().__init__(folder, processes, [binaries.find("kubectl"), helm.program])
        self.server = server
        self.namespace = "default"
        self.environment["KUBECONFIG"] = str(server.admin)

    def enter(self, namespace: str) -> None:
        """Creates a namespace and makes it the current one."""
        self.namespace = namespace
        self.server.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        self.add_account("default")  # no controller runs here
        config = self.folder / "admin.kubeconfig"
        config.write_text(pathlib.Path(self.server.admin).read_text())
        self.environment["KUBECONFIG"] = str(config)
        self.run(f"kubectl config set-context --current --namespace={namespace}")

    def add_account(self, name: str) -> None:
        path = f"/api/v1/namespaces/{self.namespace}/serviceaccounts"
        self.server.request("POST", path, {"metadata": {"name": name}})

    def kubeconfig_of(self, account: str) -> pathlib.Path:
        path = f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{account}/token"
        user = {"token": self.server.request("POST", path, {"spec": {}})["status"]["token"]}
        config = self.folder / f"{account}.kubeconfig"
        write_kubeconfig(config, self.server.url, self.server.ca_bundle, user)
        return config

    def apply(self, *objects: dict[str, Any]) -> None:
        items = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.server.kubectl("apply", "-n", self.namespace, "-f=-", stdin=items)

    def install_chart(self, *flags: str) -> None:
        self.run(
            "helm upgrade --install tenure charts/tenure -n tenure-system --create-namespace"
            " --set sidecar.image.repository=registry.example.com/tenure " + " ".join(flags)
        )

    def sidecar(self, name: str, *flags: str) -> Sidecar:
        """A process in place of a pod, with the permissions of the default account."""
        common = [
            f"--kubeconfig={self.kubeconfig_of('default')}", f"--namespace={self.namespace}",
            "--absent-lease=take", "--tenure-resource", "--events",
        ]  # fmt: skip
        made = Sidecar(self.folder, name, [*common, *flags], times=())
        self._started.append(made)
        eventually(lambda: made.certainty() != "unreachable", what=lambda: made.stderr)
        return made
