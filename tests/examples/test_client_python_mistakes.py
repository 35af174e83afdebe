"""clients/python: a mistake fails at the call, before any request."""

import subprocess
import textwrap
from collections.abc import Callable
from typing import Any

import pytest
from tests.harness.guarded_writers import PYTHON

PRELUDE = """
import asyncio, tenure
from tenure import aio
def plain(term=None): pass
def generator(term=None): yield
async def coroutine(term=None): pass
async def async_generator(term=None): yield
"""
MISTAKES = {
    "tenure.lock('a')(coroutine)": "tenure.aio",
    "tenure.lock('a')(generator)": "generator",
    "tenure.held()(coroutine)": "tenure.aio",
    "tenure.held()(async_generator)": "generator",
    "aio.lock('a')(plain)": "plain function",
    "aio.held()(async_generator)": "generator",
    "tenure.shards(1, generator)": "generator",
    "asyncio.run(aio.shards(1, async_generator))": "generator",
    "tenure.shards(1.5, plain)": "count",
    "tenure.once(plain, 'a')": "must be a function",
    "tenure.once('a', plain, key=7)": "key must be a str",
    "tenure.once('a', plain, lapse='no')": "lapse",
    "tenure.once('a', plain, stop=True)": "stop",
    "tenure.once('a', plain, timeout_ms=1)": "timeout_ms",
    "tenure.held(30)": "lease must be a str",
    "tenure.held(timeout='5')": "timeout",
    "aio.held(timeout='5')": "timeout",
    "tenure.lock(b'a')": "key must be a str",
    "aio.lock('a', hold_at_least='1h')": "hold_at_least",
}
Run = Callable[[object, str], list[str]]


@pytest.fixture
def run() -> Run:
    def lines(address: object, text: str) -> list[str]:
        sockets = f"TENURE_SOCKET={address}", f"TENURE_CONTROL_SOCKET={address}"
        command = ["env", *sockets, *PYTHON, "-B", "-c", PRELUDE + textwrap.dedent(text)]
        return subprocess.check_output(command, text=True, timeout=60).splitlines()

    return lines


def test_each_mistake_is_a_type_error_that_names_it(false: Any, run: Run) -> None:
    said = run(false.address, f"""
        for mistake in {list(MISTAKES)}:
            try:
                print("accepted", eval(mistake))
            except TypeError as error:
                print(error)
    """)  # fmt: skip
    for (mistake, named), line in zip(MISTAKES.items(), said, strict=True):
        assert named in line and not line.startswith("accepted"), mistake
    assert not false.targets


def test_a_setup_error_is_still_a_value_error(run: Run) -> None:
    assert run("none", """
        try:
            tenure.once("a", plain)
        except ValueError as error:
            print(type(error) is tenure.SetupError is aio.SetupError)
    """) == ["True"]  # fmt: skip


def test_a_decorated_function_holds_the_lock_at_each_call(member: Any, run: Run) -> None:
    assert run(member("one").control_socket, """
        def state():
            try:
                with tenure.lock("a", 0):
                    return "free"
            except tenure.Busy:
                return "busy"

        @aio.lock("a")
        async def awaited():
            return await asyncio.to_thread(state)

        called = tenure.lock("a")(state)
        print(called(), called(), asyncio.run(awaited()), asyncio.run(awaited()), state())
        try:
            tenure.lock("a")(lambda: coroutine())()
        except TypeError:
            print("refused")
    """) == ["busy busy busy busy free", "refused"]  # fmt: skip


def test_a_wrapped_generator_is_refused_and_a_returned_one_is_not(member: Any, run: Run) -> None:
    assert run(member("one").control_socket, """
        import functools
        print(list(tenure.lock("a")(lambda: generator())()))
        try:
            tenure.lock("a")(functools.wraps(generator)(lambda: generator()))()
        except TypeError:
            print("refused")
    """) == ["[None]", "refused"]  # fmt: skip


def test_an_exit_is_recorded_only_with_0_and_after_complete(member: Any, run: Run) -> None:
    assert run(member("one").control_socket, """
        def work(run):
            if completes:
                run.complete()
            raise SystemExit(code)

        for completes, code in (False, 0), (True, 3), (True, 0), (True, 0):
            try:
                print(tenure.once("r1", work, key="a"))
            except SystemExit as error:
                print("exit", error.code)
    """) == ["exit 0", "exit 3", "exit 0", "False"]  # fmt: skip
