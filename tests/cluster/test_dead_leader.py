"""The node of the leader guide's holder loses power."""

import pytest
from leader_service import NAME, ROLE, LeaderService, from_guide, without_power
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough


def test_the_successor_takes_the_dead_leader_out_of_the_service(cluster, pushed):
    ledger = LeaderService(cluster, "dead-leader", from_guide())
    ledger.settle()
    ledger.spread()
    dead = ledger.leader()

    def endpoints():
        """Also the unready ones: Kubernetes alone would keep the dead pod among those."""
        slices = ledger.labelled("endpointslice", "kubernetes.io/service-name", NAME)
        return {one["targetRef"]["name"] for part in slices for one in part["endpoints"] or []}

    with without_power(cluster, dead.node):
        eventually(lambda: dead.name not in endpoints(), 120, ledger.story, pause=0.5)
        assert dead.document["metadata"]["labels"][ROLE] == "standby"
        successor = ledger.holder(NAME).name
        eventually(lambda: ledger.traffic.servers() == {successor}, 60, ledger.story)
        assert endpoints() == {successor}
    ledger.settle()
    assert endpoints() == {successor}
    ledger.delete("deployment", NAME)
