"""A CronJob, an Indexed Job, a Helm hook Job and three polling replicas each do their work
exactly once: through a roll-out, and through an upgrade of Tenure."""

import itertools
import json
import time

import pytest
from pods import Shop
from tests.harness.manifests import pod_template, workload
from workloads import INDEXES, Workloads, current_tick

pytestmark = [pytest.mark.injection, pytest.mark.thorough]
TENURE = "tenure --namespace tenure-system"
SERIAL = itertools.count(1)


@pytest.fixture
def app(cluster, installed, shell, fence, stores, tmp_path):
    """In a namespace of its own. Afterwards Tenure is installed as it was before."""
    shop = Shop(cluster, f"work-{next(SERIAL)}")
    values = tmp_path / "values.yaml"
    shell(f"kubectl create namespace {shop.name}; helm get values {TENURE} -o yaml > {values}")
    cluster.wait_for_account(shop.name)
    yield Workloads(shop, shell, fence, stores["POSTGRESQL"])
    shop.delete("cronjob,job,deployment", "--all")
    shell(f"helm upgrade --install {TENURE} charts/tenure --values {values}")


def install_tenure(app, chart, repository):
    """As docs/guides/upgrade.md says. Returns the image once new pods get it."""
    app.shell(
        f"helm upgrade --install {TENURE} {chart} --reset-then-reuse-values "
        f"--set sidecar.image.repository={repository} --set 'namespaces={{{app.shop.name}}}'"
    )
    pod = json.dumps(workload("Pod", pod_template({"lease": "poller"})))
    words = "create", "--dry-run=server", "-f-", "-o=jsonpath={.spec.initContainers[0].image}"

    def injected():
        image = app.shop.kubectl(*words, stdin=pod, check=False).stdout
        return image.startswith(f"{repository}:") and image

    return app.until(injected)


def start(app):
    """Returns the first tick for which three replicas run and the new Lease has a holder."""
    app.start_indexed_job()
    app.deploy()
    app.until(lambda: app.shop.holder("poller"))
    first_tick = current_tick() + 1
    app.until(lambda: app.counts("indexed") and app.counts("cron") and app.counts("tick"))
    app.wait_for_job(f"cron-{min(app.counts('cron'))}")
    return first_tick


def roll_out_and_count(app, first_tick):
    minutes = range(min(app.counts("cron")), int(time.time() // 60) + 2)
    app.deploy()
    app.finish_indexed_job()
    app.repeat_scheduled_job(minutes[0])
    app.until(lambda: len(app.shop.labelled("pod", "app", "poller")) == 3)
    ticks = range(first_tick, current_tick() + 3)
    app.until(lambda: app.counts("cron")[minutes[-1]] and current_tick() > ticks[-1])

    due = {"cron": minutes, "indexed": range(INDEXES), "hook": (1, 2), "tick": ticks}
    wrong = []
    for kind, items in due.items():
        counts = app.counts(kind)
        missed = [item for item in items if not counts[item]]
        repeated = [item for item, count in counts.items() if count > 1]
        print(f"{kind}: {len(items)} due, {len(missed)} missed, {len(repeated)} repeated")
        wrong += [(kind, item) for item in missed + repeated]
    assert not wrong, f"{wrong}\n{app.story()}"
    assert len(app.sql("SELECT DISTINCT pod FROM work WHERE kind = 'tick'")) >= 2


def test_each_workload_works_exactly_once_through_a_roll_out(app):
    install_tenure(app, "charts/tenure", "registry.example.com/tenure")
    roll_out_and_count(app, start(app))


def test_each_workload_works_exactly_once_through_an_upgrade(last_release, app):
    app.shell(f"helm uninstall {TENURE}")
    old = install_tenure(app, last_release / "charts/tenure", "registry.example.com/earlier")
    first_tick = start(app)
    assert app.sidecar_images() == {old}
    new = install_tenure(app, "charts/tenure", "registry.example.com/tenure")
    roll_out_and_count(app, first_tick)
    assert app.sidecar_images() == {new}
