"""Sidecars that belong to a group and hold no lease."""

import pytest
from tests.harness.dev_server import LEASES
from tests.harness.sidecar import Sidecar
from tests.harness.waiting import eventually


@pytest.fixture
def member(tmp_path, started, dev):
    """member("a"). With `fast`, a dead holder's grants end after 3 s, not 15 s."""

    def start(name, *flags, fast=False):
        given = ["--kubeconfig", str(dev.kubeconfig), "--group", "shop", *flags]
        made = Sidecar(tmp_path, name, given, **({} if fast else {"times": ()}))
        started.append(made)
        eventually(lambda: answers(made))
        return made

    return start


def answers(sidecar):
    assert sidecar.running, sidecar.stderr
    try:
        return sidecar.get("/v1/locks").json()["members"] > 0
    except OSError:
        return False


def records(dev, kind=""):
    """The names of the group's Leases of one kind: "lock", "shard", "worker", "wait"."""
    items = dev.request("GET", LEASES.format("default")).json()["items"]
    names = [item["metadata"]["name"] for item in items]
    return [name for name in names if name.startswith(f"shop.{kind}")]
