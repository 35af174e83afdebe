"""Pauses the lease of these tests, as `kubectl annotate` does."""

from tests.harness.dev_server import LEASES, DevServer


def pause(dev: DevServer, reason: str | None) -> None:
    """None ends the pause."""
    patch = {"metadata": {"annotations": {"tenure.dev/paused": reason}}}
    headers = {"Content-Type": "application/merge-patch+json"}
    assert dev.request("PATCH", f"{LEASES.format('default')}/job", patch, headers).status == 200
