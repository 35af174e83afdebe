"""Jobs on real pods that have only tenure.dev/lease, and ask the sidecar once with curl."""

import json
import re
import time

import guide_images
import pytest
import yaml
from pods import Pod
from reader import Reader
from tests.harness.manifests import GATE, container, pod_template, workload
from tests.harness.project import IMAGE

pytestmark = pytest.mark.thorough
GUIDE = "docs/guides/ask-from-a-cronjob.md"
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
    job = workload("Job", pod_template({"lease": lease}, app, schedulingGates=GATE), name)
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


def from_the_guide(jobs, name, work, **spec):
    """Applies the guide's CronJob under another name, with `work` seconds of work."""
    jobs.create_files(GUIDE, "Annotate the CronJob")
    text = (jobs.folder(GUIDE) / "report.yaml").read_text()
    text = re.sub(r"\breport\b", name, text).replace("sleep 15", f"sleep {work}")
    account, cronjob = yaml.safe_load_all(text)
    cronjob["spec"] |= {"suspend": True, **spec}
    if spec.get("concurrencyPolicy") == "Replace":
        notes = cronjob["spec"]["jobTemplate"]["spec"]["template"]["metadata"]["annotations"]
        notes["check.tenure.dev/accept"] = "parallel-job"
    (jobs.folder(GUIDE) / f"{name}.yaml").write_text(yaml.safe_dump_all([account, cronjob]))
    jobs.run(f"tenure inject --image={IMAGE} {name}.yaml | kubectl apply -f -", GUIDE)


def first_words(jobs, job):
    """What the Job's only pod says first: "reporting" or "skipped:"."""
    log = jobs.until(lambda: jobs.kubectl("logs", f"job/{job}", "-c", "app", check=False).stdout)
    assert len(jobs.labelled("pod", "job-name", job)) == 1
    assert not jobs.get("job", job)["status"].get("failed")
    return log.split()[0]


def test_the_guides_two_jobs_complete_without_a_failed_pod(jobs):
    from_the_guide(jobs, "report", work=15)
    for _ in ("a new Lease", "a released one"):
        jobs.follow(GUIDE, "Start two runs at once")
        said = {first_words(jobs, job) for job in ("report-a", "report-b")}
        assert said == {"reporting", "skipped:"}
        jobs.kubectl("delete", "job", "report-a", "report-b")


@pytest.mark.parametrize("cascade", ["background", "foreground"])
def test_a_job_that_follows_a_deleted_one_does_the_work(jobs, cascade):
    """The hung script ignores SIGTERM, and so uses its whole grace period."""
    from_the_guide(jobs, cascade, work=600)
    hung, again = f"{cascade}-hung", f"{cascade}-again"
    jobs.kubectl("create", "job", hung, f"--from=cronjob/{cascade}")
    assert first_words(jobs, hung) == "reporting"
    jobs.kubectl("delete", "job", hung, f"--cascade={cascade}")
    jobs.kubectl("create", "job", again, f"--from=cronjob/{cascade}")
    assert first_words(jobs, again) == "reporting"
    jobs.kubectl("delete", "job", again)


def test_a_job_that_replaces_a_hung_one_does_the_work(jobs):
    def current():
        active = jobs.get("cronjob", "digest")["status"].get("active", [])
        return {job["name"] for job in active} - seen

    seen = set()
    spec = {"schedule": "* * * * *", "concurrencyPolicy": "Replace", "suspend": False}
    from_the_guide(jobs, "digest", work=600, **spec)
    for _ in range(3):
        (job,) = jobs.until(current)
        seen.add(job)
        assert first_words(jobs, job) == "reporting"
    jobs.kubectl("delete", "cronjob", "digest")


def test_a_job_without_permission_gets_503(jobs):
    # Other tests install the chart, which refuses this pod if it has the annotation.
    how = {"flags": f"--image={IMAGE} --rbac=none", "edit": "s|tenure.dev/lease|lease|"}
    assert ask(jobs, "denied", lease="denied", **how)[1] == 503
