"""tenure.shards() for threads."""

import contextlib
import threading
import time
from collections.abc import Callable
from typing import TypeVar

from . import (
    BETWEEN_TERMS,
    CHECK_STOP_EVERY,
    REOPEN_AFTER,
    Claim,
    NotHeld,
    _check_ran,
    _check_stop,
    _check_work,
    _now,
    _sleep,
)
from ._assignment import (
    BETWEEN_QUERIES,
    QUERY_FOR,
    Assignment,
    BaseShard,
    Listed,
    Running,
    poll_interval,
    shard_count,
)
from ._django import close_broken_connections
from ._fenced import fenced
from ._grant import FAILED, Grant, unlock_message
from ._grant_kinds import JoinRequest
from ._granted_term import acquire, send
from ._turns import turns_for

_Connection = TypeVar("_Connection")


class Shard(BaseShard):
    """A shard that this pod holds."""

    def __init__(self, grant: Grant, number: int, count: int, listed: Listed) -> None:
        super().__init__(grant, number, count, listed)
        self.stopping = threading.Event()  # set when the shard drains or is lost

    def generation(self) -> int:
        """The fencing token for a write that begins now, also while the shard drains.
        Queries the sidecar each time. Raises NotHeld."""
        with turns_for(self._source._address, "shards").take():
            until = _now() + QUERY_FOR
            while not self._is_answered(
                claim := Claim() if self._why else self._source._ask(), until
            ):
                time.sleep(BETWEEN_QUERIES)
            return self._generation_of(claim)

    def fenced(self, connection: _Connection) -> contextlib.AbstractContextManager[_Connection]:
        """As Term.fenced(). It also works while the shard drains."""
        return fenced(self, self.generation, connection)

    def _stop(self) -> None:
        self.stopping.set()


class _Worker:
    """Runs the shards of one worker grant, each in a thread."""

    def __init__(
        self, grant: Grant, count: int, work: Callable[[Shard], object], running: Running
    ) -> None:
        self._grant = grant
        self._work = work
        self._running = running
        self._assignment = Assignment(grant, count, Shard)
        self._threads: list[threading.Thread] = []
        # A disconnect tells the sidecar that all work has stopped.
        self.closer = threading.Thread(target=self._close, name="tenure", daemon=True)

    def run(self, stop: threading.Event | None) -> None:
        """Returns after a loss, or after `stop` and the drain. Lost work may still be running;
        `closer` ends when it has returned."""
        try:
            try:
                self._follow(stop)
            finally:  # also for KeyboardInterrupt
                self._assignment.leave()
                send(self._grant, *self._grant.unlock_message(None))  # also admits the next join
                self._follow(None)
        finally:
            self._assignment.lose("shards() has ended")
            try:
                self.closer.start()
            except RuntimeError:  # out of threads
                self._close()

    def _close(self) -> None:
        """Other pods stay out of lost shards for as long as their worker is queried."""
        ask_at = _now() + REOPEN_AFTER
        for thread in self._threads:
            while thread.is_alive():
                thread.join(ask_at - _now())
                if _now() >= ask_at:
                    self._grant._ask()
                    ask_at = _now() + REOPEN_AFTER
        self._grant.close()

    def _follow(self, stop: threading.Event | None) -> None:
        while self._assignment.needs_polls() and not (stop and stop.is_set()):
            asked = _now()
            response = send(self._grant, *self._grant.poll_message(self._assignment.claim), stop)
            if stop and stop.is_set():
                return
            self._start(self._assignment.hear(response, asked))
            self._running.log_overdue()
            time.sleep(max(0.0, asked + poll_interval(response) - _now()))

    def _start(self, due: list[Shard]) -> None:
        if due:
            self._threads = [thread for thread in self._threads if thread.is_alive()]
        try:
            while due:
                name = f"tenure-shard-{due[0].number}"
                thread = threading.Thread(target=self._serve, args=due[:1], name=name, daemon=True)
                thread.start()
                self._threads.append(thread)
                del due[0]
        finally:  # out of threads, or interrupted: the drain must not wait for these
            for shard in due:
                shard._active = False

    def _serve(self, shard: Shard) -> None:
        while not shard.stopping.is_set():
            if self._running.enter(shard):
                began = _now()
                self._send_result(shard, self._perform(shard))
                shard.stopping.wait(shard._back_off(began))
            else:
                self._wait_for_earlier_work(shard)
        shard._lose("the shard was unlocked")
        with turns_for(self._grant._address, "unlocks").take():
            # Else the worker's grant is about to be closed, which unlocks all.
            if not self._assignment.is_lost or self._running.has_any_of(self._grant):
                send(self._grant, *unlock_message(shard._source._query))
        shard._active = False

    def _perform(self, shard: Shard) -> int:
        try:
            close_broken_connections()
            _check_ran(self._work(shard))
        except BaseException as error:  # SystemExit would leave the shard without work
            shard._report(error)
            return FAILED
        finally:
            self._running.leave(shard)
        return 0

    def _wait_for_earlier_work(self, shard: Shard) -> None:
        """Each back-off in which it does not return is a failure, so the shard moves."""
        until = _now() + shard._back_off(_now())
        while shard.number in self._running and not shard.stopping.wait(CHECK_STOP_EVERY):
            if _now() >= until:
                self._send_result(shard, FAILED)
                return

    def _send_result(self, shard: Shard, code: int) -> None:
        if not shard.stopping.is_set():
            with turns_for(self._grant._address, "results").take():
                send(self._grant, *shard._result_message(code))


def shards(
    count: int,
    work: Callable[[Shard], object],
    *,
    stop: threading.Event | None = None,
    control_socket: str = "",
) -> None:
    """Calls `work` in a thread for each of this pod's share of `count` shards, until `stop`
    is set. Then it drains them all and returns.

    `work` should run until `shard.stopping` is set; the shard moves when it returns. Work that
    ends earlier is restarted with back-off, and its errors go to the logger "tenure". Raises
    SetupError as lock() does, and NotHeld if no sidecar answers in the first 30 seconds."""
    _check_work(work)
    _check_stop(stop)
    count, running, pause = shard_count(count), Running(), 0.0
    workers: list[_Worker] = []  # the latest, and those with work that has not returned
    try:
        while not _sleep(pause, stop):
            try:
                grant = acquire(JoinRequest(count, control_socket, bool(workers)), stop)
            except NotHeld:
                if stop and stop.is_set():
                    return
                raise
            assert grant
            began = _now()
            workers = [worker for worker in workers if worker.closer.is_alive()]
            workers.append(_Worker(grant, count, work, running))
            workers[-1].run(stop)
            pause = began + BETWEEN_TERMS - _now()
    finally:
        for worker in workers:
            while worker.closer.is_alive():
                worker.closer.join(BETWEEN_TERMS)
                running.log_overdue()
