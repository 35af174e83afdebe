"""How the charts adapt a pod so that it can start, and what they warn of.

test_equivalence.py shows that the injectors agree. These tests show that they are right.
"""

from typing import Any

import pytest
from pod_cases import APP, CASES, CAUSES, TOKEN, WARNED, executing
from test_pod_shape import library, names, template_of  # noqa: F401
from tests.harness.manifests import container, workload

DISABLED = "with TENURE_DISABLED"
FROM_MAP = {"configMapKeyRef": {"name": "settings", "key": "disabled"}}


def admitted(cluster: Any, case: str) -> Any:
    return cluster.create(workload("Pod", CASES[case]))["spec"]


def probe_ports(sidecar: Any) -> set[int]:
    probes = (sidecar[f"{kind}Probe"] for kind in ("liveness", "readiness"))
    return {sidecar["ports"][0]["containerPort"], *(one["httpGet"]["port"] for one in probes)}


@pytest.mark.injection
def test_a_short_form_names_the_lease(cluster: Any) -> None:
    app, other = admitted(cluster, "short forms")["containers"]
    assert app["command"][2:] == ["-l", "a", "-E3", "--", "/app"]
    assert other["command"][2:] == ["-lb", "--", "/app"]


@pytest.mark.injection
def test_the_probes_follow_the_last_probe_port(cluster: Any) -> None:
    assert probe_ports(admitted(cluster, "another probe port")["initContainers"][0]) == {9000}


def test_the_probes_follow_extra_arguments(library: Any) -> None:  # noqa: F811
    spec = library(template_of({"flags": "--instance=a"}), extraArgs=["--probe-port=9100"])
    assert probe_ports(spec["initContainers"][0]) == {9100}


@pytest.mark.injection
@pytest.mark.parametrize(
    ("case", "cpu"), [("pod-level memory", "10m"), ("pod-level limits and own resources", "5m")]
)
def test_pod_level_resources_replace_the_defaults(cluster: Any, case: str, cpu: str) -> None:
    ours = admitted(cluster, case)["initContainers"]
    assert [one["resources"] for one in ours] == [{"requests": {"cpu": cpu}}] * 2


@pytest.mark.injection
def test_a_variable_precedes_those_that_refer_to_it(
    cluster: Any,
    library: Any,  # noqa: F811
) -> None:
    case = "a variable that refers to an injected one"
    for spec in (admitted(cluster, case), library(CASES[case])):
        assert names(spec["containers"][0]["env"])[:3] == [
            "JOB_NAME",
            "TENURE_RUN_ID",
            "TENURE_SOCKET",
        ]


@pytest.mark.injection
@pytest.mark.parametrize(
    ("case", "volumes"),
    [
        ("a migration with its own lease", {"migrate": "tenure-token"}),
        ("a direct command with a kubeconfig", {}),
        ("a direct command with its own token", {"app": "data"}),
    ],
)
def test_only_a_direct_command_gets_the_token(
    cluster: Any, case: str, volumes: dict[str, str]
) -> None:
    spec = admitted(cluster, case)
    assert {
        one["name"]: mount["name"]
        for one in spec["initContainers"] + spec["containers"]
        for mount in one["volumeMounts"]
        if mount["mountPath"] == TOKEN
    } == {"tenure": "tenure-token", **volumes}


@pytest.mark.validation
@pytest.mark.parametrize("case", ["a migration with its own lease", "a lease for each container"])
def test_an_init_container_that_was_moved_to_the_front_is_refused(
    cluster: Any,
    library: Any,  # noqa: F811
    case: str,
) -> None:
    template = {**CASES[case], "spec": library(CASES[case])}
    cluster.create(workload("Deployment", template))
    template["spec"]["initContainers"].sort(key=lambda one: one["name"] != "migrate")
    assert '"migrate" comes before' in cluster.refused(workload("Deployment", template))


def test_the_user_may_be_a_number_from_the_values(library: Any) -> None:  # noqa: F811
    sidecar = library(template_of({"user": 1000640000}))["initContainers"][0]
    assert sidecar["securityContext"]["runAsUser"] == 1000640000


@pytest.mark.parametrize("flags", ["$(MODE) --once", "--timeout=1m -- tini -s"])
def test_flags_that_cannot_be_read_are_passed_on(library: Any, flags: str) -> None:  # noqa: F811
    (app,) = library(executing(flags))["containers"]
    words = [word for word in app["command"][2:] if not word.startswith("--probe-state=")]
    assert words == [*flags.split(), "--", "/app"]


@pytest.mark.validation
def test_a_workload_is_refused_before_it_has_pods(cluster: Any) -> None:
    """Also on clusters that validate and do not inject."""
    for case, (template, cause) in CAUSES.items():
        kind = "Job" if "restartPolicy" in template["spec"] else "Deployment"
        unlabelled = {**template, "metadata": {**template["metadata"], "labels": {"app": "x"}}}
        assert cause in cluster.refused(workload(kind, unlabelled)), case


@pytest.mark.injection
def test_a_start_that_depends_on_the_image_gets_a_warning(cluster: Any) -> None:
    warnings = {warning for _, warning in WARNED.values()}
    for case, template in CASES.items():
        kind = "Job" if "restartPolicy" in template["spec"] else "Deployment"
        unlabelled = {**template, "metadata": {**template["metadata"], "labels": {"app": "x"}}}
        said = cluster.warnings(workload(kind, unlabelled))
        assert "resulted in error" not in said, case
        expected = {WARNED[case][1]} if case in WARNED else set()
        assert {warning for warning in warnings if warning in said} == expected, case


@pytest.mark.injection
def test_the_policy_admits_flags_that_cannot_be_read(cluster: Any) -> None:
    pod = cluster.create(workload("Pod", executing("$(MODE) --once")))
    assert pod["spec"]["containers"][0]["command"][2:4] == ["$(MODE)", "--once"]


@pytest.mark.validation
@pytest.mark.parametrize(
    ("fields", "warning"),
    [
        ({"env": [{"name": "TENURE_DISABLED", "value": "$(OFF)"}]}, DISABLED),
        ({"env": [{"name": "TENURE_DISABLED", "valueFrom": FROM_MAP}]}, DISABLED),
        ({"env": [{"name": "TENURE_DISABLED", "value": "false"}]}, None),
        ({"lifecycle": {"postStart": {"exec": {"command": ["/a"]}}}}, "postStart hook"),
        ({"lifecycle": {"preStop": {"exec": {"command": ["/a"]}}}}, None),
    ],
)
def test_work_outside_the_lease_gets_a_warning(
    cluster: Any, fields: dict[str, Any], warning: str | None
) -> None:
    # Wrapped already, so that a cluster without injection admits it.
    wrapped = container(
        command=["/tenure/tenure", "exec", "--direct", "-lx", "--", "/app"], **fields
    )
    said = cluster.warnings(workload("Deployment", template_of(APP, wrapped)))
    assert warning in said if warning else "without the lease" not in said
