"""64 shards go through a roll-out, a scale-out, a frozen pod and the loss of a node, with the
chart's Role and policies, the default times and the sidecar's default memory limit."""

import collections
import time
from collections.abc import Callable, Iterator
from typing import Any

import figures
import network
import pytest
from guarded_database import Database, serving
from manifests import container, pod_template
from pods import ASKS, Shop, deployment
from postgresql_server import PostgresqlServer
from waiting import eventually

pytestmark = pytest.mark.thorough
SHARDS = 64
PATIENCE = 240  # seconds
TABLES = """
CREATE TABLE fenced (shard int, generation bigint, pod text, serial bigserial);
CREATE TABLE refused (shard int, generation bigint, pod text)"""
REFUSED = "SELECT * FROM refused"
OWNERS = """
SELECT DISTINCT ON (shard) pod FROM fenced WHERE serial > %s ORDER BY shard, serial DESC"""
STALE_WRITES = """
SELECT * FROM (
  SELECT *, max(generation) OVER (PARTITION BY shard ORDER BY serial) AS newest FROM fenced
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


@pytest.mark.parametrize("how", ["client", "exec"])
def test_no_stale_write_is_accepted(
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

        pods[0].freeze()
        try:
            wait_for_equal_shares(database, pods[1:], "frozen pod")
        finally:
            pods[0].thaw()
        wait_for_equal_shares(database, pods, "thawed pod")
        # exec may kill a resumed command before it writes.
        assert how == "exec" or database.admin(REFUSED), "no stale write was attempted"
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
    stale, refused = database.admin(STALE_WRITES), database.admin(REFUSED)
    figures.note(
        figures.SHARDS_EXEC if how == "exec" else figures.SHARDS_CLIENT,
        tenure=f"{len(stale)} stale of {writes:,} accepted writes; refused: {len(refused)}",
    )
    assert stale == []
    assert database.admin(SHARED_GENERATIONS) == []
    left = orders.labelled("lease", "tenure.dev/group", "orders")
    assert [one["metadata"]["name"] for one in left] == []
