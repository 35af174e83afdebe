"""A healthy sidecar's log has no warning, and shows the work."""

import json

import pytest
from test_cluster_access import configure, server  # noqa: F401
from tests.harness import http_socket
from tests.harness.lease_times import steady
from tests.harness.process import run
from tests.harness.waiting import eventually

pytestmark = steady

IN_POD = {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}
FORBIDDEN = (403, {"kind": "Status", "reason": "Forbidden", "message": "it is forbidden"})


def lines(sidecar, message=None):
    said = [json.loads(line) for line in sidecar.said]
    return [line for line in said if message in (None, line["msg"])]


def finished(sidecar, count):
    eventually(lambda: len(lines(sidecar, "Finished run")) >= count, what=lambda: sidecar.stderr)
    return lines(sidecar, "Finished run")


def execute(sidecar, script, *flags):
    socket = f"--control-socket={sidecar.control_socket}"
    return run("exec", socket, "--once", *flags, "--", "sh", "-c", script).returncode


@pytest.mark.parametrize("flags", [[], ["--lock=export"]], ids=["lease", "key"])
def test_each_run_of_exec_gets_one_line(sidecar, flags):
    one = sidecar("one", "--absent-lease=take", "--group=shop")
    assert execute(one, "exit 3", "--run-id=monday", *flags) == 3
    assert execute(one, "sleep 0.2", "--run-id=monday", *flags) == 0
    assert execute(one, "exit 9", "--run-id=monday", *flags) == 0  # skipped
    assert execute(one, "true", "--run-id=tuesday", *flags) == 0
    said = finished(one, 3)
    assert [(line["run"], line["outcome"], line["exitCode"]) for line in said] == [
        ("monday", "failed", "3"),
        ("monday", "succeeded", "0"),
        ("tuesday", "succeeded", "0"),
    ]
    assert said[1]["durationMs"] >= 200
    assert (said[0].get("key"), said[0].get("lease")) == (
        ("export", None) if flags else (None, "job")
    )


def test_a_clients_run_without_a_result_is_abandoned(holder):
    def post(target):
        return http_socket.ask(holder.control_socket, "POST", target).json()

    for run_id, result in (("a", ""), ("b", "&code=0")):
        post(f"/v1/unlock?grant={post(f'/v1/term?run={run_id}&wait=20s')['grant']}{result}")
    assert [(line["run"], line["outcome"]) for line in finished(holder, 2)] == [
        ("a", "abandoned"),
        ("b", "succeeded"),
    ]


def test_the_default_role_causes_no_warning_and_no_403(server, sidecar, tmp_path):  # noqa: F811
    def refused():
        return [one for one in asked if "events" in one]

    def answer(request):
        asked.append(request.route)
        return "/leases" not in request.route and FORBIDDEN

    asked = []
    server.answer = answer
    flags = "--watch=false", "--absent-lease=take", "--no-status-tcp"
    one = sidecar("one", configure(tmp_path, server.url), *flags, environment=IN_POD)
    assert execute(one, "true", "--run-id=monday") == 0
    eventually(lambda: len(refused()) > 3, 60)
    calm = lines(one, "Left out an optional feature, which the Role omits")
    assert sorted(line["feature"] for line in calm) == ["events", "tenure-resource"]
    for line in lines(one):
        assert line["level"] == "info" and line.get("status") != "403" and "err" not in line, line


@pytest.mark.thorough
def test_the_wait_for_a_new_lease_is_explained_and_counted_down(sidecar):
    one = sidecar("one", times=())
    one.wait_for("held")
    first, *later = lines(one, "Waiting for a new Lease")
    assert "may replace a deleted one" in first["detail"]
    assert later and later[0]["remainingMs"] < first["remainingMs"] - 4000


def test_a_lease_that_is_taken_at_once_has_no_countdown(holder):
    assert holder.control("release", holder.generation()).status == 200
    eventually(lambda: len(lines(holder, "Acquired lease")) == 2)
    assert lines(holder, "Waiting for a new Lease") == []
    (ended,) = lines(holder, "Ended term to release lease")
    assert (ended["reason"], ended["detail"]) == (
        "released",
        "the pod is stopping, or the release was requested",
    )
