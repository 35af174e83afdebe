"""`tenure exec --fence postgres` with --lock and --shards."""

from tests.harness import store_server

store_server.need("postgresql", ["initdb", "postgres", "psql"], ["psycopg2"])

import pytest  # noqa: E402
from guarded_group import Group  # noqa: E402
from tests.harness.process import Process  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

WRITE = 'psql -Xq -c "INSERT INTO invoice VALUES (${TENURE_SHARD:-100})"'


@pytest.fixture
def fenced(db, dev, tmp_path, started):
    def start(script, *flags):
        words = ["exec", "--direct", "--kubeconfig", dev.kubeconfig, "--group", "shop"]
        words += ["--fence", "postgres", *flags, "--", "sh", "-c", script]
        started.append(Process(tmp_path, f"x{len(started)}", words, db.environment))
        return started[-1]

    return start


def test_every_lock_is_begun_and_an_earlier_holder_is_refused(db, fenced):
    shop, key = Group(db), "é 'a',b/%"
    earlier = shop.begun(key, 1)
    done = fenced(WRITE, "--lock", key, "--lock", "b")
    assert done.wait(60) == 0, done.stderr
    assert (earlier.write(), db.rows(), len(shop.names())) == ("FE001", [100], 2)


def test_a_stale_lock_runs_nothing(db, fenced):
    Group(db).begun("a", 2**52)
    done = fenced("echo ran", "--lock", "a")
    assert (done.wait(60), done.stdout) == (125, "")


def test_each_firing_of_a_schedule_is_begun_for_its_command(db, fenced):
    earlier = Group(db).begun("a", 1)
    replica = fenced(WRITE, "--lock", "a", "--schedule", "@every 1s")
    eventually(lambda: len(db.rows()) >= 2, 60, lambda: replica.stderr, pause=0.05)
    assert earlier.write() == "FE001"
    assert "failed" not in replica.stderr


def test_each_shard_is_begun_for_its_command(db, fenced):
    shop = Group(db)
    earlier = shop.begun((1, 2), 1)
    worker = fenced(f"{WRITE} && exec sleep 600", "--shards", "2")
    eventually(lambda: db.rows() == [0, 1], 60, lambda: worker.stderr, pause=0.05)
    assert earlier.write() == "FE001"
    assert shop.names() == ["shop:shard:0-of-2", "shop:shard:1-of-2"]
