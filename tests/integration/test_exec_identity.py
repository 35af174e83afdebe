"""`exec --once` skips a run only if this very run completed before."""

import time

import pytest
from tests.harness.dev_server import LEASES
from tests.harness.process import run
from tests.harness.waiting import eventually

USAGE = 64
RAN, SKIPPED = (0, True), (0, False)
SCHEDULED = f"billing-{int(time.time()) // 60}"


@pytest.fixture
def attempt(holder, gated):
    """Returns the id that ran, "skipped", or the message of a refusal."""

    def start(*flags, **environment):
        command = ("printenv", "TENURE_RUN_ID")
        one = gated(holder, *command, flags=["--once", *flags], environment=environment)
        if one.wait() == 0:
            return one.stdout.strip() or "skipped"
        assert (one.wait(), one.stdout) == (USAGE, "")
        return one.stderr

    return start


@pytest.fixture
def after_upgrade(dev, sidecar, gated):
    """Records a Job under its name alone, as release 0f8e0ab did. Returns a function that
    starts a run in the pod `own` and gives its exit code and whether the command ran."""

    def upgrade(name, pod, age=60, own="new"):
        ended = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime(time.time() - age))
        metadata = {"name": "job", "annotations": {"tenure.dev/runs": f"{name} {ended} {pod} 0"}}
        lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata}
        assert dev.request("POST", LEASES.format("default"), lease).status == 201
        holder = sidecar(own, "--absent-lease", "take")
        holder.wait_for("held")

        def start(uid="", index=""):
            job = {"JOB_NAME": name, "JOB_UID": uid, "JOB_COMPLETION_INDEX": index}
            one = gated(holder, "echo", "ran", flags=["--once"], environment=job)
            return one.wait(), bool(one.stdout)

        return start

    return upgrade


@pytest.mark.parametrize("pod_suffix", ["-1-x7k2p", "-1"])
def test_only_the_index_that_an_earlier_release_ran_is_skipped(after_upgrade, pod_suffix):
    start = after_upgrade(SCHEDULED, SCHEDULED + pod_suffix)
    assert [start("u1", index) for index in ("1", "0", "11")] == [SKIPPED, RAN, RAN]


def test_the_pod_that_recorded_a_name_skips_it(after_upgrade):
    assert after_upgrade("migrate", "migrate-x7k2p", own="migrate-x7k2p")() == SKIPPED


def test_a_job_that_may_have_recorded_its_name_does_not_repeat_the_run(after_upgrade, dev):
    start = after_upgrade("migrate", "migrate-x7k2p")
    assert start("u1") == (USAGE, False)
    forget = run("runs", "forget", "migrate", "--lease=job", f"--kubeconfig={dev.kubeconfig}")
    assert forget.returncode == 0, forget.stderr
    eventually(lambda: start("u1") == RAN)


def test_a_name_that_was_recorded_long_ago_belongs_to_an_earlier_job(after_upgrade):
    start = after_upgrade("migrate", "migrate-x7k2p", age=25 * 3600)
    assert [start("u1"), start("u1"), start("u2")] == [RAN, SKIPPED, RAN]


def test_each_part_of_an_indexed_job_runs_once(attempt):
    for name, stem in ((SCHEDULED, SCHEDULED), ("parts", "parts:u1")):
        ran = [attempt(JOB_NAME=name, JOB_UID="u1", JOB_COMPLETION_INDEX=i) for i in "0101"]
        assert ran == [f"{stem}:0", f"{stem}:1", "skipped", "skipped"]


def test_an_index_does_not_work_under_the_id_of_another(attempt):
    repeated = {"JOB_NAME": "again", "JOB_UID": "u2", "TENURE_RUN_ID": f"{SCHEDULED}:1"}
    assert f"set JOB_NAME={SCHEDULED} instead" in attempt(**repeated, JOB_COMPLETION_INDEX="0")
    assert attempt(**repeated, JOB_COMPLETION_INDEX="1") == f"{SCHEDULED}:1"


def test_a_job_that_is_recreated_under_its_name_runs_again(attempt):
    for name in ("migrate", "migrate-7", "migrate-20261129", "migrate-99999999"):
        ran = [attempt(JOB_NAME=name, JOB_UID=uid) for uid in ("u1", "u2", "u2")]
        assert ran == [f"{name}:u1", f"{name}:u2", "skipped"]


def test_a_scheduled_job_keeps_the_id_that_earlier_releases_recorded(attempt):
    assert attempt("--run-id", SCHEDULED) == SCHEDULED
    assert attempt(JOB_NAME=SCHEDULED) == "skipped"
    assert attempt(JOB_NAME=SCHEDULED, JOB_UID="u2", JOB_COMPLETION_INDEX="") == "skipped"


