"""The worker of each entry point.

A client's worker reads one call from each line of its input, makes it as its README shows, and
appends rows to the file LEDGER (see rows.py). It exits at the end of its input, and passes SIGTERM
to the client. A line is `CALL SUBJECT WORK KEY TIMEOUT HOLD STEPS BEHAVIOUR`; times are seconds.

The work takes STEPS steps, and more while the file PIN exists. A shard's work goes on until it is
told to stop. Each step confirms the generation and notes a write. It fails instead while the file
DOWN exists.

| BEHAVIOUR | The work |
|---|---|
| succeeds | Returns early if it is told to stop or loses its grant |
| fails, broken | Fails at once |
| panics | Fails at once, in a way that ordinary error handling misses: a panic, `sys.exit` |
| hangs | Neither queries nor stops while PIN exists |
| forks | Has a child process. Under `exec`, the child does the work |
| finishes | Goes on after it is told to stop, and calls `complete()` in a run |

Of the shards, only shard 0 fails, panics or hangs, but all are broken.
"""

import dataclasses
import functools
import hashlib
import pathlib
import shutil
import sys

from tests.harness import binaries, guarded_writers
from tests.harness.process import BINARY

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
WORKERS = HERE / "workers"
CLIENTS = ROOT / "clients"


@dataclasses.dataclass(frozen=True)
class Program:
    tenure: pathlib.Path
    worker: tuple[object, ...]  # empty for `exec`
    environment: dict[str, str]


def _compile(entry: str, out: pathlib.Path) -> None:
    if entry == "go":
        command = ["go", "build", "-C", WORKERS / "go", "-o", out / "worker", "."]
    elif entry == "java":
        sources = (CLIENTS / "java/src/main/java/dev").rglob("*.java")
        command = [*guarded_writers.JAVAC, "-d", out, *sources, WORKERS / "OutcomeWorker.java"]
    else:
        guarded_writers.call("cmake", "-S", WORKERS, "-B", out, folder=out)
        command = ["cmake", "--build", out]
    guarded_writers.call(*command, folder=out, environment=guarded_writers.OFFLINE_GO, seconds=900)


def _compiled(entry: str) -> pathlib.Path:
    """Builds it again only if a source has changed."""
    out = ROOT / "build/outcomes" / entry
    paths = sorted([*(CLIENTS / entry).rglob("*"), *WORKERS.rglob("*")])
    suffixes = {"go": (".go",), "java": (".java",), "cpp": (".cc", ".h")}[entry]
    sources = b"".join(path.read_bytes() for path in paths if path.suffix in suffixes)
    stamp = out / hashlib.sha256(sources).hexdigest()
    if not stamp.exists():
        shutil.rmtree(out, ignore_errors=True)
        out.mkdir(parents=True)
        _compile(entry, out)
        stamp.touch()
    return out


@functools.cache
def program(entry: str) -> Program:
    """Raises binaries.Missing without the language's tools."""
    for tool in guarded_writers.NEEDS.get(entry, []):
        if not shutil.which(tool, path=guarded_writers.path()):
            raise binaries.Missing(f"the {entry} client needs {tool}")
    worker: tuple[object, ...] = ()
    match entry:
        case "python" | "asyncio" | "http":
            worker = sys.executable, "-B", WORKERS / f"{entry}_worker.py"
        case "node":
            worker = "node", WORKERS / "worker.mjs"
        case "shell":
            worker = "sh", WORKERS / "worker.sh"
        case "go" | "cpp":
            worker = (_compiled(entry) / "worker",)
        case "java":
            options = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"
            worker = "java", *options, "-cp", _compiled(entry), "OutcomeWorker"
    environment = {
        "CLIENTS": str(CLIENTS), "LC_ALL": "C",
        "PYTHONPATH": f"{CLIENTS}/python/src:{ROOT}",
    }  # fmt: skip
    return Program(BINARY, worker, environment)
