"""The fences as earlier commits released them. The files in released/ never change.

dd7b0af has the same files as 0f8e0ab. install.sql is the output of `tenure fence postgres
--lease billing --group shop --table invoice`, and without_tables.sql lacks the last flag.
accounts_STORE.sql is the output of `tenure fence STORE --lease billing --role billing_writer
--login billing_job`, and key_accounts_postgres.sql has `--group shop --lock billing` in place of
the lease. mariadb_term.sql has what the release's `exec` stored for a term. The others are copies
from examples/fences; later releases have the same postgresql.sql, mariadb.sql and redis.lua as
34f421ad."""

import pathlib


def released(commit: str, name: str) -> str:
    return (pathlib.Path(__file__).with_name("released") / commit / name).read_text("utf-8")
