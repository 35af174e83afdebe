"""Pods of the cluster: what they are told to run, and what is done to them."""

import contextlib
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import urllib.parse

import network
from sight import SIDECAR
from tests.harness import binaries
from tests.harness.manifests import MARKER, container, pod_template, workload
from tests.harness.process_tree import send_nowait
from tests.harness.project import IMAGE
from tests.harness.waiting import boot_now_ns, eventually

GROUPS = pathlib.Path("/sys/fs/cgroup")
# A request takes milliseconds, and kubectl a quarter of a second of a processor.
APIS = {
    "pod": "api/v1", "lease": "apis/coordination.k8s.io/v1",
    "deployment": "apis/apps/v1", "job": "apis/batch/v1", "cronjob": "apis/batch/v1",
    "endpointslice": "apis/discovery.k8s.io/v1",
    "statefulset": "apis/apps/v1", "daemonset": "apis/apps/v1",
}  # fmt: skip
CUT = """\
table ip cut_{number} {{
  chain forwarded {{
    type filter hook forward priority -10
    ip saddr {pod} ip daddr {server} tcp dport {port} drop
    ip saddr {server} ip daddr {pod} tcp sport {port} drop
  }}
}}
"""
# Fills a memory group until the kernel has killed a process in it: not this one, because
# a file in memory does not count as this one's size.
EATER = """
import ctypes, os, pathlib, sys
group = pathlib.Path(sys.argv[1])
killed = lambda: (group / "memory.oom_control").read_text().split()[-1]
before, file = killed(), ctypes.CDLL(None).memfd_create(b"eaten", 0)
(group / "cgroup.procs").write_text("0")
while killed() == before:
    os.write(file, b"x" * (1 << 19))
"""


# As applications have one: a roll-out waits until the new pod can work.
ASKS = {"exec": {"command": ["test", "-e", "/tmp/ready"]}, "periodSeconds": 1}


def worker(stores, lease="ledger", notes=None, **more):
    """A pod that writes to `stores` while it holds."""
    variables = [{"name": name, "value": url} for name, url in stores.items()]
    app = container(
        "app", image="registry.example.com/app:1", command=["/app/worker.py"],
        env=variables, readinessProbe=ASKS, **more,
    )  # fmt: skip
    return pod_template({"lease": lease, **(notes or {})}, app)


def elector(lease):
    """A pod with a client-go elector, which says on a socket whether it leads."""
    where = "/run/peer"
    app = container(
        "app", image="registry.example.com/peer:1",
        command=["/peer", "--namespace=shop", f"--lease={lease}",
                 f"--listen={where}/tenure.sock"],
        volumeMounts=[{"name": "tenure-status", "mountPath": where}],
    )  # fmt: skip
    return pod_template({}, app, volumes=[{"name": "tenure-status", "emptyDir": {}}])


def deployment(name, template, replicas=3):
    made = workload("Deployment", template, name)
    made["spec"]["replicas"] = replicas
    made["spec"]["selector"]["matchLabels"] = {"app": name}
    made["spec"]["template"]["metadata"]["labels"] = {"app": name}
    return made


class Gone(Exception):
    """What should be hit has ended already."""


class Shop:
    """One namespace of the cluster."""

    def __init__(self, cluster, name):
        self.cluster = cluster
        self.name = name

    def kubectl(self, *words, **more):
        return self.cluster.kubectl("--namespace", self.name, *words, **more)

    def apply(self, *things):
        documents = {"apiVersion": "v1", "kind": "List", "items": list(things)}
        text = json.dumps(documents)
        if not binaries.injects():
            image = f"--image={IMAGE}"
            command = [self.cluster.tenure, "inject", image, "--rbac=none", "-"]
            # The marker stands in for the gate, and is refused if nothing is injected.
            marker = json.dumps(MARKER) if re.search('"tenure.dev/(lease|group)":', text) else ""
            text = subprocess.check_output(command, input=text + marker, text=True)
        return self.kubectl("apply", "-f", "-", stdin=text)

    @contextlib.contextmanager
    def running(self, workers, *others, question=SIDECAR):
        """The App of this Deployment, which ends with the `with`, and `others` with it."""
        name = workers["metadata"]["name"]
        try:
            self.apply(workers, *others)
            self.rolled_out(name)
            yield App(self, name, question)
        finally:
            self.delete("deployment", name)
            for one in others:
                self.delete(one["kind"], one["metadata"]["name"])

    def delete(self, kind, *names):
        """And waits until their pods are gone."""
        self.kubectl("delete", kind, *names, "--ignore-not-found", "--cascade=foreground")

    def rolled_out(self, name, seconds=180):
        done = self.kubectl("rollout", "status", f"deployment/{name}",
                            f"--timeout={seconds}s", check=False)  # fmt: skip
        assert done.returncode == 0, done.stderr + self.story()

    def story(self):
        """What a person would look at first when something does not start."""
        return "\n".join(
            self.kubectl(*words, check=False).stdout
            for words in (["get", "pods", "-o", "wide"], ["events"])
        )

    def get(self, kind, name):
        return self.cluster.request("GET", f"{self._path(kind)}/{name}")

    def labelled(self, kind, label, value):
        """Every object of this kind with this label."""
        query = urllib.parse.urlencode({"labelSelector": f"{label}={value}"})
        return self.cluster.request("GET", f"{self._path(kind)}?{query}")["items"]

    def _path(self, kind):
        return f"/{APIS[kind]}/namespaces/{self.name}/{kind}s"

    def pods(self, app):
        """Those that were not told to end."""
        return [
            Pod(self, item["metadata"]["name"])
            for item in self.labelled("pod", "app", app)
            if "deletionTimestamp" not in item["metadata"]
        ]

    def holder(self, lease):
        """The pod that the Lease names, or None."""
        name = self.get("lease", lease)["spec"].get("holderIdentity", "").partition("_")[0]
        return Pod(self, name) if name else None


