"""The label tenure.dev/role across a change of the holder, on a real API server."""

import http.server
import json
import threading
import time
import types

import pytest
from access import kubeconfig_access
from scene import Scene
from tests.harness.control_plane import ApiError
from tests.harness.waiting import eventually
from tests.harness.workload import ACCOUNT, write_kubeconfig

ROLE = "tenure.dev/role"
MERGE = "application/merge-patch+json"
PATCH_PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["patch"]}


class Pods(Scene):
    def __init__(self, plane, **more):
        super().__init__(plane, judged=False, **more)
        self.work.grant_rules("label", [PATCH_PODS])
        self.path = f"/api/v1/namespaces/{self.namespace}/pods"

    def create_pod(self, name, **metadata):
        pod = {
            "metadata": {"name": name, **metadata},
            "spec": {
                "serviceAccountName": ACCOUNT,
                "automountServiceAccountToken": False,
                "containers": [{"name": "app", "image": "none"}],
            },
        }
        return self.plane.request("POST", self.path, pod)["metadata"]["uid"]

    def start(self, name, role, *flags, metadata=None, **more):
        uid = self.create_pod(name, **metadata or {})
        flags = "--label-pod", f"--pod-uid={uid}", "--log-level=debug", *flags
        sidecar = self.sidecar(name, "--absent-lease=take", *flags, **more)
        self.wait_for_role(name, role)
        return sidecar

    def role(self, name):
        pod = self.plane.request("GET", f"{self.path}/{name}")
        return pod["metadata"].get("labels", {}).get(ROLE)

    def wait_for_role(self, name, role):
        eventually(lambda: self.role(name) == role, 60, f"{name} is {role}")


def statuses(sidecar, report):
    lines = [json.loads(line) for line in sidecar.stderr.splitlines() if line.endswith("}")]
    return [int(line["status"]) for line in lines if line.get("report") == report]


def marks(sidecar, lease=""):
    """The responses to its patches of other pods, once it has been the holder for a while."""
    sidecar.wait_for("held", 60, lease=lease)
    eventually(lambda: statuses(sidecar, "label on the pod")[-3:] == [200] * 3, 60)
    before = sidecar.status(lease)["renewals"]
    eventually(lambda: sidecar.status(lease)["renewals"] > before + 5, 60)
    return statuses(sidecar, "label on the predecessor")


@pytest.fixture
def delayer(plane):
    """A proxy that, once `pod` is set, fails the next write of "standby" to it and keeps that."""
    state = types.SimpleNamespace(pod=None, kept=None)

    class Forward(http.server.BaseHTTPRequestHandler):
        def forward(self):
            text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = json.loads(text) if text else None
            if self.path.endswith(f"/pods/{state.pod}") and b"standby" in text:
                state.kept = state.kept or (self.path, body)
                status, answer = 504, {}
            else:
                try:
                    kind = self.headers["Content-Type"]
                    answer = plane.request(self.command, self.path, body, patch=kind)
                    status = 200
                except ApiError as error:
                    status, answer = error.status, error.body
            text = json.dumps(answer).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_PUT = do_PATCH = forward

        def log_message(self, *_):
            pass

    def access(scene):
        url = f"http://127.0.0.1:{server.server_port}"
        path = scene.work.folder / "proxy"
        write_kubeconfig(path, url, plane.ca_bundle, {"token": "none"}, scene.namespace)
        return kubeconfig_access(path)

    def assert_late_write_fails():
        with pytest.raises(ApiError) as refusal:
            plane.request("PATCH", *state.kept, patch=MERGE)
        assert refusal.value.status == 409

    state.access, state.assert_late_write_fails = access, assert_late_write_fails
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Forward) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield state
        server.shutdown()


def test_a_successor_marks_a_dead_holder(plane):
    with Pods(plane) as scene:
        # The response is longer than the sidecar reads.
        a = scene.start("a", "holder", metadata={"annotations": {"large": "x" * 100_000}})
        b = scene.start("b", "standby")
        b.wait_for("standby")
        a.kill()
        scene.wait_for_role("a", "standby")
        assert scene.role("b") == "holder"
        assert marks(b) == [200, 200]
        b.terminate()
        assert b.wait(10) == 0 and scene.role("b") == "standby"


