"""A firing resumes if an outage takes its inner lock, and fails if that lock is only busy."""

import datetime
import time

import pytest
import tenure
from replicas import replicas  # noqa: F401
from tenure.testing import FakeRun
from tests.harness.guarded_writers import CLIENTS

# ruff: noqa: F811

RARE = "@every 8000h"
PYTHON_JOB = f"""
import os, tenure

def bill(run):
    os.system("./begin")
    with tenure.lock("customer", timeout=0):
        run.complete()

tenure.schedule("bill", "{RARE}", bill, retry_pause=0.1)
"""
SCRIPTS = {
    "exec": "./begin; tenure exec --lock customer --timeout 1s -- true || exit 1",
    "shell": ". clients/shell/tenure.sh; ./begin; tenure_lock -t 0 customer || exit 1",
}


@pytest.mark.parametrize(
    "job", ["python", "exec", pytest.param("shell", marks=pytest.mark.thorough)]
)
@pytest.mark.parametrize("obstacle", ["outage", pytest.param("busy", marks=pytest.mark.thorough)])
def test_only_an_outage_lets_the_firing_resume(replicas, dev, job, obstacle):
    replicas.write("begin", "echo began >> events; until [ -e go ]; do sleep 0.05; done")
    replicas.write("job", SCRIPTS.get(job, PYTHON_JOB).replace("clients/", f"{CLIENTS}/"))
    command = f"tenure exec --lock bill --schedule '{RARE}' --retry-pause 100ms -- sh job"
    # The outage is too short for the firing to lose its own key.
    times = "--lease-duration", "120s"
    pod = replicas.add("one", "python3 job" if job == "python" else command, times=times)
    replicas.fire("bill", 1)
    replicas.wait_for_event("began")
    if obstacle == "busy":
        with tenure.lock("customer", control_socket=str(pod.sidecar.control_socket)):
            replicas.write("go", "")
            assert replicas.outcomes("bill", 1) == ["failed"]
        return
    dev.fault("fail", status=503)
    replicas.write("go", "")
    time.sleep(8)
    dev.heal()
    assert replicas.outcomes("bill", 2) == ["interrupted", "succeeded"]


class Stale(Exception):
    sqlstate = "FE001"


def caused(error, cause):
    error.__cause__ = cause
    return error


def in_a_cycle():
    first = KeyError()
    return caused(first, caused(ValueError(), first))


ERRORS = [
    (tenure.NotHeld("uncertain"), "interrupted"),
    (caused(KeyError(), caused(OSError(), tenure.NotHeld("uncertain"))), "interrupted"),
    (caused(SystemExit(1), tenure.NotHeld("uncertain")), "interrupted"),
    (caused(KeyError(), tenure.Busy("busy")), "failed"),
    (caused(tenure.NotHeld("the fence refused the transaction"), Stale()), "failed"),
    (in_a_cycle(), "failed"),
    (ExceptionGroup("tasks", [tenure.NotHeld("uncertain")]), "interrupted"),
]


@pytest.mark.parametrize("error,status", ERRORS)
def test_python_looks_for_a_loss_among_the_causes(error, status):
    def work(_):
        raise error

    assert FakeRun(datetime.datetime.now(datetime.timezone.utc)).fire(work).status == status
