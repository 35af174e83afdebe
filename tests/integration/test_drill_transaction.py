"""`tenure drill --drill pause-in-transaction`: the holder is frozen before its commit."""

import json

import pytest
from drilling import FAILED, NO_VERDICT, PASSED, SKIPPED, Drill, adapter, fence

SCENARIO = "--drill", "pause-in-transaction"

# An adapter that can pause. It has compared the token by then, and does not compare it again.
PAUSING = """#!/usr/bin/env python3
import fcntl, json, pathlib, sys
state = pathlib.Path(sys.argv[1].split("://")[1])
for line in sys.stdin:
    ask = json.loads(line)
    with open(f"{state}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if ask["op"] == "reset":
            state.unlink(missing_ok=True)
        known = int(state.read_text()) if state.exists() else 0
        answer = {"result": "ok", "token": str(known), "pause": True}
        if "token" in ask and int(ask["token"]) < known:
            answer["result"] = "refused"
        elif "token" in ask:
            if ask.get("pause"):
                if not KEEPS_LOCK:
                    fcntl.flock(lock, fcntl.LOCK_UN)
                print('{"result":"paused"}', flush=True)
                sys.stdin.readline()
                fcntl.flock(lock, fcntl.LOCK_EX)
            state.write_text(ask["token"])
            answer = {"result": "accepted", "token": ask["token"]}
    print(json.dumps(answer), flush=True)
"""


@pytest.fixture
def drill(tmp_path, started):
    def start(*arguments):
        started.append(Drill(tmp_path, *arguments))
        return started[-1]

    return start


def test_the_successor_writes_and_the_frozen_transaction_never_commits(drill):
    run = drill(*SCENARIO, "-o", "json")
    assert run.wait() == PASSED, run.stdout[-3000:] + run.stderr
    (report,) = run.report()
    stale = report["staleWrite"]
    answers = [event for event in report["events"] if event["kind"] == "answer"]
    commit, retry = (event for event in answers if event["id"] == stale["id"])
    assert (commit["outcome"], retry["outcome"]) == ("unknown", "refused")
    assert any(
        event["who"] != stale["by"] and event["outcome"] == "accepted"
        for event in answers[: answers.index(commit)]
    )


def test_without_the_fence_the_frozen_write_is_accepted(drill):
    run = drill(*SCENARIO, "--unfenced")
    assert run.wait() == FAILED, run.stdout + run.stderr
    assert "the store ACCEPTED a stale write" in run.stdout


@pytest.mark.parametrize(
    "keeps_lock,why",
    [
        (False, "the store ACCEPTED a stale write"),
        pytest.param(True, "BLOCKED the new holder", marks=pytest.mark.thorough),
    ],
    ids=["commits-late", "blocks-the-successor"],
)
def test_a_fence_that_mishandles_the_frozen_transaction_fails(drill, tmp_path, keeps_lock, why):
    store = adapter(tmp_path / "store", PAUSING.replace("KEEPS_LOCK", str(keeps_lock)))
    run = drill(*SCENARIO, *store)
    assert run.wait() == FAILED, run.stdout + run.stderr
    assert why in run.stdout.partition("FAILED pause-in-transaction")[2]


@pytest.mark.parametrize(
    "deaths,code,why",
    [
        (2, FAILED, "the store ACCEPTED a stale write"),
        pytest.param(10, NO_VERDICT, "5 writers in a row", marks=pytest.mark.thorough),
    ],
)
def test_a_writer_that_ends_before_its_pause_is_replaced(drill, tmp_path, deaths, code, why):
    pause = 'if ask.get("pause"):'
    kill_writer = f"""
                with open(str(state) + ".deaths", "ab", buffering=0) as deaths:
                    if deaths.tell() < {deaths}:
                        deaths.write(b".")
                        sys.exit(os.kill(os.getppid(), 9))"""
    text = PAUSING.replace(pause, pause + kill_writer).replace("json, ", "json, os, ")
    run = drill(*SCENARIO, *adapter(tmp_path / "store", text.replace("KEEPS_LOCK", "False")))
    assert run.wait() == code and why in run.stdout, run.stdout + run.stderr


def test_the_scenario_is_skipped_if_the_adapter_cannot_pause(drill, tmp_path):
    run = drill(*SCENARIO, *adapter(tmp_path / "store", fence()))
    assert run.wait() == SKIPPED, run.stdout + run.stderr
    assert "SKIPPED pause-in-transaction: the adapter cannot pause a write" in run.stdout


@pytest.mark.thorough
def test_all_does_not_count_the_scenario_against_an_adapter_that_cannot_pause(drill, tmp_path):
    # This adapter exits at the first raise, which ends the other scenarios early.
    resets_only = """#!/bin/sh
while read -r line; do
  case $line in *'"reset"'*) echo '{"result":"ok"}' ;; *) exit ;; esac
done
"""
    run = drill("--all", "-o", "json", *adapter(tmp_path / "store", resets_only))
    run.wait()
    report = json.loads(run.stdout)
    assert report["unsupported"] == ["pause-in-transaction"]
    assert "pause-in-transaction" not in [each["name"] for each in report["drills"]]
