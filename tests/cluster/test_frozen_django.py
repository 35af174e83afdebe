"""An unchanged Django management command, under the trials of frozen_job.py."""

import contextlib

import figures
import images
import network
import pytest
from django_job import DAMAGE, DjangoJob
from frozen_job import SEED, run_trials, summary
from soak import TRIALS
from tests.harness.guarded_database import Database, serving
from tests.harness.postgresql_server import PostgresqlServer

pytestmark = pytest.mark.thorough
AT_ONCE = min(4, TRIALS)


class Server(PostgresqlServer):
    def __init__(self, folder):
        super().__init__(folder, settings={"listen_addresses": f"127.0.0.1,{network.ADDRESS}"})


@pytest.fixture(scope="module")
def postgres(cluster):
    images.build_and_push(cluster, "django:1", images.django)
    with serving(Server) as server:
        yield server


@pytest.mark.parametrize("fenced", [True, False], ids=["fenced", "unfenced"])
def test_only_the_fence_prevents_stale_rows_and_blocked_successors(
    shop, shell, postgres, capsys, fenced
):
    with contextlib.ExitStack() as stack:
        lanes = range(AT_ONCE)
        databases = [stack.enter_context(contextlib.closing(Database(postgres))) for _ in lanes]
        counts, errors = run_trials([DjangoJob(shop, one, shell, fenced) for one in databases])

    said = summary(counts, DAMAGE)
    figures.note(figures.DJANGO_FENCED if fenced else figures.DJANGO_UNFENCED, tenure=said)
    with capsys.disabled():
        print(f"\n  fenced={fenced}, TENURE_SEED={SEED}: {said}")
    if errors:
        raise errors[0]
    assert counts["freezes"] == TRIALS
    assert any(counts[name] for name in DAMAGE) != fenced, said
