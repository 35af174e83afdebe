"""Workloads as people write them, for the rings that put them into a cluster."""

import copy

RESTRICTED = {
    "runAsNonRoot": True, "runAsUser": 10001, "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"},
}  # fmt: skip
GATE = [{"name": "tenure.dev/inject"}]
MARKER = {"apiVersion": "tenure.dev/v1", "kind": "NeedsTenureInject", "metadata": {"name": "m"}}
# The flag of `tenure inject` for manifests that have neither the gate nor their own account.
ACCEPT_BARE = "--accept=missing-gate,application-token,default-account"


def container(name="app", **more):
    image = f"registry.example.com/{name}"
    return {"name": name, "image": image, "command": ["/app"],
            "securityContext": RESTRICTED, **more}  # fmt: skip


def pod_template(notes, *containers, labels=None, **spec):
    notes = {f"tenure.dev/{key}": value for key, value in notes.items()}
    labels = {"app": "x", **(labels or {})}
    return {
        "metadata": {"annotations": notes, "labels": labels},
        "spec": {"containers": list(containers) or [container()], **spec},
    }


def workload(kind, template, name="x"):
    """An object of `kind` whose pods are made from `template`."""
    template = copy.deepcopy(template)
    if kind == "Pod":
        template["metadata"]["name"] = name
        return {"apiVersion": "v1", "kind": kind, **template}
    spec = {"template": template}
    if kind in ("Job", "CronJob"):
        template["spec"].setdefault("restartPolicy", "Never")
        if kind == "CronJob":
            spec = {"schedule": "10 2 * * *", "jobTemplate": {"spec": spec}}
    else:
        spec["selector"] = {"matchLabels": {"app": "x"}}
        if kind == "StatefulSet":
            spec["serviceName"] = name
    version = "batch/v1" if "ob" in kind else "apps/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def without_tenure(spec):
    """A pod's spec less what the injection or the library adds to it."""
    added = {
        "initContainers": ("tenure", "tenure-install"),
        "volumes": ("tenure-status", "tenure-control", "tenure-bin", "tenure-token",
                    "tenure-probe"),
        "imagePullSecrets": ("registry-login",),
        "volumeMounts": ("tenure-status", "tenure-control", "tenure-bin", "tenure-probe"),
        "env": ("TENURE_SOCKET", "TENURE_SIGNAL_SCOPE", "TENURE_REQUIRE_EXECUTABLE", "JOB_NAME",
                "JOB_UID", "TENURE_POD_IP", "TENURE_TRIAL_GRACE_SECONDS",
                "TENURE_TRIAL_START_SECONDS", "TENURE_TRIAL_CHECKS", "TENURE_TRIAL_PRE_STOP"),
    }  # fmt: skip

    def less(thing):
        kept = {
            key: [one for one in value if one["name"] not in added[key]]
            if key in added else value
            for key, value in thing.items()
        }  # fmt: skip
        return {key: value for key, value in kept.items() if value != []}

    spec = less(spec)
    spec["containers"] = [less(app) for app in spec["containers"]]
    for app in spec["containers"]:
        for probe in "startupProbe", "readinessProbe":
            if "/tenure/tenure" in str(app.get(probe)):
                del app[probe]
        if app.get("command", [""])[0] == "/tenure/tenure":
            app["command"] = app["command"][app["command"].index("--") + 1 :]
    return spec
