"""Makes a build write the trials of revisions."""

import json
import pathlib
from typing import Any

from rig import LEASE, Rig
from tests.harness.waiting import eventually
from three_pods import PATIENCE, TIMINGS

SERVES, CRASHES = "echo $TENURE_GENERATION; exec sleep 600", "exit 1"
# As injection sets them for a container with a readiness check.
VARIABLES = {"TENURE_TRIAL_GRACE_SECONDS": "30", "TENURE_TRIAL_START_SECONDS": "120"}


class TrialPod:
    """A sidecar and `tenure exec`. Its readiness check passes while the file `healthy` exists."""

    def __init__(
        self, rig: Rig, program: pathlib.Path, revision: str, script: str, *flags: str
    ) -> None:
        self._rig, self._program = rig, program
        self.sidecar = rig.sidecar(*TIMINGS, *flags, program=program, POD_TEMPLATE_HASH=revision)
        eventually(lambda: self.sidecar.certainty() in ("held", "standby"), PATIENCE)
        self.healthy = rig.folder / f"{self.sidecar.name}.healthy"
        self.healthy.touch()
        self._state = self.healthy.with_suffix(".state")
        self.command = rig.start(
            "exec", f"--control-socket={self.sidecar.control_socket}",
            f"--probe-state={self._state}", "--", "sh", "-c", script,
            program=program, environment=VARIABLES,
        )  # fmt: skip

    def probe_until(self, *lines: str) -> None:
        """Plays the kubelet until the Lease's revisions have lines that begin like these."""
        check = "exec=/usr/bin/test", "exec=-e", f"exec={self.healthy}", "period=1", "failures=1"
        words = f"--state={self._state}", "--for=readiness", *(f"--readiness={w}" for w in check)

        def stored() -> str:
            return "\n" + self._rig.annotations().get("tenure.dev/revisions", "")

        def has_lines() -> bool:
            self._rig.run("probe", *words, program=self._program, environment=VARIABLES)
            return all(f"\n{line}" in stored() for line in lines)

        eventually(has_lines, PATIENCE, lambda: stored() + self.command.stderr, pause=0.3)


def listed(rig: Rig, program: pathlib.Path) -> Any:
    done = rig.run("list", f"--kubeconfig={rig.dev.kubeconfig}", "-o", "json", program=program)
    (lease,) = json.loads(done.stdout)["leases"]
    return lease["rollout"]


def write_trials(rig: Rig, program: pathlib.Path) -> dict[str, Any]:
    """The Lease and its listing: revision a is proven, b then fails, and a turns unready."""

    def state() -> dict[str, Any]:
        return {"lease": rig.dev.lease(LEASE), "listed": listed(rig, program)}

    leader = TrialPod(rig, program, "a", SERVES, "--trial-timeout=15s")
    leader.probe_until("proven a", "healthy ")
    states = {"proven": state()}
    TrialPod(rig, program, "b", CRASHES)
    eventually(lambda: len(leader.command.stdout.split()) == 2, PATIENCE)
    leader.probe_until("tried b ", f"healthy {leader.sidecar.generation()} ")
    states["failed"] = state()
    leader.healthy.unlink()
    leader.probe_until("unready ")
    return states | {"unready": state()}
