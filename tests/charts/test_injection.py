"""What the admission policies make of pods, and what they say of those that they
cannot mend."""

import json

import pytest
import yaml
from cluster import OTHER, SHOP
from tests.harness.control_plane import ApiError
from tests.harness.helm import ROOT
from tests.harness.manifests import container, pod_template, without_tenure, workload
from tests.harness.waiting import eventually

pytestmark = pytest.mark.injection
ALL_KINDS = ["Pod", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"]


def admitted(cluster, notes, *containers, **spec):
    """The spec of a pod with these annotations, after admission."""
    return cluster.create(workload("Pod", pod_template(notes, *containers, **spec)))["spec"]


def taken(cluster, pod, namespace=OTHER):
    """The pod; None while a Role is not yet in force."""
    try:
        return cluster.create(pod, namespace)
    except ApiError:
        return None


def names(items):
    return [one["name"] for one in items]


def of(items, name):
    return next(one for one in items if one["name"] == name)


def test_a_pod_that_asks_gets_the_sidecar_first_and_its_socket_everywhere(cluster):
    mine = container("migrate")
    spec = admitted(
        cluster, {"lease": "billing"}, container(), container("proxy"),
        initContainers=[mine], volumes=[{"name": "mine", "emptyDir": {}}],
    )  # fmt: skip
    assert names(spec["initContainers"]) == ["tenure", "migrate"]
    sidecar = spec["initContainers"][0]
    assert sidecar["args"] == ["run", "--lease", "billing"]
    assert {"name": "TENURE_CONTROL_SOCKET", "value": "none"} in sidecar["env"]
    for app in spec["containers"]:
        assert {"name": "TENURE_SOCKET", "value": "/run/tenure/tenure.sock"} in app["env"]
        assert of(app["volumeMounts"], "tenure-status")["readOnly"] is True
        assert "tenure-token" not in names(app["volumeMounts"])
        assert app["command"] == ["/app"]
    assert "tenure-control" not in names(spec["volumes"])


def test_exec_puts_the_command_under_the_lease_and_leaves_the_others(cluster):
    notes = {"lease": "billing", "exec": "app", "exec-flags": "--once --timeout=10m"}
    job = {"batch.kubernetes.io/job-name": "bill-29301120"}
    spec = admitted(
        cluster, notes, container("proxy"), container(args=["--fast"]), labels=job
    )
    proxy, app = spec["containers"]
    wrapper = ["/tenure/tenure", "exec", "--once", "--timeout=10m", "--", "/app"]
    assert app["command"] == wrapper and app["args"] == ["--fast"]
    assert "JOB_NAME" in names(app["env"])
    assert {"tenure-bin", "tenure-control"} <= set(names(app["volumeMounts"]))
    assert proxy["command"] == ["/app"]
    assert "tenure-control" not in names(proxy["volumeMounts"])
    assert names(spec["initContainers"]) == ["tenure", "tenure-install"]


def test_control_gives_the_program_and_the_socket_and_leaves_the_command(cluster):
    spec = admitted(
        cluster, {"lease": "billing", "control": "true", "flags": "--ride-out=2m"},
        terminationGracePeriodSeconds=60,
    )  # fmt: skip
    assert spec["containers"][0]["command"] == ["/app"]
    mounts = names(spec["containers"][0]["volumeMounts"])
    assert {"tenure-bin", "tenure-control"} <= set(mounts)
    sidecar = spec["initContainers"][0]
    assert sidecar["args"][-1] == "--ride-out=2m"
    assert of(sidecar["env"], "TENURE_DRAIN_TIMEOUT")["value"] == "50s"


def test_a_pod_may_ask_for_several_leases(cluster):
    notes = {"lease": "orders-eu,orders-us", "exec": "app", "exec-flags": "--timeout=10m\n"}
    spec = admitted(cluster, notes)
    assert spec["initContainers"][0]["args"] == ["run", "--lease", "orders-eu,orders-us"]
    wrapper = ["/tenure/tenure", "exec", "--lease", "orders-eu,orders-us", "--timeout=10m"]
    assert spec["containers"][0]["command"] == [*wrapper, "--", "/app"]


def test_the_scheduling_gate_is_taken_off(cluster):
    gates = [{"name": "example.com/mine"}, {"name": "tenure.dev/inject"}]
    spec = admitted(cluster, {"lease": "billing"}, schedulingGates=gates)
    assert names(spec["schedulingGates"]) == ["example.com/mine"]


def test_an_injected_pod_made_anew_comes_out_the_same(cluster):
    notes = {"lease": "billing", "exec": "true"}
    once = admitted(cluster, notes)
    again = admitted(cluster, notes, *once["containers"], **{
        key: once[key] for key in ("initContainers", "volumes", "imagePullSecrets")
    })  # fmt: skip
    assert again == once


def test_the_first_container_is_wrapped_whatever_the_others_run(cluster):
    """One that runs `tenure exec` itself is not taken for the one that was meant."""
    other = container("other", command=["/tenure/tenure", "exec", "--", "/app"])
    notes = {"lease": "billing", "exec": "true", "control": "other"}
    pod = workload("Pod", pod_template(notes, container(), other))
    made = cluster.create(pod)
    assert made["spec"]["containers"][0]["command"][:2] == ["/tenure/tenure", "exec"]
    assert made["metadata"]["annotations"]["tenure.dev/exec"] == "app"


def test_a_pod_on_the_nodes_network_takes_the_port_there(cluster):
    """So the scheduler does not put two of them on one node."""
    where = ("-n", "loose")  # Pod Security forbids it in the others
    run = cluster.plane.kubectl
    run("create", "namespace", "loose")
    run(*where, "create", "serviceaccount", "default")
    run(*where, "create", "rolebinding", "x", "--clusterrole=tenure-lease",
        "--serviceaccount=loose:default")  # fmt: skip
    pod = workload("Pod", pod_template({"lease": "x"}, hostNetwork=True))
    spec = eventually(lambda: taken(cluster, pod, "loose"))["spec"]
    (port,) = spec["initContainers"][0]["ports"]
    assert port["hostPort"] == port["containerPort"]


def test_a_pod_that_does_not_ask_is_left_alone(cluster):
    spec = admitted(cluster, {})
    assert "initContainers" not in spec and "env" not in spec["containers"][0]


@pytest.mark.parametrize("kind", ALL_KINDS)
def test_every_workload_may_ask(cluster, kind):
    template = pod_template({"lease": "billing", "exec": "app"})
    made = cluster.create(workload(kind, template))
    # The workload itself stays as it was written: no drift for Helm or GitOps.
    assert ("initContainers" in str(made)) == (kind == "Pod")


@pytest.mark.parametrize("kind", ALL_KINDS)
def test_the_annotation_as_a_label_is_refused_with_its_right_place(cluster, kind):
    template = pod_template({}, labels={"tenure.dev/lease": "billing"})
    place = {"Pod": "(metadata.annotations", "CronJob": "(spec.jobTemplate.spec.template"}
    said = cluster.refused(workload(kind, template))
    assert "as a label" in said.lower()
    assert place.get(kind, "(spec.template.metadata.annotations") in said


def test_annotations_on_the_job_template_are_refused_before_the_first_run(cluster):
    cronjob = workload("CronJob", pod_template({}))
    cronjob["spec"]["jobTemplate"]["metadata"] = {"annotations": {"tenure.dev/lease": "billing"}}
    assert "(spec.jobTemplate.spec.template" in cluster.refused(cronjob)


@pytest.mark.parametrize(
    "notes,containers,said",
    [
        ({"exec": "app"}, [], "put tenure.dev/lease: NAME into the annotations"),
        ({"lease": "A_b"}, [], '"A_b" cannot be the name of a Lease'),
        ({"lease": ""}, [], "cannot be the name of a Lease"),
        ({"lease": "x", "exec": "y"}, [container(), container("b")], "one of: app, b"),
        ({"lease": "x", "control": "y"}, [container()], "one of: app"),
        ({"lease": "x", "exec": "app"}, [container(command=None)], "ENTRYPOINT"),
        ({"lease": "x,Y"}, [], "cannot be the name of a Lease"),
        ({"lease": "x", "exec": ""}, [], "tenure.dev/exec is missing or empty"),
        ({"lease": "x", "exec-flags": "--once"}, [], "tenure.dev/exec is missing or empty"),
        ({"lease": "x", "exce": "app"}, [], "there is no annotation tenure.dev/exce"),
        ({"lease": "x", "flags": "--lease=y"}, [], "--lease belongs into tenure.dev/lease"),
        ({"lease": "x,y,x"}, [], "has a name twice"),
        ({"lease": "x", "flags": '--ride-out="2m"'}, [], "remove the quotes"),
        ({"lease": "x", "exec": "app", "exec-flags": "--run-id 'a b'"}, [], "remove the quotes"),
    ],
)
@pytest.mark.parametrize("kind", ["Pod", "Deployment"])
def test_what_cannot_be_mended_is_refused_with_what_to_do(
    cluster, kind, notes, containers, said
):
    assert said in cluster.refused(workload(kind, pod_template(notes, *containers)))


@pytest.mark.parametrize("kind", ["Pod", "Deployment", "CronJob"])
@pytest.mark.parametrize(
    "more,said",
    [
        ({"os": {"name": "windows"}}, "needs Linux"),
        ({"volumes": [{"name": "tenure-bin", "secret": {"secretName": "x"}}]}, "Rename it"),
    ],
)
def test_a_pod_in_which_the_sidecar_cannot_work_is_refused(cluster, kind, more, said):
    app = container()
    if "os" in more:
        app["securityContext"] = {"runAsNonRoot": True}
    template = pod_template({"lease": "x"}, app, **more)
    assert said in cluster.refused(workload(kind, template))


def test_the_gate_without_the_annotation_is_refused(cluster):
    """Nothing would ever take it off."""
    template = pod_template({}, schedulingGates=[{"name": "tenure.dev/inject"}])
    assert "put tenure.dev/lease: NAME" in cluster.refused(workload("CronJob", template))


def test_a_volume_of_the_apps_own_is_not_taken_for_the_sockets(cluster):
    mount = {"name": "mine", "mountPath": "/run/tenure"}
    template = pod_template(
        {"lease": "x"}, container(volumeMounts=[mount]),
        volumes=[{"name": "mine", "emptyDir": {}}],
    )  # fmt: skip
    assert "must be unique" in cluster.refused(workload("Pod", template))


def test_a_sidecar_of_the_pods_own_is_refused(cluster):
    own = pod_template({"lease": "x"}, initContainers=[container("tenure")])
    assert "init container named tenure of its own" in cluster.refused(
        workload("Pod", own)
    )


def test_a_pod_without_a_right_is_refused_with_commands_that_help(cluster):
    template = pod_template({"lease": "ledger"}, serviceAccountName="billing")
    deployment = workload("Deployment", template)
    words = "create", "--dry-run=server", "-n", OTHER, "-f-"
    warned = cluster.plane.kubectl(*words, stdin=json.dumps(deployment)).stderr
    assert set(warned.splitlines()) == set(cluster.warnings(deployment, OTHER).splitlines())
    assert "Warning" in warned and "create rolebinding" in warned
    said = cluster.refused(workload("Pod", template), OTHER)
    create_role, bind = said[said.index("kubectl -n") :].split(" && ")
    for command in (create_role, bind):
        cluster.plane.kubectl(*command.split()[1:])
    eventually(lambda: taken(cluster, workload("Pod", template)))
    assert "create rolebinding" not in cluster.warnings(deployment, OTHER)


def test_a_lease_of_another_namespace_needs_its_right_there(cluster):
    pod = workload("Pod", pod_template({"lease": "far", "flags": f"--namespace={SHOP}"}))
    said = cluster.refused(pod, OTHER)
    assert f"the Lease far in the namespace {SHOP}," in said
    assert "Is the name right?" in said
    for command in said[said.index("kubectl -n") :].split(" && "):
        cluster.plane.kubectl(*command.split()[1:])
    eventually(lambda: taken(cluster, pod))


@pytest.mark.parametrize(
    "notes,names",
    [
        ({"lease": "orders-eu,orders-us"}, ["orders-eu", "orders-us"]),
        ({"lease": "api", "flags": "--slots=3"}, ["api-0", "api-1", "api-2"]),
    ],
)
def test_each_of_several_leases_needs_its_right(cluster, notes, names):
    template = pod_template(notes)
    pod = workload("Pod", template)
    said = cluster.refused(pod, OTHER)
    assert ", ".join(names) in said
    create_role, bind = said[said.index("kubectl -n") :].split(" && ")
    run = cluster.plane.kubectl
    run(*create_role.replace(f" --resource-name={names[-1]}", "").split()[1:])
    run(*bind.split()[1:])
    for name in names[:-1]:
        one = workload("Pod", pod_template({"lease": name}))
        eventually(lambda one=one: taken(cluster, one), what=f"it may use {name}")
    assert ", ".join(names) in cluster.refused(pod, OTHER)
    _, *where, _, _, name = create_role.split()[:6]
    run(*where, "delete", "role", name)
    run(*create_role.split()[1:])
    eventually(lambda: taken(cluster, pod), what="it may use all of them")


@pytest.mark.parametrize("missing", ["get", "create", "update", "watch"])
def test_each_right_is_asked_for(cluster, missing):
    account = f"lacks-{missing}"
    verbs = {"get", "create", "update", "watch"} - {missing}
    run = cluster.plane.kubectl
    run("-n", OTHER, "create", "serviceaccount", account)
    run("-n", OTHER, "create", "role", account, f"--verb={','.join(sorted(verbs))}",
        "--resource=leases.coordination.k8s.io", "--resource-name=x")  # fmt: skip
    run("-n", OTHER, "create", "rolebinding", account, f"--role={account}",
        f"--serviceaccount={OTHER}:{account}")  # fmt: skip
    template = pod_template({"lease": "x"}, serviceAccountName=account)
    assert "so its pods would never hold it" in cluster.refused(
        workload("Pod", template), OTHER
    )


# What the policy injects and what the library renders are one text: so are the pods.
@pytest.mark.parametrize(
    "made,notes",
    [
        ("Deployment/shop", {"flags": "--ride-out=2m"}),
        ("StatefulSet/shop", {"control": "app"}),
        ("CronJob/sidecar", {"exec": "app", "exec-flags": "--once --timeout=10m"}),
    ],
)
def test_the_library_makes_the_same_pod(cluster, shop, made, notes):
    spec = shop[made]["spec"]
    spec = spec.get("jobTemplate", {}).get("spec", spec)["template"]["spec"]
    labels = {"batch.kubernetes.io/job-name": "x"} if "CronJob" in made else {}
    ours = pod_template({}, *spec["containers"], labels=labels)
    ours["spec"] |= {key: spec[key] for key in spec if key != "containers"}

    before = without_tenure(spec)
    theirs = pod_template({"lease": "billing", **notes}, *before["containers"], labels=labels)
    theirs["spec"] |= {key: before[key] for key in before if key != "containers"}
    library = cluster.create(workload("Pod", ours), SHOP)["spec"]
    injected = cluster.create(workload("Pod", theirs), SHOP)["spec"]
    assert injected == library


@pytest.mark.parametrize(
    "manifest", sorted((ROOT / "examples").glob("*/*.yaml")), ids=lambda path: path.stem
)
def test_the_examples_are_taken_as_they_are(cluster, manifest):
    cluster.plane.kubectl("apply", "--namespace", OTHER, "-f", manifest)
    made = yaml.safe_load_all(manifest.read_text())
    spec = next(one for one in made if "Role" not in one["kind"] and "spec" in one)["spec"]
    template = spec.get("jobTemplate", {}).get("spec", spec)["template"]
    spec = eventually(lambda: taken(cluster, workload("Pod", template)))["spec"]
    assert names(spec["initContainers"])[:2] == ["tenure", "tenure-install"]
    assert "schedulingGates" not in spec
