"""A CronJob that runs the Django command of tests/fences/programs/shop."""

from collections.abc import Callable
from typing import Any

import network
from frozen_job import POSTGRES_SESSIONS, TABLES, FrozenJob
from pods import Shop

DAMAGE = "with stale rows", "with duplicates", "blocked successors"


class DjangoJob(FrozenJob):
    BILLS = 50  # about a second of work
    INSTANTS = (False, 0.4), (True, 0.15), (False, 0.4), (False, 0.4), (False, 0.4)

    def __init__(self, shop: Shop, database: Any, shell: Callable[..., str], fenced: bool) -> None:
        super().__init__(shop, database, f"django-{database.name}")
        database.owner(";".join(TABLES))
        if fenced:
            tables = "--table billing_bill --table billing_counter"
            database.owner(shell(f"tenure fence postgres --lease {self.name} {tables}"))
        variables = {**database.environment, "PGHOST": network.ADDRESS}
        command = ["python3", "manage.py", "bill", str(self.BILLS)]
        self.deploy("django:1", command, variables, "postgres" if fenced else None)

    def is_blocked(self) -> bool:
        # The fence ends a wait after one second; the rest is for an overloaded machine.
        waits = "wait_event_type = 'Lock' AND query_start < now() - interval '6 s'"
        return self.value(POSTGRES_SESSIONS + waits) > 0

    def in_transaction(self) -> bool:
        return self.value(POSTGRES_SESSIONS + "state = 'idle in transaction'") > 0
