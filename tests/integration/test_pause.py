"""A person pauses a lease with an annotation, and ends the pause."""

from tests.harness.process import run
from tests.harness.waiting import eventually

PAUSED = "tenure.dev/paused"


def annotate(dev, value):
    """As `kubectl annotate` does it."""
    dev.patch("job", {"metadata": {"annotations": {PAUSED: value}}})


def test_nobody_holds_a_lease_that_is_paused(dev, sidecar):
    one = sidecar("one", "--absent-lease", "take")
    one.wait_for("held")
    annotate(dev, "moving the database")
    eventually(lambda: dev.lease("job")["spec"]["holderIdentity"] == "")
    two = sidecar("two")  # a restart does not end it
    two.wait_for("standby")
    why = eventually(lambda: two.status().get("refusal"))
    assert "paused: moving the database" in why
    waiting = run(
        "exec", "--control-socket", two.control_socket, "--status-socket", two.status_socket,
        "--timeout", "2s", "--", "true",
    )
    assert waiting.returncode == 75 and "moving the database" in waiting.stderr
    assert dev.lease("job")["spec"]["holderIdentity"] == ""
    annotate(dev, None)
    eventually(lambda: dev.lease("job")["spec"]["holderIdentity"] != "")


def test_work_that_runs_ends_before_the_pause_begins(dev, holder):
    generation = holder.status()["generation"]
    assert holder.control(f"work?generation={generation}").status == 200
    annotate(dev, "")
    eventually(lambda: holder.status().get("generation") == generation)
    assert holder.control(f"work?generation={generation}").status in (200, 503)
    eventually(lambda: holder.control(f"work?generation={generation}").status == 503)
    assert holder.status()["certainty"] == "held"
    while holder.control(f"done?generation={generation}").status == 200:
        pass
    eventually(lambda: dev.lease("job")["spec"]["holderIdentity"] == "")
