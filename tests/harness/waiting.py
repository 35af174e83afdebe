"""Waiting for what must become true, and clocks as the sidecar counts them."""

import time

# Wide, because a sanitizer build on a busy machine is slow; a test that needs
# a tight bound says so itself.
GENEROUS = 20.0


def boot_now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def boot_now_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def poll_interval(waited: float) -> float:
    """5 ms at first, and up to 40 ms in a long wait, which would otherwise load the machine."""
    return min(max(waited / 10, 0.005), 0.04)


def eventually(ask, seconds=GENEROUS, what="", pause=None):
    """Asks until the answer is true, and returns it. AssertionError after
    `seconds`, with `what` or else the last answer. If `what` is a function, it is
    called only then. `pause`: a fixed time between two questions, in seconds."""
    began = time.monotonic()
    while True:
        answer = ask()
        if answer:
            return answer
        waited = time.monotonic() - began
        assert waited < seconds, (
            f"not within {seconds} s: {what() if callable(what) else what or answer}"
        )
        time.sleep(poll_interval(waited) if pause is None else pause)
