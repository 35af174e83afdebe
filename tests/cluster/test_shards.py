"""64 shards go through a roll-out, a scale-out, a frozen pod and the loss of a node, with the
chart's Role and policies, the default times and the sidecar's default memory limit."""

import collections
import signal
import time
from collections.abc import Callable, Iterator
from typing import Any

import figures
import network
import pytest
from frozen_job import named
from pods import ASKS, Shop, deployment
from tests.harness.guarded_database import Database, serving
from tests.harness.manifests import container, pod_template
from tests.harness.postgresql_server import PostgresqlServer
from tests.harness.process_tree import send_nowait
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
SHARDS = 64
PATIENCE = 240  # seconds
TABLES = """
CREATE TABLE fenced (shard int, generation bigint, pod text, serial bigserial);
CREATE TABLE unfenced (shard int, generation bigint, pod text, serial bigserial);
CREATE TABLE refused (shard int, generation bigint, pod text)"""
REFUSED = "SELECT * FROM refused"
OWNERS = """
SELECT DISTINCT ON (shard) pod FROM fenced WHERE serial > %s ORDER BY shard, serial DESC"""
STALE_WRITES = """
SELECT * FROM (
  SELECT *, max(generation) OVER (PARTITION BY shard ORDER BY serial) AS newest FROM {table}
) AS writes WHERE generation < newest"""
SHARED_GENERATIONS = """
SELECT shard, generation FROM fenced GROUP BY 1, 2 HAVING count(DISTINCT pod) > 1"""


class Server(PostgresqlServer):
    def __init__(self, folder: Any) -> None:
        # Under exec each shard has a connection, and those of a lost node stay open.
        settings = {"listen_addresses": f"127.0.0.1,{network.ADDRESS}", "max_connections": "200"}
        super().__init__(folder, settings=settings)


@pytest.fixture
def database(cluster: Any, shell: Callable[..., str]) -> Iterator[Database]:
    with serving(Server) as server:
        made = Database(server)
        made.owner(TABLES)
        made.owner(shell("tenure fence postgres --group orders --table fenced"))
        yield made


@pytest.fixture(scope="module")
def orders(cluster: Any, installed: str, shell: Callable[..., str]) -> Shop:
    shell(
        "kubectl create namespace orders\n"
        "helm upgrade tenure charts/tenure --namespace tenure-system --reuse-values"
        " --set 'groups[0].name=orders,groups[0].namespace=orders'"
    )
    cluster.wait_for_account("orders")
    return Shop(cluster, "orders")


def workers(database: Database, how: str) -> dict[str, Any]:
    variables = {**database.environment, "PGHOST": network.ADDRESS}
    app = container(
        image="registry.example.com/app:1",
        command=["/app/shard_worker.py"],
        env=[{"name": name, "value": value} for name, value in variables.items()],
        readinessProbe=ASKS,
    )
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "orders"}},
    }
    notes = {"group": "orders", "flags": "--rebalance-delay=5s"}
    if how == "exec":
        notes |= {"exec": "true", "exec-flags": f"--shards={SHARDS}"}
    template = pod_template(notes, app, topologySpreadConstraints=[spread])
    return deployment("orders", template, replicas=2)


def wait_for_equal_shares(database: Database, pods: list[Any], step: str) -> None:
    """Until every shard has a new write, and the last writers are these pods in equal shares."""
    began = time.monotonic()
    ((since,),) = database.admin("SELECT coalesce(max(serial), 0) FROM fenced")

    def shares() -> collections.Counter[str]:
        return collections.Counter(pod for (pod,) in database.admin(OWNERS, since))

    def balanced() -> bool:
        found = shares()
        return (
            found.total() == SHARDS
            and set(found) == {pod.name for pod in pods}
            and max(found.values()) - min(found.values()) <= 1
        )

    def story() -> str:
        logs = [pod.logs(name, "--tail=15") for pod in pods for name in ("tenure", "app")]
        return "\n".join([f"{step}: {shares()}", *logs])

    eventually(balanced, PATIENCE, story, pause=0.5)
    print(f"{step}: {sorted(shares().values())} after {time.monotonic() - began:.0f} s")


def stale_writes(database: Database, table: str) -> list[Any]:
    return database.admin(STALE_WRITES.format(table=table))


def freeze_and_resume(database: Database, pods: list[Any], how: str) -> None:
    """The first pod loses its shards while it is frozen, and then writes to them."""
    processes = pods[0].process_lister()
    stopped = []
    pods[0].freeze()
    try:
        try:
            wait_for_equal_shares(database, pods[1:], "frozen pod")
            if how == "exec":
                # The worst order: the commands resume before exec or a watchdog can kill them.
                stopped = named(processes(), b"/tenure")
                send_nowait(stopped, signal.SIGSTOP)
        finally:
            pods[0].thaw()
        eventually(lambda: database.admin(REFUSED), PATIENCE, "a stale write", pause=0.5)
    finally:
        send_nowait(stopped, signal.SIGCONT)


@pytest.mark.parametrize("how", ["client", "exec"])
def test_only_the_table_without_a_fence_accepts_stale_writes(
    cluster: Any, orders: Shop, database: Database, how: str
) -> None:
    with orders.running(workers(database, how)) as app:
        wait_for_equal_shares(database, app.pods(), "start")
        app.restart()
        wait_for_equal_shares(database, app.pods(), "roll-out")
        app.scale(4)
        pods = app.pods()
        wait_for_equal_shares(database, pods, "scale-out")
        assert database.admin(REFUSED) == [], "a shard moved before it was drained"

        freeze_and_resume(database, pods, how)
        wait_for_equal_shares(database, pods, "thawed pod")
        assert [pod.container("tenure")["restartCount"] for pod in pods[1:]] == [0, 0, 0]

        node = pods[0].node
        survivors = [pod for pod in pods if pod.node is not node]
        assert survivors
        node.cut_power()
        try:
            wait_for_equal_shares(database, survivors, "node lost")
        finally:
            node.start()
            cluster.connect_nodes()
            node.wait_ready()
        wait_for_equal_shares(database, pods, "node back")

    ((writes,),) = database.admin("SELECT count(*) FROM fenced")
    stale, refused = stale_writes(database, "fenced"), database.admin(REFUSED)
    damage = stale_writes(database, "unfenced")
    figures.note(
        figures.SHARDS_EXEC if how == "exec" else figures.SHARDS_CLIENT,
        tenure=f"{len(stale)} stale of {writes:,} accepted writes; refused: {len(refused)}; "
        f"without the fence: {len(damage)} stale",
    )
    assert stale == []
    assert damage, "the same writes did no damage without the fence"
    assert database.admin(SHARED_GENERATIONS) == []
    left = orders.labelled("lease", "tenure.dev/group", "orders")
    assert [one["metadata"]["name"] for one in left] == []
