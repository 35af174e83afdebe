"""Tenure beside secrets launchers, the cluster autoscaler, Flux, Kustomize and parent charts."""

import json

import pytest
import yaml
from hazard_cases import guarded, mounting
from test_check import FAILED, admin, check, started  # noqa: F401
from test_hazards import inject
from test_pod_shape import template_of
from tests.harness import binaries
from tests.harness.helm import CHART, LIBRARY
from tests.harness.manifests import container, workload
from tests.harness.project import VERSION
from tests.harness.waiting import eventually

REPOSITORY = "registry.example.com/tenure"
EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
VOLUMES = "tenure-status,tenure-control,tenure-bin,tenure-probe"


def launched(notes, folder, **fields):
    """An injected pod, after a webhook has put its launcher before the command."""
    template = template_of({"exec": "app", **notes}, container(**fields))
    pod = inject([workload("Pod", template)], folder)[0][-1]
    app = pod["spec"]["containers"][0]
    app["command"], app["args"] = ["/vault/env"], app["command"] + app.get("args", [])
    return pod


LAUNCHED = [({"exec-flags": "--once --run-id=a"}, {}), ({"command": "/app"}, {"command": None})]


@pytest.mark.validation
@pytest.mark.parametrize(("notes", "fields"), LAUNCHED)
def test_the_policies_leave_a_command_behind_a_launcher_alone(cluster, tmp_path, notes, fields):
    pod = launched(notes, tmp_path, **fields)
    (before,), (after,) = pod["spec"]["containers"], cluster.create(pod)["spec"]["containers"]
    assert (after["command"], after["args"]) == (before["command"], before["args"])


@pytest.mark.parametrize(("notes", "fields"), LAUNCHED)
def test_inject_and_check_see_the_wrapper_behind_a_launcher(admin, tmp_path, notes, fields):  # noqa: F811
    pod = launched(notes, tmp_path, **fields)
    again = inject([pod], tmp_path)[0]
    assert again[-1] == pod
    admin.add_account("billing")
    admin.apply(*again)
    assert check(admin, "--wait --strict")["sidecars"]["summary"].startswith("1 pod ")


@pytest.mark.injection
def test_the_applications_own_exec_behind_a_launcher_is_still_wrapped(cluster, tmp_path):
    own = ["tini", "--", "/tenure/tenure", "exec", "--lock=a", "--", "/app"]
    pod = workload("Pod", template_of({"exec": "app", "group": "orders"}, container(command=own)))
    for made in (cluster.create(pod), inject([pod], tmp_path)[0][-1]):
        wrapper = ["/tenure/tenure", "exec", "--probe-state=/run/tenure-probe/app", "--"]
        assert made["spec"]["containers"][0]["command"] == [*wrapper, *own]


def test_check_passes_a_pod_whose_probes_a_mesh_and_a_launcher_rewrote(admin, tmp_path):  # noqa: F811
    *rbac, pod = inject([guarded("Pod", livenessProbe={"tcpSocket": {"port": 80}})], tmp_path)[0]
    sidecar = pod["spec"]["initContainers"][0]
    sidecar["livenessProbe"]["httpGet"] = {"path": "/app-health/tenure/livez", "port": 15020}
    pod["spec"]["containers"][0]["livenessProbe"]["exec"]["command"].insert(0, "/vault/env")
    admin.apply(*rbac, pod)
    assert check(admin, "--wait --strict")["sidecars"]["notes"] == []


def test_the_sockets_are_mounted_again_below_a_volume_at_var_run(tmp_path):
    """test_equivalence.py has the other two injectors."""
    job = inject([mounting("/var/run/")], tmp_path)[0][-1]
    mounts = job["spec"]["template"]["spec"]["containers"][0]["volumeMounts"]
    assert mounts[-2:] == [
        {"name": "tenure-status", "mountPath": "/var/run/tenure", "readOnly": True},
        {"name": "tenure-control", "mountPath": "/var/run/tenure-control", "readOnly": True},
    ]


