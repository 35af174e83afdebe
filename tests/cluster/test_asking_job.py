"""Jobs on real pods that have only tenure.dev/lease, and ask the sidecar once with curl."""

import json
import time

import guide_images
import pytest
from pods import Pod
from reader import Reader
from tests.harness.manifests import container, pod_template, workload
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough
ASK = """curl -s --max-time 1 -o /dev/null -w '%{http_code}' --unix-socket "$TENURE_SOCKET" \
  http://localhost/v1/generation; echo; sleep "$0"
"""


@pytest.fixture(scope="module")
def jobs(cluster, pushed, shell):
    guide_images.push_public(cluster)
    return Reader(cluster, shell, "asking")


def ask(jobs, name, work=0, lease="nightly", flags=f"--image={IMAGE}", edit="", retries=0):
    """Starts a Job, and returns its pod and the status of its query."""
    app = container(image="curlimages/curl", command=["sh", "-c", ASK, str(work)])
    job = workload("Job", pod_template({"lease": lease}, app), name)
    job["spec"]["backoffLimit"] = retries
    (jobs.folder("README.md") / "job.json").write_text(json.dumps(job))
    jobs.run(f"tenure inject {flags} job.json | sed '{edit}' | kubectl apply -f -")
    (pod,) = jobs.until(lambda: jobs.labelled("pod", "job-name", name))
    pod = Pod(jobs, pod["metadata"]["name"])
    log = jobs.until(lambda: jobs.kubectl("logs", pod.name, "-c", "app", check=False).stdout)
    assert pod.container("tenure")["restartCount"] == 0
    if not work:
        jobs.until(lambda: "terminated" in pod.container("tenure")["state"])
    return pod, int(log)


def test_only_a_live_holder_makes_a_job_skip(jobs):
    assert ask(jobs, "new")[1] == 200
    holder, status = ask(jobs, "released", work=600)
    assert status == 200
    term = jobs.get("lease", "nightly")["spec"]["acquireTime"]
    assert ask(jobs, "early")[1] == 409
    time.sleep(60)  # the holder's only response has long expired
    assert ask(jobs, "late")[1] == 409
    assert jobs.get("lease", "nightly")["spec"]["acquireTime"] == term
    holder.freeze()
    try:
        assert ask(jobs, "successor")[1] == 200
    finally:
        holder.thaw()
        jobs.kubectl("delete", "job", "released")


def test_an_evicted_pods_replacement_does_the_work(jobs):
    evicted, status = ask(jobs, "evicted", work=600, lease="evicted", retries=1)
    assert status == 200
    jobs.kubectl("delete", "pod", evicted.name, "--wait=false")

    def replacement_log():
        names = {pod["metadata"]["name"] for pod in jobs.labelled("pod", "job-name", "evicted")}
        return "".join(
            jobs.kubectl("logs", name, "-c", "app", check=False).stdout
            for name in names - {evicted.name}
        )

    assert int(jobs.until(replacement_log)) == 200
    jobs.kubectl("delete", "job", "evicted", "--wait=false")


def test_a_job_without_permission_gets_503(jobs):
    # Other tests install the chart, which refuses this pod if it has the annotation.
    how = {"flags": f"--image={IMAGE} --rbac=none", "edit": "s|tenure.dev/lease|lease|"}
    assert ask(jobs, "denied", lease="denied", **how)[1] == 503
