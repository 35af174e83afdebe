"""Work that is the wrong kind of function must be neither skipped nor repeated silently."""

import os
import subprocess

import pytest
from tests.harness.guarded_writers import CLIENTS, PYTHON

PRELUDE = """
import asyncio, tenure, tenure.aio
def generator(term):
    yield print("ran")
async def coroutine(term):
    print("ran")
"""


@pytest.fixture
def python(sidecar):
    one = sidecar("one", "--absent-lease=take", times=("--preset", "default"))
    one.wait_for("held")
    environment = os.environ | {
        "PYTHONPATH": str(CLIENTS / "python/src"),
        "TENURE_SOCKET": one.status_socket,
        "TENURE_CONTROL_SOCKET": one.control_socket,
    }
    return lambda text: subprocess.run(
        [*PYTHON, "-c", PRELUDE + text], env=environment, capture_output=True, text=True, timeout=60
    )


@pytest.mark.parametrize(
    "call",
    [
        "tenure.once('a', generator)",
        "tenure.once('a', coroutine)",
        "asyncio.run(tenure.aio.once('a', generator))",
        "tenure.each_term('', generator)",
        "tenure.each_term('', coroutine)",
    ],
)
def test_a_function_whose_body_does_not_run_is_refused(python, call):
    assert "TypeError: the work is a" in python(call).stderr
    assert python("print(tenure.once('a', lambda term: None))").stdout == "True\n"


def test_a_plain_function_runs_once_under_asyncio(python):
    call = "print(asyncio.run(tenure.aio.once('a', lambda term: print('ran'))))\n"
    assert python(call * 2).stdout == "ran\nTrue\nFalse\n"
