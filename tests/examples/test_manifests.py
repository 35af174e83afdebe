"""The manifests of the examples say what their pages promise, and their command
lines are ones that the program takes."""

import pytest
import yaml
from pod import EXAMPLES
from tests.harness.process import run


def documents(name):
    with open(EXAMPLES / name, encoding="utf-8") as file:
        return {item["kind"]: item for item in yaml.safe_load_all(file)}


@pytest.fixture
def cron():
    return documents("nightly-billing/cronjob.yaml")["CronJob"]["spec"]


def test_the_cron_job_makes_duplicates_rare(cron):
    job = cron["jobTemplate"]["spec"]
    assert cron["concurrencyPolicy"] == "Forbid"
    assert cron["timeZone"] == "Etc/UTC"
    assert job["podReplacementPolicy"] == "Failed"
    assert job["template"]["spec"]["restartPolicy"] == "Never"
    assert job["activeDeadlineSeconds"] > 600  # the wait for the lease


def test_lost_authority_fails_the_job_by_the_apps_own_exit_code(cron):
    job = cron["jobTemplate"]["spec"]
    names = [one["name"] for one in job["template"]["spec"]["containers"]]
    rules = job["podFailurePolicy"]["rules"]
    by_code = {
        code: rule["action"]
        for rule in rules
        for code in rule.get("onExitCodes", {}).get("values", [])
    }
    assert by_code == {79: "FailJob", 69: "Count", 75: "Count"}
    for rule in rules:
        codes = rule.get("onExitCodes")
        # Without a name the sidecar's own exit code would count.
        assert codes is None or codes["containerName"] in names
        assert codes is None or codes["values"] == sorted(codes["values"])


def pods():
    found = {
        "nightly-billing/cronjob.yaml": lambda d: d["CronJob"]["spec"]["jobTemplate"],
        "leader-election/deployment.yaml": lambda d: d["Deployment"],
    }
    return [pytest.param(name, at, id=name.split("/")[0]) for name, at in found.items()]


def annotated(template):
    notes = template["metadata"]["annotations"]
    return {name.removeprefix("tenure.dev/"): value for name, value in notes.items()}


@pytest.mark.parametrize("name,at", pods())
def test_the_pod_may_use_its_lease_and_nothing_more(name, at):
    found = documents(name)
    template = at(found)["spec"]["template"]
    lease, resource, events = found["Role"]["rules"]
    assert lease["resourceNames"] == [annotated(template)["lease"]]
    assert set(lease["verbs"]) == {"get", "create", "update", "watch"}
    assert resource["resourceNames"] == lease["resourceNames"]
    assert set(resource["verbs"]) == {"get", "create", "patch"}
    assert set(events["verbs"]) == {"create", "patch"}
    account = found["ServiceAccount"]["metadata"]["name"]
    assert template["spec"]["serviceAccountName"] == account
    # The app would have the same rights by the default token.
    assert template["spec"]["automountServiceAccountToken"] is False


@pytest.mark.parametrize("name,at", pods())
def test_without_the_sidecar_the_pod_waits(name, at):
    spec = at(documents(name))["spec"]["template"]["spec"]
    assert spec["schedulingGates"] == [{"name": "tenure.dev/inject"}]


@pytest.mark.parametrize("name,at", pods())
def test_the_app_gets_the_control_socket_that_it_uses(name, at):
    template = at(documents(name))["spec"]["template"]
    (app,) = template["spec"]["containers"]
    assert annotated(template)["control"] == app["name"]


@pytest.mark.parametrize("name,at", pods())
def test_the_lease_outlasts_an_upgrade_of_the_control_plane(name, at, tmp_path):
    notes = annotated(at(documents(name))["spec"]["template"])
    words = ["run", "--lease", notes["lease"], *notes["flags"].split()]
    done = run(*words, "--print-config", folder=tmp_path)
    assert done.returncode == 0, done.stderr
    assert "rideOut: 2m" in done.stdout