@pytest.mark.thorough
def test_a_holder_restores_its_label_with_one_patch_a_minute(plane):
    with Pods(plane) as scene:
        a = scene.start("a", "holder")
        marks(a)
        before = len(statuses(a, "label on the pod"))
        plane.request("PATCH", f"{scene.path}/a", {"metadata": {"labels": None}}, patch=MERGE)
        time.sleep(30)
        assert scene.role("a") is None
        scene.wait_for_role("a", "holder")
        eventually(lambda: statuses(a, "label on the pod")[before:] == [200])


def test_a_new_pod_with_the_predecessors_name_is_left_alone(plane):
    with Pods(plane) as scene:
        a, b = scene.start("a", "holder"), scene.start("b", "standby")
        b.wait_for("standby")
        plane.request("DELETE", f"{scene.path}/a?gracePeriodSeconds=0")
        scene.create_pod("a", labels={ROLE: "holder"})
        a.kill()
        assert marks(b) == [422]
        assert scene.role("a") == "holder"


def test_a_refused_mark_is_neither_repeated_nor_logged(plane):
    with Pods(plane) as scene:
        a, b = scene.start("a", "holder"), scene.start("b", "standby")
        b.wait_for("standby")
        own = {"rules": [{**PATCH_PODS, "resourceNames": ["b"]}]}
        roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{scene.namespace}/roles"
        plane.request("PATCH", f"{roles}/label", own, patch=MERGE)
        review = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        patch = {"namespace": scene.namespace, "verb": "patch", "resource": "pods", "name": "a"}
        user = f"system:serviceaccount:{scene.namespace}:{ACCOUNT}"
        question = {"spec": {"user": user, "resourceAttributes": patch}}
        eventually(lambda: not plane.request("POST", review, question)["status"]["allowed"])
        a.kill()
        assert marks(b) == [403]
        assert (scene.role("a"), scene.role("b")) == ("holder", "holder")
        lines = [json.loads(line) for line in b.stderr.splitlines() if '"report"' in line]
        assert {line["level"] for line in lines} == {"debug"}


@pytest.mark.parametrize(
    "leases,flags,more",
    [(["demo-0"], ["--slots=1"], ["demo"]), (["x", "y"], [], ["x", "y"])],
    ids=["slots", "leases"],
)
def test_with_slots_or_several_leases_nobody_is_marked(plane, leases, flags, more):
    with Pods(plane, leases=leases) as scene:
        a = scene.start("a", "holder", *flags, leases=more)
        b = scene.start("b", "standby", *flags, leases=more)
        b.wait_for("standby", lease=leases[0])
        a.kill()
        scene.wait_for_role("b", "holder")
        assert not marks(b, leases[0]) and scene.role("a") == "holder"


def test_a_late_mark_misses_a_pod_that_holds_again(plane, delayer):
    with Pods(plane) as scene:
        a = scene.start("a", "holder")
        b = scene.start("b", "standby", "--no-watch", access=delayer.access(scene))
        b.wait_for("standby")
        delayer.pod = "a"
        a.kill()
        eventually(lambda: delayer.kept, 60)
        b.kill()
        assert scene.role("a") == "holder"
        again = scene.sidecar("a", "--label-pod", "--log-level=debug")
        marks(again)
        delayer.assert_late_write_fails()


def test_a_pods_own_late_standby_misses_its_next_term(plane, delayer):
    with Pods(plane) as scene:
        a = scene.start("a", "holder", "--no-watch", access=delayer.access(scene))
        delayer.pod = "a"
        assert a.control("release", a.generation()).status == 200
        eventually(lambda: delayer.kept, 60)
        a.wait_for("held", 60)
        assert scene.role("a") == "holder"
        delayer.pod = None
        eventually(lambda: statuses(a, "label on the pod")[-3:] == [200] * 3, 60)
        delayer.assert_late_write_fails()
