"""The tokens that the kubelet gives a pod."""

import contextlib

from pods import deployment
from sight import watching
from tests.harness import audit
from tests.harness.manifests import container, pod_template

TEN_MINUTES = 600  # the shortest time that Kubernetes gives a token
IDLE = ["sh", "-c", "trap exit TERM; while :; do sleep 1; done"]
# The injection leaves a volume of this name as it is.
SHORT = {"name": "tenure-token", "projected": {"sources": [
    {"serviceAccountToken": {"path": "token", "expirationSeconds": TEN_MINUTES}},
    {"configMap": {"name": "kube-root-ca.crt"}},
    {"downwardAPI": {"items": [
        {"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace"}},
    ]}},
]}}  # fmt: skip


class Tokens:
    """Under which the Lease was renewed, from now on."""

    def __init__(self, cluster, lease):
        self._log = cluster.audit_log
        self._lease = lease
        self._start = self._log.stat().st_size

    def __call__(self):
        events = audit.read(self._log, "shop", self._lease, self._start)
        return {event.credential for event in events if event.landed}


@contextlib.contextmanager
def expiring(cluster, shop):
    """(Tokens, Sight) of a pod whose tokens last ten minutes."""
    app = container("app", image="busybox", command=IDLE)
    template = pod_template({"lease": "expiring"}, app, volumes=[SHORT])
    with shop.running(deployment("expiring", template, replicas=1)) as made:
        found = Tokens(cluster, "expiring")
        with watching(cluster, made) as sight:
            yield found, sight
