"""A stand-in API server that records who asked for what."""

import http.server
import json
import socket
import ssl
import threading

from tests.harness import http_socket

VERSION = {"groupVersion": "coordination.k8s.io/v1", "version": "v1"}
GROUP = {"name": "coordination.k8s.io", "versions": [VERSION], "preferredVersion": VERSION}
RESOURCE = {"name": "leases", "kind": "Lease", "namespaced": True, "verbs": ["list"]}
# By the end of the path: enough for `kubectl get leases`.
DOCUMENTS = {
    "/api": {"kind": "APIVersions", "versions": []},
    "/apis": {"kind": "APIGroupList", "groups": [GROUP]},
    "/coordination.k8s.io/v1": {"kind": "APIResourceList", **VERSION, "resources": [RESOURCE]},
    "/leases": {"kind": "LeaseList", "apiVersion": VERSION["groupVersion"], "items": []},
}
NOT_FOUND = (404, {"kind": "Status", "reason": "NotFound"})
UNAUTHORIZED = (401, {"kind": "Status", "reason": "Unauthorized"})


class _Exchange(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def identity(self):
        found = {
            name.lower(): self.headers.get_all(name)
            for name in self.headers
            if name.lower().startswith(("host", "authorization", "impersonate-"))
        }
        if isinstance(self.connection, ssl.SSLSocket):
            found["certificate"] = (self.connection.getpeercert() or {}).get("subject")
        return found

    def usual_answer(self):
        if self.server.behind:
            fields = {"Content-Type": "application/json"}
            reply = http_socket.ask(self.server.behind, self.command, self.path, fields, self.body)
            return reply.status, reply.json()
        known = (body for end, body in DOCUMENTS.items() if self.route.endswith(end))
        return next(((200, body) for body in known), NOT_FOUND)

    def do_GET(self):
        self.route = self.path.partition("?")[0]
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.route, self.identity()))
        status, document, *headers = self.server.answer(self) or self.usual_answer()
        body = json.dumps(document).encode()
        self.send_response(status)
        for header in [("Content-Type", "application/json"), *headers]:
            self.send_header(*header)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_POST = do_PATCH = do_GET


class RecordingServer(http.server.ThreadingHTTPServer):
    """`answer(request)` may return (status, document, *headers). Other requests go to the
    address `behind`, if there is one; watches are not supported."""

    request_queue_size = 128

    def __init__(self, key_pair=None, client_ca=None, behind=None, host="127.0.0.1"):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, 0), _Exchange)
        host = f"[{host}]" if ":" in host else host
        self.requests = []
        self.answer = lambda request: None
        self.behind = behind
        self.port = self.server_address[1]
        self.url = f"{'https' if key_pair else 'http'}://{host}:{self.port}"
        if key_pair:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*key_pair)
            if client_ca:
                context.load_verify_locations(client_ca)
                context.verify_mode = ssl.CERT_OPTIONAL
            self.socket = context.wrap_socket(
                self.socket, server_side=True, do_handshake_on_connect=False
            )
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_):
        """Clients reset connections and refuse certificates."""

    def stop(self):
        self.shutdown()
        self.server_close()
