"""clients/: what schedule() sends and survives, against a false sidecar."""

import re

import false_sidecar as says
import pytest
from scheduled_program import (
    SECONDS,
    TIME,
    WITH_SCHEDULE,
    firing,
    queries,
    scheduled,  # noqa: F401
    serve,
)
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

# ruff: noqa: F811

pytestmark = pytest.mark.parametrize("language", variants(*WITH_SCHEDULE, quick=["python"]))

LOST = says.whole(says.denied(409, "lost"))


def reports(false, count=1):
    eventually(lambda: len(queries(false, "/v1/unlock")) >= count)
    return queries(false, "/v1/unlock")


@pytest.mark.ci
def test_only_the_given_options_are_sent_and_a_stop_ends_the_wait(false, scheduled):
    serve(false)
    plain = scheduled(false.address, expression="0 2 * * *", key="a&b+ü")
    eventually(lambda: false.requests)
    plain.terminate()
    full = scheduled(
        false.address, timeZone="Etc/GMT+2", startDeadline=1500, retries=0, resumes=0,
        retryPause=2000, maxRuntime=3000, overdueAfter=4000, lapse=1,
    )  # fmt: skip
    eventually(lambda: len(false.requests) == 2)
    full.terminate()
    assert queries(false, "/v1/schedule") == [
        {"bind": "true", "key": "a&b+ü", "schedule": "0 2 * * *"},
        {
            "bind": "true", "key": "bill", "schedule": "@every 1s", "timeZone": "Etc/GMT+2",
            "startDeadline": "1500ms", "retries": "0", "resumes": "0", "retryPause": "2000ms",
            "maxRuntime": "3000ms", "overdueAfter": "4000ms",
        },
    ]  # fmt: skip
    headers = [sorted(re.findall(rb"Tenure-\w+: \w+", each)) for each in false.requests]
    assert headers == [[b"Tenure-Lapse: unconfirmed"], [b"Tenure-Lapse: yes"]]
    assert plain.log + full.log == ""


def test_the_work_gets_its_firing_after_a_wait_of_months(false, scheduled):
    later = firing(attempt=3, lastSuccess="2026-12-26T02:00:00Z", waitedMs=200 * 86_400_000)
    serve(false, firing(), later)
    one = scheduled(false.address)
    assert one.began() == (TIME, SECONDS, 1, 0, 42)
    assert one.began() == (TIME, SECONDS, 3, SECONDS - 86_400, 42)
    assert reports(false, 2) == [{"grant": "job-1", "code": "0"}] * 2
    assert one.log == ""


TYPES = {
    "python": ["RuntimeError", "SystemExit"],
    "asyncio": ["RuntimeError", "SystemExit"],
    "node": ["Error", "object"],
    "go": ["*errors.errorString", "panic"],
    "java": ["java.lang.Exception", "java.lang.AssertionError"],
}


@pytest.mark.ci
def test_only_the_type_of_a_failure_is_reported_and_the_loop_goes_on(false, scheduled, language):
    serve(false, firing(), firing(), firing())
    one = scheduled(false.address, "fail,crash,ok", environment={"ERROR": "password=secret"})
    *failures, succeeded = reports(false, 3)
    assert failures == [{"grant": "job-1", "code": "1", "error": each} for each in TYPES[language]]
    assert succeeded["code"] == "0"
    assert "password=secret" in one.log and "crashed" in one.log


@pytest.mark.parametrize("status,reason,code", [(503, "uncertain", "143"), (409, "busy", "1")])
def test_an_inner_lock_interrupts_unless_it_is_only_busy(false, scheduled, status, reason, code):
    serve(false, firing())
    false.routes[b"/v1/lock"] = says.whole(says.denied(status, reason))
    scheduled(false.address, "lock")
    assert [each["code"] for each in reports(false)] == [code]


