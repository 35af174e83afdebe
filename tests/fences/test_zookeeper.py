"""examples/fences/zookeeper against a real ZooKeeper."""

from tests.harness import store_server

store_server.need("zookeeper", ["java"], ["kazoo"], "more-stores")

import pytest  # noqa: E402
from adapter import Store  # noqa: E402
from fence_claims import DrillClaims, FenceClaims, RestoreClaims  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from tests.harness.zookeeper_server import JAR, ZookeeperServer  # noqa: E402

pytestmark = pytest.mark.thorough

store_server.need_files("zookeeper", [JAR], "tools/install_packages.sh more-stores")


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    server = ZookeeperServer(tmp_path_factory.mktemp("zookeeper"))
    yield Store("zookeeper", server.url)
    server.stop()


class TestZookeeper(FenceClaims, RestoreClaims, DrillClaims):
    def test_a_resource_whose_nodes_are_half_created_takes_writes(self, store, observer, adapter):
        """As after another writer's first step, or its crash there."""
        client = KazooClient(store.url.partition("://")[2])
        client.start(timeout=60)
        client.delete(f"/fences/{observer.resource}", recursive=True)
        client.create(f"/fences/{observer.resource}", b"0 ", makepath=True)
        client.stop()
        assert adapter("a").write(7, "first", "value")["result"] == "accepted"
        assert observer.read()["value"] == "value"
