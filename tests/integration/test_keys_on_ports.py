"""Every local user can read the TCP ports, so they show no key of a lock or a run."""

import re

import pytest
from tests.harness.http_socket import ask
from tests.harness.waiting import eventually

pytestmark = pytest.mark.quick


def test_only_the_sockets_list_keys(sidecar):
    pod = sidecar("one", "--group=shop", "--absent-lease=take", times=())
    pod.wait_for("held")
    for target in "lock?key=secret-lock", "once?key=secret-key&run=secret-run":
        assert ask(pod.control_socket, "POST", f"/v1/{target}&wait=20s").status == 200
    for socket in pod.status_socket, pod.control_socket:
        eventually(lambda socket=socket: ask(socket, "GET", "/v1/locks").text.count("secret") == 2)

    refused = ask(pod.tcp_address(), "GET", "/v1/locks")
    assert refused.status == 404 and "socket" in refused.text
    for port in pod.tcp_address(), pod.probe_address():
        paths = set(re.findall(r"GET (/\S+)", ask(port, "GET", "/nowhere").text))
        assert len(paths) >= 5
        for path in paths - {"/v1/watch"}:  # a stream of /v1/status
            assert "secret" not in ask(port, "GET", path).text, path
