#!/usr/bin/env python3
"""Times the Java client's fencedWith beside the fence's statements written by hand, with Spring
Boot and JPA, and prints a Markdown table."""

import argparse
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

BENCH = pathlib.Path(__file__).resolve().parent
sys.path += [str(BENCH.parents[1]), str(BENCH.parent / "examples")]

from java_programs import JAVA, jpa_application  # noqa: E402
from node_project import Database  # noqa: E402
from tests.harness import store_server  # noqa: E402
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402
from tests.harness.process import BINARY  # noqa: E402

ROWS = """
INSERT INTO account SELECT id, 0 FROM generate_series(2, 200) id;
ALTER TABLE account ADD PRIMARY KEY (id)
"""
OLD_LOCKS = """
DO $$ BEGIN FOR n IN 1..10000 LOOP
  PERFORM tenure.begin_lock('shop', 'old:' || n, 1, 'pod'); COMMIT;
END LOOP; END $$
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--calls", type=int, default=400, help="for each side of a round")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        class_path = jpa_application(folder, BENCH / "OrmTiming.java")
        port = stack.enter_context(store_server.running(PostgresqlServer)).port
        term = "SET tenure.term = 'job/1/pod'", "SELECT tenure.begin_terms()"
        Database(port).sql(*term, ROWS, "RESET tenure.term", OLD_LOCKS, "ANALYZE")
        environment = {**os.environ, "XDG_RUNTIME_DIR": str(folder)}
        flags = "--embedded", "--group=shop", "--lock-rate=0", "--no-status-tcp", "--no-probe"
        run = BINARY, "run", *flags
        sidecar = subprocess.Popen(run, env=environment, stderr=subprocess.DEVNULL)
        stack.enter_context(sidecar)
        stack.callback(sidecar.kill)
        url = f"jdbc:postgresql://127.0.0.1:{port}/billing?user=postgres"
        arguments = url, str(options.rounds), str(options.calls)
        command = *JAVA, "-cp", class_path, "shop.OrmTiming", *arguments
        subprocess.run(command, env=environment, check=True)


if __name__ == "__main__":
    main()
