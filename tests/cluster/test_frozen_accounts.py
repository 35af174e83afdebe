"""The fence with an account for each term, under the trials of frozen_job.py. The job is
unchanged, and its image has no database client."""

import contextlib
import io
import pathlib
import tarfile

import figures
import images
import network
import pytest
from account_job import DAMAGE, IMAGE, MysqlJob, PostgresJob
from frozen_job import SEED, run_trials, summary
from soak import LONG, TRIALS
from tests.harness import account_database

pytestmark = pytest.mark.thorough
AT_ONCE = min(6, TRIALS)
SERVERS = {"postgres15": "PostgreSQL", "mariadb": "MariaDB", "mysql": "MySQL"}


@pytest.fixture(scope="module")
def image(cluster):
    """The names of its files."""
    layer, config = images.plain_bills()
    images.build_and_push(cluster, IMAGE, lambda: (layer, config))
    with tarfile.open(fileobj=io.BytesIO(layer)) as files:
        return {pathlib.PurePath(name).name for name in files.getnames()}


@pytest.fixture(scope="module", params=SERVERS)
def account_server(request, cluster, tmp_path_factory):
    """Its name, and a function that makes a database."""
    folder = tmp_path_factory.mktemp(request.param)
    with account_database.serving(request.param, folder, False, network.ADDRESS) as make:
        yield SERVERS[request.param], make


@pytest.mark.parametrize("fenced", [True, False], ids=["fenced", "unfenced"])
def test_only_the_fence_prevents_stale_rows_stale_ddl_and_blocked_successors(
    shop, shell, image, account_server, capsys, fenced
):
    assert "python3" in image
    assert image.isdisjoint({"psql", "mysql", "mariadb"})
    server, make_database = account_server
    postgres = server == "PostgreSQL"

    with contextlib.ExitStack() as stack:
        jobs = []
        for _ in range(AT_ONCE):
            database = make_database()
            stack.callback(database.close_sessions)
            jobs.append((PostgresJob if postgres else MysqlJob)(shop, database, fenced))
            if fenced:
                # All fences of a MySQL server share their routines, and so their installer.
                jobs[-1].install_fence(shell, jobs[-1 if postgres else 0].database.installer)
        counts, errors = run_trials(jobs)

    said = summary(counts, DAMAGE)
    figures.note(figures.ACCOUNTS[server, fenced], tenure=said)
    with capsys.disabled():
        print(f"\n  {server}, fenced={fenced}, TENURE_SEED={SEED}: {said}")
    if errors:
        raise errors[0]
    assert counts["freezes"] == TRIALS
    assert any(counts[name] for name in DAMAGE) != fenced, said
    if LONG:  # a few trials can miss a kind of instant or of damage
        expected = ["in a transaction", "in the begin"] if fenced else DAMAGE
        assert all(counts[name] for name in expected), said
