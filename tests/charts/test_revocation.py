"""The permissions that the charts grant, as the API server decides them: through upgrades,
rollbacks and uninstalls, with Helm 3 and 4."""

import pytest
from conftest import HELM_MAJORS, get_helm
from team import Team
from tests.harness.control_plane import ApiError
from tests.harness.helm import CHART
from tests.harness.waiting import eventually


@pytest.fixture(params=HELM_MAJORS, ids=lambda major: f"helm{major}")
def team(request, own_plane, tmp_path):
    yield Team(own_plane, get_helm(request.param, tmp_path, own_plane.admin), tmp_path)
    roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    own_plane.request("DELETE", f"{roles}?fieldSelector=metadata.name%3Dtenure-lease")


@pytest.mark.thorough
@pytest.mark.parametrize("lease", ["", "a"])
def test_the_library_grants_and_revokes_a_group(team, lease):
    chart = team.chart()
    team.deploy("app", chart, {"lease": lease, "group": "orders"})
    team.expect("abc", "app")
    team.deploy("app", chart, {"lease": "b"})
    team.expect("b", "app")


def test_an_upgrade_or_rollback_revokes_and_an_uninstall_does_not(team):
    team.deploy_tenure("ab", whole=True)
    team.expect("abc")
    team.deploy_tenure("a")
    team.expect("a")
    team.deploy_tenure("ac")
    team.expect("ac")
    team.run("rollback", "tenure", "2")
    team.expect("a")
    team.run("uninstall", "tenure")
    assert team.bindings() == ["tenure-a:default"]
    team.expect("a")


def test_the_library_revokes_too_and_two_releases_share_a_lease(team):
    chart = team.chart()
    team.deploy_tenure("a")
    team.deploy("blue", chart, {"lease": "a,b"})
    team.deploy("green", chart, {"lease": "a,b"})
    team.expect("ab", "blue")
    team.deploy("blue", chart, {"lease": "b"})
    team.expect("b", "blue")
    team.run("uninstall", "green")
    assert "green:tenure-a,b:green" in team.bindings()
    team.expect("ab", "green")
    team.expect("a")


def test_the_chart_can_list_a_lease_that_the_library_has_granted(team):
    chart = team.chart()
    team.deploy("blue", chart, {"lease": "a", "account": "default"})
    team.deploy_tenure("a")
    team.deploy("blue", chart, {"lease": "b", "account": "default"})
    team.expect("ab")
    team.deploy_tenure("")
    team.expect("b")


def test_the_library_grants_one_lease_to_two_accounts_of_a_release(team):
    call = '{{ include "tenure.rights" (dict "chart" . "lease" "a" "serviceAccount" "NAME") }}'
    calls = "\n---\n".join(call.replace("NAME", name) for name in ("web", "worker"))
    team.deploy("blue", team.chart(template=calls), {})
    team.expect("a", "web")
    team.expect("a", "worker")
    assert team.run("get", "manifest", "blue").count('\n  name: "tenure-a"\n') == 1


def test_the_library_uses_an_existing_account(team):
    chart = team.chart()
    accounts = f"/api/v1/namespaces/{team.name}/serviceaccounts"
    before = team.post(accounts, {"metadata": {"name": "mine"}})
    for release, lease in (("blue", "a"), ("green", "b")):
        team.deploy(release, chart, {"lease": lease, "account": "mine"})
    team.expect("ab", "mine")
    assert team.plane.request("GET", f"{accounts}/mine") == before
    team.deploy("later", chart, {"lease": "c", "create": False})
    with pytest.raises(ApiError):
        team.plane.request("GET", f"{accounts}/later")
    told = team.deploy("later", chart, {"lease": "c", "create": "no"}, fails=True)
    assert "true or false" in told


def test_the_library_lets_a_sidecar_label_pods_until_it_is_uninstalled(team):
    def patches():
        return team.allowed("blue", resource="pods", verb="patch")

    chart = team.chart()
    team.deploy("blue", chart, {"lease": "a"})
    team.expect("a", "blue")
    assert not patches()
    team.deploy("blue", chart, {"lease": "a", "tenure-lib": {"labelPod": True}})
    eventually(patches)
    assert team.allowed("blue", group="tenure.dev", resource="ownpod", verb="label")
    team.run("uninstall", "blue")
    eventually(lambda: not patches())


def test_a_missing_namespace_is_named_before_anything_is_installed(team):
    values = {"namespaces": [f"absent-{team.name}"]}
    told = team.deploy("tenure", CHART, values, fails=True)
    assert team.run("list", "--short") == ""
    team.kubectl(*told.partition("kubectl ")[2].splitlines()[0].split())
    team.deploy("tenure", CHART, values, "--dry-run=server")
