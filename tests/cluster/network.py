"""A network of the tests' own. The machine's is not touched, nothing here can leave
it, and it is gone when the last process in it has ended."""

import ctypes
import os
import subprocess

CLONE_NEWNET = 0x40000000
PREFIX = "10.199.0"
# etcd, the API server, the registry and the stores listen here.
ADDRESS = f"{PREFIX}.1"
BRIDGE = "nodes"
BRIDGE_MAC = "02:00:00:00:00:01"
SERVICES = "10.96.0.0/16"


def ip(*words, of=None):
    """`ip`, in the network of the process `of` if given."""
    inside = ["nsenter", "--net", f"--target={of}"] if of else []
    subprocess.run([*inside, "ip", *map(str, words)], check=True)


def enter():
    """Moves this thread, and whatever it starts from now on, into a new network with
    one bridge, to which the nodes are joined."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a network of its own")
    ip("link", "set", "lo", "up")
    # A bridge without a MAC address of its own takes that of a port. When that node is
    # removed, the others lose the API server until their ARP entries expire.
    ip("link", "add", BRIDGE, "address", BRIDGE_MAC, "type", "bridge")
    ip("address", "add", f"{ADDRESS}/24", "dev", BRIDGE)
    ip("link", "set", BRIDGE, "up")


def host(number):
    """The address of a node."""
    return f"{PREFIX}.{10 + number}"


def pods(number):
    """The addresses of a node's pods."""
    return f"10.244.{number}.0/24"


def join(number, pid):
    """Gives the node with the first process `pid` an interface, and routes to it."""
    ip("link", "add", f"node{number}", "type", "veth", "peer", "name", "eth0",
       "netns", pid)  # fmt: skip
    ip("link", "set", f"node{number}", "master", BRIDGE, "up")
    ip("link", "set", "lo", "up", of=pid)
    ip("address", "add", f"{host(number)}/24", "dev", "eth0", of=pid)
    ip("link", "set", "eth0", "up", of=pid)
    # What the node's kube-proxy turns into the address of a pod or the API server.
    ip("route", "add", SERVICES, "dev", "eth0", of=pid)
    ip("route", "replace", pods(number), "via", host(number))


def connect(pids):
    """Lets the pods of each node reach those of the others. `pids`: by number."""
    for number, pid in pids.items():
        for other in pids:
            if other != number:
                ip("route", "replace", pods(other), "via", host(other), of=pid)


def unavailable():
    """Why no such network can be made here, or None."""
    if os.geteuid() != 0:
        return "it needs root"
    return None
