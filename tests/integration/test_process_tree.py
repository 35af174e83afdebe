"""The harness's signals."""

import os
import select
import signal
import subprocess
import sys
import time

from tests.harness.process_tree import send

# Two threads compute on one CPU, without the interpreter's lock. A third one echoes.
ECHO = """
import hashlib, os, threading
def compute():
    hashlib.pbkdf2_hmac("sha1", b"", b"", 2**30)
def echo():
    while True: os.write(1, os.read(0, 1))
threading.Thread(target=echo).start()
os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
threading.Thread(target=compute).start()
os.write(1, b"r")
compute()
"""


def test_a_stopped_process_serves_no_further_request():
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
    with subprocess.Popen([sys.executable, "-c", ECHO], **pipes) as server:
        try:
            assert server.stdout.read(1) == b"r"
            time.sleep(0.1)
            # This starves the main thread, which gets the signal.
            os.sched_setscheduler(server.pid, os.SCHED_IDLE, os.sched_param(0))
            time.sleep(0.1)
            send([server.pid], signal.SIGSTOP)
            server.stdin.write(b"x")
            assert not select.select([server.stdout], [], [], 0.3)[0]
            send([server.pid], signal.SIGCONT)
            assert server.stdout.read(1) == b"x"
        finally:
            server.kill()
