"""`tenure runs` for scheduled jobs."""

import datetime
import http.server
import json
import re
import threading
import time

import pytest
from test_locks import group  # noqa: F401
from tests.harness import http_socket
from tests.harness.dev_server import LEASES
from tests.harness.job_records import job_lease, job_name, stamp
from tests.harness.process import run
from tests.harness.waiting import eventually

OVERDUE, USAGE, UNREACHABLE, FORBIDDEN = 1, 64, 69, 77
DAY = 86_400
PAST = "2020-01-01T02:00:00Z"
RUNNING = {
    "scheduled": PAST, "until": "9999-01-01T00:00:00Z", "attempts": 1, "failures": 0,
    "holder": "pod-a_uid_1:2", "started": PAST, "retryAt": PAST,
}  # fmt: skip


def runs(dev, *words, code=0):
    done = run("runs", "--group=shop", "--kubeconfig", str(dev.kubeconfig), *words)
    assert done.returncode == code, done.stdout + done.stderr
    return done


def shown(dev, key="bill"):
    (job,) = json.loads(runs(dev, f"--lock={key}", "--output=json").stdout)["jobs"]
    return job


def store(dev, key="bill", owed_in=DAY, **fields):
    lease = job_lease(key, time.time() + owed_in, **fields)
    assert dev.request("POST", LEASES.format("default"), lease).status == 201


def stored(dev):
    return json.loads(dev.lease(job_name("bill"))["metadata"]["annotations"]["tenure.dev/job"])


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


@pytest.mark.quick
def test_results_and_a_firing_that_has_not_begun_are_shown(dev):
    failed = {
        "outcome": "failed", "scheduled": PAST, "attempt": 2, "holder": "pod-a_uid_1:2",
        "started": PAST, "ended": "2020-01-01T02:00:07Z", "code": 3, "error": "no\x1b[2J\nrows",
    }  # fmt: skip
    missed = {"outcome": "missed", "scheduled": stamp(3 * DAY), "firstMissed": stamp(DAY)}
    store(dev, owed_in=-60, results=[failed, {**missed, "missed": 3}])
    done = runs(dev)
    _, job, _, _, first, second = (re.split(" {3,}", row) for row in done.stdout.splitlines())
    assert job[:4] == ["0 2 * * *", "UTC", "due", "-"]
    assert job[4].endswith("T02:00:00Z") and 0 < seconds(job[4]) - time.time() + 60 < DAY + 60
    assert first[:6] == [PAST, "2", "failed with 3", "pod-a", "7s", "bill"]
    assert first[6].endswith("rows") and "\x1b" not in done.stdout
    assert "missed" in second and second[-1] == f"3 or more firings, from {stamp(DAY)}"
    assert f"the firing of {stored(dev)['next']} has not begun" in done.stderr
    listed = shown(dev)
    assert (listed["dueSince"], listed["overdue"]) == (stored(dev)["next"], False)
    assert listed["results"][0]["error"] == failed["error"]
    assert listed["results"][1]["missed"] == 3


def test_an_attempt_without_a_live_pod_is_not_shown_as_running(dev):
    store(dev, current=RUNNING)
    assert shown(dev)["state"] == "interrupted"


def test_the_check_fails_for_each_job_that_will_not_run(dev):
    assert "has no scheduled job" in runs(dev, "--check", code=OVERDUE).stderr
    assert json.loads(runs(dev, "--output=json").stdout) == {"runs": []}
    store(dev, "weekdays", owed_in=2 * DAY)
    store(dev, "in-grace", owed_in=-600)
    store(dev, "paused", owed_in=-DAY, paused=True)
    assert "paused is paused" in runs(dev, "--check").stderr
    store(dev, "late", owed_in=-4000)
    store(dev, "ahead", owed_in=9 * DAY, mark=stamp(time.time() + 8 * DAY))
    store(dev, "broken", mark="yesterday")
    everything = runs(dev, "--check", code=OVERDUE).stderr
    for key, said in {
        "late": "job late is overdue",
        "ahead": "job ahead is stalled",
        "broken": f"{job_name('broken')} cannot be decoded",
    }.items():
        assert said in everything
        assert said in runs(dev, "--check", f"--lock={key}", code=OVERDUE).stderr
    assert "no scheduled job typo" in runs(dev, "--check", "--lock=typo", code=OVERDUE).stderr
    runs(dev, "--check", "--lock=weekdays")
    runs(dev)
    runs(dev, "--lock=broken", "pause", code=UNREACHABLE)
    runs(dev, "--lock=broken", "forget")
    assert dev.lease(job_name("broken")) is None


