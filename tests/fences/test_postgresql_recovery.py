"""The fence after a crash."""

import contextlib
import os
import signal

from tests.harness import store_server
from tests.harness.process_tree import send

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import psycopg2  # noqa: E402
from tests.harness.guarded_database import Database, DebianServer, serving  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"


def test_a_term_survives_a_crash_with_asynchronous_commits():
    with serving(DebianServer) as server:
        db = Database(server)
        db.fence()
        db.begin(7)
        processes = dict(db.admin("SELECT backend_type, pid FROM pg_stat_activity"))
        flusher = processes["walwriter"]
        send([flusher], signal.SIGSTOP)
        try:
            new = db.writer(8)
            new("SET synchronous_commit = off")
            new("SELECT tenure.begin_terms()")
            assert new("SHOW synchronous_commit") == [("off",)]
            new(INSERT)
        finally:
            os.kill(flusher, signal.SIGKILL)  # the server restarts and recovers
        eventually(lambda: new.outcome("SELECT") != "ok")

        def recovered():
            with contextlib.suppress(psycopg2.Error):
                return db.writer(7)

        eventually(recovered, 60)
        old = db.writer(7)
        assert old("TABLE invoice") == []  # the crash did lose an asynchronous commit
        assert old.outcome(INSERT) == "FE001"
