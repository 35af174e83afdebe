"""A lone worker without probes, trials or minReadySeconds gets releases without an executable."""

import pytest
from reader import Reader
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough


def test_no_such_release_replaces_the_working_pod(cluster, pushed, shell):
    team = Reader(cluster, shell, "bad-release")

    def release(command):
        team.run(
            f"kubectl create deployment worker --image=busybox --dry-run=client -oyaml -- {command}"
            f" | tenure inject --image={IMAGE} --workload=deployment/worker --lease=worker"
            " --exec=busybox --flags=--trial-timeout=0 | kubectl apply -f -"
        )

    def has_restarted(command):
        return any(
            status["restartCount"]
            for pod in team.documents()
            for status in pod["status"].get("containerStatuses", [])
            if command in pod["spec"]["containers"][0]["command"]
        )

    release("sleep 3600")
    team.rolled_out("worker")
    good = team.names()
    for number in range(8):  # the kubelet sees only some of them running
        release(command := f"/app/missing-{number}")
        team.until(lambda command=command: has_restarted(command))
        assert team.names() - team.unready() == good
    team.delete("deployment", "worker")
