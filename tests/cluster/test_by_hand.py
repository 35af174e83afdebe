"""A person with a kubeconfig moves the lease of running pods, and pauses it."""

import subprocess

import pytest
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough


def test_a_lease_is_handed_over_and_paused(cluster, shop, ledger, sight):
    def desk(*words):
        where = ["--namespace", shop.name, "--kubeconfig", str(cluster.admin)]
        done = subprocess.run(
            [cluster.tenure, *words, *where], capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    holder = sight.holder()
    other = next(pod.name for pod in ledger.pods() if pod.name != holder)
    moved = desk("hand-over", "--lease", "ledger", "--to", other)
    assert moved.startswith(f"{other} holds lease ledger now")
    eventually(lambda: sight.holder() == other, 10)
    shop.kubectl("annotate", "lease", "ledger", "tenure.dev/paused=moving the database")
    eventually(lambda: " paused: moving the database" in desk("list"), 30)
    shop.kubectl("annotate", "lease", "ledger", "tenure.dev/paused-")
    eventually(lambda: desk("list").rstrip().endswith(" held"), 30)
