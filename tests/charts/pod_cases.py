"""Pod templates that every injector must accept (CASES) or refuse (REFUSED)."""

from test_pod_shape import PROXY, TCP, template_of
from tests.harness.manifests import container

GATE = {"name": "tenure.dev/inject"}
PORTS = [{"containerPort": 81}, {"name": "web", "containerPort": 80}]
HTTPS = {
    "httpGet": {
        "port": "web",
        "scheme": "HTTPS",
        "path": "/up?a=$(A)",
        "host": "::1",
        "httpHeaders": [{"name": "Host", "value": "a b$"}, {"name": "Accept"}],
    }
}
STARTUP = {
    "grpc": {"port": 9000, "service": "a.B"},
    "initialDelaySeconds": 5,
    "periodSeconds": 2,
    "failureThreshold": 90,
    "timeoutSeconds": 4,
    "terminationGracePeriodSeconds": 7,
}
SCRIPT = {"exec": {"command": ["sh", "-c", 'test "$(A)"\n', ""]}, "periodSeconds": 0}
APP = {"exec": "app"}
GROUP = {"group": "orders"}
TRIAL = {**APP, "flags": "--trial-timeout=2m"}
TWO = {"lease": "a,b"}
TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount"
VAR_RUN = {"name": "run", "mountPath": "/var/run"}
RUN_ID = {"name": "TENURE_RUN_ID", "value": "export:$(JOB_NAME)"}


def job(notes, **fields):
    containers = container(**fields), container("other")
    template = template_of(notes, *containers, restartPolicy="OnFailure")
    template["metadata"]["labels"]["batch.kubernetes.io/job-name"] = "nightly"
    return template


def member(notes, *containers, **spec):
    """A pod with a group and no lease."""
    template = template_of({"group": "orders", **notes}, *containers, **spec)
    del template["metadata"]["annotations"]["tenure.dev/lease"]
    return template


def executing(flags, notes=None, **fields):
    """A pod whose only container has these flags of `tenure exec`."""
    return template_of({**APP, "exec-flags": flags, **(notes or {})}, container(**fields))


def scheduled(notes, *containers, **spec):
    given = {**APP, "exec-flags": "--lock=billing", "schedule": "0 2 * * *", **notes}
    return member(given, *containers, **spec)


def on_nodes(*systems):
    """A pod with one term of a required node affinity for each list of operating systems."""
    terms = [
        {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "In", "values": values}]}
        for values in systems
    ]
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    return template_of({}, affinity={"nodeAffinity": required})


def mounting(path, notes):
    own = container(volumeMounts=[{"name": "data", "mountPath": path}])
    return template_of(notes, own, volumes=[{"name": "data", "emptyDir": {}}])


def inits(*names):
    return [PROXY if name == "proxy" else container(name) for name in names]


def ending(flags="", notes=None, spec=None, **fields):
    """A Job's pod with one container."""
    template = executing(flags, notes, **fields)
    template["spec"] |= {"restartPolicy": "Never", **(spec or {})}
    template["metadata"]["labels"]["batch.kubernetes.io/job-name"] = "nightly"
    return template


