"""Follows pages of the manual on the cluster, in a namespace that stands for `default`."""

import json
import pathlib
import re
import shlex
from collections.abc import Callable
from typing import Any

from pods import Shop
from tests.harness import manual
from tests.harness.waiting import eventually

PATIENCE = 180  # seconds
HELM = "docs/guides/helm.md"


class Reader(Shop):
    """Each page has its own working directory, because pages reuse file names."""

    def __init__(self, cluster: Any, shell: Callable[..., str], name: str) -> None:
        super().__init__(cluster, name)
        self._shell = shell
        self._home = cluster.folder / name
        self._home.mkdir()
        cluster.kubectl("create", "namespace", name)
        cluster.wait_for_account(name)
        config = json.loads(cluster.admin.read_text())
        config["contexts"][0]["context"]["namespace"] = name
        (self._home / "config").write_text(json.dumps(config))
        self.profile = ""  # runs before each script
        self.export(KUBECONFIG=f"{self._home}/config", HELM_DATA_HOME=f"{self._home}/helm")

    def export(self, **variables: str) -> None:
        for name, value in variables.items():
            self.profile += f"export {name}={shlex.quote(value)}\n"

    def folder(self, page: str) -> pathlib.Path:
        folder = self._home / pathlib.Path(page).stem
        if not folder.exists():
            folder.mkdir()
            for name in ("charts", "examples", "sidecar"):
                (folder / name).symlink_to(manual.ROOT / name)
        return folder

    def in_namespace(self, text: str) -> str:
        return re.sub(r"(namespace:? )default", rf"\g<1>{self.name}", text)

    def run(self, script: str, page: str = "README.md") -> str:
        """Returns stdout and stderr."""
        prefix = f"exec 2>&1; cd {self.folder(page)}\n{self.profile}"
        return self._shell(prefix + self.in_namespace(script))

    def create_files(self, page: str, heading: str) -> None:
        for name, _, text in manual.blocks(page, heading):
            if name:
                (self.folder(page) / name).parent.mkdir(parents=True, exist_ok=True)
                (self.folder(page) / name).write_text(self.in_namespace(text), encoding="utf-8")

    def follow(self, page: str, *headings: str) -> str:
        """Creates the files of each section and runs its commands."""
        output = ""
        for heading in headings:
            self.create_files(page, heading)
            output += self.run("".join(manual.commands(page, heading)), page)
        return output

    def set_up_helm(self, major: str) -> None:
        self.follow(HELM, f"Helm {major}")
        self.profile += manual.commands(HELM, f"Helm {major}")[-1]

    def until(self, condition: Callable[[], Any]) -> Any:
        return eventually(condition, PATIENCE, self.story, pause=0.5)

    def documents(self, label: str = "") -> list[dict[str, Any]]:
        """The pods of Deployments, including those that are terminating."""
        selector = ",".join(filter(None, ["pod-template-hash", label]))
        return self.cluster.request("GET", f"{self._path('pod')}?labelSelector={selector}")["items"]

    def names(self, label: str = "") -> set[str]:
        return {pod["metadata"]["name"] for pod in self.documents(label)}

    def unready(self, label: str = "") -> set[str]:
        return {pod["metadata"]["name"] for pod in self.documents(label) if not _ready(pod)}

    def leader(self, lease: str) -> str | None:
        holder = self.holder(lease)
        return holder.name if holder else None


def _ready(pod: dict[str, Any]) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]
