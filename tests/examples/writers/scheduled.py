"""Runs schedule() until SIGTERM: scheduled.py KEY EXPRESSION ACTS [OPTION=VALUE...]

Options have their names in the HTTP API, and durations are milliseconds. Each attempt prints
"began ID SECONDS ATTEMPT LAST_SUCCESS_SECONDS GENERATION", and does the next of the
comma-separated ACTS. The last act repeats.

ok        returns
fail      fails with the text in $ERROR, or "broken"
crash     fails in the harshest way that the language can survive
wait      waits until it is told to stop, prints "told", and returns
complete  as wait, but calls complete()
write     as wait, but then asks for the generation, which fails
hang      never returns
lock      takes the lock "inner" without waiting, and fails with that error as its cause

With $SECOND_KEY, another function is scheduled too, under that key.

The other languages' programs do the same.
"""

import os
import re
import signal
import sys
import threading

import tenure

key, expression, acts = sys.argv[1], sys.argv[2], sys.argv[3].split(",")


def options():
    for name, value in (each.split("=", 1) for each in sys.argv[4:]):
        if name in ("retries", "resumes"):
            value = int(value)
        elif name != "timeZone":
            value = True if name == "lapse" else int(value) / 1000
        yield re.sub("[A-Z]", lambda letter: f"_{letter[0].lower()}", name), value


def begin(run, generation):
    """Returns the act, unless that fails."""
    last = int(run.last_success.timestamp()) if run.last_success else 0
    seconds = int(run.scheduled_time.timestamp())
    print("began", run.id, seconds, run.attempt, last, generation, flush=True)
    act = acts.pop(0) if len(acts) > 1 else acts[0]
    if act == "fail":
        raise RuntimeError(os.environ.get("ERROR", "broken"))
    if act == "crash":
        sys.exit("crashed")
    return act


def work(run):
    if (act := begin(run, run.generation())) == "lock":
        try:
            with tenure.lock("inner", 0):
                pass
        except tenure.NotHeld as error:
            raise RuntimeError("cannot bill") from error
    elif act != "ok":
        run.ended.wait()
        print("told", flush=True)
        if act == "complete":
            run.complete()
        if act == "hang":
            threading.Event().wait()
        if act == "write":
            run.generation()


if __name__ == "__main__":
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    if second := os.environ.get("SECOND_KEY"):
        threading.Thread(target=tenure.schedule, args=(second, expression, id), daemon=True).start()
    try:
        tenure.schedule(key, expression, work, stop=stop, **dict(options()))
        print("stopped", flush=True)
    except tenure.SetupError as error:
        print("setup:", error, flush=True)