def test_expect_within_counts_the_success_of_a_job(dev):
    ended = stamp(time.time() - 7200)
    store(dev, lastSuccess={"scheduled": ended, "ended": ended, "holder": "a:1"})
    runs(dev, "--lock=bill", "--expect-within=3h")
    runs(dev, "--lock=bill", "--expect-within=1h", code=OVERDUE)


@pytest.mark.parametrize("holder", ["", RUNNING["holder"]])
def test_resume_skips_what_was_due_and_keeps_a_running_attempt(dev, holder):
    store(dev, owed_in=-2 * DAY, current={**RUNNING, "holder": holder})
    before = stored(dev)
    assert "is not paused" in runs(dev, "--lock=bill", "resume").stdout
    assert stored(dev) == before
    dev.fault("fail", "update", count=3, status=409)
    runs(dev, "--lock=bill", "pause")
    runs(dev, "--check")
    assert [result["outcome"] for result in stored(dev)["results"]] == ["missed"]
    start = int(time.time())
    said = runs(dev, "--lock=bill", "resume").stdout
    assert ("has not succeeded" in said) == (not holder)
    runs(dev, "--check")
    after = stored(dev)
    assert start <= seconds(after["mark"]) <= time.time()
    assert after["next"] == after["owed"] and after["next"].endswith("T02:00:00Z")
    assert 0 < seconds(after["next"]) - seconds(after["mark"]) <= DAY
    assert ("current" in after) == bool(holder)


def test_pause_cancels_a_request(dev):
    store(dev, requested=PAST)
    assert f"{PAST} is cancelled" in runs(dev, "--lock=bill", "pause").stdout
    assert "requested" not in stored(dev)


def test_an_unfinished_requested_run_outlasts_resume_and_is_cancelled_by_pause(dev):
    store(dev, paused=True, unfinished={**RUNNING, "holder": "", "manual": True})
    runs(dev, "--lock=bill", "resume")
    job = shown(dev)
    assert (job["state"], job["unfinished"]["scheduledTime"]) == ("retrying", PAST)
    assert f"the run requested for {PAST} is due again" in runs(dev).stderr
    assert f"after the attempts at the firing of {PAST}" in runs(dev, "--lock=bill", "start").stdout
    assert runs(dev, "--lock=bill", "pause").stdout.count("is cancelled") == 2
    assert shown(dev)["state"] == "idle"


def test_resume_lists_and_names_the_firings_of_the_pause(dev):
    store(dev, owed_in=-2 * DAY, paused=True)
    said = runs(dev, "--lock=bill", "resume").stdout
    (missed,) = stored(dev)["results"]
    assert missed["outcome"] == "missed" and f"`start {missed['scheduled']}`" in said


