"""The commands for a workstation work in a root that has only the image's program."""

import json
import os
import subprocess

import pytest
from test_static import APART, GENEROUS
from tests.harness.manifests import GATE

MANIFEST = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "a", "annotations": {"tenure.dev/lease": "a", "tenure.dev/exec": "app"}},
    "spec": {"containers": [{"name": "app", "command": ["/bill"]}], "schedulingGates": GATE},
}


@pytest.fixture
def image(image_root):
    """As `docker run -i` starts it: the image's user, no variables, and a pipe."""
    if os.geteuid() != 0:
        pytest.skip("only root can chroot and make a network namespace")
    root, (chroot, *rest) = image_root
    (root / "tenure-lab").unlink()
    root.chmod(0o755)

    def run(*words, stdin=""):
        return subprocess.run(
            [*APART, chroot, "--userspec=65532:65532", *rest, *words],
            input=stdin, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            capture_output=True, text=True, timeout=GENEROUS, check=False,
        )  # fmt: skip

    return run


def test_inject_reads_its_input_from_a_pipe(image):
    done = image("inject", "--image=registry.example.com/tenure:1", stdin=json.dumps(MANIFEST))
    assert (done.returncode, done.stderr) == (0, "")
    assert [one["kind"] for one in json.loads(done.stdout)["items"]] == [
        "Role",
        "RoleBinding",
        "Pod",
    ]


@pytest.mark.parametrize("store", ["postgres", "mysql"])
def test_fence_prints_its_sql(image, store):
    done = image("fence", store, "--lease=billing", "--role=writer", "--login=job")
    assert done.returncode == 0 and "billing" in done.stdout, done.stderr


@pytest.mark.parametrize("words", [["check"], ["runs", "--lease=a", "--namespace=b"]])
def test_a_command_for_a_cluster_asks_for_a_kubeconfig(image, words):
    """tests/cluster/test_other_tools.py runs them as a pod."""
    done = image(*words)
    assert done.returncode == 78 and "kubeconfig" in done.stderr.lower(), done.stderr


def test_an_embedded_server_names_the_missing_program_as_the_only_remedy(image):
    done = image("run", "--embedded", "--status-socket=/status", "--control-socket=/control")
    assert done.returncode == 78
    assert "tenure-lab" in done.stderr
    assert "try --embedded" not in done.stderr
