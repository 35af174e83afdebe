"""How requests reach the API server, and what Tenure makes of its answers."""

import json
import os
import re
import socket
import subprocess
import sys
import urllib.parse

import pytest
import yaml
from tests.harness.certificates import CertificateAuthority
from tests.harness.kubeconfig_text import kubeconfig, shell_plugin
from tests.harness.process import run
from tests.harness.recording_server import NOT_FOUND, UNAUTHORIZED, RecordingServer
from tests.harness.tunnel_proxy import TunnelProxy
from tests.harness.waiting import eventually

TAKE = ("--watch=false", "--absent-lease=take")


@pytest.fixture
def server(dev, started):
    started.append(RecordingServer(behind=dev.address))
    return started[-1]


@pytest.fixture
def tls_server(tmp_path, dev, started):
    pair = CertificateAuthority(tmp_path).issue("s", "/CN=s", "serverAuth", "DNS:kube.test")
    started.append(RecordingServer(pair, behind=dev.address))
    return started[-1]


def configure(folder, url, cluster="", user=""):
    (folder / "new").write_text(kubeconfig(f"server: '{url}', {cluster}", user))
    return f"--kubeconfig={(folder / 'new').rename(folder / 'config')}"


def lease(name, annotations=None, **spec):
    metadata = {"name": name, "namespace": "default", "annotations": annotations or {}}
    kind = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease"}
    return {**kind, "metadata": metadata, "spec": spec}


@pytest.mark.parametrize("way", ["direct", "http", "socks5", "impersonation"])
def test_reports_travel_like_renewals(way, tls_server, sidecar, started, tmp_path):
    events = []

    def answer(request):
        if request.route.endswith("/events"):
            events.append(json.loads(request.body)["metadata"]["name"])
        return None if "/leases" in request.route else (200, {"spec": {"minGeneration": 9000000}})

    tls_server.answer = answer
    url, cluster = tls_server.url, "certificate-authority: ca.crt, tls-server-name: kube.test"
    if way in ("http", "socks5"):
        started.append(TunnelProxy(tls_server.port))
        url = "https://gateway.test"
        cluster += f", proxy-url: '{way}://me:secret@{started[-1].address}'"
    user = "token: t" + ", as: me, as-groups: [a, b]" * (way == "impersonation")
    config = configure(tmp_path, url, cluster, user)
    one = sidecar("My_Host", config, *TAKE, "--tenure-resource", "--events")
    one.wait_for("held")
    eventually(lambda: one.generation() > 9000000 and len(events) >= 2)
    assert all(re.fullmatch(r"(my-host|job)\.[0-9a-f]+", name) for name in events)
    first = tls_server.requests[0][1]
    assert first["host"] == [url.removeprefix("https://")]
    assert all(identity == first for _, identity in tls_server.requests)


def test_reports_reach_an_ipv6_server(dev, sidecar, started, tmp_path):
    try:
        started.append(server := RecordingServer(behind=dev.address, host="::1"))
    except OSError:
        pytest.skip("no IPv6 here")
    tenure = (200, {"spec": {"minGeneration": 9000000}})
    server.answer = lambda asked: "/tenures/" in asked.route and tenure
    one = sidecar("one", configure(tmp_path, server.url), *TAKE, "--tenure-resource")
    one.wait_for("held")
    eventually(lambda: one.generation() > 9000000)


@pytest.mark.parametrize("status, warnings", [(403, 1), (500, 1), (404, 0)])
def test_an_unreadable_tenure_is_warned_of_once(status, warnings, server, sidecar, tmp_path):
    failures = [(status, {})] * 3
    server.answer = lambda asked: "/tenures/" in asked.route and failures and failures.pop()
    flags = ("--tenure-resource", "--log-level=debug", "--lease", "a", "--lease", "b")
    one = sidecar("one", configure(tmp_path, server.url), *TAKE, *flags)
    eventually(lambda: one.stderr.count("Reported to Kubernetes") > 3)
    assert one.stderr.count("Could not read the Tenure resource") == warnings


def test_the_pod_is_in_pod_namespace_whatever_the_context_says(server, sidecar, tmp_path):
    server.answer = lambda asked: "/leases" not in asked.route and (200, {})
    (tmp_path / "config").write_text(kubeconfig(f"server: '{server.url}'", "", "namespace: team"))
    flags = (f"--kubeconfig={tmp_path / 'config'}", "-n", "default", "--events", "--label-pod")
    sidecar("one", *flags, *TAKE, environment={"POD_NAMESPACE": "own"})
    wanted = {"/api/v1/namespaces/own/pods/one", "/apis/events.k8s.io/v1/namespaces/own/events"}
    eventually(lambda: wanted <= {route for route, _ in server.requests})
    assert not [route for route, _ in server.requests if "/team/" in route]


