"""The fences as earlier commits released them. The files in released/ never change.

dd7b0af has the same files as 0f8e0ab. install.sql is the output of `tenure fence postgres
--lease billing --group shop --table invoice`, and remove.sql that of `tenure fence postgres
--lease billing --group shop --remove`. accounts_STORE.sql is the output of `tenure fence STORE
--lease billing --role billing_writer --login billing_job`, and accounts_STORE_remove.sql that of
the same with `--remove`. key_accounts_postgres.sql has `--group shop --lock billing` in place of
the lease. The others are copies from examples/fences; later releases have the same
mariadb.sql and redis.lua as 34f421ad. Only the last release keeps its removal scripts."""

import pathlib


def released(commit: str, name: str) -> str:
    return (pathlib.Path(__file__).with_name("released") / commit / name).read_text("utf-8")
