"""clients/: schedule() with real sidecars."""

import json
import re
import signal

import pytest
from pod import FAST
from scheduled_program import WITH_SCHEDULE, scheduled  # noqa: F401
from tests.harness.dev_server import LEASES
from tests.harness.guarded_writers import variants
from tests.harness.waiting import eventually

# ruff: noqa: F811

pytestmark = pytest.mark.parametrize("language", variants(*WITH_SCHEDULE, quick=["python"]))

# Retries and resumes end when the next firing is due, so their tests need a rare schedule.
RARE = "@every 8000h"
REQUESTED = "2024-01-01T00:00:00Z"


def stored(dev):
    """The job's Lease and its record."""
    for lease in dev.request("GET", LEASES.format("default")).json()["items"]:
        if text := lease["metadata"].get("annotations", {}).get("tenure.dev/job"):
            return lease, json.loads(text)
    return None


def request_run(dev):
    """As `tenure runs start` does."""
    lease, record = eventually(lambda: stored(dev))
    lease["metadata"]["annotations"]["tenure.dev/job"] = json.dumps(
        record | {"requested": REQUESTED}
    )
    dev.put(lease)


def results(dev, count):
    """The oldest first, once there are that many."""
    eventually(lambda: len(stored(dev)[1]["results"]) >= count)
    return stored(dev)[1]["results"][::-1]


def outcomes(dev, count):
    return [(each["outcome"], each["attempt"]) for each in results(dev, count)]


def test_three_replicas_do_each_firing_once(dev, member, scheduled):
    replicas = [scheduled(member(name)) for name in ("one", "two", "three")]

    def successes():
        return [each for each in results(dev, 0) if each["outcome"] == "succeeded"]

    eventually(lambda: stored(dev) and len(successes()) >= 4)
    for each in replicas:
        each.terminate()
    lines = sorted(line.split() for each in replicas for line in each.heard if line != "stopped")
    ids = [line[1] for line in lines]
    assert len(set(ids)) == len(ids) and {each["scheduled"] for each in successes()} <= set(ids)
    generations = [int(line[5]) for line in lines]
    assert generations == sorted(set(generations))
    # Each run was told of the one before it. The stop may have interrupted the last ones.
    assert [line[4] for line in lines[:4]] == ["0"] + [line[2] for line in lines[:3]]


@pytest.mark.ci
def test_a_failure_is_retried_and_only_its_type_is_stored(dev, member, scheduled):
    pod, text = member("one"), "no ledger for password=secret"
    one = scheduled(
        pod, "fail,crash,ok", RARE, environment={"ERROR": text},
        retries=2, retryPause=100, timeZone="Europe/Berlin",
    )  # fmt: skip
    request_run(dev)
    runs = [one.began() for _ in range(3)]
    assert [(each.id, each.attempt) for each in runs] == [(REQUESTED, n) for n in (1, 2, 3)]
    assert outcomes(dev, 3) == [("failed", 1), ("failed", 2), ("succeeded", 3)]
    failed, crashed, _ = results(dev, 3)
    assert all(re.fullmatch(r"[\w.*]+", each["error"]) for each in (failed, crashed))
    assert "secret" not in json.dumps(stored(dev)) + pod.stdout + pod.stderr
    assert re.search(f"(?is)attempt 1 of .*bill.* for {REQUESTED} failed.*ledger", one.log)
    assert stored(dev)[1]["timeZone"] == "Europe/Berlin"


@pytest.mark.ci
@pytest.mark.parametrize("end", ["kill", "stop"])
def test_another_replica_resumes_an_interrupted_firing(dev, member, scheduled, end):
    one = scheduled(member("one"), "wait", RARE, retryPause=100)
    request_run(dev)
    first = one.began()
    two = scheduled(member("two"), "ok", RARE, retryPause=100)
    if end == "kill":
        one.signal(signal.SIGKILL)
    else:
        one.terminate()
    second = two.began()
    assert (second.id, second.attempt) == (first.id, 2) and second.generation > first.generation
    assert outcomes(dev, 2) == [("interrupted", 1), ("succeeded", 2)]


def test_stopped_work_that_completes_has_succeeded(dev, member, scheduled):
    one = scheduled(member("one"), "complete", RARE)
    request_run(dev)
    one.began()
    one.terminate()
    assert [each["outcome"] for each in stored(dev)[1]["results"]] == ["succeeded"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "acts,expected",
    [("complete", [("succeeded", 1)]), ("write,ok", [("interrupted", 1), ("succeeded", 2)])],
)
def test_an_outage_tells_the_work_to_stop(dev, member, scheduled, acts, expected):
    one = scheduled(member("one", times=FAST), acts, RARE, retryPause=100)
    request_run(dev)
    one.began()
    dev.fault("fail", status=503)
    assert one.hear() == "told"
    dev.heal()
    assert outcomes(dev, len(expected)) == expected


@pytest.mark.parametrize(
    "acts,expected",
    [("wait,ok", [("failed", 1), ("succeeded", 2)]), ("complete", [("succeeded", 1)])],
)
def test_an_attempt_fails_at_its_longest_runtime_unless_it_completes(
    dev, member, scheduled, acts, expected
):
    one = scheduled(member("one"), acts, RARE, maxRuntime=2000, retries=1, retryPause=100)
    request_run(dev)
    one.began()
    assert one.hear() == "told"
    assert outcomes(dev, len(expected)) == expected


@pytest.mark.thorough
def test_a_hung_function_is_logged_with_the_settings_that_free_its_key(member, scheduled):
    one, two = member("one"), member("two")
    kept = scheduled(one, "hang", key="kept", maxRuntime=3000)
    freed = scheduled(one, "hang", key="freed", maxRuntime=3000, lapse=1)
    kept.began()
    freed.began()
    blocked = scheduled(two, key="kept")
    assert scheduled(two, key="freed").hear(60).startswith("began")
    eventually(lambda: re.search("(?i)has not returned .* set max_?runtime.* and lapse", kept.log))
    eventually(lambda: re.search("has not returned .* cannot run the job until", freed.log))
    assert blocked.is_silent(2)


@pytest.mark.thorough
@pytest.mark.parametrize("acts", ["ok", "wait,ok"])
def test_the_loop_outlasts_a_restart_of_its_sidecar(member, scheduled, acts):
    pod = member("one", times=FAST)
    one = scheduled(pod, acts)
    before = one.began()
    pod.kill()
    eventually(lambda: "keeps trying" in one.log)
    member("one", times=FAST)
    eventually(lambda: int(one.hear_until("began").split()[2]) > before.seconds + 2)


@pytest.mark.parametrize(
    "expression,options,cause",
    [
        ("0 0 2 * * *", {}, "schedule: "),
        ("", {}, "schedule"),
        (RARE, {"retries": -1}, "retries: "),
        (RARE, {"maxRuntime": -5}, "maxRuntime: "),
    ],
)
def test_a_bad_option_is_a_setup_error(member, scheduled, expression, options, cause):
    said = scheduled(member("one"), "ok", expression, **options).hear()
    assert said.startswith("setup: ") and cause in said


@pytest.mark.thorough
def test_a_sidecar_without_a_group_is_a_setup_error(sockets, scheduled):
    said = scheduled(sockets["TENURE_CONTROL_SOCKET"]).hear()
    assert re.match("setup: .*tenure.dev/group", said)
