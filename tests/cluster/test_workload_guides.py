"""The guides for CronJobs and Deployments on real pods, by their commands as they are printed."""

import re

import pytest
from tests.harness import manual
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough
CRONJOBS = "docs/guides/cronjobs.md"
DEPLOYMENTS = "docs/guides/deployments.md"


@pytest.fixture
def follow(shell, pushed, tmp_path):
    """Creates the files of a section and runs its commands."""

    def section(page, heading):
        for name, _, text in manual.blocks(page, heading):
            if name:
                (tmp_path / name).write_text(text, encoding="utf-8")
        return shell("\n".join([f"cd {tmp_path}", *manual.commands(page, heading)]))

    return section


def test_a_cronjob_bills_each_business_date_once(follow, shell, request):
    jobs = "cronjob/billing job/tonight job/first job/second job/again"
    request.addfinalizer(lambda: shell(f"kubectl delete {jobs} --ignore-not-found"))
    follow(CRONJOBS, "Annotate the CronJob")
    follow(CRONJOBS, "Apply it")
    assert "billing under generation" in follow(CRONJOBS, "Start a run")
    assert re.search(r"^tonight:\S+ .* done ", follow(CRONJOBS, "Check that it ran"), re.MULTILINE)

    said = follow(CRONJOBS, "Run once for each business date")
    (day,) = re.findall(r"^billing for (\d{4}-\d\d-\d\d)$", said, re.MULTILINE)
    assert f"run billing:{day} is recorded as done" in said
    (repeat,) = manual.commands(CRONJOBS, "Repeat a run")
    shell(re.sub(r"TENURE_RUN_ID=\S+", "DAY=2020-01-31", repeat))
    shell("kubectl wait --for=condition=complete job/again --timeout=4m")
    assert "billing for 2020-01-31" in shell("kubectl logs job/again -c app")


def test_a_service_follows_the_leader(follow, shell, request):
    def holders():
        return shell("kubectl get pods -l app=ledger,tenure.dev/role=holder -o name").split()

    def endpoints():
        return shell(
            "kubectl get endpointslices -l kubernetes.io/service-name=ledger -o "
            "jsonpath='{range .items[*].endpoints[?(@.conditions.ready==true)]}"
            "pod/{.targetRef.name} {end}'"
        ).split()

    objects = "deployment/ledger service/ledger"
    request.addfinalizer(lambda: shell(f"kubectl delete {objects} --cascade=foreground"))
    follow(DEPLOYMENTS, "Add the sidecar")
    follow(DEPLOYMENTS, "Find the leader")
    (first,) = holders()
    eventually(lambda: endpoints() == [first], 60, pause=0.5)
    follow(DEPLOYMENTS, "Replace the leader")
    (second,) = eventually(holders, 60, pause=0.5)
    assert second != first
    eventually(lambda: endpoints() == [second], 60, pause=0.5)
    shell("kubectl rollout restart deployment/ledger; kubectl rollout status deployment/ledger")
