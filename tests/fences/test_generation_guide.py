"""The program of the guide to reading the generation, after a reader has added a statement."""

import http.server
import re
import signal
import socketserver
import threading

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from tests.harness.manual import Terminal, blocks, commands, shown  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

GUIDE = "docs/guides/read-the-generation.md"
# The first holder stops itself in pause().
PRELUDE = """
import io, os, signal
def pause():
    if os.environ.pop("FREEZE", ""):
        print("frozen", flush=True)
        os.kill(os.getpid(), signal.SIGSTOP)
class Rows(io.StringIO):
    def read(self, size):
        pause()
        return super().read(size)
"""
ADDED = {
    "insert": "pause(); sql.execute('INSERT INTO invoice VALUES (%s)', (generation,))",
    "copy": "sql.copy_from(Rows(str(generation)), 'invoice')",
}


class Answer(http.server.BaseHTTPRequestHandler):
    """The request for the generation came before the takeover, and the write comes after it."""

    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + self.server.server_address[-1].encode())


@pytest.fixture
def terminal(tmp_path, started, db):
    made = Terminal(tmp_path, started)
    made.environment["DATABASE_URL"] = f"postgresql://owner@127.0.0.1:{db.port}/{db.name}"
    made.follow(GUIDE, "Send it with each write")
    made.follow(GUIDE, "Fence a transaction")
    servers = [socketserver.UnixStreamServer(f"{tmp_path}/{number}", Answer) for number in (1, 2)]
    for server in servers:
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
    yield made
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.mark.parametrize("added", ADDED)
def test_only_the_frozen_holder_is_ended_and_it_writes_nothing(terminal, db, added):
    def start(generation, freeze=""):
        return terminal.start(f"env TENURE_SOCKET={generation} FREEZE={freeze} python3 {name}")

    def await_line(process, text):
        eventually(lambda: text in process.stdout, what=lambda: process.stderr)

    name, _, program = blocks(GUIDE, "Deploy the application")[0]
    program, count = re.subn(r'( +)sql.execute\("UPDATE.*\n', rf"\g<0>\1{ADDED[added]}\n", program)
    assert count == 1
    (terminal.folder / name).write_text(PRELUDE + program)
    neighbour = db.connect("owner")
    neighbour("BEGIN; INSERT INTO invoice VALUES (0)")

    old = start(1, freeze="yes")
    await_line(old, "frozen")
    await_line(start(2), "wrote under generation 2")
    old.signal(signal.SIGCONT)
    assert old.wait() != 0
    await_line(start(1), "rejected under generation 1")
    neighbour("COMMIT")
    assert db.admin("SELECT DISTINCT n FROM invoice ORDER BY n") == [(0,), (2,)]

    (demonstration,) = commands(GUIDE, "See a stale write fail")
    said = terminal.run("exec 2>&1; old=1\n" + "\n".join(demonstration.splitlines()[-2:]))
    expected = {line.replace("812", "1") for line in shown(GUIDE, "See a stale write fail")}
    assert expected <= {"...", *said.splitlines()}
