"""Pauses the lease of these tests, as `kubectl annotate` does."""

from tests.harness.dev_server import DevServer


def pause(dev: DevServer, reason: str | None) -> None:
    """None ends the pause."""
    dev.patch("job", {"metadata": {"annotations": {"tenure.dev/paused": reason}}})
