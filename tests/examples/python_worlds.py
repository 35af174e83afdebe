"""The two places in which the Python client's contract must hold: a fake, and a real pod."""

import asyncio
import contextlib
import datetime
import threading
from typing import Any
from unittest import mock

from python_drivers import LATEST, Client, Database, Work, result_of, tenure
from tenure._job import JobRequest, Outcome
from tenure.testing import AsyncFakeRun, FakeRun, FakeSidecar
from tests.harness.dev_server import LEASES, DevServer
from tests.harness.waiting import GENEROUS


class Fake:
    """Its database has no fence."""

    def __init__(self, sidecar: FakeSidecar, database: Database) -> None:
        self._sidecar = sidecar
        self.database = database

    async def take_over(self, handle: Any) -> None:
        (handle if isinstance(handle, FakeRun | AsyncFakeRun) else self._sidecar).lose()

    async def fire(self, client: Client, key: str, work: Work) -> Outcome:
        now = datetime.datetime.now(datetime.UTC)
        run = (AsyncFakeRun if client.is_async else FakeRun)(now, key=key)
        return await client.call(lambda each: run.fire(each, **client.options), work)


class Real:
    def __init__(self, dev: DevServer, database: Database) -> None:
        self._dev = dev
        self.database = database
        database.query("UPDATE tenure.lease SET generation = NULL; DELETE FROM tenure.lock")

    async def take_over(self, handle: Any) -> None:
        """The pod loses all that it holds, and the successor of a key locks `handle` out."""
        leases = LEASES.format("default")
        for lease in self._dev.request("GET", leases).json()["items"]:
            self._dev.request("DELETE", f"{leases}/{lease['metadata']['name']}")
        if key := getattr(handle, "key", None):
            self.database.query("SELECT tenure.begin_lock('shop', %s, %s, 'next')", key, LATEST)
        async with asyncio.timeout(GENEROUS):
            with contextlib.suppress(tenure.NotHeld):
                while await result_of(handle.generation()):
                    await asyncio.sleep(0.02)

    async def fire(self, client: Client, key: str, work: Work) -> Outcome:
        """The outcome of the first attempt of a schedule."""
        stop, outcomes = threading.Event(), []

        def note(_request: object, _grant: object, outcome: Outcome) -> None:
            outcomes.append(outcome)
            job.cancel() if client.is_async else stop.set()

        def start(each: Any) -> Any:
            options = client.options or {"stop": stop}
            return client.api.schedule(key, "@every 1s", each, **options)

        with mock.patch.object(JobRequest, "log_outcome", note):
            job = asyncio.create_task(client.call(start, work))
            with contextlib.suppress(asyncio.CancelledError):
                await job
        return outcomes[0]


type World = Fake | Real
