"""A schedule whose work is missing fails `tenure runs --check` soon, and says why."""

# ruff: noqa: F811

import json

import pytest
from group_members import member  # noqa: F401
from tests.harness import http_socket
from tests.harness.job_pods import runs
from tests.harness.waiting import eventually

pytestmark = pytest.mark.quick


def listed(dev):
    jobs = json.loads(runs(dev.kubeconfig, "-A", "--output=json").stdout)["jobs"]
    return jobs[0] if jobs else {"state": "no job"}


def await_state(dev, state):
    eventually(lambda: listed(dev)["state"] == state, what=lambda: listed(dev))
    return listed(dev)


def test_a_function_past_its_limit_fails_although_it_has_retries_left(dev, member):
    socket = member("a").control_socket
    job = "key=bill&schedule=@every%201s&maxRuntime=1s&retries=3&bind=true"
    with http_socket.Connection(socket) as caller:
        assert caller.request("POST", f"/v1/schedule?{job}").status == 200
        assert "still runs past its maximum runtime" in await_state(dev, "failing")["cause"]
        runs(dev.kubeconfig, "-A", "--check", code=1)
