"""The work and the input loop of the workers in Python; see programs.py."""

import contextlib
import itertools
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator

STEP = 0.4  # seconds
stop = threading.Event()


class WorkFailed(Exception):
    pass


@contextlib.contextmanager
def forked_child() -> Iterator[None]:
    """An idle child, as in a process pool."""
    child = os.fork()
    if child == 0:
        time.sleep(600)
        os._exit(0)
    try:
        yield
    finally:
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)


class Call:
    def __init__(self, line: str) -> None:
        self.name, self.subject, self.work, self.key, *numbers, self.behaviour = line.split()
        self.timeout, self.hold, self.steps = map(int, numbers)

    def row(self, text: str, moment: float = 0) -> None:
        with open(os.environ["LEDGER"], "ab", buffering=0) as ledger:
            ledger.write(f"{moment or time.time():.6f} {self.name} {text}\n".encode())

    def do(
        self,
        generation: Callable[[], int],
        stopping: Callable[[], bool],
        complete: Callable[[], None] | None = None,
        shard: int | None = None,
    ) -> str:
        """`generation` returns 0 if the grant is lost. Returns how the work ended."""
        if not (first := generation()):
            raise WorkFailed("the grant ended before the work began")
        work = f"{self.work if shard is None else f'shard-{shard}'} {first}"
        behaviour = self.behaviour
        if shard is not None and (behaviour == "finishes" or shard and behaviour != "broken"):
            behaviour = "succeeds"
        self.row(f"start {work}")
        if behaviour in ("fails", "panics", "broken"):
            self.row(f"end {work} failed")
            if behaviour == "panics":
                sys.exit("the work panicked")
            raise WorkFailed("the work failed")
        result = "ok"
        with forked_child() if behaviour == "forks" else contextlib.nullcontext():
            for step in itertools.count():
                pinned, now = os.path.exists(os.environ["PIN"]), time.time()
                if os.path.exists(os.environ["DOWN"]):
                    self.row(f"end {work} failed")
                    raise WorkFailed("the dependency is down")
                if behaviour == "hangs" and step and pinned:
                    self.row(f"hang {work}")
                elif not stopping() and generation():
                    self.row(f"write {work}", now)
                elif behaviour != "finishes":
                    if not stopping():  # only this query failed
                        time.sleep(STEP)
                        continue
                    result = "stopped"
                    break
                if step >= self.steps and not pinned and shard is None:
                    break
                time.sleep(STEP)
        if behaviour == "finishes" and complete:
            complete()
            result = "completed"
        self.row(f"end {work} {result}")
        return result


def serve(make: Callable[[Call], str]) -> None:
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    for line in sys.stdin:
        call = Call(line)
        try:
            answer = make(call)
        except (Exception, SystemExit) as error:
            answer = f"error {type(error).__name__}: {' '.join(str(error).split())}"
        call.row(f"told {answer}")
        if stop.is_set():
            return
