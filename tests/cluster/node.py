"""One node: containerd, kubelet and kube-proxy in namespaces of their own."""

import json
import os
import pathlib
import shutil
import subprocess

import network
from tests.harness import binaries
from tests.harness.process import die_with_parent
from tests.harness.waiting import eventually

HERE = pathlib.Path(__file__).resolve().parent
GROUPS = pathlib.Path("/sys/fs/cgroup")
HIERARCHIES = (
    "blkio", "cpu", "cpuacct", "cpuset", "devices", "freezer", "memory", "pids",
    "systemd",
)  # fmt: skip
# Those that the kubelet wants; see node_init.sh.
KERNEL = {
    "vm.overcommit_memory": 1, "vm.panic_on_oom": 0, "kernel.panic": 10,
    "kernel.panic_on_oops": 1,
}  # fmt: skip
START = 90.0  # seconds; 5 to 13 on a quiet machine

CONTAINERD = """\
version = 2
root = "{folder}/containerd"
state = "/run/containerd"
[grpc]
  address = "/run/containerd/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  restrict_oom_score_adj = true
  sandbox_image = "registry.example.com/empty:1"
  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "{folder}/registries"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "{folder}/cni"
"""
# Whatever registry an image's name says, it comes from the tests' own.
REGISTRIES = """\
server = "http://{registry}"
[host."http://{registry}"]
  capabilities = ["pull", "resolve"]
"""


