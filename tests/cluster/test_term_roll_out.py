"""A leader loop of the Python client goes through roll-outs and handovers."""

import itertools
import statistics

import pytest
from pods import ASKS, deployment
from tests.harness.manifests import container, pod_template
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
# Seconds. A lease that expired instead of being released leaves a gap of at least 13.
RELEASED = 5.0
LEADER = """
import os, pathlib, signal, socket, sys, threading, time
sys.path.insert(0, "/app")
import psycopg2, tenure

database = psycopg2.connect(os.environ["POSTGRESQL"])
database.autocommit = True
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())

def work(term):
    while not term.ended.is_set() and not stop.is_set():
        database.cursor().execute(
            "INSERT INTO tried (store, generation, pod, taken) VALUES ('term', %s, %s, true)",
            (term.generation(), socket.gethostname()))
        time.sleep(0.01)

pathlib.Path("/tmp/ready").touch()
tenure.each_term("", work, stop=stop)
"""


def test_the_next_term_follows_at_once(shop, stores, sql, shell, capsys):
    def writes():
        return sql("SELECT generation, at FROM tried WHERE store = 'term' ORDER BY number")

    def gaps_of(change, times):
        eventually(writes, 60)
        before = len(writes()) - 1
        for _ in range(times):
            generation = writes()[-1][0]
            change()
            eventually(lambda old=generation: writes()[-1][0] > old, 60, pause=0.2)
        pairs = list(itertools.pairwise(writes()[before:]))
        assert all(old <= new for (old, _), (new, _) in pairs)
        gaps = [(b - a).total_seconds() for (old, a), (new, b) in pairs if old != new]
        assert max(gaps) <= RELEASED, gaps
        return f"{statistics.median(gaps) * 1e3:.0f} / {max(gaps) * 1e3:.0f} ms in {len(gaps)}"

    app = container(
        "app", image="registry.example.com/app:1", command=["python3", "-c", LEADER],
        env=[{"name": "POSTGRESQL", "value": stores["POSTGRESQL"]}], readinessProbe=ASKS,
    )  # fmt: skip
    with shop.running(deployment("leader", pod_template({"lease": "leader"}, app))) as leader:
        roll_out = gaps_of(leader.restart, 4)
        hand_over = gaps_of(lambda: shell("tenure hand-over -n shop --lease leader"), 8)
    with capsys.disabled():
        print(f"\n  roll-out: {roll_out}; handover: {hand_over}")