@pytest.mark.injection
@pytest.mark.parametrize("own", ["", "cache"])
def test_the_autoscaler_may_evict_tenures_volumes(cluster, tmp_path, own):
    pod = guarded("Pod", pod={"serviceAccountName": "billing"})
    pod["metadata"]["annotations"] |= {EVICT: own} if own else {}
    injected = inject([pod], tmp_path)[0][-1]
    for made in (injected, cluster.create(pod), cluster.create(injected)):
        assert made["metadata"]["annotations"][EVICT] == f"{own},{VOLUMES}".lstrip(",")


def parent_chart(folder, child, template=""):
    name = child.resolve().name
    (folder / "templates").mkdir()
    (folder / "charts").mkdir()
    (folder / "charts" / name).symlink_to(child)
    depends = [{"name": name, "version": VERSION, "condition": f"{name}.enabled"}]
    described = {"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": depends}
    (folder / "Chart.yaml").write_text(json.dumps(described))
    (folder / "templates/x.yaml").write_text(template)
    return folder


def test_the_library_has_the_annotation_and_takes_a_condition(each_helm, tmp_path):
    chart = parent_chart(tmp_path, LIBRARY, '{{ include "tenure.podAnnotations" . }}')
    text = each_helm("template", chart, "--set=tenure-lib.enabled=true")
    assert yaml.safe_load(text) == {EVICT: VOLUMES}


@pytest.mark.parametrize("enabled", ["true", "false"])
def test_a_condition_switches_the_chart(each_helm, template, tmp_path, enabled):
    values = f"--set=tenure.enabled={enabled},tenure.sidecar.image.repository={REPOSITORY}"
    made = template(each_helm, values, chart=parent_chart(tmp_path, CHART))
    assert bool(made) == (enabled == "true")


@pytest.mark.thorough
@pytest.mark.validation
def test_the_chart_installs_with_a_digest_in_its_version(admin):  # noqa: F811
    admin.run(f"helm package charts/tenure --version {VERSION}+4fda46fd8c4e -d {admin.folder}")
    try:
        admin.run(
            f"helm install tenure {admin.folder}/tenure-*.tgz -n tenure-system --create-namespace"
            f" --set sidecar.image.repository={REPOSITORY}"
        )
        assert check(admin, "--wait --strict")["validation"]["status"] == "passed"
    finally:
        admin.uninstall_chart()


@pytest.mark.thorough
@pytest.mark.validation
def test_check_finds_the_policies_under_a_name_prefix(admin, helm, template):  # noqa: F811
    values = f"--set=sidecar.image.repository={REPOSITORY}"
    made = template(helm, values, version=f"1.{binaries.minor()}")
    folder = admin.folder / "prefixed"
    folder.mkdir()
    (folder / "all.yaml").write_text(yaml.dump_all(one for one in made if "Policy" in one["kind"]))
    kustomization = {"namePrefix": "prod-", "resources": ["all.yaml"]}
    (folder / "kustomization.yaml").write_text(json.dumps(kustomization))
    admin.run(f"kubectl apply --server-side -k {folder}")
    try:
        # Which references Kustomize renames depends on its version.
        for one in yaml.safe_load_all(admin.run(f"kubectl kustomize {folder}")):
            if one["spec"].get("policyName", "prod-").startswith("prod-"):
                continue
            name = f"prod-{one['spec']['policyName']}"
            assert f"Patch that to {name}." in admin.run("tenure check", FAILED)
            patch = json.dumps({"spec": {"policyName": name}})
            binding = f"{one['kind']}/{one['metadata']['name']}"
            admin.run(f"kubectl patch {binding} --type=merge -p '{patch}'")
        assert check(admin, "--wait --strict")["validation"]["status"] == "passed"
    finally:
        admin.run(f"kubectl delete -k {folder}")
        eventually(lambda: check(admin)["validation"]["status"] == "notApplicable", pause=0.3)
