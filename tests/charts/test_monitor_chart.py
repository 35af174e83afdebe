"""The monitor that the chart installs."""

import json

import pytest
import yaml
from conftest import get_helm
from policy_reload import wait_for_reload
from team import Team
from tests.harness.helm import CHART
from tests.harness.prometheus import values_flag
from tests.harness.waiting import eventually

REPOSITORY = "registry.example.com/tenure"
IMAGE = f"--set=sidecar.image.repository={REPOSITORY}"
ALERTS = "--set=prometheusRule.enabled=true"
DEFAULTS = yaml.safe_load((CHART / "values.yaml").read_text())["monitor"]
OFF = {"enabled": False}


@pytest.fixture
def monitor(template, helm):
    """Its objects by kind."""

    def render(*words):
        made = template(helm, IMAGE, *words)
        return {one["kind"]: one for one in made if "-monitor" in one["metadata"]["name"]}

    return render


def pod_of(objects):
    return objects["Deployment"]["spec"]["template"]


def test_it_comes_with_the_alerts_and_brings_its_scrape(monitor):
    assert not monitor()
    assert not monitor(ALERTS, "--set=monitor.enabled=false")
    made = monitor(ALERTS, "--set=prometheusRule.labels.release=stack")
    pod, scrape = pod_of(made), made["PodMonitor"]
    assert scrape["metadata"]["labels"]["release"] == "stack"
    assert scrape["spec"]["selector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
    (port,) = pod["spec"]["containers"][0]["ports"]
    assert scrape["spec"]["podMetricsEndpoints"][0]["port"] == port["name"] != "tenure-probe"


def test_it_runs_without_the_operator(monitor):
    made = monitor("--set=monitor.enabled=true")
    assert "PodMonitor" not in made
    assert pod_of(made)["metadata"]["annotations"]["prometheus.io/port"] == "7423"


def test_without_an_image_rendering_fails_and_names_the_value(each_helm):
    operator = "--api-versions=monitoring.coreos.com/v1/PrometheusRule"
    for word in ALERTS, "--set=monitor.enabled=true":
        told = each_helm("template", CHART, operator, word, fails=True)
        assert "--set sidecar.image.repository=" in told


def test_it_has_the_tag_of_the_sidecars(monitor):
    pod = pod_of(monitor(ALERTS, "--set=sidecar.image.tag=own"))
    assert pod["spec"]["containers"][0]["image"] == f"{REPOSITORY}:own"


def test_it_shows_the_keys_of_listed_jobs(monitor, tmp_path):
    job = {"namespace": "shop", "expectWithin": "1h"}
    jobs = [job | {"lease": "billing"}, job | {"group": "orders", "key": 'a: "$(HOME)" $$\u2028'}]
    pod = pod_of(monitor(values_flag(tmp_path, jobs)))
    # The kubelet expands $(NAME), and turns $$ into $.
    flag = '--show-key=shop/orders/a: "$$(HOME)" $$$$\u2028'
    assert pod["spec"]["containers"][0]["args"][2:] == [flag]


def all_rights(team, account, namespace):
    user = f"--as=system:serviceaccount:{team.name}:{account}"
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectRulesReview"}
    text = json.dumps(review | {"spec": {"namespace": namespace}})
    flags = user, "--validate=false", "-f-", "-o=json"
    made = json.loads(team.kubectl("create", *flags, stdin=text))
    return {
        (verb, resource)
        for rule in made["status"]["resourceRules"]
        for verb in rule["verbs"]
        for resource in rule["resources"]
    }


def rights(team, account, namespace):
    """Beyond those that Kubernetes gives to an account without a binding."""
    return all_rights(team, account, namespace) - all_rights(team, "unbound", namespace)


@pytest.mark.validation
def test_two_releases_have_admissible_pods_that_may_only_list(empty_plane, tmp_path):
    team = Team(empty_plane, get_helm("4", tmp_path, empty_plane.admin), tmp_path)
    team.kubectl("label", "namespace", team.name, "pod-security.kubernetes.io/enforce=restricted")
    values = {"sidecar": {"image": {"repository": REPOSITORY}}, "monitor": {"enabled": True}}
    assert "logs deployment/tenure-monitor" in team.deploy("tenure", CHART, values)
    values |= {"injection": OFF, "guard": OFF, "customResource": OFF}
    team.deploy("own", CHART, values | {"monitor": {"enabled": True, "namespaces": [team.name]}})
    wait_for_reload(empty_plane)
    for one in json.loads(team.kubectl("get", "deployments", "-o=json"))["items"]:
        pod = one["spec"]["template"]
        pod["metadata"]["name"] = "monitor"
        path = f"/api/v1/namespaces/{team.name}/pods?dryRun=All&fieldValidation=Strict"
        headers, stored = empty_plane.exchange("POST", path, pod)
        assert not headers.get("Warning") and "initContainers" not in stored["spec"]

    lists = {("list", resource) for resource in ("leases", "cronjobs", "jobs")}
    eventually(lambda: rights(team, "tenure-own-monitor", team.name) == lists)
    assert rights(team, "tenure-own-monitor", "default") == set()
    assert rights(team, "tenure-monitor", "default") == lists
    team.run("uninstall", "tenure")
    eventually(lambda: not rights(team, "tenure-monitor", "default"))
