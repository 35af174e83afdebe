"""Both charts give each run of a Job its own id, or the Job is refused."""

import pytest
from tests.harness.manifests import container, pod_template, workload

pytestmark = pytest.mark.injection
POD_NAME = {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
DAY = {"name": "DAY", "value": "2026-11-29"}
UID = "metadata.labels['batch.kubernetes.io/controller-uid']"


def variables(app):
    return {one["name"]: one for one in app["env"]}


@pytest.mark.parametrize("role", ["exec", "control"])
def test_an_injected_job_gets_its_uid_and_the_signal_scope(cluster, role):
    labels = {"batch.kubernetes.io/job-name": "migrate"}
    notes = {"lease": "billing", role: "app"}
    template = pod_template(notes, container(), container("proxy"), labels=labels)
    app, proxy = cluster.create(workload("Pod", template))["spec"]["containers"]
    assert variables(app)["JOB_UID"]["valueFrom"]["fieldRef"]["fieldPath"] == UID
    assert variables(app)["TENURE_SIGNAL_SCOPE"]["value"] == "command"
    assert list(variables(proxy)) == ["TENURE_SOCKET"]


def test_a_container_keeps_its_own_signal_scope(cluster):
    own = {"name": "TENURE_SIGNAL_SCOPE", "value": "group"}
    template = pod_template({"lease": "billing", "exec": "app"}, container(env=[own]))
    (app,) = cluster.create(workload("Pod", template))["spec"]["containers"]
    assert variables(app)["TENURE_SIGNAL_SCOPE"] == own


def test_the_library_gives_a_job_the_same_variables(shop):
    job = next(one for one in shop.values() if one["kind"] == "CronJob")
    pod = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    (app,) = (one for one in pod["containers"] if "exec" in one.get("command", []))
    assert variables(app)["JOB_UID"]["valueFrom"]["fieldRef"]["fieldPath"] == UID
    assert variables(app)["TENURE_SIGNAL_SCOPE"]["value"] == "command"


@pytest.mark.parametrize("kind", ["Job", "CronJob"])
@pytest.mark.parametrize("injected", [True, False])
@pytest.mark.parametrize(
    "flags, completions, mode, env, admitted",
    [
        ("--once", 3, "NonIndexed", [], False),
        ("--once", 1, "NonIndexed", [], True),
        ("--once", 3, "Indexed", [], True),
        ("--timeout=1m", 3, "NonIndexed", [], True),
        ("--once --run-id fixed", 3, "Indexed", [], False),
        ("--once --run-id=bill:$(DAY)", 3, "Indexed", [DAY], False),
        ("--once --run-id=bill:$(DAY):$(JOB_COMPLETION_INDEX)", 3, "Indexed", [DAY], True),
        ("--run-id=$(POD) --once", 3, "NonIndexed", [POD_NAME], True),
        ("--once --direct --lease=$(POD)", 3, "NonIndexed", [POD_NAME], True),
        ("--once", 3, "Indexed", [{**DAY, "name": "TENURE_RUN_ID"}], False),
        ("--once", 3, "NonIndexed", [{**POD_NAME, "name": "TENURE_RUN_ID"}], True),
    ],
)
def test_completions_that_would_share_a_run_id_are_refused(
    cluster, kind, injected, flags, completions, mode, env, admitted
):
    if injected:
        notes = {"lease": "billing", "exec": "app", "exec-flags": flags}
        template = pod_template(notes, container(env=env))
    else:
        command = ["/tenure/tenure", "exec", *flags.split(), "--", "/app", "--once"]
        template = pod_template({}, container(command=command, env=env))
    template["metadata"]["annotations"]["check.tenure.dev/accept"] = "constant-run-id"
    made = workload(kind, template)
    job = made["spec"].get("jobTemplate", made)["spec"]
    job.update(completions=completions, completionMode=mode)
    if admitted:
        assert cluster.create(made)["kind"] == kind
    else:
        assert "set completionMode: Indexed" in cluster.refused(made)