IMAGE = "starts only if its image sets"
# Pods whose start depends on their image, each with the warning that it gets.
WARNED = {
    "direct without a lease": (executing("--direct"), IMAGE),
    "direct without a group": (executing("--direct --lock=a", GROUP), IMAGE),
    "once outside a Job": (executing("--once"), IMAGE),
    "the sidecar's port": (
        template_of({}, container(ports=[{"containerPort": 7422, "name": "metrics"}])),
        "cannot listen on port 7422",
    ),
}
CASES = {
    **{case: template for case, (template, _) in WARNED.items()},
    "a lone command": ending("--once --run-id=a:$(JOB_NAME)", args=["--timeout=1", "$(A)"]),
    "a lone lock": ending("--lock=a --skip-if-held", GROUP, {"restartPolicy": "OnFailure"}),
    "two commands": ending("", {"exec": "a,app"}, {"initContainers": inits("a")}),
    "a job that asks": template_of({"flags": "--probe-port=9000"}, restartPolicy="Never"),
    "a trial without probes": template_of(TRIAL, container(), container("other")),
    "a trial with probes": template_of(
        {**TRIAL, "flags": "--trial-timeout 2m"},
        container(ports=PORTS, startupProbe=STARTUP, readinessProbe=HTTPS, livenessProbe=TCP),
        terminationGracePeriodSeconds=90,
    ),
    "a trial with init containers": template_of(
        {**TRIAL, "exec": "proxy,migrate,app"},
        container(readinessProbe={**TCP, "periodSeconds": 1}),
        initContainers=inits("proxy", "migrate"),
    ),
    "a trial of shards": member({**TRIAL, "exec-flags": "--shards=8"}),
    "sidecar alone": template_of({}, container(), container("other")),
    "exec": template_of(APP, container(args=["0123", "no"]), container("other")),
    "control": template_of({"control": "migrate app"}, initContainers=inits("migrate")),
    "flags": template_of({**APP, "flags": "--ride-out 2m\n--slots=2", "exec-flags": "-t\t1m"}),
    "several leases": template_of({**APP, "lease": "a,b"}, container(livenessProbe=TCP)),
    "a lease for each container": template_of(
        {
            "lease": "a,b",
            "exec": "migrate, app",
            "exec-flags.app": "--lease=a",
            "exec-flags.migrate": "--lease b",
        },
        initContainers=inits("fetch", "migrate"),
    ),
    "a migration with its own lease": template_of(
        {"exec": "migrate,app", "exec-flags.migrate": "--direct --lease=schema --preset=fast"},
        initContainers=inits("migrate"),
    ),
    "a direct command with a kubeconfig": executing("--direct --lease=a --kubeconfig=/config"),
    "a direct command with its own token": mounting(
        TOKEN, {**APP, "exec-flags": "--direct --lease=a"}
    ),
    "a volume at /var/run": template_of(
        APP,
        container(volumeMounts=[VAR_RUN], livenessProbe=TCP),
        container("other", volumeMounts=[VAR_RUN]),
        volumes=[{"name": "run", "emptyDir": {}}],
    ),
    "a job": job({**APP, "exec-flags": "--once", "control": "other"}),
    "own variables": template_of(
        APP,
        container(
            env=[
                {"name": "TENURE_SOCKET", "value": "/own"},
                {"name": "TENURE_SIGNAL_SCOPE", "value": "group"},
            ]
        ),
    ),
    "own volumes and secrets": template_of(
        APP,
        container(volumeMounts=[{"name": "data", "mountPath": "/data"}]),
        volumes=[{"name": "data", "emptyDir": {}}],
        imagePullSecrets=[{"name": "own"}],
    ),
    "no command": template_of(
        {**APP, "command": "tini --\n run"}, container(command=None, args=["x"])
    ),
    "gate alone": template_of({}, schedulingGates=[GATE]),
    "two gates": template_of({}, schedulingGates=[GATE, {"name": "example.com/own"}]),
    "no grace period": template_of(APP, terminationGracePeriodSeconds=0),
    "short grace period": template_of(APP, terminationGracePeriodSeconds=19),
    "long grace period": template_of(APP, terminationGracePeriodSeconds=20),
    "behind a proxy": template_of(APP, initContainers=inits("setup", "proxy", "migrate")),
    "before a guarded init container": template_of(
        {"exec": "migrate"}, initContainers=inits("setup", "migrate", "proxy")
    ),
    "a guarded native sidecar": template_of(
        {"exec": "proxy"}, initContainers=[{**PROXY, "livenessProbe": TCP}]
    ),
    "user and resources": template_of(
        {**APP, "user": "1000920000", "resources": "limits.cpu=0.5, limits.memory=64Mi"}
    ),
    "any user": template_of({**APP, "user": "auto"}),
    "HTTPS probe": template_of(
        APP, container(livenessProbe=HTTPS, readinessProbe=TCP, ports=PORTS)
    ),
    "HTTP probe": template_of(APP, container(livenessProbe={"httpGet": {"port": 80}})),
    "startup probe alone": template_of(APP, container(startupProbe=STARTUP)),
    "all probes, ready standby": template_of(
        {**APP, "standby": "ready"},
        container(
            startupProbe=STARTUP,
            livenessProbe=SCRIPT,
            readinessProbe={**TCP, "successThreshold": 2},
        ),
    ),
    "kept probes": template_of({**APP, "probes": "keep"}, container(livenessProbe=TCP)),
    "group alone": member({}, container(), container("other")),
    "group, chosen container": member({"control": "other"}, container(), container("other")),
    "group, empty control": member({"control": ""}),
    "group and lease": template_of({**APP, "group": "orders", "flags": "--lock-rate=5"}),
    "group, lock": member({**APP, "exec-flags": "--lock export:$(ID)"}),
    "group, once under a lock": job({**APP, "group": "orders", "exec-flags": "--lock=a --once"}),
    "group alone, once under a lock": member({**APP, "exec-flags": "--once --lock a --run-id=b"}),
    "group, shards": member(
        {"exec": "b", "exec-flags": "--shards=64"}, container(), container("b", livenessProbe=TCP)
    ),
    "group, shards and several leases": template_of(
        {"lease": "a,b", "group": "orders", "exec": "app,b", "exec-flags.b": "--shards=4"},
        container(),
        container("b"),
    ),
    "group, a migration with its own lease": member(
        {"exec": "migrate", "exec-flags": "--direct --lease=schema"},
        initContainers=inits("migrate"),
    ),
    "a schedule": scheduled({}, container(livenessProbe=TCP, readinessProbe=TCP, ports=PORTS)),
    "a schedule with every option": scheduled(
        {
            "schedule": " */5  1-3 * JAN,DEC MON\n",
            "time-zone": "America/Argentina/Buenos_Aires",
            "start-deadline": "none",
            "retries": "0",
            "resumes": "100",
            "retry-pause": "1m30s",
            "max-runtime": "2h",
            "overdue-after": "3h",
        }
    ),
    "a schedule on the last day": scheduled({"schedule": "0 2 L * *"}),
    "a schedule on nth weekdays": scheduled({"schedule": "0 2 ? * TUE#2,FRIL"}),
    "a schedule from a variable": scheduled({"schedule": "$(CRON)", "time-zone": "$(ZONE)"}),
    "a schedule among the flags": member(
        {**APP, "exec-flags": "--lock a --schedule @daily", "retries": "2"},
        container(readinessProbe=TCP),
    ),
    "a schedule for each container": member(
        {
            "exec": "app,b",
            "exec-flags.app": "--lock=a",
            "exec-flags.b": "--lock=b",
            "schedule.app": "@every 10s",
            "schedule.b": "0 2 * * *",
            "time-zone.b": "Europe/Berlin",
        },
        container(readinessProbe=TCP),
        container("b"),
    ),
    "a schedule beside a command with standbys": template_of(
        {**GROUP, "exec": "app,b", "exec-flags.b": "--lock=b", "schedule.b": "@daily"},
        container(readinessProbe=TCP),
        container("b"),
    ),
    "a schedule with kept probes": scheduled({"probes": "keep"}, container(readinessProbe=TCP)),
    "a schedule that is unready": scheduled({"standby": "unready"}, container(readinessProbe=TCP)),
    "a schedule in a native sidecar": scheduled({"exec": "proxy"}, initContainers=inits("proxy")),
    "short forms": template_of(
        {**TWO, "exec": "app,b", "exec-flags.app": "-l a -E3", "exec-flags.b": "-lb"},
        container(),
        container("b"),
    ),
    "a switch that is off conflicts with nothing": executing("--shards=2 --no-once", GROUP),
    "durations in days": executing("--timeout=1d12h", {"flags": "--step-aside-after=2d"}),
    "a slot by name": executing("--lease=x-1", {"flags": "--slots 2"}),
    "overridden flags and keywords": executing(
        "--once --no-once --timeout=$(WAIT) --stop-signal=SIGUSR1,2 --reload-signal HUP",
        {
            "flags": "--no-probe --probe --reader-grace=told --step-aside-after never "
            "--lease-duration=1m --renew-deadline=40.5s --no-events=true"
        },
    ),
    "lease and run id from variables": executing(
        "--direct --once",
        env=[{"name": "TENURE_LEASE", "value": "y"}, {"name": "TENURE_RUN_ID", "value": "1"}],
    ),
    "lease and run id from a ConfigMap": executing(
        "--direct --once", envFrom=[{"configMapRef": {"name": "settings"}}]
    ),
    "another probe port": template_of(
        {"flags": "--probe-port=8000 --instance=a --probe-port 9000"},
        container(ports=[{"containerPort": 7422}]),
    ),
    "ports that do not clash": template_of(
        {},
        container(ports=[{"containerPort": 7422, "protocol": "UDP"}]),
        container("b", ports=[{"containerPort": 7422, "name": "tenure-metrics"}]),
    ),
    "pod-level memory": template_of(
        APP,
        container(resources={"requests": {"memory": "256Mi"}}),
        resources={"requests": {"memory": "256Mi"}},
    ),
    "pod-level limits and own resources": template_of(
        {**APP, "resources": "requests.cpu=5m"},
        resources={"limits": {"cpu": "1", "memory": "1Gi"}},
    ),
    "a mount beside the program": mounting("/tenure-data/a", APP),
    "a mount below the program's folder, without the program": mounting("/tenure/conf", {}),
    "Windows or Linux nodes": on_nodes(["windows"], ["windows", "linux"]),
    "a variable that refers to an injected one": job({**APP, "exec-flags": "--once"}, env=[RUN_ID]),
}
# Pods that could never start, each with the cause that both charts name.
CAUSES = {
    "short lease among the flags": (template_of({"flags": "-lb"}), "--lease"),
    "short form with =": (executing("-l=x"), "expected Lease names"),
    "unknown sidecar flag": (template_of({"flags": "--once"}), "help run"),
    "unknown exec flag": (executing("--onec"), "--onec: unknown flag"),
    "sidecar flag for exec": (executing("--ride-out 2m"), "only --direct"),
    "missing value": (executing("--run-id --once"), "--run-id: expected a value"),
    "bad duration": (executing("-t 10"), "--timeout=10: expected a duration"),
    "bad choice": (template_of({"flags": "--preset=quick"}), "expected fast or"),
    "a trial with slots": (
        template_of({**APP, "flags": "--trial-timeout=2m --slots=2"}),
        "--slots or several leases",
    ),
    "a trial with two leases": (template_of({**TRIAL, **TWO}), "--slots or several leases"),
    "a trial in a Job": (ending("", TRIAL), "Deployment, StatefulSet or DaemonSet"),
    "a trial without exec": (template_of({"flags": TRIAL["flags"]}), "needs tenure.dev/exec"),
    "a trial with kept probes": (template_of({**TRIAL, "probes": "keep"}), "Remove probes"),
    "a trial of unready pods": (template_of({**TRIAL, "standby": "unready"}), "Remove probes"),
    "a direct trial": (executing("--direct --lease=a --trial-timeout=2m"), "Use a sidecar"),
    "no probe": (template_of({"flags": "--no-probe"}), "would never pass"),
    "random probe port": (template_of({"flags": "--probe-port=0"}), "Name a port"),
    "instance": (template_of({"flags": "--instance=a"}), "Add --probe-port"),
    "preset and ride-out": (
        template_of({"flags": "--preset=fast --ride-out=2m"}),
        "does not work with --ride-out",
    ),
    "late deadline": (
        template_of({"flags": "--lease-duration=1m --renew-deadline=60s"}),
        "must be shorter",
    ),
    "slots of several leases": (template_of({**TWO, "flags": "--slots=2"}), "exactly one lease"),
    "foreign lease": (executing("--lease=other"), "does not have every lease"),
    "foreign slot": (executing("-l x-2", {"flags": "--slots=2"}), "does not have every lease"),
    "direct with a socket": (executing("--direct -l y --status-socket=/a"), "no sidecar to reach"),
    "once under several leases": (job({**APP, **TWO, "exec-flags": "--once"}), "one lease only"),
    "pause under several locks": (
        executing("--lock=a --lock=b --on-uncertain=pause", GROUP),
        "one lock only",
    ),
    "lease and lock": (executing("--lock=a -l x", GROUP), "inside the other"),
    "shards that skip": (executing("--shards=2 --skip-if-held", GROUP), "keep running"),
    "schedule in a Job": (
        job({**APP, **GROUP, "exec-flags": "--lock=a", "schedule": "@daily"}),
        "never finish",
    ),
    "schedule in an init container": (
        scheduled({"exec": "migrate"}, initContainers=inits("migrate")),
        "never finish",
    ),
    "schedule under a lease": (template_of({**APP, "schedule": "@daily"}), "needs --lock"),
    "schedule under two locks": (scheduled({"exec-flags": "--lock=a --lock=b"}), "one --lock"),
    "schedule and once": (scheduled({"exec-flags": "--lock=a --once"}), "each firing is a run"),
    "schedule with six fields": (scheduled({"schedule": "0 0 2 * * *"}), "five fields"),
    "option without a schedule": (executing("", {"time-zone": "UTC"}), "only with --schedule"),
    "too many retries": (scheduled({"retries": "101"}), "0 to 100"),
    "bad start deadline": (scheduled({"start-deadline": "1 h"}), "or none"),
    "bad store before a good one": (executing("--fence=x --fence=mysql"), "postgres or mysql"),
    "required fence without one": (executing("--require-fence"), "needs --fence"),
    "test command without a test": (executing("--test-command=x"), "only with --test-fence"),
    "shards on MySQL": (executing("--shards=2 --fence=mysql", GROUP), "have no accounts"),
    "short kill margin": (executing("--kill-margin=49ms"), "at least 50ms"),
    "too many shards": (executing("--shards=1025", GROUP), "1 to 1024"),
    "no shards": (executing("--shards=0", GROUP), "1 to 1024"),
    "one signal twice": (executing("--stop-signal=HUP --reload-signal=SIGHUP"), "Remove one"),
    "a mount below the program's folder": (mounting("/tenure/conf", APP), "read-only"),
    "a mount below the socket's folder": (mounting("/run/tenure/a", {}), "read-only"),
    "Windows node selector": (
        template_of({}, nodeSelector={"kubernetes.io/os": "windows"}),
        "needs Linux",
    ),
    "Windows node affinity": (on_nodes(["windows"]), "needs Linux"),
}
REFUSED = {
    **{case: template for case, (template, _) in CAUSES.items()},
    "group, bad name": member({"group": "a.b"}),
    "group, empty name": member({"group": ""}),
    "group, exec holds nothing": member(APP),
    "group, one exec holds nothing": member(
        {"exec": "app,b", "exec-flags.app": "--lock=a"}, container(), container("b")
    ),
    "group missing for a lock": template_of({**APP, "exec-flags": "--lock=a"}),
    "schedule without exec": member({"schedule": "@daily"}),
    "schedule for an unguarded container": scheduled({"time-zone.b": "UTC"}),
    "group among the flags": template_of({"flags": "--group=orders"}),
    "unknown container": template_of({"exec": "app,web"}),
    "no command": template_of(APP, container(command=None)),
    "two commands": template_of({**APP, "command": "/other"}),
    "flags for an unguarded container": template_of({**APP, "exec-flags.b": "--once"}),
    "quotes": template_of({"flags": "--pod-name='a'"}),
    "lease among the flags": template_of({"flags": "--lease=b"}),
    "bad lease": template_of({"lease": "Billing"}),
    "one run id twice": template_of(
        {"exec": "app,b", "exec-flags": "--once"}, container(), container("b")
    ),
    "undeclared port": template_of(APP, container(livenessProbe={"httpGet": {"port": "web"}})),
    "ready without wrapping": template_of({**APP, "standby": "ready", "probes": "keep"}),
    "root": template_of({"user": "0"}),
    "bad resources": template_of({"resources": "cpu=1"}),
    "misspelt": template_of({"exce": "app"}),
    "windows": template_of(
        {}, container(securityContext={"runAsNonRoot": True}), os={"name": "windows"}
    ),
}
