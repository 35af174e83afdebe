"""A worker that uses docs/reference/http-api.md and no client; see programs.py."""

import contextlib
import os
import threading
import time
from collections.abc import Iterator

from tests.harness import http_socket
from work import STEP, Call, WorkFailed, serve, stop

SOCKET = os.environ["TENURE_CONTROL_SOCKET"]
SHARDS = 4


def ask(method: str, target: str, seconds: float = 60) -> dict:
    """The response's fields and its `status`, which is 0 if there was none."""
    try:
        reply = http_socket.ask(SOCKET, method, target, timeout=seconds)
    except OSError as error:
        return {"status": 0, "error": str(error)}
    return reply.json() | {"status": reply.status}


@contextlib.contextmanager
def requested(target: str, timeout: float, lapse: str) -> Iterator[dict]:
    """The response to a request for a grant, whose connection stays open."""
    while True:
        with http_socket.Connection(SOCKET, 0.5) as bound:
            headers = {"Tenure-Lapse": lapse}
            bound.send("POST", f"{target}&bind=true&wait={timeout}s", headers)
            reply = None
            while not reply:
                with contextlib.suppress(TimeoutError):
                    reply = bound.read()
                if stop.is_set() and not reply:
                    raise InterruptedError("stopped while waiting")
            fields = reply.json() | {"status": reply.status}
            if timeout or "proofMs" not in fields:
                yield fields
                return


@contextlib.contextmanager
def queried(grant: str) -> Iterator[None]:
    """Shows that this process lives, even if its work hangs or the grant is lost."""
    left = threading.Event()

    def query() -> None:
        while not left.wait(1):
            ask("GET", f"/v1/grant?grant={grant}", 5)

    threading.Thread(target=query, daemon=True).start()
    try:
        yield
    finally:
        left.set()


class Grant:
    def __init__(self, fields: dict) -> None:
        self.id = fields["grant"]
        self.ended = False
        self.draining = False

    def generation(self) -> int:
        fields = ask("GET", f"/v1/grant?grant={self.id}", 5)
        self.ended |= fields["status"] != 200
        self.draining |= fields.get("draining", False)
        return 0 if self.ended else int(fields["generation"])

    def stopping(self) -> bool:
        return self.ended or self.draining or stop.is_set()

    def unlock(self, code: int) -> dict:
        release = "&release=true" if self.id.startswith("term-") else ""
        return ask("POST", f"/v1/unlock?grant={self.id}&code={code}{release}")


def run_job(call: Call) -> str:
    run = call.subject in ("run", "keyed_run")
    target = {
        "lease": "/v1/term?lease=job",
        "run": f"/v1/term?run={call.work}",
        "keyed_run": f"/v1/once?key={call.key}&run={call.work}",
        "lock": f"/v1/lock?key={call.key}&holdAtLeast={call.hold}s",
    }[call.subject]
    with requested(target, call.timeout, "unconfirmed" if run else "yes") as fields:
        if fields["status"] != 200:
            reason = fields.get("reason")
            answered = reason == "done" or (reason, call.subject) == ("busy", "lock")
            return reason if answered else f"error {fields}"
        grant = Grant(fields)
        try:
            with queried(grant.id):
                result = call.do(grant.generation, grant.stopping, (lambda: None) if run else None)
        except WorkFailed:
            grant.unlock(1)
            raise
        if run and result == "stopped":
            return f"error {grant.unlock(1)}"
        held = run or grant.generation()
        unlocked = grant.unlock(0)
        return "ok" if held and unlocked["status"] == 200 else f"error {unlocked}"


def run_shard(call: Call, number: int, grant: Grant) -> None:
    delay = 1
    while not grant.stopping():
        with contextlib.suppress(WorkFailed):
            call.do(grant.generation, grant.stopping, shard=number)
        if not grant.stopping():
            ask("POST", f"/v1/result?grant={grant.id}&code=1")
            restart, delay = time.monotonic() + delay, min(2 * delay, 30)
            while time.monotonic() < restart and grant.generation() and not grant.stopping():
                time.sleep(STEP)
    grant.unlock(0)


def follow_shards(call: Call, worker: str, running: dict[int, threading.Thread]) -> None:
    started = set()
    while not stop.is_set() or any(thread.is_alive() for thread in running.values()):
        fields = ask("GET", f"/v1/shards?grant={worker}&wait=1s", 5)
        if fields["status"] != 200:
            return
        for shard in fields["shards"]:
            number = shard["shard"]
            if shard["grant"] in started:
                continue
            if number in running and running[number].is_alive():  # its earlier work hangs
                ask("POST", f"/v1/result?grant={shard['grant']}&code=1")
                if shard["draining"]:
                    Grant(shard).unlock(0)
                continue
            started.add(shard["grant"])
            arguments = call, number, Grant(shard)
            running[number] = threading.Thread(target=run_shard, args=arguments, daemon=True)
            running[number].start()


def leave(worker: str, threads: list[threading.Thread], bound: contextlib.ExitStack) -> None:
    with bound, queried(worker):
        ask("POST", f"/v1/unlock?grant={worker}")
        for thread in threads:
            thread.join()


def run_shards(call: Call) -> str:
    running: dict[int, threading.Thread] = {}
    while not stop.is_set():
        with contextlib.suppress(OSError), contextlib.ExitStack() as bound:
            join = requested(f"/v1/join?shards={SHARDS}", call.timeout, "yes")
            fields = bound.enter_context(join)
            if fields["status"] == 200:
                follow_shards(call, fields["grant"], running)
                arguments = fields["grant"], list(running.values()), bound.pop_all()
                threading.Thread(target=leave, args=arguments, daemon=True).start()
        stop.wait(1)
    return "ok"


serve(lambda call: run_shards(call) if call.subject == "shard" else run_job(call))