class Node:
    def __init__(self, cluster, number, programs):
        self.name = f"node{number}"
        self.number = number
        self.folder = cluster.folder / self.name
        # One cluster after another, or beside it, has groups of its own.
        self.group = f"tenure-{os.getpid()}-{number}"
        self._cluster = cluster
        self._programs = programs
        self._process = None
        self.pid = None  # the node's first process, as this machine numbers it
        self._write_settings()

    def start(self):
        """Also after a power cut: its disk is as it was."""
        self._make_groups()
        self._process = subprocess.Popen(
            ["unshare", "--pid", "--fork", "--kill-child", "--mount", "--net", "--uts",
             "--ipc", "bash", HERE / "node_init.sh", self.name,
             network.host(self.number), self.folder, self._programs],
            stdin=subprocess.DEVNULL,
            stdout=open(self.folder / "node.log", "ab"),
            stderr=subprocess.STDOUT,
            start_new_session=True,
            preexec_fn=die_with_parent,
        )  # fmt: skip
        parent = self._process.pid
        children = pathlib.Path(f"/proc/{parent}/task/{parent}/children")
        self.pid = int(eventually(lambda: children.read_text().strip()))
        network.join(self.number, self.pid)
        return self

    def wait_ready(self, seconds=START):
        eventually(self.ready, seconds, f"{self.name} is ready: see {self.folder}", pause=0.1)

    def ready(self):
        assert self._process.poll() is None, self.log()
        node = self._cluster.find(f"/api/v1/nodes/{self.name}") or {}
        conditions = node.get("status", {}).get("conditions", [])
        return any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)

    def log(self):
        return "".join(
            f"== {file.name}\n{file.read_text(errors='replace')[-1500:]}"
            for file in self.folder.glob("*.log")
        )

    # Faults.

    def cut_power(self):
        """Everything in it ends in one instant, containers too."""
        self._process.kill()
        self._process.wait()
        eventually(lambda: not pathlib.Path(f"/proc/{self.pid}").exists())

    def find(self, program):
        """The process of that name in this node, as this machine numbers it."""
        for parent in (self.pid, *self._children(self.pid)):
            for child in self._children(parent):
                if _read(f"/proc/{child}/comm").strip() == program:
                    return child
        raise AssertionError(f"no {program} in {self.name}: {self.log()}")

    def run(self, *command, stdin=None):
        """In the node's network."""
        inside = ["nsenter", "--net", f"--target={self.pid}", *map(str, command)]
        subprocess.run(inside, input=stdin, text=True, check=True)

    def stop(self):
        if self._process and self._process.poll() is None:
            self.cut_power()
        self._remove_groups()

    # Inside.

    @staticmethod
    def _children(pid):
        return [int(word) for word in _read(f"/proc/{pid}/task/{pid}/children").split()]

    def _make_groups(self):
        # Groups outlive a power cut, and the kubelet would look at each for seconds.
        self._remove_groups()
        for hierarchy in HIERARCHIES:
            (GROUPS / hierarchy / self.group).mkdir()
        for name in ("cpuset.cpus", "cpuset.mems"):
            everything = (GROUPS / "cpuset" / name).read_text()
            (GROUPS / "cpuset" / self.group / name).write_text(everything)
        # Else all pods of a node get as much of a busy machine as one other process.
        (GROUPS / "cpu" / self.group / "cpu.shares").write_text("16384")

    def _remove_groups(self):
        for hierarchy in (*HIERARCHIES, "unified"):  # the runtime creates the last
            top = GROUPS / hierarchy / self.group
            for folder, _, _ in os.walk(top, topdown=False):
                eventually(lambda folder=folder: _removed(folder), 20, folder)

    def _write_settings(self):
        folder, cluster = self.folder, self._cluster
        for name in ("cni", "settings", "kubelet/pki", "registries/_default"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        for name, value in KERNEL.items():
            (folder / "settings" / name).write_text(f"{value}\n")
        (folder / "resolv.conf").touch()
        (folder / "containerd.toml").write_text(CONTAINERD.format(folder=folder))
        (folder / "registries/_default/hosts.toml").write_text(
            REGISTRIES.format(registry=cluster.registry)
        )
        client = f"system:node:{self.name}"
        cluster.authority.issue(self.name, f"/O=system:nodes/CN={client}", "clientAuth")
        shutil.copy(cluster.client_kubeconfig(self.name), folder / "node.kubeconfig")
        serving = cluster.authority.issue(
            f"{self.name}-serving", f"/CN={self.name}", "serverAuth",
            f"DNS:{self.name},IP:{network.host(self.number)}",
        )  # fmt: skip
        self._write("cni/pods.conflist", self._pod_network())
        self._write("kubelet.json", self._kubelet(*map(str, serving)))
        self._write("proxy.json", self._proxy())

    def _write(self, name, document):
        (self.folder / name).write_text(json.dumps(document, indent=1))

    def _pod_network(self):
        addresses = {
            "type": "host-local",
            "dataDir": str(self.folder / "addresses"),
            "ranges": [[{"subnet": network.pods(self.number)}]],
            "routes": [{"dst": "0.0.0.0/0"}],
        }
        bridge = {
            "type": "bridge", "bridge": "pods", "isGateway": True, "ipMasq": False,
            "hairpinMode": True, "ipam": addresses,
        }  # fmt: skip
        ports = {"type": "portmap", "capabilities": {"portMappings": True}}
        return {"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge, ports]}

    def _kubelet(self, certificate, key):
        authority = str(self._cluster.authority.certificate)
        return {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {
                "anonymous": {"enabled": False},
                "webhook": {"enabled": True},
                "x509": {"clientCAFile": authority},
            },
            "authorization": {"mode": "Webhook"},
            "tlsCertFile": certificate,
            "tlsPrivateKeyFile": key,
            "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
            "clusterDomain": "cluster.local",
            "resolvConf": str(self.folder / "resolv.conf"),
            "cgroupDriver": "cgroupfs",
            "cgroupRoot": f"/{self.group}",
            "failCgroupV1": False,
            "failSwapOn": False,
            "oomScoreAdj": 0,
            "podLogsDir": str(self.folder / "pods"),
            "enforceNodeAllocatable": ["pods"],
            # The disk is the machine's: its being full is not this node's affair.
            "evictionHard": {
                "memory.available": "100Mi", "nodefs.available": "1%",
                "nodefs.inodesFree": "1%", "imagefs.available": "1%",
            },
            "imageGCHighThresholdPercent": 99,
            "imageGCLowThresholdPercent": 98,
            "nodeStatusUpdateFrequency": "4s",
            "nodeLeaseDurationSeconds": self._cluster.node_lease,
        }  # fmt: skip

    def _proxy(self):
        client = str(self._cluster.folder / "proxy.kubeconfig")
        return {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "clientConnection": {"kubeconfig": client},
            "mode": "nftables" if binaries.minor() >= 31 else "iptables",
            "iptables": {"localhostNodePorts": False},
            "clusterCIDR": "10.244.0.0/16",
            "hostnameOverride": self.name,
            "oomScoreAdj": 0,
            # These are settings of the machine's kernel.
            "conntrack": {
                "maxPerCore": 0, "min": 0, "tcpEstablishedTimeout": "0s",
                "tcpCloseWaitTimeout": "0s",
            },
            "bindAddress": network.host(self.number),
            "metricsBindAddress": "127.0.0.1:10249",
            "healthzBindAddress": "127.0.0.1:10256",
        }  # fmt: skip


def _read(path):
    """Nothing of a process that has ended."""
    try:
        return pathlib.Path(path).read_text()
    except OSError:
        return ""


def _removed(folder):
    """A group can be removed once the last of its processes is gone."""
    try:
        os.rmdir(folder)
    except OSError:
        return not os.path.exists(folder)
    return True


def unavailable():
    """Why no node can run here, or None."""
    for program in ("containerd", "runc", "unshare", "nft", "ip"):
        if not shutil.which(program):
            return (
                f"{program} is not installed: tools/install_packages.sh test cluster"
            )
    missing = [name for name in HIERARCHIES if not os.access(GROUPS / name, os.W_OK)]
    if missing:
        return f"control groups (v1) cannot be made here: {' '.join(missing)}"
    return None
