"""The changelog's steps for manifests: `tenure inject` refuses the old input, and takes it after
the step."""

import json

import pytest
import yaml
from tests.harness import releases
from tests.harness.manifests import GATE, MARKER, container, pod_template, workload
from tests.harness.manual import BLOCK
from tests.harness.process import run

pytestmark = pytest.mark.quick

LEADER = {"lease": "x", "exec": "app"}
PROBED = container(readinessProbe={"tcpSocket": {"port": 80}})


@pytest.fixture
def inject(tmp_path):
    def call(objects, *flags):
        path = tmp_path / "objects.json"
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return run("inject", "--image=tenure:1", *flags, path)

    return call


def made(kind, notes, app=None, name="x", spec=None, **pod):
    pod = {"schedulingGates": GATE, "serviceAccountName": name, **pod}
    one = workload(kind, pod_template(notes, app or container(), **pod), name)
    one["spec"] |= spec or {}
    return one


def from_helm(one):
    labels = {"app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "x"}
    return one | {"metadata": one["metadata"] | {"labels": labels}}


def migrating(**notes):
    notes = {"lease": "x", "exec": "migrate,app", **notes}
    return [made("Deployment", notes, initContainers=[container("migrate")])]


def cronjobs(lease):
    other = container(command=["/other"])
    return [made("CronJob", LEADER), made("CronJob", {"lease": lease}, other, "y")]


def overlapping(policy, notes):
    return [made("CronJob", notes, spec={"concurrencyPolicy": policy})]


def completions(count, mode):
    spec = {"completions": count, "completionMode": mode}
    return [made("Job", LEADER | {"exec-flags": "--once"}, spec=spec)]


WITH_TOKEN = [made("Deployment", {"group": "g"}, automountServiceAccountToken=True)]
REPLACING = overlapping("Replace", {"lease": "x"})
ASKING = made("Deployment", {"lease": "x"})
# The hazard, the refused objects, and the objects and flags after the step.
STEPS = {
    "own account": ("application-token", WITH_TOKEN, WITH_TOKEN, "--own-account=deployment/x"),
    "token": ("application-token", WITH_TOKEN, WITH_TOKEN, "--accept=application-token"),
    "gate": ("missing-gate", [made("Deployment", {"lease": "x"}, schedulingGates=[])], [ASKING]),
    "marker": ("missing-gate", [from_helm(ASKING)], [from_helm(ASKING), MARKER]),
    "init container": (
        "waiting-init-container", migrating(),
        migrating(**{"exec-flags.migrate": "--direct --lease=schema"}),
    ),
    "asking CronJob": ("competing-commands", cronjobs("x"), cronjobs("y")),
    "Forbid": ("parallel-job", REPLACING, overlapping("Forbid", {"lease": "x"})),
    "exec": ("parallel-job", REPLACING, overlapping("Replace", LEADER)),
    "Indexed": ("shared-run-id", completions(3, "NonIndexed"), completions(3, "Indexed")),
    "one completion": ("shared-run-id", completions(3, "NonIndexed"), completions(1, "NonIndexed")),
}  # fmt: skip


@pytest.mark.parametrize("name", STEPS)
def test_the_step_ends_the_refusal(inject, name):
    hazard, before, after, *flags = STEPS[name]
    refused = inject(before)
    assert refused.returncode == 65 and f"[{hazard}]" in refused.stderr, refused.stderr
    taken = inject(after, *flags)
    assert taken.returncode == 0, taken.stderr


@pytest.mark.parametrize(("flag", "joined"), [("--lease", "a,b"), ("--command", "a b")])
def test_a_repeated_flag_is_written_once(inject, flag, joined):
    objects = [made("Deployment", LEADER, {"name": "app", "image": "app"})]
    others = ["--command=/app"] if flag == "--lease" else []
    assert inject(objects, *others, f"{flag}=a", f"{flag}=b").returncode == 64
    taken = inject(objects, *others, f"{flag}={joined}")
    assert taken.returncode == 0, taken.stderr


@pytest.mark.parametrize("standby", [{}, {"standby": "unready"}])
def test_shard_workers_keep_their_probe_only_as_unready_standbys(inject, standby):
    notes = {"group": "g", "exec": "app", "exec-flags": "--shards=8", **standby}
    taken = inject([made("Deployment", notes, PROBED, automountServiceAccountToken=False)])
    (app,) = deployment_of(taken)["spec"]["template"]["spec"]["containers"]
    assert (app["readinessProbe"] == PROBED["readinessProbe"]) == bool(standby)


def deployment_of(done):
    assert done.returncode == 0, done.stderr
    documents = yaml.safe_load_all(done.stdout)
    objects = (one for document in documents for one in document.get("items", [document]))
    return next(one for one in objects if one["kind"] == "Deployment")


@pytest.mark.ci
@releases.skipped_without_history()
def test_the_last_releases_guides_need_only_the_steps_for_most_users(inject):
    manifests = [
        list(yaml.safe_load_all(text))
        for page in (releases.build("source") / "docs/guides").glob("*.md")
        for name, _, text in BLOCK.findall(page.read_text(encoding="utf-8"))
        if name and "containers:" in text
    ]
    assert len(manifests) >= 10
    for objects in manifests:
        for service in (one for one in objects if one["kind"] == "Service"):
            service["spec"]["selector"]["tenure.dev/role"] = "holder"
        taken = inject(objects)
        assert taken.returncode == 0 and "warning" not in taken.stderr, taken.stderr
