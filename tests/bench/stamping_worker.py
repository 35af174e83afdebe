"""An application that prints the boot clock every 10 ms while it may work.

    stamping_worker.py client SOCKET | leader PORT | exec
"""

import pathlib
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "clients/python/src"), str(ROOT)]
STEP = 0.01


def work():
    print(time.clock_gettime_ns(time.CLOCK_BOOTTIME), flush=True)
    time.sleep(STEP)


# Each mode imports its own modules: under `exec` the start counts as time without work.
def with_client(address):
    import tenure

    reader = tenure.Reader(address=address)
    while True:
        with reader.held() as term:
            while not term.ended.is_set():
                work()


def with_elector(port):
    from tests.harness import http_socket

    while True:
        if http_socket.ask(("127.0.0.1", int(port)), "GET", "/leader").json()["leading"]:
            work()
        else:
            time.sleep(STEP)


def under_exec():
    while True:
        work()


if __name__ == "__main__":
    {"client": with_client, "leader": with_elector, "exec": under_exec}[sys.argv[1]](*sys.argv[2:])
