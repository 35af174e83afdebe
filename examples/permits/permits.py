"""At most `count` holders of a key, and readers with one writer, from ordinary locks.

A holder has one of the slots KEY#0 to KEY#count-1. Callers wait in order for the lock KEY#queue,
so only the first of them polls the slots. Each function raises tenure.Busy after `timeout`
seconds, and tenure.NotHeld if its lock was lost.
"""

import contextlib
import math
import time
from collections.abc import Iterator

import tenure

POLL_INTERVAL = 0.5  # seconds


@contextlib.contextmanager
def permit(key: str, count: int, timeout: float = math.inf) -> Iterator[tenure.Lock]:
    """Holds one of the slots."""
    deadline = time.monotonic() + timeout
    with contextlib.ExitStack() as held:
        with _queue(key, count, timeout):
            slot = _take_slot(held, key, count, deadline)
        yield slot


@contextlib.contextmanager
def reading(key: str, count: int, database: object, timeout: float = math.inf) -> Iterator[None]:
    """Holds a slot, after it has made the database reject all earlier writers."""
    deadline = time.monotonic() + timeout
    with contextlib.ExitStack() as held:
        with _queue(key, count, timeout) as queue:
            with queue.fenced(database):
                pass  # writers write under this key, so their generations are now stale
            _take_slot(held, key, count, deadline)
        yield


@contextlib.contextmanager
def writing(key: str, count: int, timeout: float = math.inf) -> Iterator[tenure.Lock]:
    """Holds the queue, which keeps new callers out, after the current readers have left."""
    deadline = time.monotonic() + timeout
    with _queue(key, count, timeout) as queue:
        for number in range(count):
            with tenure.lock(f"{key}#{number}", max(0, deadline - time.monotonic())):
                pass
        queue.generation()  # raises NotHeld if the queue was lost during that wait
        yield queue


def _queue(key: str, count: int, timeout: float) -> contextlib.AbstractContextManager[tenure.Lock]:
    if count < 1:
        raise ValueError(f"count must be at least 1, not {count}")
    return tenure.lock(f"{key}#queue", timeout)


def _take_slot(held: contextlib.ExitStack, key: str, count: int, deadline: float) -> tenure.Lock:
    while True:
        for number in range(count):
            with contextlib.suppress(tenure.Busy):
                return held.enter_context(tenure.lock(f"{key}#{number}", timeout=0))
        if time.monotonic() >= deadline:
            raise tenure.Busy(f"all {count} slots of {key!r} are busy; wait longer")
        time.sleep(POLL_INTERVAL)
