"""The guarded writer of each language, made with its client in clients/: built once,
run and talked to."""

import contextlib
import fcntl
import os
import pathlib
import queue
import shutil
import signal
import subprocess
import sys
import threading
import time

import pytest
from tests.harness.process_tree import await_effect, send_group
from tests.harness.waiting import GENEROUS

WRITERS = pathlib.Path(__file__).resolve().parents[1] / "examples/writers"
CLIENTS = WRITERS.parents[2] / "clients"
NEEDS = {
    "shell": ["curl"],
    "python": [],
    "go": ["go"],
    "java": ["javac", "java"],
    "node": ["node"],
    "cpp": ["cmake", "make", "g++"],
}
LANGUAGES = list(NEEDS)
# Python has two clients in one package.
VARIANTS = [*LANGUAGES, "asyncio"]
# The clients whose terms are grants, and that have once().
WITH_GRANTS = ["python", "asyncio", "shell", "node", "go", "java", "cpp"]
WITH_LOCKS = ["python", "asyncio", "shell", "node", "go", "java", "cpp"]
WITH_SHARDS = ["python", "asyncio", "node", "go", "java", "cpp"]
PYTHON = ["env", f"PYTHONPATH={CLIENTS / 'python/src'}", sys.executable]
# What a bare machine has besides its PATH.
GO = "/usr/local/go/bin"
# No toolchain and no module is fetched.
OFFLINE_GO = {"GOTOOLCHAIN": "local", "GOPROXY": "off", "GOFLAGS": "-buildvcs=false"}
# A short-lived JVM spends half of its CPU time on the optimizing compiler.
QUICK_START = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"
JAVAC = "javac", *(f"-J{option}" for option in QUICK_START)


def path():
    return os.environ["PATH"] + os.pathsep + GO


def call(*command, folder, environment=None, seconds=300):
    """What it said, when it ended with 0."""
    done = subprocess.run(
        [str(word) for word in command], cwd=folder, check=False, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=seconds,
        env={**os.environ, "PATH": path(), **(environment or {})},
    )
    assert done.returncode == 0, f"{command}:\n{done.stdout}"
    return done.stdout


def _build(language, out):
    if language == "go":
        for name in ("guarded_writer", "scenarios", "scheduled"):
            source = "." if name == "guarded_writer" else f"./{name}"
            call("go", "build", "-o", out / name, source, folder=WRITERS / "go",
                 environment=OFFLINE_GO)
    elif language == "java":
        sources = (CLIENTS / "java/src/main/java").rglob("*.java")
        call(*JAVAC, "-Xlint:all", "-Werror", "-d", out, *sources,
             *WRITERS.glob("*.java"), folder=out)
    elif language == "cpp":
        call("cmake", "-S", WRITERS / "cpp", "-B", out, folder=out)
        call("cmake", "--build", out, folder=out)


def _command(language, out, program):
    java_class = program.title().replace("_", "")
    return {
        "shell": ["sh", str(WRITERS / f"{program}.sh")],
        "python": [*PYTHON, str(WRITERS / f"{program}.py")],
        "asyncio": [*PYTHON, str(WRITERS / f"{program}_asyncio.py")],
        "go": [str(out / program)],
        "java": ["java", "-XX:TieredStopAtLevel=1", "-cp", str(out), java_class],
        "node": ["node", str(WRITERS / f"{program}.mjs")],
        "cpp": [str(out / program)],
    }[language]


def need(*tools, what):
    """Skips aloud where one is missing."""
    for tool in tools:
        if not shutil.which(tool, path=path()):
            pytest.skip(f"{what.upper()} DID NOT RUN: no {tool}")


def build_once(out, build):
    """Returns the folder `out`, which the first of all workers has filled by `build(out)`."""
    out.mkdir(exist_ok=True)
    with open(out / ".lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        made = out / ".built"
        if not made.exists():
            build(out)
            made.touch()
    return out


def built(language, folder, program="guarded_writer"):
    """The command that runs it. `folder` is shared by all who test at once."""
    need(*NEEDS.get(language, []), what=f"the client for {language}")
    out = build_once(folder / f"writer-{language}", lambda out: _build(language, out))
    return _command(language, out, program)


def variants(*names, quick=("python", "shell")):
    """Parameters for a test. CI runs the `quick` ones, and all of a test that is marked `ci`."""
    return [
        name if name in quick else pytest.param(name, marks=pytest.mark.thorough)
        for name in names or VARIANTS
    ]


class Writer:
    """A running guarded writer, or another program that prints lines."""

    def __init__(self, command, folder, environment=None):
        # Neither a proxy nor somebody's curlrc may come between.
        nowhere = "http://127.0.0.1:9"
        (folder / ".curlrc").write_text(f"proxy = {nowhere}\n", encoding="ascii")
        proxies = dict.fromkeys(("http_proxy", "HTTP_PROXY", "all_proxy"), nowhere)
        self._popen = subprocess.Popen(
            command, cwd=folder,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
            start_new_session=True,
            env={
                **os.environ, **proxies, "HOME": str(folder), "PATH": path(),
                "PYTHONDONTWRITEBYTECODE": "1", **(environment or {}),
            },
        )
        self.pid = self._popen.pid
        self.heard = []
        self._lines = queue.Queue()
        self._thread = threading.Thread(target=self._listen, daemon=True)
        self._thread.start()

    def _listen(self):
        for line in self._popen.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put(None)

    def hear(self, seconds=GENEROUS):
        """The next line it prints."""
        try:
            line = self._lines.get(timeout=seconds)
        except queue.Empty:
            raise AssertionError(f"nothing heard within {seconds} s") from None
        assert line is not None, "the writer ended"
        self.heard.append(line)
        return line

    def is_silent(self, seconds):
        """Whether it prints nothing for that long."""
        time.sleep(seconds)
        return self._lines.empty()

    def hear_until(self, start, seconds=GENEROUS):
        """Lines up to the first with that start, which is returned."""
        for _ in range(100):
            line = self.hear(seconds)
            if line.startswith(start):
                return line
        raise AssertionError(f"never heard {start!r}")

    def tell(self, command):
        self._popen.stdin.write(command + "\n")

    def say(self, command, seconds=GENEROUS):
        """What it answers."""
        self.tell(command)
        return self.hear(seconds)

    def signal(self, number):
        self._popen.send_signal(number)
        await_effect([self._popen.pid], number)

    def signal_group(self, number):
        """Also to its children, as when a whole container is frozen."""
        send_group(self._popen.pid, number)

    def wait(self):
        """Its exit code."""
        return self._popen.wait(GENEROUS)

    def stop(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._popen.pid, signal.SIGKILL)
        self._popen.wait(GENEROUS)
        self._thread.join(GENEROUS)
        self._popen.stdin.close()
        self._popen.stdout.close()
