"""A Celery application. Every pod runs both `celery beat` and `celery worker`."""

import datetime
import os

import invoices
import tenure
from celery import Celery, schedules, signals

app = Celery(broker=os.environ["BROKER"])


class EverySeconds(schedules.schedule):
    """Fires on the clock, like */N in a field of seconds, which Celery's crontab lacks."""

    def remaining_estimate(self, last_run_at: datetime.datetime) -> datetime.timedelta:
        due = (last_run_at.timestamp() // self.seconds + 1) * self.seconds
        return datetime.timedelta(seconds=due - self.now().timestamp())


@app.task
@tenure.once_per(f"{invoices.PERIOD}s", key="bill")
def bill(run: tenure.RunHandle) -> None:
    invoices.send(run.id)
    run.complete()


app.conf.beat_schedule = {"bill": {"task": "tasks.bill", "schedule": EverySeconds(invoices.PERIOD)}}


@signals.beat_init.connect
@signals.worker_ready.connect
def started(**_: object) -> None:
    invoices.note("up")
