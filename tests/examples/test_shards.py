"""examples/shards: accounts spread over the shards of a group."""

import contextlib
import re
import signal
import sqlite3

import pytest
from pod import FAST, Gate, call, program, refused
from tests.harness.waiting import eventually

PAYMENTS = program("shards", "payments.py")


@pytest.fixture
def bank(tmp_path):
    return tmp_path / "bank.db"


@pytest.fixture
def worker(pod, bank):
    def start(shards, *flags, provider=None):
        group = ["--group", "payments", "--rebalance-delay", "200ms", "--shards", str(shards)]
        group += ["--signal-scope", "command"]
        more = ["--provider", provider] if provider else []
        return pod([*group, *flags], *PAYMENTS, "work", bank, *more)

    return start


def report(bank):
    """(booked, pending, total balance)"""
    text = call(*PAYMENTS, "report", bank)
    found = re.fullmatch(r"(\d+) booked, (\d+) pending, total balance (\d+)\n", text)
    return tuple(int(number) for number in found.groups())


def shards_with_bookings(bank, count):
    with contextlib.closing(sqlite3.connect(bank, timeout=60)) as db:
        query = "SELECT count(DISTINCT hash % ?) FROM account WHERE balance > 0"
        return db.execute(query, (count,)).fetchone()[0]


def wait_until_booked(bank, count):
    eventually(lambda: report(bank) == (count, 0, count), 60, lambda: report(bank), pause=0.2)


def test_every_payment_is_booked_once_while_pods_come_and_go(worker, bank):
    call(*PAYMENTS, "queue", bank, 16, 40)
    first = worker(4)
    # A Python that gets SIGINT while it starts exits with 1, which exec passes on.
    eventually(lambda: shards_with_bookings(bank, 4) == 4, pause=0.02)
    worker(4)
    first.process.signal(signal.SIGINT)
    assert first.wait() == 0, first.stderr
    call(*PAYMENTS, "queue", bank, 16, 1)
    wait_until_booked(bank, 16 * 41)


def test_a_drained_worker_finishes_the_payment_in_hand(worker, bank, tmp_path):
    call(*PAYMENTS, "queue", bank, 1, 1)
    gate = Gate(tmp_path)
    one = worker(1, provider=gate.command)
    gate.wait()
    one.process.terminate()
    gate.open()
    assert one.wait() == 0, one.stderr
    assert report(bank) == (1, 0, 1)


def test_a_frozen_worker_is_refused_also_after_the_count_has_changed(worker, bank, tmp_path):
    call(*PAYMENTS, "queue", bank, 1, 3)
    gate = Gate(tmp_path)
    frozen = worker(1, *FAST, provider=gate.command)
    gate.wait()
    frozen.freeze()
    worker(2, *FAST)
    wait_until_booked(bank, 3)
    gate.open()
    frozen.thaw_command_only()
    eventually(lambda: "belongs to a newer worker" in frozen.stderr)
    assert report(bank) == (3, 0, 3)


def test_what_is_missing_is_said_in_one_line(bank):
    refused(PAYMENTS, "work", bank, said="payments.py queue")
    call(*PAYMENTS, "queue", bank, 1, 1)
    refused(PAYMENTS, "work", bank, said="tenure exec --shards")
