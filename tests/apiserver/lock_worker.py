"""Takes locks in a loop, and appends what it relied on to a history.

    lock_worker.py LINK HISTORY SEED

LINK points to the control socket of the pod's present sidecar.
"""

import json
import os
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from tests.harness import http_socket
from tests.harness.waiting import boot_now_ns

KEYS = 12


def valid_until(asked, grant):
    return asked + (grant["waitedMs"] + grant["remainingMs"]["toRenewBy"]) * 1_000_000


def hold(link, chance, note):
    key = f"key-{chance.randrange(KEYS)}"
    wait = chance.choice(["0", "200ms", "2s"])
    with http_socket.Connection(link) as bound:
        asked = boot_now_ns()
        reply = bound.ask("POST", f"/v1/lock?bind=true&key={key}&wait={wait}")
        granted = boot_now_ns()
        if reply.status != 200:
            time.sleep(0.01)
            return
        grant = reply.json()
        name, until = grant["grant"], valid_until(asked, grant)
        note(name, Key=key, Generation=int(grant["generation"]), Asked=asked, Granted=granted,
             until=until, pid=os.getpid())  # fmt: skip
        try:
            # A few grants last through several renewals.
            for _ in range(10 if chance.random() < 0.005 else 0):
                asked = boot_now_ns()
                reply = http_socket.ask(link, "GET", f"/v1/grant?grant={name}&wait=200ms")
                if reply.status != 200 or boot_now_ns() > until:
                    break
                until = max(until, valid_until(asked, reply.json()))
                note(name, until=until)
            time.sleep(chance.uniform(0, 0.03))
        finally:
            note(name, stopped=boot_now_ns())
        if chance.random() < 0.5:
            http_socket.ask(link, "POST", f"/v1/unlock?grant={name}")


def main(link, history, seed):
    chance = random.Random(seed)
    file = os.open(history, os.O_WRONLY | os.O_APPEND | os.O_CREAT)

    def note(grant, **facts):
        os.write(file, json.dumps([grant, facts]).encode() + b"\n")

    while True:
        try:
            hold(link, chance, note)
        except OSError:
            time.sleep(0.05)


if __name__ == "__main__":
    main(*sys.argv[1:])
