"""The ways in which a sidecar gets its credentials for the API server."""

import dataclasses

# In a mount namespace of its own, a folder takes the place of the kubelet's.
IN_POD = (
    "mount -t tmpfs none /run && mkdir -p /run/secrets/kubernetes.io && "
    'ln -s "$0" /run/secrets/kubernetes.io/serviceaccount && exec "$@"'
)


@dataclasses.dataclass(frozen=True)
class Access:
    """How a sidecar is let in to the API server."""

    flags: tuple = ()
    environment: dict = dataclasses.field(default_factory=dict)
    prefix: tuple = ()


def kubeconfig_access(path):
    return Access(flags=("--kubeconfig", path))


def in_pod_access(workload, mount):
    """As in a pod: the kubelet's variables and its mount of the account."""
    shell = ("unshare", "--mount", "--propagation", "private", "sh", "-c", IN_POD)
    return Access(
        environment=workload.in_cluster_environment(), prefix=(*shell, mount)
    )
