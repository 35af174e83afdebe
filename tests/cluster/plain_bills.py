"""Writes numbered bills, in autocommit and in transactions by turns, and creates a table for every
fifth. It knows nothing of Tenure. After an error it connects again and goes on, as a pool would.

    plain_bills.py COUNT

It connects to the MySQL server in DATABASE_URL, or else to PostgreSQL with the PG* variables.
"""

import functools
import os
import sys
import time
import urllib.parse

URL = urllib.parse.urlsplit(os.environ.get("DATABASE_URL", ""))
if URL.scheme == "mysql":
    import pymysql as driver
else:
    import psycopg2 as driver

RUN = os.environ["RUN"]
WORK = 0.015  # seconds
MAX_ERRORS = 7  # enough to try each kind of step


def connect():
    if URL.scheme == "mysql":
        return driver.connect(
            host=URL.hostname, port=URL.port, user=URL.username, password=URL.password,
            database=URL.path[1:], autocommit=True,
            ssl={"check_hostname": False} if URL.query == "tls" else None,
        )  # fmt: skip
    connection = driver.connect("")
    connection.autocommit = True
    return connection


def bill(cursor):
    cursor.execute("SELECT COALESCE(MAX(number), 0) + 1 FROM billing_bill")
    (number,) = cursor.fetchone()
    time.sleep(WORK)
    cursor.execute("INSERT INTO billing_bill (number, run) VALUES (%s, %s)", (number, RUN))


def bill_and_count(cursor):
    cursor.execute("BEGIN")
    cursor.execute("SELECT last FROM billing_counter FOR UPDATE")
    (last,) = cursor.fetchone()
    bill(cursor)
    time.sleep(WORK)
    cursor.execute("UPDATE billing_counter SET last = %s", (last + 1,))
    cursor.execute("COMMIT")


def report(cursor, number):
    cursor.execute(f"CREATE TABLE report_{RUN.replace('-', '_')}_{number} (total int)")


def steps(count):
    for number in range(count):
        if number % 5 == 1:
            yield functools.partial(report, number=number)
        yield bill_and_count if number % 2 else bill


def main(count):
    connection, errors = None, 0
    for step in steps(count):
        try:
            connection = connection or connect()
            step(connection.cursor())
        except driver.Error as error:
            print(error, file=sys.stderr)
            connection, errors = None, errors + 1
            if errors == MAX_ERRORS:
                break
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))