@pytest.mark.parametrize("act,code", [("wait", "143"), ("write", "143"), ("complete", "0")])
@pytest.mark.parametrize("end", ["stop", "loss"])
def test_work_that_was_told_to_stop_succeeds_only_by_complete(false, scheduled, end, act, code):
    serve(false, firing())
    one = scheduled(false.address, act)
    one.began()
    if end == "loss":
        false.routes[b"/v1/grant"] = LOST
        eventually(lambda: len(queries(false, "/v1/schedule")) == 2)
    one.terminate()
    assert one.heard[1:] == ["told", "stopped"]
    assert [each["code"] for each in reports(false)] == [code]
    assert len(queries(false, "/v1/schedule")) == (2 if end == "loss" else 1)
    if end == "loss":  # Java's logging ends with the start of its shutdown
        assert ("did not complete" in one.log) == (code != "0")


@pytest.mark.parametrize("second,warns", [("bill", True), ("mail", False)])
def test_two_functions_on_one_key_get_a_warning(false, scheduled, second, warns):
    serve(false)
    one = scheduled(false.address, environment={"SECOND_KEY": second})
    eventually(lambda: len(false.requests) == 2)
    assert bool(re.search("already schedules .*bill.*its own key", one.log)) == warns


def test_an_attempt_that_never_began_is_withdrawn(false, scheduled):
    serve(false, firing())
    false.routes[b"/v1/grant"] = LOST
    one = scheduled(false.address)
    assert reports(false) == [{"grant": "job-1", "withdraw": "1"}]
    eventually(lambda: len(queries(false, "/v1/schedule")) == 2)
    assert one.is_silent(0)


@pytest.mark.parametrize("status,reason", [(503, "unrecorded"), (409, "repeated"), (409, "lost")])
def test_a_refused_success_is_logged_and_the_loop_goes_on(false, scheduled, status, reason):
    serve(false, firing())
    false.routes[b"/v1/unlock"] = says.whole(says.denied(status, reason))
    one = scheduled(false.address)
    eventually(lambda: len(queries(false, "/v1/schedule")) == 2)
    assert re.search(f"{TIME} succeeded, but .*{reason}", one.log)


@pytest.mark.thorough
def test_passing_refusals_are_logged_once_and_outlasted(false, scheduled):
    refusals = [says.whole(says.denied(503, why)) for why in ("draining", "limit", "uncertain")]
    serve(false, *refusals, LOST, says.whole(b""), firing(scheduledTime="soon"), firing())
    one = scheduled(false.address)
    assert one.began().id == TIME
    assert len(re.findall("keeps trying", one.log)) == 1 and "draining" in one.log


def test_a_sidecar_that_is_not_up_yet_is_logged_and_awaited(false, scheduled):
    serve(false, firing())
    false.close()
    one = scheduled(false.address)
    eventually(lambda: re.search("keeps trying: no sidecar answers at .*false.sock", one.log))
    false.open()
    assert one.began().id == TIME


@pytest.mark.thorough
def test_no_timeout_ends_the_wait(false, scheduled):
    serve(false)
    one = scheduled(false.address)
    eventually(lambda: false.requests)
    assert one.is_silent(33)  # longer than any limit that other calls have
    assert (len(false.requests), one.log) == (1, "")


@pytest.mark.parametrize(
    "reply,remedy",
    [
        (says.answer(404, b'no route "/v1/schedule"\n'), "answered 404"),
        (says.denied(503, "forbidden"), "forbidden"),
        (says.answer(400, b'{"error":"schedule: six fields"}'), "schedule: six fields"),
    ],
    ids=["old", "forbidden", "bad"],
)
def test_a_setup_error_ends_the_loop(false, scheduled, reply, remedy):
    serve(false, says.whole(reply))
    assert re.match(f"setup: .*{remedy}", scheduled(false.address).hear())


def test_a_pod_without_the_control_socket_is_a_setup_error(tmp_path, scheduled):
    assert re.match("setup: .*tenure.dev/control", scheduled(tmp_path / "no/control.sock").hear())


def test_a_disabled_job_says_so_and_never_runs(false, scheduled):
    serve(false, firing())
    one = scheduled(false.address, environment={"TENURE_DISABLED": "1"})
    eventually(lambda: re.search("TENURE_DISABLED is set, so .*bill.* will never run", one.log))
    assert one.is_silent(0.3)
    one.terminate()
    assert not false.requests
    wrong = scheduled(false.address, environment={"TENURE_DISABLED": "maybe"})
    assert re.match("setup: TENURE_DISABLED .*maybe", wrong.hear())
