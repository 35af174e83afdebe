"""From a pushed image to a job that works under a lease, by the commands of the README, with
an installed `tenure` and the chart. test_journey.py runs it without."""

import re

import pytest
from tests.harness import binaries
from tests.harness.front_page import INJECT, MANIFEST, MANIFEST_NAME, RUN_JOB
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough


@pytest.fixture
def reader(shell, pushed, tmp_path):
    """Runs commands in a folder that has the README's manifest."""
    (tmp_path / MANIFEST_NAME).write_text(MANIFEST, encoding="utf-8")
    yield lambda text: shell(f"cd {tmp_path}\n{text}")
    shell("kubectl delete cronjob/billing job/trial --ignore-not-found --cascade=foreground")


def run_trial(reader):
    """Returns the run's generation."""
    said = reader(RUN_JOB)
    generation = re.search(r"^billing under generation (\d+)$", said, re.MULTILINE)
    assert generation, said
    assert generation[1] in reader("kubectl get lease billing -o jsonpath={.metadata.annotations}")
    return generation[1]


def test_with_the_chart_the_job_is_injected_or_cannot_start_unguarded(reader, installed):
    assert f"Sidecar injection: {'on' if binaries.injects() else 'off'}" in installed
    applied = reader("kubectl apply -f billing.yaml 2>&1 || :")
    if binaries.minor() < 30:
        reader("kubectl create job --from=cronjob/billing trial")
        eventually(lambda: "SchedulingGated" in reader("kubectl get pods"), 60, pause=0.5)
        assert "tenure inject" in reader("! tenure check")
        reader("kubectl delete job trial --cascade=foreground")
    elif not binaries.injects():
        assert "tenure inject" in applied
    if not binaries.injects():
        reader(INJECT)
    generation = run_trial(reader)
    if binaries.injects():
        eventually(lambda: generation in reader("kubectl get tenures"), 60, pause=0.5)
