"""short_journey.py as a user runs it: with a kubeconfig, kubectl and Python's standard library."""

import os
import pathlib
import signal
import subprocess
import sys

import guide_images
import pytest
from tests.harness.manual import ROOT
from tests.harness.project import IMAGE
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
OUTSIDE = "namespaces,nodes,clusterroles,clusterrolebindings,customresourcedefinitions"


@pytest.fixture
def start(cluster, pushed, tmp_path):
    """Also checks that nothing is left behind."""
    guide_images.push_public(cluster)
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/kubectl").symlink_to(pathlib.Path(cluster.kubectl_program))
    environment = {
        "KUBECONFIG": str(cluster.admin), "HOME": str(tmp_path),
        "PATH": f"{tmp_path}/bin:{os.defpath}",
    }  # fmt: skip

    def state():
        return cluster.kubectl("get", OUTSIDE, "-o=name").stdout, cluster.admin.read_text()

    # Earlier tests do not wait for the deletion of their namespaces.
    eventually(lambda: "Terminating" not in cluster.kubectl("get", "namespaces").stdout, 180)
    before = state()
    yield lambda image: subprocess.Popen(
        [sys.executable, "-S", ROOT / "tests/cluster/short_journey.py", image],
        env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )  # fmt: skip
    assert state() == before


def test_every_step_passes_with_an_image_of_another_name(start):
    journey = start(IMAGE.replace("registry.example.com", "other.example.com"))
    output = journey.communicate(timeout=900)[0]
    print(output)
    assert (journey.returncode, output.splitlines()[-1]) == (0, "9 passed, 0 failed, 0 skipped")


def test_a_missing_image_fails_with_its_name(start):
    journey = start("registry.example.com/missing:1")
    output = journey.communicate(timeout=600)[0]
    assert "a node cannot pull registry.example.com/missing:1" in output
    assert (journey.returncode, output.splitlines()[-1]) == (1, "0 passed, 1 failed, 8 skipped")


def test_an_interrupted_journey_deletes_its_namespace(start, cluster):
    journey = start(IMAGE)
    name = journey.stdout.readline().split()[-1]
    ledger = f"/apis/apps/v1/namespaces/{name}/deployments/ledger"
    eventually(lambda: cluster.find(ledger), 180, pause=0.5)
    journey.send_signal(signal.SIGTERM)
    journey.communicate(timeout=150)  # less than a guide waits for its Job
    assert journey.returncode == 130
