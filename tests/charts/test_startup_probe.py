"""Each injector omits the sidecar's startup probe only where `tenure exec` does the waiting."""

import json
import pathlib
from typing import Any

import pytest
from pod_cases import WITH_STARTUP_PROBE, WITHOUT_STARTUP_PROBE, ending
from test_equivalence import inject
from test_pod_shape import library  # noqa: F401
from tests.harness.manifests import container, workload

CASES = WITH_STARTUP_PROBE | WITHOUT_STARTUP_PROBE


def probe_of(spec: dict[str, Any]) -> dict[str, Any] | None:
    (sidecar,) = (one for one in spec["initContainers"] if one["name"] == "tenure")
    return sidecar.get("startupProbe")


@pytest.mark.parametrize("case", CASES)
def test_inject_and_the_library_keep_it_where_it_is_needed(
    library: Any,  # noqa: F811
    tmp_path_factory: pytest.TempPathFactory,
    case: str,
) -> None:
    filtered = json.loads(inject(CASES[case], tmp_path_factory.mktemp("inject")).stdout)
    for spec in (filtered["spec"], library(CASES[case])):
        assert bool(probe_of(spec)) == (case in WITH_STARTUP_PROBE)


@pytest.mark.injection
def test_the_policy_keeps_it_where_it_is_needed(cluster: Any) -> None:
    for case, template in CASES.items():
        spec = cluster.create(workload("Pod", template))["spec"]
        assert bool(probe_of(spec)) == (case in WITH_STARTUP_PROBE), case


@pytest.mark.injection
def test_it_returns_with_a_container_that_is_added_later(
    cluster: Any, tmp_path: pathlib.Path
) -> None:
    pod = json.loads(inject(ending("", {"flags": "--probe-port=9000"}), tmp_path).stdout)
    pod["spec"]["containers"].append(container("added"))
    for again in (pod, json.loads(inject(pod, tmp_path).stdout)):
        probe = probe_of(cluster.create(again)["spec"])
        assert probe and probe["httpGet"] == {"path": "/livez", "port": 9000, "scheme": "HTTP"}


@pytest.mark.injection
def test_a_timeout_in_a_wrapper_written_by_hand_keeps_it(
    cluster: Any, tmp_path: pathlib.Path
) -> None:
    template = ending(command=["/tenure/tenure", "exec"], args=["-t", "1s", "--", "/app"])
    assert probe_of(json.loads(inject(template, tmp_path).stdout)["spec"])
    assert probe_of(cluster.create(workload("Pod", template))["spec"])


def test_a_port_conflict_is_found_without_it(tmp_path: pathlib.Path) -> None:
    assert "[port-conflict]" in inject(ending(ports=[{"containerPort": 7422}]), tmp_path).stderr
