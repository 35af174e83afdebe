"""On real pods: a volume at /var/run, a launcher, and the image as a workstation."""

import json
import re

import images
import pytest
from tests.harness import manual
from tests.harness.front_page import INJECT, RUN_JOB
from tests.harness.manifests import GATE, MARKER, container, pod_template, workload
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough

SAY = ["sh", "-c", "echo under $TENURE_GENERATION"]
GUIDE = "docs/guides/install.md"


def linked():
    """As Debian and Alpine have it."""
    layer = images.Layer()
    layer.add_busybox()
    layer.folder("run", 0o755)
    layer.link("var/run", "/run")
    return layer.bytes(), {"Env": ["PATH=/bin"]}


def injected(shell, folder, made):
    (folder / "made.json").write_text(json.dumps(made) + json.dumps(MARKER))
    return json.loads(shell(f"tenure inject --image={IMAGE} --rbac=none {folder}/made.json"))


def completes(shop, job):
    name = job["metadata"]["name"]
    shop.apply(job)
    done = shop.kubectl(
        "wait", "--for=condition=complete", f"job/{name}", "--timeout=180s", check=False
    )
    assert done.returncode == 0, shop.story()
    assert re.search(r"(?m)^under \d+$", shop.kubectl("logs", f"job/{name}", "-c", "app").stdout)
    shop.delete("job", name)


def test_a_volume_at_var_run_hides_no_socket(cluster, shop):
    images.build_and_push(cluster, "linked:1", linked)
    # With this many mounts, containerd 1.6 mounts /var/run after /run/tenure.
    paths = {"run": "/var/run", "tmp": "/tmp", "cache": "/var/cache/app", "data": "/data"}
    mounts = [{"name": name, "mountPath": path} for name, path in paths.items()]
    app = container(image="registry.example.com/linked:1", command=SAY, volumeMounts=mounts)
    notes = {"lease": "var-run", "exec": "app", "flags": "--preset=fast"}
    volumes = [{"name": name, "emptyDir": {}} for name in paths]
    completes(shop, workload("Job", pod_template(notes, app, volumes=volumes), "var-run"))


def test_a_launcher_starts_the_guarded_command(shop, shell, tmp_path):
    notes = {"lease": "launched", "exec": "app", "exec-flags": "--once", "flags": "--preset=fast"}
    app = container(image="busybox", command=SAY)
    job = injected(shell, tmp_path, workload("Job", pod_template(notes, app), "launched"))
    (app,) = job["spec"]["template"]["spec"]["containers"]
    app["command"], app["args"] = ["/bin/env"], app["command"]
    completes(shop, job)


def test_an_injected_job_has_a_calm_log_and_is_checked_from_a_pod(shell, pushed, tmp_path):
    app = container(image="busybox", command=["sh", "-c", "echo billed"])
    # The chart's Role for the README's lease would allow the reports.
    template = pod_template({"lease": "calm", "exec": "app", "exec-flags": "--once"}, app)
    template["spec"]["schedulingGates"] = GATE
    (tmp_path / "billing.yaml").write_text(json.dumps(workload("CronJob", template, "billing")))
    try:
        shell(f"cd {tmp_path}\n{INJECT}\n{RUN_JOB}")
        text = shell("kubectl logs job/trial -c tenure")
        log = [json.loads(line) for line in text.splitlines()]
        assert all(line["level"] == "info" and "err" not in line for line in log), log
        (run,) = (line for line in log if line["msg"] == "Finished run")
        assert run["outcome"] == "succeeded" and run["run"].startswith("trial")

        (commands,) = manual.commands(GUIDE, "As a pod")
        said = shell(f"IMAGE={IMAGE}\n{commands.replace('--lease billing', '--lease calm')}")
        assert " passed, 0 failed" in said and run["run"] in said
    finally:
        shell("kubectl delete cronjob/billing job/trial --ignore-not-found --cascade=foreground")
