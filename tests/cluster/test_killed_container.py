"""A container is killed in a pod that does not restart it, as in a Job. The time until another
pod does its work is reported as a share of the lease duration."""

# ruff: noqa: F811

import statistics

import figures
import pytest
from ledger_pods import (  # noqa: F401
    LEASE_DURATION,
    PATIENCE,
    kill_container,
    ledger_pod,
    namespaces,
    work,
)
from pods import Pod
from soak import TRIALS
from tests.harness.manifests import workload
from tests.harness.waiting import boot_now, eventually
from work_ledger import overlaps

pytestmark = pytest.mark.thorough
# The annotation, the flags of exec, the number of commands, and the row of the figure.
SUBJECTS = {
    "lease": ("lease", "--timeout=10m", 1, figures.KILLED_LEASE),
    "lock": ("group", "--lock=report", 1, figures.KILLED_LOCK),
    "shards": ("group", "--shards=8", 8, figures.KILLED_SHARDS),
}


@pytest.mark.parametrize("subject", SUBJECTS)
def test_another_pod_works_without_waiting_for_a_lapse(namespaces, work, subject):
    kind, flags, commands, figure = SUBJECTS[subject]
    shop = namespaces[kind]
    template = ledger_pod(work, {kind: "ledger"}, flags)
    template["spec"]["restartPolicy"] = "Never"

    def until(condition):
        return eventually(condition, PATIENCE, shop.story, pause=0.2)

    def start(number):
        pod = Pod(shop, f"{subject}-{number}")
        shop.apply(workload("Pod", template, pod.name))
        until(lambda: "running" in pod.container("app").get("state", {}))
        return pod

    def waits(pod):
        if subject != "shards":
            return "waiting for" in pod.logs("app")
        leases = shop.labelled("lease", "tenure.dev/group", "ledger")
        return sum(".worker." in one["metadata"]["name"] for one in leases) == 2

    def does_everything(pod, since):
        return [row.pod for row in work.working(since).values()] == [pod.name] * commands

    def take_over(victim, successor):
        until(lambda: waits(successor))
        killed = kill_container(victim)
        until(lambda: does_everything(successor, killed))
        starts = {
            row.subject: row.time
            for row in work.rows()
            if row.event == "start" and row.pod == successor.name
        }
        ended = until(lambda: victim.container("tenure")["state"].get("terminated"))
        assert ended["exitCode"] == 0, victim.logs("tenure")
        return (max(starts.values()) - killed) / LEASE_DURATION

    holder, began = start(0), boot_now()
    until(lambda: does_everything(holder, began))
    ratios = []
    for number in range(1, min(TRIALS, 10) + 1):
        victim, holder = holder, start(number)
        ratios.append(take_over(victim, holder))

    median, worst = statistics.median(ratios), max(ratios)
    figures.note(figure, tenure=f"{median:.3f} / {worst:.3f} in {len(ratios)}")
    assert overlaps(work.rows()) == []
    assert worst < 0.75, "the work lapsed; that takes at least 0.85 of a lease duration"
