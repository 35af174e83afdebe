"""A real etcd and kube-apiserver on free loopback ports, for one test run.

    with ControlPlane() as plane:
        plane.kubectl("get", "leases", "-A")
        account = plane.workload(leases=["demo"])        # Role, account, token
        run(["tenure", "run", "--kubeconfig", account.kubeconfig()])

RBAC is on, tokens are real service-account tokens, every request on Leases is
in the audit log. Everything written lies in one temporary folder. Only
processes started here are ended, by their id.

As a program it runs a command with KUBECONFIG (admin) set:
    python3 -m tests.harness.control_plane -- CMD...
"""

import atexit
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time

from tests.harness import (
    audit,
    binaries,
)
from tests.harness.certificates import CertificateAuthority, client_context, make_rsa_pair
from tests.harness.connection_pool import ConnectionPool
from tests.harness.free_port import free_port
from tests.harness.process import die_with_parent
from tests.harness.process_tree import send
from tests.harness.workload import Workload, write_kubeconfig

READY_LIMIT = 90.0  # seconds; 6 to 10 on a quiet machine
SERVER_NAMES = (
    "DNS:localhost,DNS:kubernetes,DNS:kubernetes.default,"
    "DNS:kubernetes.default.svc,IP:127.0.0.1,IP:::1,IP:10.96.0.1"
)
SERVICES = ("10.96.0.0/16", "fd00:96::/112")
LEASES = "/apis/coordination.k8s.io/v1/namespaces/{}/leases"


class ApiError(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body.get('message', body)}")
        self.status = status
        self.body = body


