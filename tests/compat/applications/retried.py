"""A job with every option, whose first attempt at each firing fails."""

import signal
import threading

import tenure


def bill(run: tenure.ScheduledRunHandle) -> None:
    firing = f"{run.scheduled_time}, attempt {run.attempt}, since {run.last_success}"
    print("billing", firing, "under", run.generation())
    if run.attempt == 1:
        raise RuntimeError("no paper")
    run.complete()


stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
tenure.schedule(
    "billing", "0 2 29 2 *", bill, time_zone="Europe/Berlin", start_deadline=60, retries=1,
    resumes=0, retry_pause=1, max_runtime=600, overdue_after=3600, lapse=True, stop=stop,
)  # fmt: skip