def test_start_requests_one_run_and_leaves_the_mark(dev):
    store(dev)
    future = stamp(time.time() + DAY)
    assert "to now" in runs(dev, "--lock=bill", "start", future, code=USAGE).stderr
    for _ in range(2):
        runs(dev, "--lock=bill", "start", "2020-01-01T03:00:00.5+01:00")
    assert (stored(dev)["requested"], stored(dev)["mark"]) == (PAST, stamp(0))
    assert "has not begun" in runs(dev, "--lock=bill", "start", code=USAGE).stderr


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("pause", "--group and --lock"),
        ("forget", "without an id"),
        ("--lock=bill pause now", "expected nothing or"),
        ("--lock=bill start today", "expected a time such as"),
        ("--lock=bill --check pause", "--check"),
        ("--lock=bill --check --expect-within=1h", "--check"),
        ("--lock=typo start", "no scheduled job typo"),
        ("--lock=typo forget", "no scheduled job typo"),
    ],
)
def test_a_wrong_command_changes_nothing(dev, words, said):
    store(dev)
    version = dev.version()
    assert said in runs(dev, *words.split(), code=USAGE).stderr
    assert dev.version() == version


def test_a_refused_or_endlessly_conflicting_edit_fails(dev):
    store(dev)
    for status, code in ((403, FORBIDDEN), (409, UNREACHABLE)):
        dev.fault("fail", "update", status=status)
        assert not runs(dev, "--lock=bill", "pause", code=code).stdout
        dev.heal()


def test_now_is_the_time_of_the_api_server(dev, tmp_path):
    class Ahead(http.server.BaseHTTPRequestHandler):
        def date_time_string(self, timestamp=None):
            return "Sat, 01 Jan 2050 00:00:00 GMT"

        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            reply = dev.request(self.command, self.path, json.loads(body) if body else None)
            self.send_response(reply.status)
            self.end_headers()
            self.wfile.write(reply.text.encode())

        do_GET = do_PUT = forward  # noqa: N815

    store(dev)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Ahead) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        config = tmp_path / "ahead.kubeconfig"
        ports = f":{dev.address[1]}", f":{proxy.server_port}"
        config.write_text(dev.kubeconfig.read_text().replace(*ports))
        words = ("runs", "--group=shop", "--lock=bill", f"--kubeconfig={config}")
        codes = [run(*words, last).returncode for last in ("--check", "start")]
        proxy.shutdown()
    assert codes == [OVERDUE, 0]
    assert stored(dev)["requested"] == "2050-01-01T00:00:00Z"


def test_other_subcommands_take_the_record_for_no_lock_or_lease(dev):
    def said(*words):
        done = run(*words, "--kubeconfig", str(dev.kubeconfig))
        return done.returncode, done.stdout, done.stderr

    commands = (
        ["locks"],
        ["locks", "--output=json"],
        ["list"],
        ["offset", "--group=shop", "--token=0"],
    )
    before = [said(*words) for words in commands]
    assert {code for code, _, _ in before} == {0}
    store(dev)
    assert [said(*words) for words in commands] == before
    code, _, problem = said("free", "--lease", job_name("bill"))
    assert code == USAGE and "record of a scheduled job" in problem


def test_a_member_follows_the_commands(dev, group):  # noqa: F811
    pod = group.member("pod-a")
    target = "/v1/schedule?key=bill&schedule=0%200%2029%202%20*"
    caller = group.request(pod, target)
    eventually(lambda: dev.lease(job_name("bill")))
    runs(dev, "--lock=bill", "pause")
    runs(dev, "--lock=bill", "start", PAST)
    assert caller.read() == (200, None) and caller.body["scheduledTime"] == PAST
    job = shown(dev)
    assert (job["state"], job["current"]["pod"]) == ("running", "pod-a")
    unlock = f"/v1/unlock?grant={caller.body['grant']}&code=3&error=NoRows:%20for%20anna"
    assert http_socket.ask(pod.control_socket, "POST", unlock).status == 200
    assert re.search(r"\(manual\) +1 +failed with 3 +pod-a .* NoRows\n", runs(dev).stdout)
    counted = 'tenure_job_attempts_failed_total{group="shop"} 1'
    eventually(lambda: counted in pod.probe("/metrics").text)

    group.request(pod, target)
    runs(dev, "--lock=bill", "forget")
    eventually(lambda: dev.lease(job_name("bill")))
    assert (shown(dev)["results"], shown(dev)["paused"]) == ([], False)
