#!/usr/bin/env python3
"""A whole Kubernetes: the control plane of the API server's ring, with controllers,
a scheduler, a registry and nodes that run real pods.

As a program it runs a command beside one, with KUBECONFIG set:
    tests/cluster/cluster.py -- CMD...
"""

import json
import os
import pathlib
import signal
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1]))

import images  # noqa: E402
import network  # noqa: E402
import node  # noqa: E402
from tests.harness import binaries  # noqa: E402
from tests.harness.certificates import CertificateAuthority  # noqa: E402
from tests.harness.control_plane import ControlPlane  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402
from tests.harness.workload import replace_file  # noqa: E402

CONTROLLERS = "kube-controller-manager"
SCHEDULER = "kube-scheduler"
REGISTRY_PORT = 80  # so that its address alone is its name


def unavailable():
    """Why there can be no cluster here, or None."""
    for reason in (network.unavailable(), node.unavailable(), images.unavailable()):
        if reason:
            return reason
    try:
        for name in (*Cluster.PROGRAMS, "kubelet", "kube-proxy"):
            binaries.find(name)
    except binaries.Missing as missing:
        return str(missing)
    return None


class Cluster(ControlPlane):
    PROGRAMS = (*ControlPlane.PROGRAMS, CONTROLLERS, SCHEDULER)
    registry = f"{network.ADDRESS}:{REGISTRY_PORT}"
    # The program that is in the pods' image.
    tenure = pathlib.Path(images.OWN_BINARY or images.ROOT / "build/release/tenure").resolve()

    def __init__(self, nodes=1, node_lease=40, controller_flags=()):
        """`node_lease`: seconds for which a node counts as alive without a sign."""
        super().__init__(host=network.ADDRESS)
        self.node_lease = node_lease
        self.nodes = []
        self._wanted = nodes
        self._controller_flags = controller_flags
        self._controllers = []
        self._registry = None

    def start(self):
        network.enter()
        self._start_registry()
        super().start()
        self._start_controllers()
        proxy = "system:node-proxier", "--user=system:kube-proxy"
        self.kubectl("create", "clusterrolebinding", "proxy", f"--clusterrole={proxy[0]}",
                     proxy[1])  # fmt: skip
        programs = pathlib.Path(binaries.find("kubelet")).parent
        numbers = range(1, self._wanted + 1)
        self.nodes = [node.Node(self, number, programs) for number in numbers]
        for one in self.nodes:
            one.start()
        self.connect_nodes()
        for one in self.nodes:
            one.wait_ready()
        self.wait_for_account("default")
        return self

    def stop(self):
        for one in self.nodes:
            one.stop()
        self.nodes = []
        self._end_controllers()
        if self._registry:
            self._registry.kill()
            self._registry.wait()
        super().stop()

    def connect_nodes(self):
        """Again after one of them was started anew."""
        network.connect({one.number: one.pid for one in self.nodes})

    def wait_for_account(self, namespace):
        """The controllers make it a moment after the namespace."""
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/default"
        eventually(lambda: self.find(path), 30, f"{namespace} has a service account", pause=0.1)

    def renew_authority(self):
        """The API server shows a certificate of a new authority, which everybody was
        told about before, as when a cluster's certificates are renewed."""
        newer = CertificateAuthority(self.folder / "newer-pki", "newer-ca")
        both = self.ca_bundle.read_text() + newer.certificate.read_text()
        replace_file(self.ca_bundle, both)
        self._end_controllers()
        self._start_controllers()
        path = "/api/v1/namespaces/default/configmaps/kube-root-ca.crt"
        eventually(lambda: self.request("GET", path)["data"]["ca.crt"] == both, 60)
        for one in self.nodes:
            for program in ("kubelet", "kube-proxy"):
                os.kill(one.find(program), signal.SIGKILL)
        self.replace_serving_certificate(newer)
        return both

    @property
    def kubectl_program(self):
        return self._programs["kubectl"]

    def push(self, archive, name):
        """Into the registry, from where the nodes pull it."""
        images.push(archive, f"{self.registry}/{name}")

    # Inside.

    def _make_certificates(self):
        super()._make_certificates()
        issue = self.authority.issue
        issue("kubelet-client", "/O=system:masters/CN=kubelet-client", "clientAuth")
        for name in (CONTROLLERS, SCHEDULER):
            issue(name, f"/CN=system:{name}", "clientAuth")
            self.client_kubeconfig(name)
        issue("proxy", "/CN=system:kube-proxy", "clientAuth")
        self.client_kubeconfig("proxy")

    def _apiserver_flags(self):
        pki = self.pki
        return [
            *super()._apiserver_flags(),
            "--authorization-mode=Node",  # beside RBAC
            "--enable-admission-plugins=NodeRestriction",
            "--endpoint-reconciler-type=lease",  # pods reach it as a Service
            "--allow-privileged=true",
            f"--kubelet-client-certificate={pki / 'kubelet-client.crt'}",
            f"--kubelet-client-key={pki / 'kubelet-client.key'}",
            f"--kubelet-certificate-authority={pki / 'ca.crt'}",
            "--kubelet-preferred-address-types=InternalIP",
        ]

    def _start_controllers(self):
        for name, port, more in (
            (CONTROLLERS, 10257, [
                f"--root-ca-file={self.ca_bundle}",
                f"--service-account-private-key-file={self.pki / 'sa.key'}",
                "--use-service-account-credentials=true",
                *self._controller_flags,
            ]),
            (SCHEDULER, 10259, []),
        ):  # fmt: skip
            access = self.folder / f"{name}.kubeconfig"
            self._controllers.append(self._spawn(name, [
                "--bind-address=127.0.0.1", f"--secure-port={port}", "--leader-elect=false",
                f"--kubeconfig={access}", f"--authentication-kubeconfig={access}",
                f"--authorization-kubeconfig={access}", *more,
            ]))  # fmt: skip

    def _end_controllers(self):
        for process in self._controllers:
            process.kill()
            process.wait()
        self._controllers = []

    def _start_registry(self):
        self._programs["docker-registry"] = "docker-registry"
        settings = {
            "version": "0.1",
            "log": {"level": "warn", "accesslog": {"disabled": True}},
            "storage": {"filesystem": {"rootdirectory": str(self.folder / "registry")}},
            "http": {"addr": self.registry},
        }
        path = self.folder / "registry.json"
        path.write_text(json.dumps(settings))
        self._registry = self._spawn("docker-registry", ["serve", path])


def main(arguments):
    if len(arguments) < 2 or arguments[0] != "--":
        print("usage: cluster.py -- CMD...", file=sys.stderr)
        return 64
    reason = unavailable()
    if reason:
        print(f"cluster.py: {reason}", file=sys.stderr)
        return 69
    with Cluster() as started:
        images.push_all(started)
        environment = dict(os.environ, KUBECONFIG=str(started.admin))
        return subprocess.call(arguments[1:], env=environment)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
