"""Waiting for what must become true, and clocks as the sidecar counts them."""

import time

# Wide, because a sanitizer build on a busy machine is slow; a test that needs
# a tight bound says so itself.
GENEROUS = 20.0


def boot_now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def boot_now_ns():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def eventually(ask, seconds=GENEROUS, what="", pause=0.005):
    """Asks until the answer is true, and returns it. AssertionError after
    `seconds`, with `what` or else the last answer. If `what` is a function, it is
    called only then. `pause`: seconds between two questions."""
    deadline = time.monotonic() + seconds
    while True:
        answer = ask()
        if answer:
            return answer
        assert time.monotonic() < deadline, (
            f"not within {seconds} s: {what() if callable(what) else what or answer}"
        )
        time.sleep(pause)
