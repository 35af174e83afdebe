"""clients/python with Django, SQLAlchemy, APScheduler and Celery."""

# ruff: noqa: F811

import pathlib
import sys

import pytest
from python_drivers import (  # noqa: F401
    Database,
    beside_sidecar,
    database,
    name,
    server,
)
from tests.harness.guarded_writers import CLIENTS, call, need

pytestmark = [pytest.mark.usefixtures("beside_sidecar"), pytest.mark.xdist_group("python_drivers")]
SCHEDULERS = "apscheduler==3.11.4", "celery==5.7.0"
SOURCE = str(CLIENTS / "python/src")


def python(folder: pathlib.Path, *words: str, **variables: str) -> list[str]:
    environment = {"PYTHONPATH": SOURCE, **variables}
    said = call(sys.executable, "-B", *words, folder=folder, environment=environment)
    return said.splitlines()


def variables_of(database: Database) -> dict[str, str]:
    port, _, name = database.url.rpartition(":")[2].partition("/")
    return {"PGHOST": "127.0.0.1", "PGPORT": port, "PGUSER": "postgres", "PGDATABASE": name}


WITH_SQLALCHEMY = """
import logging, sys, tenure
from sqlalchemy import Column, Integer, Text, create_engine, orm, text
logging.disable()
engine, name = create_engine("postgresql://", future=True), sys.argv[1]

class Counter(orm.declarative_base()):
    __tablename__ = name
    id = Column(Text, primary_key=True)
    n = Column(Integer)

Counter.metadata.create_all(engine)
make = orm.sessionmaker(engine, expire_on_commit=False, future=True)
first, second, kept = make(), orm.scoped_session(make), []
with make.begin() as session:
    session.add(Counter(id="a", n=0))
for session in first, second, first:
    with tenure.lock(name) as lock, lock.fenced(session):
        kept.append(session.get(Counter, "a"))
        kept[-1].n += 1

def attempt(given, sql, then=lambda: None):
    try:
        with lock.fenced(given):
            given.execute(text(sql))
            then()
    except Exception as error:
        print(type(error).__name__, given.in_transaction())

STALE = "DO $$ BEGIN RAISE SQLSTATE 'FE001'; END $$"
with tenure.lock(name) as lock, engine.connect() as connection:
    for given in first, connection:
        attempt(given, STALE)
        attempt(given, "SELECT 1", given.commit)
        attempt(given, f"INSERT INTO entry VALUES ('{name}')")
        with given.begin():
            attempt(given, "SELECT 1")
print(make().get(Counter, "a").n)
"""


def test_a_reused_session_of_sqlalchemy_loses_no_update(
    database: Database, name: str, tmp_path: pathlib.Path
) -> None:
    said = python(tmp_path, "-c", WITH_SQLALCHEMY, name, **variables_of(database))
    assert said == [*["NotHeld False", "RuntimeError False", "ValueError True"] * 2, "3"]
    assert database.lines().count(name) == 2


WITH_DJANGO = """
import contextlib, logging, sys, django.conf, tenure
logging.disable()
django.conf.settings.configure(DATABASES={
    "default": {"ENGINE": "django.db.backends.postgresql", "NAME": "guarded"}})
django.setup()
from django.db import connection, transaction

def attempt(case, then=lambda: None, outer=contextlib.nullcontext, given=lambda: connection):
    try:
        with outer(), lock.fenced(given()):
            with transaction.atomic():  # as the ORM does
                connection.cursor().execute("INSERT INTO entry VALUES (%s)", [lock.key + case])
            transaction.on_commit(lambda: print(case, "hook"))
            then()
    except Exception as error:
        print(case, type(error).__name__)

STALE = "DO $$ BEGIN RAISE SQLSTATE 'FE001'; END $$"
with tenure.lock(sys.argv[1]) as lock:
    attempt("stale", lambda: connection.cursor().execute(STALE))
    attempt("marked", lambda: transaction.set_rollback(True))
    attempt("request", outer=transaction.atomic)
    attempt("driver", outer=transaction.atomic, given=lambda: connection.connection)
    attempt("good")
"""


def test_django_and_the_database_agree_on_what_was_committed(
    database: Database, name: str, tmp_path: pathlib.Path
) -> None:
    assert python(tmp_path, "-c", WITH_DJANGO, name, **variables_of(database)) == [
        "stale NotHeld", "marked TransactionManagementError", "request ValueError",
        "driver ValueError", "good hook",
    ]  # fmt: skip
    assert [line for line in database.lines() if line.startswith(name)] == [f"{name}good"]


@pytest.fixture(scope="module")
def with_schedulers(tmp_path_factory: pytest.TempPathFactory) -> str:
    """A PYTHONPATH."""
    need("pip", what="the tests with Python's schedulers")
    folder = tmp_path_factory.mktemp("schedulers")
    call(sys.executable, "-m", "pip", "install", "-q", "--no-compile", "--target", folder,
         *SCHEDULERS, folder=folder)  # fmt: skip
    return f"{SOURCE}:{folder}"


TASKS = """
import asyncio, pickle, celery, tenure
from apscheduler.events import EVENT_JOB_ERROR, EVENT_JOB_EXECUTED
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from tenure import aio

app = celery.Celery(broker="memory://")

@app.task
@tenure.once_per("366d", key="task", time_zone="UTC")
def task(run):
    print(run.key)

@tenure.once_per("366d", key="plain", time_zone="UTC")
def plain(run):
    print(run.key)

@aio.once_per("366d", key="coroutine", time_zone="UTC")
async def coroutine(run):
    print(run.key)

async def main():
    scheduler, events = AsyncIOScheduler(timezone="UTC"), asyncio.Queue()
    scheduler.add_listener(events.put_nowait, EVENT_JOB_EXECUTED | EVENT_JOB_ERROR)
    scheduler.start()
    for job in plain, coroutine:
        pickle.dumps(scheduler.add_job(job, misfire_grace_time=None))  # as a job store does
        print((await events.get()).retval)

asyncio.run(main())
app.conf.task_always_eager = True
print(task.name, task.delay().get(), task.delay().get())
"""


@pytest.mark.thorough
def test_apscheduler_and_celery_accept_a_job(with_schedulers: str, tmp_path: pathlib.Path) -> None:
    (tmp_path / "tasks.py").write_text(TASKS)
    said = python(tmp_path, "tasks.py", PYTHONPATH=with_schedulers)
    assert said == ["plain", "True", "coroutine", "True", "task", "__main__.task True False"]
