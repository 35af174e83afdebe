"""A WSGI application. Each gunicorn worker imports it, and so starts a scheduler of its own."""

from collections.abc import Callable

import invoices
import tenure
from apscheduler.schedulers.background import BackgroundScheduler


@tenure.once_per(f"{invoices.PERIOD}s", key="bill")
def bill(run: tenure.RunHandle) -> None:
    invoices.send(run.id)
    run.complete()


scheduler = BackgroundScheduler()
scheduler.add_job(bill, "cron", second=f"*/{invoices.PERIOD}")
scheduler.start()
invoices.note("up")


def application(_request: dict, start_response: Callable) -> list[bytes]:
    start_response("200 OK", [])
    return [b"ok\n"]
