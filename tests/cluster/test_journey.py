"""A team follows the README and all guides in one namespace, and then operates the result.

The tests are the steps of one journey, and share its pods. CI omits the `thorough` steps."""

import contextlib
import json
import pathlib
import re
import signal
import time

import guide_images
import network
import psycopg2
import pytest
import yaml
from journey import (
    ASKING,
    CRONJOBS,
    DEPLOYMENTS,
    GENERATION,
    INSTALL,
    LEADER,
    SCHEDULE,
    Journey,
)
from reader import HELM
from tests.harness import binaries, manual
from tests.harness.process_tree import send_nowait
from tests.harness.project import IMAGE
from tests.harness.releases import LAST_VERSION

FENCE = "docs/guides/fence-a-database.md"
CHART = "tenure --namespace tenure-system"


@pytest.fixture(scope="module")
def journey(cluster, shell, pushed, stores):
    shell(f"psql {stores['POSTGRESQL']} -c 'CREATE DATABASE shop'")
    url = stores["POSTGRESQL"].removesuffix("postgres") + "shop"
    with contextlib.closing(psycopg2.connect(url)) as database:
        database.autocommit = True
        variables = {
            "PGHOST": network.ADDRESS, "PGPORT": str(database.info.port), "PGUSER": "postgres",
            "PGDATABASE": "shop",
        }  # fmt: skip
        guide_images.push_public(cluster)
        guide_images.push_programs(cluster, variables)
        made = Journey(cluster, shell, database)
        made.export(DATABASE_URL=url, **variables)
        try:
            made.begin()
            yield made
        finally:
            made.kubectl("delete", "cronjob,job,deployment,replicaset", "--all", "--wait=false")
            made.kubectl("delete", "pod", "--all", "--now")


@pytest.fixture(scope="module")
def chart(journey, installed):
    """Tenure's chart, whose values are restored for the other files."""
    journey.run(f"helm get values {CHART} -o yaml > before.yaml")
    yield
    journey.run(f"helm upgrade {CHART} charts/tenure --values before.yaml")


def test_each_guide_works_at_the_first_try_without_the_chart(journey):
    assert journey.run("helm list --all-namespaces --short").split() == ["shop"]
    for page, verb in ("README.md", "billing"), (INSTALL, "hello"):
        output = journey.output[page]
        assert len(re.findall(rf"(?m)^{verb} under generation \d+$", output)) == 1, output
    journey.assert_one_report_at_a_time()
    hazards = re.findall(r"(?m)^.* \[[a-z-]+\]$", "".join(journey.output.values()))
    assert not hazards, "a guide's manifest must need no remedy"
    journey.assert_all_work()
    journey.run("tenure check --strict")


@pytest.mark.thorough
def test_the_guides_advice_on_permissions_stops_no_work(journey, chart):
    _, (_, _, text) = manual.blocks("docs/reference/rbac.md", "Groups")
    (entry,) = yaml.safe_load(journey.in_namespace(text))["groups"]
    groups = [entry, *({**entry, "serviceAccount": name} for name in ("shop-billing", "workers"))]
    with journey.step(interrupts=False):
        values = f"--set sidecar.labelPod=true --set-json 'groups={json.dumps(groups)}'"
        journey.run(f"helm upgrade {CHART} charts/tenure --reuse-values {values}")
        journey.deploy(LEADER, "ledger", "--rbac=full")
        if binaries.minor() >= 30:
            account = f"--as=system:serviceaccount:{journey.name}:exports"
            words = "replace", "-f-", "--dry-run=server", account
            lease = json.dumps(journey.get("lease", "hello"))
            journey.until(
                lambda: "group-scope" in journey.kubectl(*words, stdin=lease, check=False).stderr
            )
        journey.assert_job_worked(journey.start_job("billing"))
        journey.run("tenure check --strict")


def test_a_rollout_replaces_the_holders_and_fences_out_the_old_one(journey):
    holders = {journey.leader(lease) for lease in ("counter", "ledger", "shop")}
    with journey.step(interrupts=True):
        journey.kubectl("rollout", "restart", "deployment/ledger")
        journey.follow(HELM, "Upgrade")
        said = journey.follow(GENERATION, "See a stale write fail")
        assert "UPDATE 0\nERROR:  stale generation" in said and said.endswith("refused\n")
    assert not holders & journey.names()


