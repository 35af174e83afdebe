"""Writes, waits for the file that RUN names, and writes again."""

import os
import time

from django.core.management.base import BaseCommand
from django.db import connection


class Command(BaseCommand):
    def handle(self, **_):
        run = os.environ["RUN"]
        with connection.cursor() as sql:
            sql.execute("INSERT INTO invoice VALUES (%s)", [run])
            while not os.path.exists(run):
                time.sleep(0.05)
            sql.execute("UPDATE invoice SET customer = %s", [f"{run} done"])
