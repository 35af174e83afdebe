"""Workloads with a hazard (HAZARDS), and similar ones that work (SOUND)."""

import dataclasses

from tests.harness.manifests import container, pod_template, workload

TCP = {"tcpSocket": {"port": 8080}}
PORTS = [{"containerPort": 8080}]
DAY = [{"name": "DAY", "value": "2026-12-30"}]
ONCE = "--once --run-id=bill:$(DAY)"
HOLDER = {"app": "x", "tenure.dev/role": "holder"}


@dataclasses.dataclass
class Case:
    hazard: str
    objects: list
    strict: bool = True  # `check --strict` fails; otherwise it is a note
    refused: bool = False  # by `inject`, and `check` fails without --strict
    admission: bool = True  # the chart's policy sees it
    denied: bool = True  # by that policy, if it is refused


def guarded(kind, notes=None, *, name="x", spec=None, pod=None, **fields):
    notes = {"lease": "x", "exec": "app", **(notes or {})}
    made = workload(kind, pod_template(notes, container(**fields), **(pod or {})), name)
    made["spec"] |= spec or {}
    return made


def cronjob(flags, **fields):
    return guarded("CronJob", {"exec-flags": flags}, **fields)


def scheduled(expression, notes=None, second=None, name="x", **fields):
    """`second`: the fields of another container with the same flags."""
    notes = {"group": "g", "exec-flags": "--lock=bill", "schedule": expression, **(notes or {})}
    containers = [container(**fields)] + ([container("mail", **second)] if second else [])
    notes["exec"] = ",".join(one["name"] for one in containers)
    return workload("Deployment", pod_template(notes, *containers), name)


def sharded(name, group="g", **fields):
    return guarded("Deployment", {"group": group, "exec-flags": "--shards=8"}, name=name, **fields)


def asking(**spec):
    made = workload("Job", pod_template({"lease": "x"}))
    made["spec"] |= spec
    return made


def replacing():
    made = workload("CronJob", pod_template({"lease": "x"}))
    made["spec"]["concurrencyPolicy"] = "Replace"
    return made


def disabled(**source):
    return guarded("Deployment", env=[{"name": "TENURE_DISABLED", **source}])


def probed(notes=None, replicas=3, **spec):
    return guarded("Deployment", notes, spec={"replicas": replicas, **spec}, readinessProbe=TCP)


def mounting(path, **more):
    mounts = [{"name": "run", "mountPath": path, **more}]
    return guarded("Job", pod={"volumes": [{"name": "run", "emptyDir": {}}]}, volumeMounts=mounts)


def hook(events, lease="x", key="helm.sh/hook"):
    job = guarded("Job", {"lease": lease}, name="migrate")
    job["metadata"]["annotations"] = {key: events}
    return job


def service(selector, **more):
    spec = {"selector": selector, "ports": [{"port": 8080}], **more}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec}


def budget(selector=None, **spec):
    spec["selector"] = selector or {"matchLabels": {"app": "x"}}
    head = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}
    return {**head, "metadata": {"name": "x"}, "spec": spec}


def serving(notes=None, replicas=2, **fields):
    ports = [{"name": "http", "containerPort": 8080}]
    return guarded("Deployment", notes, spec={"replicas": replicas}, ports=ports, **fields)


def service_to(target, **more):
    return service({"app": "x"}, ports=[{"port": 80, "targetPort": target}], **more)


def nightly(name, program):
    return workload("CronJob", pod_template({"lease": "x"}, container(command=[program])), name)


def term(operator, *values):
    return {"matchExpressions": [{"key": "app", "operator": operator, "values": list(values)}]}


