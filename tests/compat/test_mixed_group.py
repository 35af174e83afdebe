"""This build shares a group with the records of each release, and with the last one live."""

import collections
import datetime
import json
import re
import subprocess

import pytest
from group_interface import KEPT_KEY, KEY, SHARDS, ask, kind_of
from rig import LEASE
from tests.harness import releases
from tests.harness.waiting import eventually
from three_pods import TIMINGS

each_release = pytest.mark.parametrize("release", releases.WITH_GROUPS)


def restore(rig, release):
    """Creates the recorded Leases as if they had been written just now. Returns them by kind."""
    leases = releases.record(release)["stored"]["group"]
    recorded = datetime.datetime.fromisoformat(leases[0]["spec"]["acquireTime"])
    age = datetime.datetime.now(datetime.UTC) - recorded

    def moved(time):
        return f"{datetime.datetime.fromisoformat(time[0]) + age:%Y-%m-%dT%H:%M:%S.%fZ}"

    by_kind = collections.defaultdict(list)
    for lease in json.loads(re.sub(r"[\d-]+T[\d:.]+Z", moved, json.dumps(leases))):
        by_kind[kind_of(lease)].append(rig.restore(lease))
    return by_kind


def holder_of(lease):
    return lease["spec"]["holderIdentity"]


@pytest.mark.quick
@each_release
def test_the_recorded_group_is_listed_and_its_locks_are_not_granted(rig, release):
    stored = restore(rig, release)
    owner = holder_of(stored["lock"][0])
    listed = rig.run("locks", "--kubeconfig", rig.dev.kubeconfig, "-o", "json").stdout
    (group,) = json.loads(listed)["groups"]
    assert {one["identity"] for one in group["members"]} == set(map(holder_of, stored["member"]))
    assert [one["shardCount"] for one in group["members"] if one["identity"] == owner] == [SHARDS]
    assert [shard["holder"] for shard in group["shards"]] == [owner] * SHARDS
    assert {
        lock["key"]: (lock["holder"], bool(lock["keepUntil"]), len(lock["waiters"]))
        for lock in group["locks"]
    } == {KEY: (owner, False, 1), KEPT_KEY: (owner, True, 0)}

    # Its own duration keeps it from removing the silent members during this test.
    member = rig.member("--lease-duration=120s")
    for target in (f"lock?key={KEY}", f"lock?key={KEPT_KEY}", f"join?shards={SHARDS + 1}"):
        assert ask(member, "POST", target).status in (409, 503), target
    assert ask(member, "POST", "lock?key=other&wait=20s").status == 200


@pytest.mark.thorough
@each_release
def test_the_records_of_dead_members_are_removed_except_for_a_hold(rig, release):
    stored = restore(rig, release)
    member = rig.member(*TIMINGS)
    lock = ask(member, "POST", f"lock?key={KEY}&wait=50s").json()
    assert int(lock["generation"]) > int(stored["lock"][0]["metadata"]["resourceVersion"])

    def remaining():
        uids = {lease["metadata"]["uid"] for lease in rig.group_leases()}
        return [kind for kind in stored for one in stored[kind] if one["metadata"]["uid"] in uids]

    eventually(lambda: remaining() == ["kept lock"], 60, remaining, pause=0.2)
    assert ask(member, "POST", f"lock?key={KEPT_KEY}").json()["kept"]


def start_exec(rig, member, program, *words):
    return rig.start("exec", "--control-socket", member.control_socket, *words, program=program)


@pytest.mark.thorough
def test_a_lock_excludes_across_builds_and_its_generations_rise(rig, pair):
    members = [rig.member(program=program) for program in pair]
    log = rig.folder / "log"
    script = f"for step in began ended; do echo $step $TENURE_GENERATION >>{log}; sleep 0.2; done"
    callers = [
        start_exec(rig, member, wrapper, "--lock", KEY, "--", "sh", "-c", script)
        for member in members
        for wrapper in pair * 2
    ]
    assert [caller.wait(120) for caller in callers] == [0] * 8
    lines = log.read_text().splitlines()
    generations = sorted({int(line.split()[1]) for line in lines})
    assert len(generations) == 8
    assert lines == [f"{step} {one}" for one in generations for step in ("began", "ended")]


@pytest.mark.thorough
def test_a_dead_members_lock_moves_to_the_other_build_and_its_hold_stays(rig, pair):
    first, second = (rig.member(*TIMINGS, program=program) for program in pair)
    hold = "--lock", KEPT_KEY, "--hold-at-least=1h", "--", "true"
    assert start_exec(rig, first, pair[0], *hold).wait(60) == 0
    script = "echo $TENURE_GENERATION; exec sleep 600"
    holder = start_exec(rig, first, pair[0], "--lock", KEY, "--", "sh", "-c", script)
    eventually(lambda: holder.stdout, 60)
    successor = start_exec(rig, second, pair[1], "--lock", KEY, "--", "sh", "-c", script)
    eventually(lambda: "wait" in map(kind_of, rig.group_leases()), 60)
    assert not successor.stdout
    first.kill()
    assert int(eventually(lambda: successor.stdout, 60)) > int(holder.stdout)
    assert holder.wait() == 79
    assert ask(second, "POST", f"lock?key={KEPT_KEY}").json()["kept"]


@pytest.mark.thorough
def test_shards_are_shared_between_builds_and_move_with_rising_generations(rig, pair):
    log = rig.folder / "log"
    log.touch()

    def start_worker(number):
        member = rig.member("--rebalance-delay=1s", program=pair[number])
        note = f"echo {number} $TENURE_SHARD $TENURE_GENERATION >>{log}"
        script = f"trap '{note}; exit' TERM; {note}; sleep 600 & wait"
        return start_exec(rig, member, pair[number], "--shards=6", "--", "sh", "-c", script)

    def notes():
        return [tuple(map(int, line.split())) for line in log.read_text().splitlines()]

    def wait_for_shares(*shares):
        def owners():
            return sorted({shard: worker for worker, shard, _ in notes()}.values())

        eventually(lambda: owners() == [0] * shares[0] + [1] * shares[1], 60, owners, pause=0.1)

    first = start_worker(0)
    wait_for_shares(6, 0)
    start_worker(1)
    wait_for_shares(3, 3)
    first.terminate()
    wait_for_shares(0, 6)
    for shard in range(6):
        # The first worker began and ended before the second began.
        began, ended, successor = [(who, token) for who, one, token in notes() if one == shard]
        assert began == ended and (ended[0], successor[0]) == (0, 1)
        assert successor[1] > ended[1]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "flags", [(), ("--lock", KEY), ("--shards=1",)], ids=("lease", "lock", "shard")
)
def test_the_work_of_a_killed_container_lapses_between_builds(rig, pair, flags):
    """An exec that is PID 1 sends a pidfd with its request, and a release must not mind."""
    container = "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"
    if subprocess.run([*container, "true"], capture_output=True, check=False).returncode:
        pytest.skip("cannot create a PID namespace")
    member = rig.member(*TIMINGS, f"--lease={LEASE}", "--absent-lease=take", program=pair[0])
    words = "exec", "--control-socket", member.control_socket, *flags, "--", "sh", "-c"
    first = rig.start(*words, "echo up; exec sleep 600", program=pair[1], prefix=container)
    eventually(lambda: first.stdout, 60, lambda: first.stderr)
    first.kill()
    assert first.said == []

    def is_free():
        kinds = set(map(kind_of, rig.group_leases()))
        return member.status()["workRunning"] == 0 and not kinds & {"lock", "shard"}

    eventually(is_free, 60, pause=0.1)
