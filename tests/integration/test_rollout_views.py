"""What `tenure list`, `tenure status` and the metrics say of a trial and a failed release."""

import json

import pytest
import yaml
from tests.harness.process import run
from tests.harness.waiting import eventually

ON_TRIAL = {"TENURE_TRIAL_GRACE_SECONDS": "30"}
ADVICE = (
    "Roll back or deploy a fix, then delete the pods of that revision that remain. "
    "For one more attempt, only delete them"
)


@pytest.mark.quick
def test_every_view_names_the_trial_and_then_the_failed_pod(sidecar, gated, dev, tmp_path):
    def start(name, script=None):
        own = sidecar(
            name, "--trial-timeout=1m", "--absent-lease=take", "--lease-duration=5s", times=(),
            environment={"POD_TEMPLATE_HASH": name[0]},
        )  # fmt: skip
        eventually(lambda: own.certainty() in ("held", "standby"))
        if script:
            flags = [f"--probe-state={tmp_path}/{name}.state"]
            gated(own, "sh", "-c", script, flags=flags, environment=ON_TRIAL)
        return own

    def listed(*flags):
        return run("list", f"--kubeconfig={dev.kubeconfig}", *flags)

    def status(pod):
        return run("status", f"--status-socket={pod.status_socket}").stdout

    def is_proven(name):
        run("probe", f"--state={tmp_path}/{name}.state", "--for=readiness", environment=ON_TRIAL)
        return listed().stdout.endswith("  held\n")

    def stalled(pod):
        return 'tenure_rollout_stalled{lease="job"} 1' in pod.probe("/metrics").text

    old = start("a1", "exec sleep 600")
    eventually(lambda: listed().stdout.endswith("  held; revision a is on trial\n"))
    assert "; revision a is on trial" in status(old) and not stalled(old)
    eventually(lambda: is_proven("a1"), pause=0.2)
    assert listed().stderr == ""

    new, sibling = start("b1", "exit 1"), start("b2")
    rollout = {"revision": "a", "state": "proven", "failed": [{"revision": "b", "pod": "b1"}]}
    for pod in (old, new, sibling):
        eventually(lambda pod=pod: pod.status().get("rollout") == rollout, what=pod.status)
        assert status(pod).count("Roll back") == 1 and " in pod b1" in status(pod)
    assert ADVICE in status(old)
    assert [stalled(pod) for pod in (old, new, sibling)] == [False, True, False]
    table = listed()
    assert table.stdout.endswith("  held; revision b has failed in pod b1\n")
    assert ADVICE in " ".join(table.stderr.split()) and table.returncode == 0
    (lease,) = json.loads(listed("--output=json").stdout)["leases"]
    assert (lease["state"], lease["rollout"]) == ("held", rollout)
    assert yaml.safe_load(listed("--output=yaml").stdout)["leases"][0]["rollout"] == rollout

    new.stop()
    eventually(lambda: listed().stdout.endswith("  held\n"))