def release_ledger(journey, command):
    manifest = (journey.folder(LEADER) / "ledger.yaml").read_text()
    (journey.folder(LEADER) / "bad.yaml").write_text(
        re.sub(r"command: \[.*", f"command: {command}", manifest, count=1)
    )
    journey.deploy(LEADER, "bad", "--rbac=full")


def test_a_release_without_its_executable_replaces_no_pod(journey):
    good = journey.names("app=ledger")

    def started():
        return any(
            "running" in status["state"] or status["restartCount"]
            for pod in journey.documents("app=ledger")
            for status in pod["status"].get("containerStatuses", [])
            if pod["metadata"]["name"] not in good
        )

    with journey.step(interrupts=False):
        release_ledger(journey, "[/app/missing]")
        try:
            journey.until(started)
            time.sleep(10)  # two probes, and minReadySeconds
            assert journey.names("app=ledger") - journey.unready() == good
        finally:
            journey.kubectl("rollout", "undo", "deployment/ledger")


def test_a_short_silence_of_the_api_server_costs_no_work(journey):
    with journey.step(interrupts=False):
        job = journey.start_job("report")
        journey.until(lambda: journey.logs(f"job-name={job}"))
        end = time.monotonic() + 4
        with journey.silence():
            time.sleep(max(0, end - time.monotonic()))
        journey.assert_job_worked(job)  # this outlasts the renew deadline


@pytest.mark.thorough
def test_the_leaders_node_is_drained_within_disruption_budgets(journey):
    for name, label in ("ledger", "app"), ("shop", "app.kubernetes.io/name"):
        journey.kubectl("create", "pdb", name, f"--selector={label}={name}", "--max-unavailable=1")
    node = journey.holder("ledger").node.name
    with journey.step(interrupts=True):
        try:
            journey.kubectl("drain", node, "--delete-emptydir-data", "--timeout=240s")
        finally:
            journey.kubectl("uncordon", node)
    assert journey.holder("ledger").node.name != node