def wait_for_a_report(one):
    return eventually(lambda: [line for line in one.said if "Reported to Kubernetes" in line])[0]


def test_reports_check_the_servers_name(tls_server, sidecar, tmp_path):
    config = configure(tmp_path, tls_server.url, "certificate-authority: ca.crt", "token: t")
    wait_for_a_report(sidecar("one", config, "--tenure-resource", "--log-level=debug"))
    assert not tls_server.requests


def test_no_token_crosses_a_network_in_plain_text(request, sidecar, started, tmp_path):
    address = os.environ.get("PRIVATE_NETWORK_ADDRESS")
    if not address:  # run again in a network namespace that has a non-loopback address
        if subprocess.run(["unshare", "-rn", "true"], check=False).returncode:
            pytest.skip("needs a network namespace")
        script = 'ip link set lo up; ip address add $PRIVATE_NETWORK_ADDRESS dev lo; exec "$@"'
        test = [f"{__file__}::{request.node.name}", f"--basetemp={tmp_path.parent}/net"]
        subprocess.run(
            ["unshare", "-rn", "sh", "-ec", script, "sh", sys.executable, "-m", "pytest", *test],
            env={**os.environ, "PRIVATE_NETWORK_ADDRESS": "192.0.2.1"},
            check=True,
        )
        return
    started.append(server := RecordingServer(host=address))
    config = configure(tmp_path, server.url, user="token: secret")
    report = wait_for_a_report(sidecar("one", config, "--tenure-resource", "--log-level=debug"))
    assert "refused to send the bearer token" in report
    assert not server.requests


@pytest.mark.parametrize("change", ["replaced", "deleted"])
def test_a_sidecar_stays_in_its_cluster(change, server, sidecar, started, tmp_path):
    started.append(other := RecordingServer())
    plugin = shell_plugin('token=old; test -e "$HOME/rotated" && token=new')
    one = sidecar("one", configure(tmp_path, server.url, user=plugin), *TAKE)
    one.wait_for("held")
    configure(tmp_path, other.url, user="token: other")
    if change == "deleted":
        (tmp_path / "config").unlink()
    (tmp_path / "rotated").touch()
    server.answer = lambda asked: asked.headers["Authorization"] != "Bearer new" and UNAUTHORIZED
    eventually(lambda: server.requests[-1][1]["authorization"] == ["Bearer new"])
    one.wait_for("held")
    assert not other.requests


@pytest.mark.parametrize(
    "status, pause, times, code, requests",
    [(429, 1, 1, 0, 2), (503, 0, 3, 0, 4), (429, 0, 99, 69, 11), (429, 3600, 1, 69, 1)],
)
def test_list_obeys_retry_after(status, pause, times, code, requests, server, tmp_path):
    server.answer = lambda _: len(server.requests) <= times and (status, {}, ("Retry-After", pause))
    done = run("list", configure(tmp_path, server.url))
    assert (done.returncode, len(server.requests)) == (code, requests)


def test_list_takes_null_for_no_items(server, tmp_path):
    for document, code in (({"kind": "LeaseList", "items": None}, 0), ({"items": None}, 69)):
        server.answer = lambda _, document=document: (200, document)
        assert run("list", configure(tmp_path, server.url)).returncode == code


@pytest.mark.parametrize("command", [("list",), ("hand-over", "-l", "job")])
def test_a_redirect_is_refused_by_name(command, server, tmp_path):
    server.answer = lambda _: (307, {}, ("Location", f"{server.url}/login?state=secret"))
    done = run(*command, configure(tmp_path, server.url))
    assert done.returncode == 69 and len(server.requests) == 1
    assert f"307, a redirect to {server.url}/login; " in done.stderr


@pytest.mark.parametrize("size", [11_000, 15_000])
def test_list_keeps_a_page_size_that_fits(size, server, tmp_path):
    items = [lease(f"job{i}", {"tenure.dev/paused": "x" * size}) for i in range(150)]

    def page(request):
        query = dict(urllib.parse.parse_qsl(request.path.partition("?")[2]))
        start = int(query.get("continue", 0))
        end = start + int(query["limit"])
        more = {"continue": str(end)} if end < len(items) else {}
        return 200, {"metadata": more, "items": items[start:end]}

    server.answer = page
    done = run("list", configure(tmp_path, server.url), seconds=180)
    assert len(set(re.findall(r"job\d+", done.stdout))) == 150, done.stderr
    assert len(server.requests) == 4


