"""A terminal with an administrator's kubeconfig, for the tests of operations."""

import json
import pathlib
from typing import Any

from cluster import PATHS
from policy_reload import wait_for_reload
from tests.harness import binaries
from tests.harness.control_plane import ApiError
from tests.harness.manual import Terminal
from tests.harness.process import NO_PUBLIC_CAS
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually
from tests.harness.workload import write_kubeconfig

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


class Administrator(Terminal):
    def __init__(self, folder: pathlib.Path, processes: list[Any], server: Any, helm: Any) -> None:
        super().__init__(folder, processes, [binaries.find("kubectl"), helm.program])
        self.server = server
        self.namespace = "default"
        self.environment["KUBECONFIG"] = str(server.admin)
        self.environment |= NO_PUBLIC_CAS

    def enter(self, namespace: str) -> None:
        """Creates a namespace and makes it the current one."""
        self.namespace = namespace
        self.server.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        self.add_account("default")  # no controller runs here
        config = self.folder / "admin.kubeconfig"
        settings = json.loads(self.server.admin.read_text())
        settings["contexts"][0]["context"]["namespace"] = namespace
        config.write_text(json.dumps(settings))
        self.environment["KUBECONFIG"] = str(config)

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
        """As `kubectl apply`, which is started only for updates and unusual kinds."""
        rest = [one for one in objects if one["kind"] not in PATHS or not self._create(one)]
        if rest:
            items = json.dumps({"apiVersion": "v1", "kind": "List", "items": rest})
            self.server.kubectl("apply", "-n", self.namespace, "-f=-", stdin=items)

    def _create(self, thing: dict[str, Any]) -> bool:
        """Returns False if it exists."""
        notes = {**thing["metadata"].get("annotations", {}), LAST_APPLIED: json.dumps(thing)}
        body = {**thing, "metadata": {**thing["metadata"], "annotations": notes}}
        query = "?fieldManager=kubectl-client-side-apply&fieldValidation=Strict"
        try:
            self.server.request("POST", PATHS[thing["kind"]].format(self.namespace) + query, body)
        except ApiError as error:
            if error.status != 409:
                raise
            return False
        return True

    def run_remedy(self, remedy: str, code: int = 0) -> None:
        """Runs its last command. Without a garbage collector, a foreground deletion never ends."""
        command = remedy.rpartition(": ")[2].replace("IMAGE", "example.com/tenure:1")
        assert ("delete job" in command) == ("--cascade=foreground" in command), command
        self.run(command.replace("--cascade=foreground", ""), code)

    def install_chart(self, *flags: str) -> None:
        self.run(
            "helm upgrade --install tenure charts/tenure -n tenure-system --create-namespace"
            " --set sidecar.image.repository=registry.example.com/tenure " + " ".join(flags)
        )

    def uninstall_chart(self) -> None:
        """Returns once the API server has stopped applying the chart's policies."""
        self.run("helm uninstall tenure -n tenure-system")
        wait_for_reload(self.server)

    def wait_for_crd(self) -> None:
        """The API server delays creations by 2 s while a CRD is new."""
        self.run("kubectl wait --for=condition=Established crd/tenures.tenure.dev")
        version = "tenure.dev/v1alpha1"
        probe = {"apiVersion": version, "kind": "Tenure", "metadata": {"name": "probe"}}
        self.server.request("POST", f"/apis/{version}/namespaces/default/tenures?dryRun=All", probe)

    def fence_ledger(self) -> None:
        """Installs the account fence of the lease `ledger`, for the user `ledger_job`."""
        self.environment["PGDATABASE"] = "postgres"
        self.run(
            "psql -qc \"CREATE ROLE writer; CREATE ROLE ledger_job LOGIN PASSWORD 'secret'\"\n"
            "tenure fence postgres --lease ledger --role writer --login ledger_job"
            " | psql -q -v ON_ERROR_STOP=1"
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