class ControlPlane:
    """Thread safety: requests, kubectl and workloads from any thread; start,
    stop and the faults from one at a time."""

    PROGRAMS = ("etcd", "kube-apiserver", "kubectl")

    def __init__(self, audit_level="RequestResponse", host="127.0.0.1", extra=()):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tenure-plane-"))
        self.folder.chmod(0o755)  # sidecars may run as another user
        self.host = host
        self.audit_log = self.folder / "audit.log"
        self._audit_level = audit_level
        self._extra = list(extra)
        self._etcd = None
        self._apiserver = None
        self._serial = 0
        self._lock = threading.Lock()
        self._as_admin = ConnectionPool(lambda timeout: self._connection(True, timeout))
        self._as_bearer = ConnectionPool(lambda timeout: self._connection(False, timeout))
        self._programs = {name: binaries.find(name) for name in self.PROGRAMS}

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    @property
    def url(self):
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"https://{host}:{self.port}"

    @property
    def _server_names(self):
        return f"{SERVER_NAMES},IP:{self.host}"

    @property
    def apiserver_pid(self):
        return self._apiserver.pid

    @property
    def etcd_pid(self):
        return self._etcd.pid

    # Life of the processes.

    def start(self):
        atexit.register(self.stop)
        self.port = free_port(self.host)
        self._make_certificates()
        (self.folder / "audit-policy.json").write_text(
            json.dumps(audit.policy(self._audit_level))
        )
        self._start_etcd()
        self.start_apiserver()
        return self

    def stop(self):
        """Ends both processes and removes the folder. May be called twice."""
        for process in (self._apiserver, self._etcd):
            if process and process.poll() is None:
                process.kill()  # nothing of it is kept
                process.wait()
        self._apiserver = self._etcd = None
        self._as_admin.close()
        self._as_bearer.close()
        atexit.unregister(self.stop)
        if not os.environ.get("TENURE_KEEP"):
            shutil.rmtree(self.folder, ignore_errors=True)

    def start_apiserver(self):
        """Starts it, again on the same port, and waits until it is ready."""
        self._apiserver = self._spawn("kube-apiserver", self._apiserver_flags())
        self._wait_ready()

    def kill_apiserver(self):
        self._apiserver.kill()
        self._apiserver.wait()

    def restart_apiserver(self):
        self.kill_apiserver()
        self.start_apiserver()

    def freeze_apiserver(self):
        send([self._apiserver.pid], signal.SIGSTOP)

    def thaw_apiserver(self):
        self._apiserver.send_signal(signal.SIGCONT)

    def freeze_etcd(self):
        """Storage hangs: requests are taken and not answered."""
        send([self._etcd.pid], signal.SIGSTOP)

    def thaw_etcd(self):
        self._etcd.send_signal(signal.SIGCONT)

    def replace_serving_certificate(self, authority):
        """A certificate from `authority`; the server reloads it by itself."""
        certificate, key = authority.issue(
            "apiserver", "/CN=kube-apiserver", "serverAuth", self._server_names
        )
        for source, name in ((key, "apiserver.key"), (certificate, "apiserver.crt")):
            fresh = self.pki / f".{name}"
            shutil.copyfile(source, fresh)
            os.replace(fresh, self.pki / name)

    def wait_presented(self, authority, seconds=90.0):
        """Until new connections are shown a certificate of `authority`."""
        context = ssl.create_default_context(cafile=str(authority.certificate))
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            try:
                with socket.create_connection((self.host, self.port), 2) as plain:
                    context.wrap_socket(plain, server_hostname=self.host).close()
                return
            except OSError:
                time.sleep(0.1)
        raise RuntimeError(f"the new certificate was not shown for {seconds:.0f} s")

    def for_any_user(self, program):
        """A copy of a program that users other than this one may execute: a
        clone or a cache may lie where only its owner looks."""
        with self._lock:
            # Under its whole path: the benchmarks have two programs named tenure.
            copy = self.folder / "bin" / os.path.abspath(program).lstrip("/")
            if not copy.exists():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(program, copy)
                copy.chmod(0o755)
        return copy

    def compact_storage(self) -> None:
        """Drops all older versions, from etcd and from the API server's cache."""
        revision = self._call_etcd("range", key="AA==")["header"]["revision"]
        self._call_etcd("compaction", revision=revision)
        self.restart_apiserver()

    def save_storage(self):
        """Stops everything, keeps a copy of etcd's data and starts again."""
        self._swap_storage(self.folder / "etcd", self.folder / "etcd-saved")

    def restore_storage(self):
        """As an administrator restores a backup: revisions go back with it."""
        self._swap_storage(self.folder / "etcd-saved", self.folder / "etcd")

    def _swap_storage(self, source, target):
        self.kill_apiserver()
        self._etcd.terminate()
        self._etcd.wait()
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target)
        self._etcd = self._spawn("etcd", self._etcd.args[1:])
        self.start_apiserver()

    # Asking it.

    def kubectl(self, *arguments, stdin=None, check=True):
        done = subprocess.run(
            [self._programs["kubectl"], "--kubeconfig", self.admin, *map(str, arguments)],
            input=stdin,
            capture_output=True,
            text=True,
            timeout=900,  # `delete` waits for ever for a pod on a dead node
        )
        if check and done.returncode != 0:
            raise RuntimeError(f"kubectl {' '.join(done.args[3:])}: {done.stderr}")
        return done

    def request(self, method, path, body=None, token=None, timeout=20.0, patch=None):
        """One request as the administrator, or as the bearer of `token`.
        Returns the decoded body; raises ApiError for other than 2xx."""
        return self.exchange(method, path, body, token, timeout, patch)[1]

    def exchange(self, method, path, body=None, token=None, timeout=20.0, patch=None):
        """As `request`, but returns the response's headers and its body."""
        headers = {"Content-Type": patch or "application/json"}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        pool = self._as_admin if token is None else self._as_bearer
        text = json.dumps(body) if body is not None else None
        answer, raw = pool.request(method, path, text, headers, timeout)
        decoded = json.loads(raw) if raw[:1] == b"{" else {"message": raw.decode()}
        if not 200 <= answer.status < 300:
            raise ApiError(answer.status, decoded)
        return answer.headers, decoded

    def find(self, path: str) -> dict | None:
        """The object at `path`, or None if the server does not return one now."""
        try:
            return self.request("GET", path)
        except (OSError, http.client.HTTPException, ApiError):
            return None

    def lease(self, namespace, name):
        return self.request("GET", f"{LEASES.format(namespace)}/{name}")

    def workload(self, leases, verbs=("get", "create", "update", "watch", "list")):
        """A namespace with a ServiceAccount that may use these Leases only."""
        with self._lock:
            self._serial += 1
            serial = self._serial
        return Workload(self, f"ring-{serial}", list(leases), list(verbs))

    # Inside.

    def _call_etcd(self, method: str, **body: object) -> dict:
        connection = http.client.HTTPConnection("127.0.0.1", self._etcd_port, timeout=60)
        try:
            connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
            response = connection.getresponse()
            assert response.status == 200, response.read()
            return json.load(response)
        finally:
            connection.close()

    def _connection(self, admin, timeout):
        client = (self.pki / "admin.crt", self.pki / "admin.key") if admin else None
        context = client_context(self.ca_bundle.read_text(), client)
        return http.client.HTTPSConnection(
            self.host, self.port, context=context, timeout=timeout
        )

    def _make_certificates(self):
        self.pki = self.folder / "pki"
        self.authority = CertificateAuthority(self.pki)
        make_rsa_pair(self.pki / "sa.key", self.pki / "sa.pub")
        self.authority.issue(
            "apiserver", "/CN=kube-apiserver", "serverAuth", self._server_names
        )
        self.authority.issue("admin", "/O=system:masters/CN=admin", "clientAuth")
        # What the tests themselves trust; a rotation appends to it.
        self.ca_bundle = self.pki / "bundle.crt"
        shutil.copyfile(self.authority.certificate, self.ca_bundle)
        self.admin = self.client_kubeconfig("admin")

    def client_kubeconfig(self, name):
        """For the client whose certificate was issued under that name."""
        user = {
            "client-certificate": str(self.pki / f"{name}.crt"),
            "client-key": str(self.pki / f"{name}.key"),
        }
        path = self.folder / f"{name}.kubeconfig"
        return write_kubeconfig(path, self.url, self.ca_bundle, user)

    def _spawn(self, name, flags):
        log = open(self.folder / f"{name}.log", "ab")
        with log:
            return subprocess.Popen(
                [self._programs[name], *flags],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,  # a Ctrl-C is for the tests
                preexec_fn=die_with_parent,
            )

    def _start_etcd(self):
        self._etcd_port = free_port()
        client = f"http://127.0.0.1:{self._etcd_port}"
        peer = f"http://127.0.0.1:{free_port()}"
        self._etcd = self._spawn(
            "etcd",
            [
                f"--data-dir={self.folder / 'etcd'}",
                f"--listen-client-urls={client}",
                f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}",
                f"--initial-advertise-peer-urls={peer}",
                f"--initial-cluster=default={peer}",
                "--unsafe-no-fsync",
            ],
        )

    def _apiserver_flags(self):
        pki = self.pki
        return [
            f"--etcd-servers=http://127.0.0.1:{self._etcd_port}",
            f"--bind-address={self.host}",
            f"--advertise-address={self.host}",
            f"--secure-port={self.port}",
            # No Service is reached here, and a loopback endpoint is refused.
            "--endpoint-reconciler-type=none",
            f"--service-cluster-ip-range={SERVICES[':' in self.host]}",
            f"--client-ca-file={pki / 'ca.crt'}",
            f"--tls-cert-file={pki / 'apiserver.crt'}",
            f"--tls-private-key-file={pki / 'apiserver.key'}",
            f"--service-account-key-file={pki / 'sa.pub'}",
            f"--service-account-signing-key-file={pki / 'sa.key'}",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--authorization-mode=RBAC",
            f"--audit-policy-file={self.folder / 'audit-policy.json'}",
            f"--audit-log-path={self.audit_log}",
            "--audit-log-mode=blocking",
            "--audit-log-maxsize=10000",  # never rotated under the reader
            *binaries.apiserver_flags(),
            *self._extra,
        ]

    def _wait_ready(self):
        deadline = time.monotonic() + READY_LIMIT
        last = "nothing"
        while time.monotonic() < deadline:
            for process in (self._etcd, self._apiserver):
                name = pathlib.Path(process.args[0]).name
                if process.poll() is not None:
                    raise RuntimeError(f"{name} ended: {self._tail(name)}")
            try:
                self.request("GET", "/readyz", timeout=2.0)
                return
            except (OSError, http.client.HTTPException, ApiError) as error:
                last = error
            time.sleep(0.1)
        raise RuntimeError(
            f"kube-apiserver was not ready in {READY_LIMIT:.0f} s ({last}): "
            + self._tail("kube-apiserver")
        )

    def _tail(self, name):
        return (self.folder / f"{name}.log").read_text(errors="replace")[-2000:]


def main(arguments):
    if len(arguments) < 2 or arguments[0] != "--":
        print("usage: python3 -m tests.harness.control_plane -- CMD...", file=sys.stderr)
        return 64
    try:
        plane = ControlPlane()
    except binaries.Missing as missing:
        print(f"control_plane: {missing}", file=sys.stderr)
        return 69
    with plane:
        environment = dict(os.environ, KUBECONFIG=str(plane.admin))
        return subprocess.call(arguments[1:], env=environment)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
