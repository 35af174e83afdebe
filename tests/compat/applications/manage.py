#!/usr/bin/env python3
"""The README's ./manage.py: it knows nothing of Tenure, and bills anna unless she is billed."""

import time

import psycopg2

with psycopg2.connect("") as database, database.cursor() as sql:
    sql.execute("SELECT FROM invoice WHERE customer = 'anna'")
    if sql.rowcount == 0:
        time.sleep(1)
        sql.execute("INSERT INTO invoice VALUES ('anna')")
