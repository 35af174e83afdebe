"""A running `tenure dev`: the API server of these tests, with fault knobs."""

import json
import re

from tests.harness import http_socket
from tests.harness.process import Process
from tests.harness.waiting import eventually

LEASES = "/apis/coordination.k8s.io/v1/namespaces/{}/leases"


class DevServer(Process):
    def __init__(self, folder, name="dev", flags=(), **options):
        """`options`: see Process."""
        self.kubeconfig = folder / f"{name}.kubeconfig"
        super().__init__(
            folder,
            name,
            ["dev", "--port", "0", "--kubeconfig-out", str(self.kubeconfig)]
            + ["--faults", *flags],
            **options,
        )
        eventually(self._written, what="kubeconfig of tenure dev")
        text = self.kubeconfig.read_text()
        host, port = re.search(r"server: \"?http://([^:]+):(\d+)", text).groups()
        self.address = (host, int(port))

    def _written(self):
        assert self.running, self.stderr
        return self.kubeconfig.exists() and "server" in self.kubeconfig.read_text()

    def request(self, method, path, document=None, headers=None):
        body = json.dumps(document).encode() if document is not None else b""
        fields = {"Content-Type": "application/json", **(headers or {})}
        return http_socket.ask(self.address, method, path, fields, body)

    def lease(self, name, namespace="default"):
        reply = self.request("GET", f"{LEASES.format(namespace)}/{name}")
        return reply.json() if reply.status == 200 else None

    def put(self, lease):
        meta = lease["metadata"]
        path = f"{LEASES.format(meta['namespace'])}/{meta['name']}"
        reply = self.request("PUT", path, lease)
        assert reply.status in (200, 201), reply
        return reply.json()

    def patch(self, name, change, namespace="default"):
        """A merge patch. Unlike a read and a `put`, it cannot conflict with a renewal."""
        merge = {"Content-Type": "application/merge-patch+json"}
        reply = self.request("PATCH", f"{LEASES.format(namespace)}/{name}", change, merge)
        assert reply.status == 200, reply

    def delete(self, name, namespace="default"):
        reply = self.request("DELETE", f"{LEASES.format(namespace)}/{name}")
        assert reply.status == 200, reply

    def fault(self, action, verb="", count=None, **fields):
        """Adds one: docs/development/fake-api-server.md has the fields."""
        document = {"action": action, "match": {"verb": verb}, **fields}
        if count is not None:
            document["count"] = count
        reply = self.request("POST", "/faults", document)
        assert reply.status < 300, reply

    def storage(self, **change):
        """Restores or moves it: docs/development/fake-api-server.md has the fields."""
        reply = self.request("POST", "/storage", change)
        assert reply.status == 200, reply

    def version(self):
        """The resource version of the last change."""
        return int(self.request("GET", "/storage").json()["resourceVersion"])

    def heal(self):
        assert self.request("DELETE", "/faults").status == 200

    def strikes(self):
        faults = self.request("GET", "/faults").json()["faults"]
        return sum(fault["strikes"] for fault in faults)