READY, UNREADY = {"standby": "ready"}, {"standby": "unready"}
LABEL = {"flags": "--label-pod"}
TWO_PORTS = [{"name": "web", "port": 8080}, {"name": "metrics", "port": 7422}]
FROM_MAP = [{"name": "DAY", "valueFrom": {"configMapKeyRef": {"name": "a", "key": "day"}}}]
MIGRATE = {"initContainers": [container("migrate")]}
PROXY = {"initContainers": [container("proxy", restartPolicy="Always")]}
WEB_PROXY = {"initContainers": [container("proxy", restartPolicy="Always", ports=PORTS)]}
ARGO = "argocd.argoproj.io/hook"
STOCKHOLM = [{"name": "TZ", "value": "Europe/Stockholm"}]
MAIL = {"image": container()["image"], "args": ["mail"]}
NOTE = {"strict": False, "admission": False}
REFUSED = {"refused": True, "admission": False}
STALLED = {"refused": True, "denied": False}
HAZARDS = {
    "step": Case("oversized-step", [scheduled("*/90 * * * *")], **REFUSED),
    "first Monday": Case("two-day-fields", [scheduled("0 9 1-7 * 1")], admission=False),
    "TZ": Case("ignored-tz", [scheduled("0 2 * * *", env=STOCKHOLM)], admission=False),
    "two commands": Case("shared-key", [scheduled("@daily", second=MAIL)], **REFUSED),
    "one key in two workloads": Case(
        "shared-key", [scheduled("@daily"), scheduled("@daily", name="y", args=["a"])], **REFUSED
    ),
    "shards of two programs": Case(
        "shared-shards", [sharded("z"), sharded("y", image="mailer")], **REFUSED
    ),
    "replaced asking pods": Case("parallel-job", [replacing()], **REFUSED),
    "asking pods": Case("parallel-job", [asking(parallelism=2)], **REFUSED),
    "disabled": Case("disabled", [disabled(value="1")], refused=True),
    "perhaps disabled": Case("disabled", [disabled(valueFrom=FROM_MAP[0]["valueFrom"])]),
    "constant variable": Case("constant-run-id", [cronjob(ONCE, env=DAY)], refused=True),
    "constant id": Case("constant-run-id", [cronjob("--once --run-id invoices")], refused=True),
    "constant id in env": Case(
        "constant-run-id",
        [cronjob("--once", env=[{"name": "TENURE_RUN_ID", "value": "a"}])],
        refused=True,
    ),
    "suspended": Case(
        "constant-run-id", [cronjob(ONCE, env=DAY, spec={"suspend": True})], strict=False
    ),
    "undefined": Case("undefined-variable", [cronjob(ONCE)], refused=True),
    "defined too late": Case(
        "undefined-variable",
        [cronjob("--once", env=[{"name": "TENURE_RUN_ID", "value": "$(DAY)"}, *FROM_MAP])],
        **REFUSED,
    ),
    "id in each replica": Case(
        "run-id-without-once",
        [guarded("Deployment", {"exec-flags": "--run-id=a"}, spec={"replicas": 3})],
        strict=False,
    ),
    "id in each pod of a Job": Case(
        "run-id-without-once",
        [guarded("Job", {"exec-flags": "--run-id=a"}, spec={"parallelism": 3})],
    ),
    "id as a name": Case("run-id-without-once", [cronjob("--run-id=$(JOB_NAME)")], strict=False),
    "unready standbys": Case("unready-standbys", [probed()], **STALLED),
    "unready successor": Case("unready-standbys", [probed(replicas=1)], **STALLED),
    "recreated": Case("unready-standbys", [probed(strategy={"type": "Recreate"})], **STALLED),
    "all at once": Case(
        "unready-standbys",
        [probed(strategy={"rollingUpdate": {"maxUnavailable": "100%"}})],
        **STALLED,
    ),
    "a script as the probe": Case(
        "unready-standbys",
        [guarded("Deployment", readinessProbe={"exec": {"command": ["/up"]}})],
        **STALLED,
    ),
    "a probe of another host": Case(
        "unready-standbys",
        [guarded("Deployment", readinessProbe={"tcpSocket": {"host": "db", "port": 5432}})],
        strict=False,
    ),
    "pods in order": Case(
        "missing-replicas",
        [guarded("StatefulSet", UNREADY, spec={"replicas": 3}, readinessProbe=TCP)],
        strict=False,
        admission=False,
    ),
    "migration": Case(
        "waiting-init-container",
        [guarded("Deployment", {"exec": "migrate,app"}, pod=MIGRATE)],
        **STALLED,
    ),
    "hook": Case("shared-lease", [guarded("Deployment"), hook("pre-upgrade")], **REFUSED),
    "hook of Argo CD": Case(
        "shared-lease", [guarded("Deployment"), hook("PreSync", key=ARGO)], **REFUSED
    ),
    "one annotation for two workers": Case(
        "competing-commands",
        [guarded("Deployment", args=["mail"]), guarded("StatefulSet", name="y", args=["bill"])],
        **REFUSED,
    ),
    "budget": Case("blocked-drain", [probed(UNREADY), budget(maxUnavailable=1)], admission=False),
    "budget by expression": Case(
        "blocked-drain",
        [probed(UNREADY), budget(term("In", "x"), minAvailable="50%")],
        admission=False,
    ),
    "label": Case("unset-label", [guarded("Deployment"), service(HOLDER)], **REFUSED),
    "ready standbys": Case("ready-standbys", [serving(), service_to("http")], **REFUSED),
    "asking CronJobs": Case(
        "competing-commands", [nightly("x", "/backup"), nightly("y", "/purge")], **REFUSED
    ),
    "shared Service": Case(
        "ready-standbys",
        [workload("Deployment", pod_template({}), "plain"), serving(LABEL), service_to(8080)],
        admission=False,
    ),
    "port of an unknown container": Case(
        "ready-standbys",
        [guarded("Deployment", spec={"replicas": 2}, pod=PROXY), service_to(8080)],
        **NOTE,
    ),
    "metrics of standbys": Case(
        "ready-standbys",
        [serving(), service({"app": "x"}, ports=[{"name": "metrics", "port": 8080}])],
        strict=False,
        admission=False,
    ),
    "undeclared port": Case("ready-standbys", [probed(READY), service_to(8080)], **REFUSED),
    "read-only": Case("read-only-run", [mounting("/var/run", readOnly=True)]),
    "root": Case(
        "root-sidecar",
        [guarded("Job", {"user": "auto"}, pod={"securityContext": {"runAsUser": 0}})],
    ),
    "host network": Case(
        "host-port", [guarded("Deployment", pod={"hostNetwork": True})], strict=False
    ),
    "guaranteed": Case(
        "burstable",
        [guarded("Job", resources={"limits": {"cpu": "1", "memory": "1Gi"}})],
        strict=False,
        admission=False,
    ),
}
SOUND = {
    "step of a whole field": [scheduled("*/60 */24 L * ?")],
    "TZ is UTC": [scheduled("0 2 * * FRIL", env=[{"name": "TZ", "value": "Etc/UTC"}])],
    "TZ and an interval": [scheduled("@every 5m", env=STOCKHOLM)],
    "one command twice": [scheduled("@daily", second={"image": container()["image"]})],
    "two keys": [
        scheduled("@daily"),
        scheduled("@daily", {"exec-flags": "--lock=mail"}, name="y", args=["mail"]),
    ],
    "shards of two groups": [sharded("x"), sharded("y", "h", image="mailer")],
    "shards of two versions": [sharded("x"), sharded("y", image="example.com/app:2")],
    "default id": [cronjob("--once")],
    "id of the Job": [cronjob("--once --run-id=bill:$(JOB_NAME)")],
    "id from a ConfigMap": [cronjob(ONCE, env=FROM_MAP)],
    "id from envFrom": [cronjob(ONCE, envFrom=[{"configMapRef": {"name": "a"}}])],
    "constant id of one Job": [guarded("Job", {"exec-flags": ONCE}, env=DAY)],
    "constant id that is rerun": [cronjob("--rerun --run-id=a")],
    "id declared as a name": [cronjob("--run-id=a --no-once")],
    "standbys unready on purpose": [probed(UNREADY)],
    "budget with ready standbys": [probed(READY), budget(maxUnavailable=1)],
    "budget that allows all": [probed(UNREADY), budget(maxUnavailable="100%")],
    "budget of other pods": [probed(UNREADY), budget(term("NotIn", "x"), maxUnavailable=1)],
    "one command in two versions": [
        guarded("Deployment"),
        guarded("Deployment", {"exec-flags": "--timeout=1h"}, name="y", image="example.com/app:2"),
    ],
    "hook with its own lease": [guarded("Deployment"), hook("pre-upgrade", "schema")],
    "hook before the installation": [guarded("Deployment"), hook("pre-install")],
    "hook after Argo CD's deletion": [guarded("Deployment"), hook("PostDelete", key=ARGO)],
    "selector of an alias": [probed(READY), service(HOLDER, type="ExternalName", externalName="a")],
    "labelled": [probed({**READY, "flags": "--label-pod"}), service(HOLDER)],
    "label that inject selects": [serving(LABEL, readinessProbe=TCP), service_to(8080)],
    "ports of the leader and of the sidecar": [
        serving(LABEL),
        service({"app": "x"}, ports=TWO_PORTS),
    ],
    "ports without a Service": [serving()],
    "Service of one replica": [serving(replicas=1), service_to("http")],
    "Service with a slot for each pod": [serving({"flags": "--slots=2"}), service_to("http")],
    "Service of unready standbys": [probed(UNREADY), service_to(8080)],
    "Service of the ready holder": [
        serving({"flags": "--readiness-policy=holder"}),
        service_to("http"),
    ],
    "Service of shards": [serving({"group": "g", "exec-flags": "--shards=8"}), service_to("http")],
    "Service of the sidecar": [probed(READY), service_to(7422)],
    "Service of the sidecar by name": [probed(READY), service_to("tenure-probe")],
    "Service of another container": [
        guarded("Deployment", spec={"replicas": 2}, pod=WEB_PROXY),
        service_to(8080),
    ],
    "headless Service": [serving(), service_to("http", clusterIP="None")],
    "writable /var/run": [mounting("/var/run")],
}
