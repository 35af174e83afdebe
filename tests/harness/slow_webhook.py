"""A real admission webhook that takes its time: a TLS server on loopback, and
the configuration that sends the writes of one namespace's Leases through it.

    with SlowWebhook(request, folder, namespace, seconds=1.2) as webhook:
        ...
        webhook.seconds = 3.0

It allows everything, `seconds` later.
"""

import base64
import http.server
import json
import ssl
import threading
import time

from tests.harness.certificates import CertificateAuthority

CONFIGURATIONS = (
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
)
IN_FORCE_LIMIT = 20.0
# The API version of each resource, and the fields that a valid object needs.
RESOURCES = {
    "leases": ("coordination.k8s.io/v1", {}),
    "tenures": ("tenure.dev/v1alpha1", {"apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure"}),
    "events": ("events.k8s.io/v1", {
        "eventTime": "2026-01-01T00:00:00.000000Z", "type": "Normal", "reason": "Probe",
        "action": "Probe", "reportingController": "tenure.dev/test", "reportingInstance": "test",
        "regarding": {"namespace": "default"},
    }),
}  # fmt: skip


class _Answerer(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        webhook = self.server.webhook
        webhook.calls += 1
        body = self.rfile.read(int(self.headers["Content-Length"]))
        review = json.loads(body)
        webhook.closing.wait(webhook.seconds)
        answer = json.dumps(
            {
                "apiVersion": review["apiVersion"],
                "kind": review["kind"],
                "response": {"uid": review["request"]["uid"], "allowed": True},
            }
        ).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


class _Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def handle_error(self, *_):
        """kube-apiserver hangs up on a webhook that is too slow."""


class SlowWebhook:
    """`request(method, path, body)` asks the API server as an administrator and
    raises for other than 2xx. `policy`: what follows when the webhook fails.
    `resource`: which of RESOURCES it delays."""

    def __init__(self, request, folder, namespace, seconds, policy="Fail", resource="leases"):
        self._resource = resource
        self.seconds = seconds
        self.calls = 0
        self.closing = threading.Event()
        self._request = request
        self._namespace = namespace
        self._policy = policy
        authority = CertificateAuthority(folder, "slow-webhook-ca")
        self._authority = authority.certificate
        certificate, key = authority.issue(
            "webhook", "/CN=slow-webhook", "serverAuth", "IP:127.0.0.1"
        )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self._server = _Server(("127.0.0.1", 0), _Answerer)
        self._server.webhook = self
        # The handshake on the thread of the connection, not on the one accepting.
        self._server.socket = context.wrap_socket(
            self._server.socket, server_side=True, do_handshake_on_connect=False
        )
        self._thread = threading.Thread(target=self._server.serve_forever, daemon=True)

    def __enter__(self):
        self._thread.start()
        try:
            self._request("POST", CONFIGURATIONS, self._configuration())
            self._wait_in_force()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._request("DELETE", f"{CONFIGURATIONS}/{self._namespace}", None)
        self.closing.set()
        self._server.shutdown()
        self._server.server_close()

    def _configuration(self):
        authority = base64.b64encode(self._authority.read_bytes()).decode()
        port = self._server.server_address[1]
        group, version = RESOURCES[self._resource][0].split("/")
        return {
            "metadata": {"name": self._namespace},
            "webhooks": [
                {
                    "name": "slow.tenure.dev",
                    "clientConfig": {
                        "url": f"https://127.0.0.1:{port}/",
                        "caBundle": authority,
                    },
                    "rules": [
                        {
                            "apiGroups": [group],
                            "apiVersions": [version],
                            "operations": ["CREATE", "UPDATE", "DELETE"],
                            "resources": [self._resource],
                        }
                    ],
                    "namespaceSelector": {
                        "matchLabels": {
                            "kubernetes.io/metadata.name": self._namespace
                        }
                    },
                    "failurePolicy": self._policy,
                    "sideEffects": "None",
                    "timeoutSeconds": 30,
                    "admissionReviewVersions": ["v1"],
                }
            ],
        }

    def _wait_in_force(self):
        """A dry run that it saw: from then on every write passes through it."""
        slowly, self.seconds = self.seconds, 0.0
        version, fields = RESOURCES[self._resource]
        path = f"/apis/{version}/namespaces/{self._namespace}/{self._resource}"
        probe = {"metadata": {"name": "is-the-webhook-there"}, **fields}
        deadline = time.monotonic() + IN_FORCE_LIMIT
        while not self.calls:
            assert time.monotonic() < deadline, "the webhook was never asked"
            self._request("POST", f"{path}?dryRun=All", probe)
            time.sleep(0.02)
        self.seconds = slowly
