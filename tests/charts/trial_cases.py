"""Pod templates, each with its rollout: the containers on trial, and those whose readiness probe
passes on a standby."""

from pod_cases import APP, GROUP, HTTPS, PORTS, STARTUP, TWO, ending, inits, member, scheduled
from test_pod_shape import TCP, template_of
from tests.harness.manifests import container

TRIED, READY, UNCHANGED = ("app", "app"), ("", "app"), ("", "")
LABEL = "--label-pod"


def worker(flags="", notes=None, **fields):
    return template_of({**APP, "flags": flags, **(notes or {})}, container(**fields))


def server(flags="", notes=None, **fields):
    return worker(flags, notes, readinessProbe=TCP, **fields)


def pair(notes, **fields):
    return template_of({**GROUP, "exec": "app,b", **notes}, container(), container("b", **fields))


ROLLOUTS = {
    "a worker": (worker(), TRIED),
    "a worker with liveness": (worker(livenessProbe=TCP), TRIED),
    "a worker with a startup probe": (worker(startupProbe=STARTUP), TRIED),
    "a worker beside a server": (
        template_of(APP, container(), container("b", readinessProbe=TCP)),
        TRIED,
    ),
    "a server": (server(), UNCHANGED),
    "a server with ready standbys": (server("", {"standby": "ready"}), TRIED),
    "a server with a timeout": (server("--trial-timeout=0 --trial-timeout 0.5m"), TRIED),
    "a timeout from a variable": (server("--trial-timeout=$(TIME)"), TRIED),
    "a labelled server": (server(LABEL), TRIED),
    "a label that is on at last": (server("--no-label-pod --label-pod=True"), TRIED),
    "a label that is false": (server("--label-pod=false"), UNCHANGED),
    "a label that is off at last": (server("--label-pod --no-label-pod"), UNCHANGED),
    "a label and unready standbys": (server(LABEL, {"standby": "unready"}), UNCHANGED),
    "a label and kept probes": (server(LABEL, {"probes": "keep"}), UNCHANGED),
    "a label without trials": (server(f"{LABEL} --trial-timeout=0"), READY),
    "a label and slots": (server(f"{LABEL} --slots=2"), READY),
    "a label and two leases": (server(LABEL, TWO), READY),
    "a label without exec": (template_of({"flags": LABEL}), UNCHANGED),
    "an unready worker": (worker("", {"standby": "unready"}), UNCHANGED),
    "a worker with kept probes": (worker("", {"probes": "keep"}), UNCHANGED),
    "a timeout of 0": (worker("--trial-timeout=0"), UNCHANGED),
    "a timeout of 0 at last": (worker("--trial-timeout=1m --trial-timeout 0h0.0s"), UNCHANGED),
    "a server with a timeout of 0": (server("--trial-timeout 0"), UNCHANGED),
    "a startup probe without trials": (worker("--trial-timeout=0s", startupProbe=TCP), READY),
    "a timeout of 0 in a Job": (ending("", {"flags": "--trial-timeout=0"}), UNCHANGED),
    "a timeout of 0 with slots": (worker("--trial-timeout=0 --slots=2"), UNCHANGED),
    "a timeout of 0 without exec": (template_of({"flags": "--trial-timeout=0"}), UNCHANGED),
    "slots": (worker("--slots 2"), UNCHANGED),
    "no slots": (worker("--slots=0 --trial-timeout=1m"), TRIED),
    "two leases": (worker("", TWO), UNCHANGED),
    "a Job": (ending(startupProbe=TCP), UNCHANGED),
    "once": (worker("", {"exec-flags": "--once --run-id=1"}), UNCHANGED),
    "not once": (worker("", {"exec-flags": "--once --no-once"}), TRIED),
    "direct": (worker("", {"exec-flags": "--direct --lease=a"}), UNCHANGED),
    "a lock": (member({**APP, "exec-flags": "--lock a"}), UNCHANGED),
    "a job on a schedule": (scheduled({}, container(readinessProbe=TCP)), READY),
    "shards": (member({**APP, "exec-flags": "--shards=8"}), TRIED),
    "shards with a readiness probe": (
        member({**APP, "exec-flags": "--shards 8"}, container(readinessProbe=TCP)),
        TRIED,
    ),
    "two workers": (pair({}), ("app b", "app b")),
    "a worker and a lock": (pair({"exec-flags.b": "--lock=b"}), TRIED),
    "a worker and a guarded server": (pair({}, readinessProbe=TCP), UNCHANGED),
    "a native sidecar and a migration": (
        template_of({"exec": "proxy,migrate"}, initContainers=inits("proxy", "migrate")),
        ("proxy", "proxy"),
    ),
}
# A container's fields, and the variables for its liveness delay and for its checks.
TIMES = "--{0}=delay=0\n--{0}=period=10\n--{0}=timeout=1\n--{0}=failures=3\n"
SCRIPT = {"exec": {"command": ["sh", "-c", "up $(A) $$\n ok\n", ""]}}
STARTS = [
    ({}, None, None),
    ({"livenessProbe": {**TCP, "initialDelaySeconds": 0}}, None, None),
    ({"livenessProbe": {**TCP, "initialDelaySeconds": 3000000}}, "3000000", None),
    (
        {"startupProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 0}},
        None,
        TIMES.format("startup") + "--startup=tcp=\n--startup=port=80",
    ),
    (
        {"readinessProbe": {"httpGet": {"port": "web", "path": "/$(A)"}}, "ports": PORTS},
        None,
        TIMES.format("readiness") + "--readiness=http=/$$(A)\n--readiness=port=80",
    ),
    (
        {
            "startupProbe": {"grpc": {"port": 9}},
            "readinessProbe": SCRIPT,
            "livenessProbe": {**TCP, "initialDelaySeconds": 300},
            "env": [{"name": "A", "value": "a"}],
        },
        "300",
        TIMES.format("startup") + "--startup=grpc=\n--startup=port=9\n"
        + TIMES.format("readiness") + "--readiness=exec=sh\n--readiness=exec=-c\n"
        + "--readiness=exec=up $(A) $$\n  ok\n \n--readiness=exec=",
    ),
]  # fmt: skip
# A preStop hook, and the variable that describes it.
HOOKS = [
    (
        {"exec": {"command": ["sh", "-c", 'kill "$(cat pid)" $$\n sleep 1\n', ""]}},
        'exec=sh\nexec=-c\nexec=kill "$$(cat pid)" $$$$\n  sleep 1\n \nexec=',
    ),
    ({"httpGet": {"port": 80}}, "http=/\nport=80"),
    (
        {"httpGet": {**HTTPS["httpGet"], "host": ""}},
        "https=/up?a=$$(A)\nport=80\nheader=Host:a b$$\nheader=Accept:",
    ),
    ({"sleep": {"seconds": 2}}, "sleep=2"),
    ({"httpGet": {"port": "undeclared"}}, None),
    (TCP, None),
]
STARTING = [worker(LABEL, **fields) for fields, _, _ in STARTS]
HOOKED = [worker(ports=PORTS, lifecycle={"preStop": hook}) for hook, _ in HOOKS]
TRIAL_CASES = {
    **{f"rollout, {case}": template for case, (template, _) in ROLLOUTS.items()},
    **{f"start {i}": template for i, template in enumerate(STARTING)},
    **{f"hook {i}": template for i, template in enumerate(HOOKED)},
}