@pytest.mark.thorough
def test_exec_direct_gives_up_on_a_wrong_token_or_namespace(server, process, tmp_path):
    server.answer = lambda asked: UNAUTHORIZED if "/token/" in asked.route else NOT_FOUND
    command = ("exec", "--direct", configure(tmp_path, server.url), *TAKE, "--lease=job")
    jobs = [process(name, *command, "-n", name, "--", "true") for name in ("token", "gone")]
    assert [job.wait(120) for job in jobs] == [77, 77]
    assert "401" in jobs[0].stderr and "404" in jobs[1].stderr


def test_coordinated_leader_election_is_warned_of_once(server, sidecar, tmp_path):
    def coordinate(request):
        status, document = request.usual_answer()
        document.get("spec", {})["preferredHolder"] = "other"
        return status, document

    server.answer = coordinate
    one = sidecar("one", configure(tmp_path, server.url), *TAKE)
    eventually(lambda: len(server.requests) > 4 and "spec.preferredHolder" in one.stderr)
    assert one.stderr.count("spec.preferredHolder") == 1


def test_a_connection_error_names_the_unused_proxy_variable(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"https://127.0.0.1:{closed.getsockname()[1]}"
        config = configure(tmp_path, url, "insecure-skip-tls-verify: true")
        done = run("list", config, environment={"HTTPS_PROXY": url})
    assert done.returncode == 69 and "HTTPS_PROXY is set but not used" in done.stderr


def test_a_pause_reason_keeps_its_letters(dev):
    reason = "Rückfragen: 運用 🚧"
    dev.put(lease("job", {"tenure.dev/paused": reason + "\x1b"}))
    for output, parse in (("text", str), ("json", json.loads), ("yaml", yaml.safe_load)):
        done = run("list", f"--kubeconfig={dev.kubeconfig}", "-o", output)
        assert reason + "?" in str(parse(done.stdout))


def test_runs_prints_no_control_characters(dev):
    flags = (f"--kubeconfig={dev.kubeconfig}", "--lease=job")
    run(
        "exec", "--direct", *flags, *TAKE, "--pod-name=worker", "--once", "--run-id=a", "--", "true"
    )
    dev.put(json.loads(json.dumps(dev.lease("job")).replace("worker", r"wor\u001bker")))
    assert "wor?ker" in run("runs", *flags).stdout


OVERSIZED = {
    "aliases": lambda: f"a: &a {'x' * 100_000}\nb: [{'*a,' * 20_000}]",
    "32 MiB": lambda: (
        "a0: &a0 {}\n" + "".join(f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(40))
    ),
    "its own anchor": lambda: "a: &a [*a]",
    "nesting": lambda: "[" * 200 + "]" * 200,
    "punctuation": lambda: "[" + "a," * 250_000 + "]",
    "16 MiB": lambda: "x" * (2**24 + 1),
}


@pytest.mark.parametrize("limit", OVERSIZED)
def test_a_kubeconfig_past_a_limit_is_refused(limit, tmp_path):
    (tmp_path / "config").write_text(OVERSIZED[limit]())
    done = run("list", f"--kubeconfig={tmp_path / 'config'}")
    assert done.returncode == 78 and limit in done.stderr


@pytest.mark.parametrize("text", ["a: " + "[" * 5000, "- " * 5000 + "a"], ids=["flow", "block"])
def test_nesting_past_the_parsers_own_limit_names_the_limit(text, tmp_path):
    (tmp_path / "config").write_text(text)
    done = run("list", f"--kubeconfig={tmp_path / 'config'}")
    assert done.returncode == 78 and "100 levels of nesting" in done.stderr


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_an_open_quote_is_refused_in_utf_16(encoding, server, tmp_path):
    server.answer = lambda _: (200, {"items": []})
    text = "\ufeff" + kubeconfig(f"server: '{server.url}'")
    for tail, code in (("", 0), ("a: 'cut\n", 78)):
        (tmp_path / "config").write_text(text + tail, encoding)
        assert run("list", f"--kubeconfig={tmp_path / 'config'}").returncode == code


def test_a_list_of_no_kubeconfigs_is_named():
    done = run("list", environment={"KUBECONFIG": ":"})
    assert done.returncode == 78 and "KUBECONFIG: expected a list of files" in done.stderr


def test_a_pod_name_must_be_ascii(dev):
    done = run("run", f"--kubeconfig={dev.kubeconfig}", "--lease=job", "--pod-name=jörg")
    assert done.returncode != 0 and "ASCII" in done.stderr
