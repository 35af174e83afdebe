"""A namespace whose charts are deployed with Helm, or as Argo CD deploys them."""

import itertools
import json

import pytest
from cluster import objects_in
from tests.harness import releases
from tests.harness.helm import CHART, LIBRARY
from tests.harness.waiting import eventually
from tests.harness.workload import allowed

SERIAL = itertools.count()
RIGHTS = """
{{ include "tenure.rights" (dict "chart" . "lease" .Values.lease "group" .Values.group
     "serviceAccount" .Values.account "createServiceAccount" .Values.create) }}
"""


def released_chart():
    try:
        return releases.build("source") / "charts/tenure"
    except releases.Unavailable as why:
        pytest.skip(str(why))


class Team:
    """A namespace, and the Helm releases in it."""

    def __init__(self, plane, helm, folder):
        self.plane = plane
        self.helm = helm
        self.folder = folder
        self.name = f"team-{next(SERIAL)}"
        self.synced = {}
        self.post("/api/v1/namespaces", {"metadata": {"name": self.name}})

    def post(self, path, body):
        return self.plane.request("POST", path, body)

    def run(self, *words, **more):
        return self.helm(*words, f"--namespace={self.name}", **more)

    def kubectl(self, *words, **more):
        return self.plane.kubectl(f"--namespace={self.name}", *words, **more).stdout

    def values_flag(self, values):
        path = self.folder / "values.json"
        path.write_text(json.dumps(values))
        return f"--values={path}"

    def deploy(self, release, chart, values, *words, **more):
        flag = self.values_flag(values)
        return self.run("upgrade", "--install", release, chart, flag, *words, **more)

    def sync(self, release, chart, values):
        """As Argo CD: `helm template`, a server-side apply, and pruning."""
        version = self.plane.request("GET", "/version")["gitVersion"]
        flags = self.values_flag(values), f"--kube-version={version}", "--skip-tests"
        text = self.run("template", release, chart, *flags)
        self.kubectl("apply", "--server-side", "-f-", stdin=text)
        now = {(one["kind"], one["metadata"]["name"]) for one in objects_in(text)}
        for kind, name in self.synced.get(release, set()) - now:
            self.kubectl("delete", kind, name)
        self.synced[release] = now

    def deploy_tenure(self, leases, chart=CHART, whole=False):
        """Without policies or the CRD, which only one release of a cluster can own."""
        self.deploy("tenure", chart, {
            "sidecar": {"image": {"repository": "registry.example.com/tenure"}},
            "leases": [{"name": name, "namespace": self.name} for name in leases],
            "namespaces": [self.name] if whole else [],
            "injection": {"enabled": False}, "guard": {"enabled": False},
            "customResource": {"enabled": False},
        })  # fmt: skip

    def chart(self, library=LIBRARY, template=RIGHTS):
        """A chart that uses the library."""
        folder = self.folder / f"chart-{next(SERIAL)}"
        (folder / "templates").mkdir(parents=True)
        (folder / "charts").mkdir()
        (folder / "charts/tenure-lib").symlink_to(library)
        (folder / "Chart.yaml").write_text("apiVersion: v2\nname: app\nversion: 1.0.0\n")
        (folder / "templates/app.yaml").write_text(template)
        return folder

    def allowed(self, account, **what):
        return allowed(self.plane, self.name, account, **what)

    def expect(self, leases, account="default"):
        """Of the leases a, b and c, the account may update exactly these."""
        asks = {"group": "coordination.k8s.io", "resource": "leases", "verb": "update"}

        def usable():
            return "".join(name for name in "abc" if self.allowed(account, name=name, **asks))

        eventually(lambda: usable() == leases, what=usable, pause=0.05)

    def bindings(self):
        path = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{self.name}/rolebindings"
        return [one["metadata"]["name"] for one in self.plane.request("GET", path)["items"]]
