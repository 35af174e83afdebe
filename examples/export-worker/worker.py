#!/usr/bin/env python3
"""A worker that renders an export into a file, part by part, and publishes it.

    worker.py DB open
    worker.py DB render EXPORT --into FOLDER [--part COMMAND] [--timeout SECONDS]
    worker.py DB show EXPORT

render takes the lock export:EXPORT, so it needs a sidecar with --group. --part stands
for the work of each part. Exit codes of render: 0 published, or was published already;
3 another worker replaced this one; 64 wrong usage; 75 it did not get the lock.
"""

import argparse
import contextlib
import glob
import os
import pathlib
import sqlite3
import subprocess
import sys

import tenure

REFUSED, USAGE, NOT_LOCKED = 3, 64, 75
PARTS, ROWS_A_PART = 4, 250
TABLES = """
CREATE TABLE published (export TEXT PRIMARY KEY, file TEXT NOT NULL);
CREATE TABLE fence (resource TEXT PRIMARY KEY, token INTEGER NOT NULL,
                    holder TEXT NOT NULL);
"""


class Replaced(Exception):
    pass


def refuse(text):
    print(f"worker.py: {text}", file=sys.stderr)
    sys.exit(USAGE)


def connect(given):
    try:
        db = sqlite3.connect(given.db, timeout=30, isolation_level=None)
        tables = db.execute("SELECT count(*) FROM sqlite_master").fetchone()[0]
    except sqlite3.DatabaseError as error:
        refuse(f"{given.db}: {error}")
    if given.verb == "open" and tables:
        refuse(f"{given.db} was opened before; remove it to begin anew")
    if given.verb != "open" and not tables:
        refuse(f"{given.db} has no tables; begin with `worker.py {given.db} open`")
    return db


def begin_fenced(db, lock):
    """Begins a transaction that only the lock's newest holder can commit."""
    mine = {"r": lock.key, "g": lock.generation(), "h": lock.holder}
    db.execute("BEGIN IMMEDIATE")
    db.execute("INSERT OR IGNORE INTO fence VALUES (:r, 0, '')", mine)
    # Clearing the holder always changes the row. MySQL and MariaDB count no unchanged one.
    passed = db.execute(
        "UPDATE fence SET token = :g, holder = '' WHERE resource = :r"
        " AND (token < :g OR (token = :g AND holder = :h))",
        mine,
    )
    if passed.rowcount == 0:
        raise Replaced("the store has a newer generation")
    db.execute("UPDATE fence SET holder = :h WHERE resource = :r", mine)


def published(db, export):
    row = db.execute(
        "SELECT file FROM published WHERE export = ?", (export,)
    ).fetchone()
    return row[0] if row else None


def begin(db, lock, export):
    """Raises the fence before the first read: who held the lock before can no
    longer publish. The file that was published already, or None."""
    begin_fenced(db, lock)
    file = published(db, export)
    db.execute("COMMIT")
    return file


def render(file, work):
    """Into a file of this generation's own: a file system compares no generations,
    so a stale worker must have nothing of anybody else's to write to."""
    with open(file, "w", encoding="utf-8") as out:
        for part in range(PARTS):
            work()
            for row in range(part * ROWS_A_PART, (part + 1) * ROWS_A_PART):
                out.write(f"{row},{row * row}\n")
        out.flush()
        os.fsync(out.fileno())


def publish(db, lock, export, file):
    """Readers see a whole file or none: the name is what is published."""
    begin_fenced(db, lock)
    db.execute("INSERT INTO published VALUES (?, ?)", (export, str(file)))
    db.execute("COMMIT")


def remove_others(file, export):
    """What those left who crashed, or who were refused: never published."""
    for other in file.parent.glob(f"{glob.escape(export)}.*.csv"):
        # Not the files of an export whose name only starts like this one's.
        if other != file and other.stem.removeprefix(f"{export}.").isdigit():
            other.unlink(missing_ok=True)


def run(db, lock, export, folder, work):
    done = begin(db, lock, export)
    if done:
        print(f"was published already: {done}")
        return
    file = folder / f"{export}.{lock.generation()}.csv"
    render(file, work)
    publish(db, lock, export, file)
    remove_others(file, export)
    print(f"published {file}")


def run_locked(db, given):
    with contextlib.ExitStack() as stack:
        try:
            lock = stack.enter_context(tenure.lock(f"export:{given.export}", given.timeout))
        except ValueError as error:
            refuse(error)
        except tenure.NotHeld as why:
            print(f"not locked: {why}", file=sys.stderr)
            return NOT_LOCKED

        def work():
            lock.generation()  # stops early if the lock is lost
            subprocess.run(["sh", "-c", given.part], check=True)

        try:
            with stack:  # leaving a lock that was lost raises NotHeld, too
                run(db, lock, given.export, given.into, work)
        except (Replaced, tenure.NotHeld) as why:
            print(f"refused: {why}", file=sys.stderr)
            return REFUSED
    return 0


def main(arguments):
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("db")
    verbs = parser.add_subparsers(dest="verb", required=True)
    verbs.add_parser("open")
    verbs.add_parser("show").add_argument("export")
    one = verbs.add_parser("render")
    one.add_argument("export")
    one.add_argument("--into", type=pathlib.Path, required=True)
    one.add_argument("--part", default="sleep 0.2")
    one.add_argument("--timeout", type=float)
    given = parser.parse_args(arguments)

    db = connect(given)
    if given.verb == "open":
        db.executescript(TABLES)
    elif given.verb == "show":
        print(published(db, given.export))
    else:
        return run_locked(db, given)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
