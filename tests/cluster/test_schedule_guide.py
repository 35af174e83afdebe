"""The guide "Schedule a job" on real pods, by its commands as they are printed."""

import re

import pytest
from tests.harness import manual
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
GUIDE = "docs/guides/schedule-a-job.md"


def test_a_script_in_three_replicas_runs_once_and_can_be_retired(shell, pushed, tmp_path):
    def typed(text):
        return shell(f"cd {tmp_path}\n{text}")

    for name, _, text in manual.blocks(GUIDE, "Run a script in three replicas"):
        if name:
            (tmp_path / name).write_text(text, encoding="utf-8")
    (deploy,) = manual.commands(GUIDE, "Run a script in three replicas")
    start, show, check = manual.commands(GUIDE, "Check that it ran")
    (retire,) = manual.commands(GUIDE, "Change or remove the job")

    typed(deploy)
    eventually(lambda: "Europe/Berlin" in typed(show.strip() + " || :"), 60, pause=0.5)
    typed(start)
    eventually(lambda: "succeeded" in typed(show), 60, pause=0.5)
    logs = typed("kubectl logs -l app=billing -c bill --tail=-1")
    assert logs.count("fires next at") == 3, logs
    runs = re.findall(r"^billing for (\S+)$", logs, re.MULTILINE)
    assert runs and len(runs) == len(set(runs)), logs
    typed(check)

    typed(retire)
    assert "billing" in typed(f"! {check.strip()} 2>&1")
