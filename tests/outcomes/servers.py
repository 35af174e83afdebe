"""The control plane of the outcome suite: with the quota controller, and with stale replicas."""

import contextlib
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator

from gateway import Gateway, Gateways
from tests.harness.control_plane import ControlPlane
from tests.harness.favoured_plane import Favoured
from tests.harness.free_port import free_port

CONTROLLERS = "kube-controller-manager"
GATHER = 6  # seconds for which a backup waits for other scenarios that need one


class Replica(Favoured):
    """A second API server on a copy of the first one's datastore. Switching a pod to it is a
    rollback without an outage, as in the failover of a database that replicates late."""

    def __init__(self, origin: ControlPlane) -> None:
        super().__init__(audit_level="None")
        self.users = 0
        self._origin = origin

    def _make_certificates(self) -> None:
        self.pki, self.ca_bundle = self._origin.pki, self._origin.ca_bundle
        self.admin = self.client_kubeconfig("admin")

    def _start_etcd(self) -> None:
        self._origin.freeze_etcd()
        try:
            shutil.copytree(self._origin.folder / "etcd", self.folder / "etcd")
        finally:
            self._origin.thaw_etcd()
        super()._start_etcd()


class Servers(Favoured):
    PROGRAMS = (*ControlPlane.PROGRAMS, CONTROLLERS)

    def __init__(self) -> None:
        super().__init__(audit_level="None")
        self._controllers: subprocess.Popen | None = None
        self._gateways = Gateways()
        self._backup = threading.Condition()
        self._next: Replica | None = None
        self._started: dict[Replica, Exception | None] = {}

    def start(self) -> "Servers":
        super().start()
        flags = [
            f"--kubeconfig={self.admin}", "--controllers=resourcequota", "--leader-elect=false",
            "--bind-address=127.0.0.1", f"--secure-port={free_port()}",
            "--kube-api-qps=200", "--kube-api-burst=400",
        ]  # fmt: skip
        self._controllers = self._spawn(CONTROLLERS, flags)
        return self

    def stop(self) -> None:
        if self._controllers:
            self._controllers.kill()
            self._controllers.wait()
        self._gateways.shutdown()
        super().stop()

    def gateway(self) -> Gateway:
        return self._gateways.open(self.port, self.pki, self.ca_bundle)

    @contextlib.contextmanager
    def replica(self) -> Iterator[Replica]:
        """A replica of the state just after this call. Callers that come together share one."""
        with self._backup:
            first = self._next is None
            replica = self._next = self._next or Replica(self)
            replica.users += 1
        try:
            if first:
                self._start(replica)
            with self._backup:
                self._backup.wait_for(lambda: replica in self._started)
            if error := self._started[replica]:
                raise RuntimeError("the stale replica did not start") from error
            yield replica
        finally:
            with self._backup:
                replica.users -= 1
                self._backup.notify_all()
                if first:  # its processes die with the thread that started them
                    self._backup.wait_for(lambda: not replica.users)
                    replica.stop()

    def _start(self, replica: Replica) -> None:
        time.sleep(GATHER)
        with self._backup:
            self._next = None
        failure = None
        try:
            replica.start()
        except (OSError, RuntimeError) as error:
            failure = error
        with self._backup:
            self._started[replica] = failure
            self._backup.notify_all()