def test_a_recorded_name_without_a_uid_is_refused_not_skipped(attempt):
    assert attempt(JOB_NAME="migrate") == "migrate"
    assert "Set JOB_UID" in attempt(JOB_NAME="migrate")
    inherited = {"TENURE_RUN_ID": "migrate", "TENURE_GENERATION": "1"}
    assert "Set JOB_UID" in attempt(JOB_NAME="migrate", **inherited)
    assert attempt("--run-id", "migrate", JOB_NAME="migrate") == "skipped"


def test_an_id_that_may_lack_a_value_runs_but_is_never_skipped(attempt):
    for run_id in ("b::eu", "b--eu", "b/", "b_", "b-.csv", "b:null", "b:%F", "b:{day}", "b:$1",
                   "b:NaN", "b:[]", "b:''"):  # fmt: skip
        assert attempt("--run-id", run_id) == run_id
        assert "empty or unexpanded" in attempt("--run-id", run_id)


def test_ordinary_ids_are_skipped_the_second_time(attempt):
    for run_id in ("b:2026-11-29T02:10:00+02:00", "s3://in/a_b.csv", "v1.2.3", "annulled"):
        assert [attempt("--run-id", run_id) for _ in range(2)] == [run_id, "skipped"]


@pytest.mark.parametrize(
    "run_id, cause",
    [
        *((f"b:{day}", "unexpanded") for day in ("$(DAY)", "${DAY}", "$DAY", "{{ ds }}", "`d`")),
        *((run_id, "empty") for run_id in ("b:", "b-", ":eu")),
        ("rechnung:märz", "ASCII"),
    ],
)
def test_a_broken_id_is_refused_wherever_it_comes_from(run_id, cause):
    for source in ("--run-id", "TENURE_RUN_ID", "JOB_NAME"):
        flags, environment = ([source, run_id], {}) if "-" in source else ([], {source: run_id})
        done = run("exec", "--once", *flags, "--", "true", environment=environment)
        assert done.returncode == USAGE
        assert source in done.stderr and cause in done.stderr


def test_an_empty_variable_does_not_fall_back_to_the_job(attempt):
    assert "TENURE_RUN_ID is empty" in attempt(TENURE_RUN_ID="", JOB_NAME=SCHEDULED)


@pytest.mark.parametrize(
    "words, flag",
    [
        ("exec --run-id --once -- true", "--run-id"),
        ("exec --once --run-id --timeout 5s -- true", "--run-id"),
        ("exec --once --run-id -t5s -- true", "--run-id"),
        ("exec -l --once -- true", "--lease"),
        ("exec -hl --once -- true", "--lease"),
        ("status --status-socket --misspelt", "--status-socket"),
    ],
)
def test_a_flag_is_never_taken_as_a_value(words, flag):
    done = run(*words.split())
    assert done.returncode == USAGE
    assert f"{flag} needs a value" in done.stderr


@pytest.mark.parametrize("on, off", [("1", "0"), ("TRUE", "FALSE"), ("true", "False")])
def test_all_boolean_variables_take_the_same_words(sidecar, gated, on, off):
    assert run("exec", "--", "true", environment={"TENURE_DISABLED": on}).returncode == 0
    one = sidecar("one", "--absent-lease", "take", environment={"TENURE_WATCH": on})
    guarded = gated(one, "printenv", "TENURE_LEASE", environment={"TENURE_DISABLED": off})
    assert (guarded.wait(), guarded.stdout) == (0, "job\n")


@pytest.mark.parametrize(
    "run_id,index,code",
    [
        ("bill:2026-12-25", 12, 64),
        ("bill:2026-12-25", 25, 64),
        ("bill:2026/12", 12, 64),
        ("at:2026-12-25T10:30:15Z", 30, 64),
        ("migrate:v1.2.0", 2, 64),
        ("bill:2026-12-25-12", 12, 0),
        ("bill:2026-12-25:12", 12, 0),
        ("migrate:v1.2.0:part2", 2, 0),
        ("bill:20261225.3", 3, 0),
        ("bill-29900000-12", 12, 0),
    ],
)
def test_a_date_or_version_does_not_pass_for_the_index(holder, gated, run_id, index, code):
    given = {"TENURE_RUN_ID": run_id, "JOB_COMPLETION_INDEX": str(index)}
    codes = [gated(holder, "true", flags=["--once"], environment=given).wait() for _ in range(2)]
    assert codes == [0, code]


def test_parts_of_an_indexed_job_that_share_an_id_are_refused_not_skipped(holder, gated):
    for run_id, index, code in (("k:12", 0, 0), ("k:12", 1, 64), ("k:1", 1, 0), ("k:1", 1, 0)):
        given = {"TENURE_RUN_ID": run_id, "JOB_COMPLETION_INDEX": str(index)}
        assert gated(holder, "true", flags=["--once"], environment=given).wait() == code