class App:
    """A Deployment, and the Service of the same name if there is one. `question`: how
    its pods are asked whether they hold, see sight.py."""

    def __init__(self, shop, name, question):
        self.shop = shop
        self.name = name
        self.question = question

    def pods(self):
        return self.shop.pods(self.name)

    def pod(self, name):
        return Pod(self.shop, name)

    def rolled_out(self):
        self.shop.rolled_out(self.name)

    def restart(self):
        self.shop.kubectl("rollout", "restart", f"deployment/{self.name}")
        self.rolled_out()

    def scale(self, replicas):
        self.shop.kubectl("scale", f"deployment/{self.name}", f"--replicas={replicas}")
        self.rolled_out()
        eventually(lambda: len(self.pods()) == replicas)

    def ready_endpoints(self):
        parts = self.shop.labelled(
            "endpointslice", "kubernetes.io/service-name", self.name
        )
        return sum(
            one["conditions"]["ready"]
            for part in parts
            for one in part.get("endpoints") or []
        )


class Pod:
    def __init__(self, shop, name):
        self.shop = shop
        self.name = name

    @property
    def document(self):
        return self.shop.get("pod", self.name)

    @property
    def node(self):
        name = self.document["spec"]["nodeName"]
        return next(one for one in self.shop.cluster.nodes if one.name == name)

    def container(self, name):
        """What the kubelet says of it; nothing in the moment after its start."""
        status = self.document["status"]
        kinds = "containerStatuses", "initContainerStatuses"
        every = [one for kind in kinds for one in status.get(kind, [])]
        return next((one for one in every if one["name"] == name), {})

    def logs(self, name, *words):
        return self.shop.kubectl("logs", self.name, "-c", name, *words).stdout

    def status(self):
        """As an operator asks the sidecar."""
        command = "exec", self.name, "-c", "tenure", "--", "/tenure", "status"
        return self.shop.kubectl(*command, check=False).stdout

    def mounted(self, volume, name):
        """What a file of a projected volume says: a mount that only its node sees."""
        uid = self.document["metadata"]["uid"]
        place = f"kubelet/pods/{uid}/volumes/kubernetes.io~projected/{volume}"
        node = self.node
        seen = pathlib.Path(f"/proc/{node.pid}/root{node.folder}")
        return (seen / place / name).read_text()

    # Faults.

    def freeze(self):
        """Every process of the pod stands still, as on a machine that is paused."""
        self.freezer()()

    def freezer(self):
        """A function that freezes the pod at once, with no request."""
        return functools.partial(_set_state, self._group("freezer"), "FROZEN")

    def thaw(self):
        """The boot time just before it goes on."""
        resumed = boot_now_ns()
        _set_state(self._group("freezer"), "THAWED")
        return resumed

    def kill(self, name):
        send_nowait(self.processes(name), signal.SIGKILL)

    def run_out_of_memory(self, name):
        """Until the kernel kills a process of this container, for its limit."""
        for pid in self.processes(name):
            pathlib.Path(f"/proc/{pid}/oom_score_adj").write_text("1000")  # these first
        subprocess.run(
            [sys.executable, "-c", EATER, self._container_group("memory", name)],
            check=False, capture_output=True,  # its end tells nothing
        )  # fmt: skip

    def processes(self, name):
        group = self._container_group("freezer", name)
        return [int(word) for word in (group / "cgroup.procs").read_text().split()]

    def process_lister(self):
        """A function that lists the processes of all containers, with no request."""
        group = self._group("freezer")

        def processes():
            found = []
            for folder, _, _ in os.walk(group):
                with contextlib.suppress(OSError):  # a container has ended
                    found += map(int, pathlib.Path(folder, "cgroup.procs").read_text().split())
            return found

        return processes

    def cut_off(self):
        """From the API server, open connections too. Until `reconnect`."""
        address = self.document["status"]["podIP"]
        self._cut = address.rpartition(".")[2]
        table = CUT.format(
            number=self._cut, pod=address, server=network.ADDRESS,
            port=self.shop.cluster.port,
        )  # fmt: skip
        self.node.run("nft", "-f", "-", stdin=table)

    def reconnect(self):
        self.node.run("nft", "delete", "table", "ip", f"cut_{self._cut}")

    def _group(self, hierarchy):
        uid = self.document["metadata"]["uid"]
        every = GROUPS / hierarchy / self.node.group
        return _find_group(every / "kubepods", f"pod{uid}")

    def _container_group(self, hierarchy, name):
        wanted = eventually(lambda: self.container(name).get("containerID"), pause=0.05)
        return _find_group(self._group(hierarchy), wanted.rpartition("/")[2])


def _set_state(group, state):
    file = group / "freezer.state"
    try:
        file.write_text(state)
    except FileNotFoundError:
        raise Gone from None
    eventually(lambda: file.read_text().strip() == state, 10, state)


def _find_group(parent, name):
    """Unlike Path.glob, os.walk skips the groups of other pods that vanish during the search."""
    for folder, children, _ in os.walk(parent):
        if name in children:
            return pathlib.Path(folder, name)
    raise Gone
