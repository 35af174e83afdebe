"""The chart denies a new hazard, and keeps a workload that already has one working."""

import copy
import itertools
from collections.abc import Callable

import pytest
from cluster import PATHS, SHOP
from hazard_cases import HAZARDS, guarded
from test_hazards import ACCEPT, accepting, annotations
from tests.harness.control_plane import ApiError
from tests.harness.manifests import container

pytestmark = pytest.mark.injection
SERIAL = itertools.count()
GUESSED = guarded("Deployment", {"exec": "true"})
GUESSED["spec"]["template"]["spec"]["containers"].append(container("proxy"))
COMPLETIONS = guarded("CronJob", {"exec-flags": "--once"})
COMPLETIONS["spec"]["jobTemplate"]["spec"]["completions"] = 3
DENIED = {
    "disabled": HAZARDS["disabled"].objects[0],
    "guessed-container": GUESSED,
    "constant-run-id": HAZARDS["constant id"].objects[0],
    "undefined-variable": HAZARDS["undefined"].objects[0],
    "shared-run-id": COMPLETIONS,
}


@pytest.fixture
def stored(cluster):
    """Stores a workload, and returns a function that replaces it as a dry run."""
    paths = []

    def store(made) -> Callable:
        name = f"stored-{next(SERIAL)}"
        cluster.create({**made, "metadata": {"name": name}}, keep=True)
        path = f"{PATHS[made['kind']].format(SHOP)}/{name}"
        paths.append(path)
        return lambda new: cluster.plane.request(
            "PUT", f"{path}?dryRun=All", {**new, "metadata": {"name": name}}
        )

    yield store
    for path in paths:
        cluster.plane.request("DELETE", path)


@pytest.mark.parametrize("hazard", DENIED)
def test_a_new_workload_is_denied_until_it_has_the_printed_line(cluster, hazard):
    said = cluster.refused(*accepting([DENIED[hazard]], "host-port"))
    assert f"[{hazard}]" in said and said.endswith(f" {ACCEPT}: host-port,{hazard}")
    cluster.create(*accepting([DENIED[hazard]], said.rpartition(": ")[2]))


@pytest.mark.parametrize("hazard", DENIED)
def test_an_update_is_denied_only_if_the_old_object_lacked_the_hazard(stored, hazard):
    made = copy.deepcopy(DENIED[hazard])
    with pytest.raises(ApiError, match=hazard):
        stored(guarded(made["kind"]))(made)
    replace = stored(*accepting([made], hazard))
    next(annotations([made]))["release"] = "next"
    replace(made)


def test_a_cronjob_with_a_constant_id_can_be_resumed(stored):
    made = DENIED["constant-run-id"]
    stored({**made, "spec": {**made["spec"], "suspend": True}})(made)


@pytest.mark.parametrize("hazard", sorted(set(DENIED) - {"constant-run-id"}))
def test_the_job_of_a_cronjob_is_never_denied(cluster, hazard):
    spec = copy.deepcopy(DENIED[hazard]["spec"])
    spec = spec["jobTemplate"]["spec"] if "jobTemplate" in spec else {"template": spec["template"]}
    spec["template"]["spec"]["restartPolicy"] = "Never"
    job = {**guarded("Job"), "spec": spec}
    assert f"[{hazard}]" in cluster.refused(job)
    owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": "x", "uid": "1"}
    job["metadata"]["ownerReferences"] = [owner]
    cluster.create(job)