def is_httpd(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_text().startswith("httpd")
    except OSError:  # a probe has ended
        return False


@pytest.mark.thorough
def test_a_deleted_leader_and_a_hung_one_are_replaced(journey):
    with journey.step(interrupts=True):
        journey.follow(LEADER, "Replace the leader")
    hung = journey.holder("ledger")
    with journey.step(interrupts=True):
        send_nowait([pid for pid in hung.processes("app") if is_httpd(pid)], signal.SIGSTOP)
        journey.until(lambda: journey.leader("ledger") not in (None, hung.name))


def test_a_release_that_crashes_stalls_and_an_old_pod_serves(journey):
    (check,) = manual.commands(LEADER, "Survive a bad release")
    good = journey.names("app=ledger")
    with journey.step(interrupts=True):
        release_ledger(journey, "[sh, -c, exit 1]")
        try:
            journey.until(lambda: "failed-trial" in journey.run("tenure check --output=json || :"))
            journey.until(lambda: journey.traffic["ledger"].servers() <= good)
            assert "timed out" in journey.run("! " + check.replace("5m", "5s"))
            assert journey.names("app=ledger") - journey.unready() == good
        finally:
            journey.kubectl("rollout", "undo", "deployment/ledger")
    assert journey.names("app=ledger") >= good


@pytest.mark.thorough
def test_in_a_long_silence_the_holder_is_briefly_unready_and_stops_writing(journey):
    holder = journey.leader("counter")

    def unready():
        assert not journey.unready("app=billing"), "a member that holds nothing stays ready"
        return journey.unready("app=counter")

    with journey.step(interrupts=True), journey.silence():
        assert journey.until(unready) == {holder}
        written = journey.writes()["counter"]
        journey.until(lambda: not unready())
        assert journey.writes()["counter"] == written


@pytest.mark.thorough
def test_all_work_with_the_last_release_and_after_the_upgrade_from_it(journey, last_release):
    def deploy_all(image):
        generation = journey.number("SELECT generation FROM counter")
        with journey.step(interrupts=True):
            for name, page in (*DEPLOYMENTS.items(), ("billing", "README.md"), ("report", ASKING)):
                journey.deploy(page, name)
            journey.follow(HELM, "Upgrade")
            journey.assert_job_worked(journey.start_job("billing"))
        assert {pod["spec"]["initContainers"][0]["image"] for pod in journey.documents()} == {image}
        assert journey.number("SELECT generation FROM counter") > generation

    current, old = journey.profile, f"registry.example.com/earlier:{LAST_VERSION}"
    journey.profile += f"PATH={last_release}/build/release:$PATH TENURE_IMAGE={old}\n"
    try:
        deploy_all(old)
    finally:
        journey.profile = current
    deploy_all(IMAGE)
    journey.assert_job_worked(journey.start_job("report"))
    assert "trial:" in journey.follow(CRONJOBS, "Check that it ran")
    journey.run("tenure check --strict")


@pytest.mark.thorough
def test_with_ride_out_a_long_silence_costs_no_work(journey):
    with journey.step(interrupts=True):
        for name, page in DEPLOYMENTS.items():
            label = " --label-pod --trial-timeout=2m" if name == "ledger" else ""
            journey.deploy(page, name, f"--flags='--ride-out=2m{label}'")
        with (journey.folder(HELM) / "shop-values.yaml").open("a") as values:
            values.write("  tenure.dev/flags: --ride-out=2m\n")
        journey.follow(HELM, "Upgrade")
    with journey.step(interrupts=False), journey.silence():
        # One write a second, so this outlasts a default lease.
        enough = journey.writes()["counter"] + 17
        journey.until(lambda: journey.writes()["counter"] >= enough)


@pytest.mark.thorough
def test_a_cronjob_bills_each_business_date_once(journey):
    output = journey.follow(CRONJOBS, "Annotate the CronJob", "Apply it", "Start a run")
    assert "billing under generation" in output
    assert re.search(r"(?m)^tonight:\S+ .* done ", journey.follow(CRONJOBS, "Check that it ran"))

    output = journey.follow(CRONJOBS, "Run once for each business date")
    (day,) = re.findall(r"(?m)^billing for (\d{4}-\d\d-\d\d)$", output)
    assert f"run billing:{day} is recorded as done" in output
    (repeat,) = manual.commands(CRONJOBS, "Repeat a run")
    journey.run(re.sub(r"JOB_NAME=\S+", "DAY=2020-01-31", repeat))
    journey.until(lambda: "billing for 2020-01-31" in journey.logs("job-name=again"))


@pytest.mark.thorough
def test_the_fence_test_passes_on_a_fence_and_fails_on_a_broken_one(journey):
    secret = manual.commands(FENCE, "Pass the account to your program")[0]
    table = "CREATE TABLE invoice (customer text); ALTER TABLE invoice OWNER TO shop"
    journey.run(f"psql -c 'CREATE ROLE shop; {table}'")  # the database exists already
    journey.run(manual.commands(FENCE, "PostgreSQL")[1])
    journey.run(secret.replace("db.shop.svc", "$PGHOST --from-literal=PGPORT=$PGPORT"))
    journey.follow(FENCE, "Test it in the cluster")
    program = 'python3 -c "import psycopg2; psycopg2.connect(str())"'
    edits = f"s/billing:1/counter:1/; s/value: .*/value: {program}/"
    journey.run(f"sed -i '{edits}' test-fence.yaml", FENCE)
    (script,) = manual.commands(FENCE, "Run the test Job")
    start, _, delete = script.rstrip().rpartition("\n")
    report = journey.run(start, FENCE)
    assert "8 of 8" in report and "worked in both terms" in report, report
    journey.until(lambda: journey.get("job", "test-fence")["status"].get("succeeded"))
    journey.run(delete)
    journey.run("psql -c 'GRANT INSERT ON invoice TO billing_job'")
    assert "can write public.invoice" in journey.run(start, FENCE)
    journey.until(lambda: journey.get("job", "test-fence")["status"].get("failed"))
    assert journey.number("SELECT count(*) FROM invoice") == 0


@pytest.mark.thorough
def test_the_scheduled_job_is_retired(journey):
    *_, check = manual.commands(SCHEDULE, "Check that it ran")
    journey.follow(SCHEDULE, "Change or remove the job")
    assert "billing" in journey.run(f"! {check}")
