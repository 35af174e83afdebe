"""The Helm guide's marker stops a deployment that would not be injected."""

import pytest
import yaml
from test_inject_tools import (  # noqa: F401
    EXEC,
    GUIDE,
    HELM,
    admin,
    assert_shop_is_guarded,
    helm_upgrade,
    set_up_helm,
    started,
    write,
)
from tests.harness.manual import commands

pytestmark = pytest.mark.thorough
UNKNOWN = 'no matches for kind "NeedsTenureInject"'
STATE = "helm history shop; kubectl get deployments,services,roles,rolebindings -o yaml"


def test_an_upgrade_without_the_post_renderer_changes_nothing(admin, each_helm):  # noqa: F811
    variables = set_up_helm(admin, each_helm.major)
    admin.create_files(HELM, "Install a release")
    notes = {"lease": "shop", "exec": "shop", "command": "/server", "standby": "ready"}
    write(admin, "values.yaml", {"podAnnotations": {f"tenure.dev/{k}": notes[k] for k in notes}})
    plain = "helm upgrade --install shop ./shop --values values.yaml"
    injected = f'{variables}{plain} "${{inject[@]}}"'
    assert UNKNOWN in admin.run(plain, code=1)
    admin.run(f"helm lint shop\n{injected}")
    before = admin.run(STATE)
    for flags in ("", "--atomic" if each_helm.major == "3" else "--rollback-on-failure"):
        assert UNKNOWN in admin.run(f"{plain} --set image.tag=next {flags}", code=1)
    assert admin.run(STATE) == before

    assert "nginx:next" in admin.run(f"{injected} --set image.tag=next\n{STATE}")
    assert "nginx:next" not in admin.run(f"helm rollback shop\n{STATE}")
    assert_shop_is_guarded(admin)
    admin.run("helm uninstall shop")


def test_an_upgrade_without_the_flags_changes_nothing(admin, each_helm):  # noqa: F811
    upgrade = helm_upgrade(admin, each_helm.major)
    admin.create_files(HELM, "Install a release")
    admin.run(upgrade)
    before = admin.run(STATE)
    assert UNKNOWN in admin.run("helm upgrade shop ./shop", code=1)
    without_flags = upgrade.partition(" --post-renderer-args=--workload")[0]
    assert "no workload was injected" in admin.run(f"{without_flags} 2>&1 | cat", code=1)
    assert admin.run(STATE) == before
    admin.run(upgrade)
    assert_shop_is_guarded(admin)


def test_the_kustomize_outputs_delete_it_and_add_the_replicas(admin):  # noqa: F811
    def objects(command):
        found = yaml.safe_load_all(admin.run(f"{command} 2>/dev/null"))
        return {(one["kind"], one["metadata"]["name"]): one for one in found}

    admin.run("helm create shop")
    admin.create_files(HELM, "Install a release")
    admin.create_files(GUIDE, "Kustomize")
    (script,) = commands(GUIDE, "Kustomize")
    flags = f"--lease shop {EXEC} --flags=--label-pod --own-account=deployment/shop --replicas 2"
    admin.run(script.replace("--lease shop", flags) + "tenure check --wait --strict")
    assert_shop_is_guarded(admin)
    inject = f"tenure inject {flags} plain.yaml"
    expected = objects(inject)
    assert expected["Service", "shop"]["spec"]["selector"]["tenure.dev/role"] == "holder"
    assert objects("kubectl kustomize .") == expected

    write(admin, "kustomization.yaml", {"resources": ["shop.yaml"], "components": ["tenure"]})
    admin.run(f"mkdir tenure; {inject} -o kustomize > tenure/kustomization.yaml")
    admin.run("cp tenure-rbac.yaml tenure/rbac.yaml")
    assert objects("kubectl kustomize .") == expected
