"""examples/permits: holders that are replaced, killed or frozen, with a fence in PostgreSQL."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres"], ["psycopg2"])

import signal  # noqa: E402
import time  # noqa: E402

import pytest  # noqa: E402
from replicas import replicas  # noqa: E402, F401
from tests.harness.postgresql_server import PostgresqlServer  # noqa: E402

GUIDE = "docs/guides/locks.md"
# It holds the key until the file POD.finish exists. Its transaction is open meanwhile, so the
# database has to reject a late write, whatever the client has noticed.
HOLDER = """
import contextlib, os, sys, time, permits, psycopg2, tenure

pod, kind, timeout = os.environ["POD"], sys.argv[1], float(sys.argv[2])
database = psycopg2.connect("")

def note(event):
    with open("events", "a") as events:
        events.write(f"{pod} {event}\\n")

arguments = [database] if kind == "reading" else []
try:
    with getattr(permits, kind)("a", 2, *arguments, timeout) as lock:
        with lock.fenced(database) if lock else contextlib.nullcontext():
            note("began")
            while not os.path.exists(f"{pod}.finish"):
                time.sleep(0.1)
            if lock:
                database.cursor().execute("INSERT INTO export VALUES (%s, 1)", (pod,))
    note("ended")
except tenure.Busy:
    note("busy")
except (tenure.NotHeld, psycopg2.OperationalError):
    note("rejected")
"""
FAULTS = [
    "rollout",
    pytest.param("kill", marks=pytest.mark.thorough),
    pytest.param("freeze", marks=pytest.mark.thorough),
]


@pytest.fixture
def pods(replicas):  # noqa: F811
    with store_server.running(PostgresqlServer) as server:
        replicas.environment |= {
            "PGHOST": "127.0.0.1", "PGPORT": str(server.port), "PGUSER": "postgres",
        }  # fmt: skip
        replicas.follow(GUIDE, "Fence the table")
        replicas.write("holder.py", HOLDER)
        yield replicas


def holding(pods, name, kind):
    pod = pods.add(name, f"python3 holder.py {kind} inf")
    pods.wait_for_event(f"{name} began")
    return pod


def waiting(pods, name, kind):
    pod = pods.add(name, f"python3 holder.py {kind} inf")
    pods.wait_for(lambda: "a#queue" in str(pod.sidecar.get("/v1/locks").json()))
    time.sleep(1.5)
    assert f"{name} began" not in pods.events()
    return pod


def replace(pods, old, fault):
    """The pod "old" gives way to "new". A frozen one then goes on, and is rejected."""
    if fault == "rollout":
        old.delete()
    else:
        old.signal(signal.SIGKILL if fault == "kill" else signal.SIGSTOP)
    pods.wait_for_event("new began")
    if fault == "freeze":
        pods.write("old.finish", "")
        old.signal(signal.SIGCONT)
        pods.wait_for_event("old rejected")


def finish(pods, *names):
    """Returns the pods whose writes were accepted."""
    for name in names:
        pods.write(f"{name}.finish", "")
        pods.wait_for_event(f"{name} ended")
    return pods.run("psql -Atc 'SELECT id FROM export ORDER BY id'").split()


def test_the_programs_of_the_manual_run(pods):
    pods.create_files(GUIDE, "Allow several holders")
    pods.create_files("examples/permits/README.md", "Readers and one writer")
    program = pods.add("one", "sh -c 'python3 limited.py && python3 totals.py'").program
    assert (program.wait(90), program.stdout) == (0, "working under customer:7#0\n42\n")


@pytest.mark.parametrize("fault", FAULTS)
def test_a_third_caller_gets_only_the_slot_of_a_holder_that_is_gone(pods, fault):
    old = holding(pods, "old", "permit")
    holding(pods, "other", "permit")
    waiting(pods, "new", "permit")
    replace(pods, old, fault)
    pods.add("late", "python3 holder.py permit 3")
    pods.wait_for_event("late busy")
    assert finish(pods, "new", "other") == ["new", "other"]


@pytest.mark.thorough
def test_a_frozen_waiter_does_not_block_the_queue(pods):
    holding(pods, "one", "permit")
    holding(pods, "two", "permit")
    frozen = waiting(pods, "old", "permit")
    frozen.signal(signal.SIGSTOP)
    finish(pods, "one", "two")
    holding(pods, "new", "permit")
    frozen.signal(signal.SIGCONT)
    pods.wait_for_event("old rejected")
    assert "old began" not in pods.events()


@pytest.mark.parametrize("fault", FAULTS)
def test_a_writer_waits_for_all_readers_and_goes_before_later_ones(pods, fault):
    holding(pods, "other", "reading")
    old = holding(pods, "old", "reading")
    waiting(pods, "new", "writing")
    finish(pods, "other")
    waiting(pods, "late", "reading")
    assert "new began" not in pods.events()
    replace(pods, old, fault)
    assert "late began" not in pods.events()
    assert finish(pods, "new", "late") == ["new"]


@pytest.mark.parametrize("fault", FAULTS)
def test_a_replaced_writer_cannot_write_beside_a_reader(pods, fault):
    old = holding(pods, "old", "writing")
    waiting(pods, "new", "reading")
    replace(pods, old, fault)
    assert finish(pods, "new") == []
