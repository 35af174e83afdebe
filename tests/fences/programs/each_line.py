"""Runs each line of standard input with the named driver at its defaults, and prints the outcome.

PyMySQL reads DATABASE_URL, and the others the PG* variables.
"""

import asyncio
import os
import sys
import urllib.parse


def reconnecting(connect):
    connection = None

    def execute(sql):
        nonlocal connection
        try:
            connection = connection or connect()
            with connection.cursor() as cursor:
                cursor.execute(sql)
            connection.commit()
        except Exception:
            connection = None
            raise

    return execute


def with_psycopg():
    import psycopg

    return reconnecting(psycopg.connect)


def with_pymysql():
    import pymysql

    url = urllib.parse.urlsplit(os.environ["DATABASE_URL"])
    return reconnecting(lambda: pymysql.connect(
        host=url.hostname, port=url.port, user=url.username, password=url.password,
        database=url.path[1:],
    ))  # fmt: skip


def with_asyncpg():
    import asyncpg

    loop = asyncio.new_event_loop()
    pool = loop.run_until_complete(asyncpg.create_pool(loop=loop))
    return lambda sql: loop.run_until_complete(pool.execute(sql))


if __name__ == "__main__":
    drivers = {"psycopg": with_psycopg, "pymysql": with_pymysql, "asyncpg": with_asyncpg}
    execute = drivers[sys.argv[1]]()
    for line in sys.stdin:
        try:
            execute(line)
            print("ok", flush=True)
        except Exception as error:
            print("failed", repr(error), flush=True)
