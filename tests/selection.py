"""The tests in each part of a suite, such as `integration:sample`, and the files that CI omits.

tests/run.py loads this file as a pytest plugin. `make left-out` checks the tables.

A pattern is `FILE` or `FILE::TEST`, without `test_` and `.py`. `*` stands for any text, and a
pattern without parameters selects them all.
"""

import ctypes
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

PR_SET_PDEATHSIG = 1
SAMPLES = {
    # The `thorough` tests that CI runs: every feature, and in every client.
    "integration:slow-sample": (
        "cron_oracle",
        "drill_pictures::the_pictures_are_drawn_from_the_recording_beside_them",
        "exec_company::what_was_there_before_it_lives_on",
        "exec_hopping::it_is_dead_when_its_wrapper_says_so",
        "exec_lock_tries::direct_clears_*",
        "exec_storm::it_runs_on_while_the_lease_is_held",
        "exec_trials::a_wrapper_that_is_killed",
        "log_volume::a_fault_that_lasts_is_said_a_few_times[writes are refused]",
        "missed_runs::a_run_whose_pod_was_killed_never_ended",
    ),
    "examples:slow-sample": (
        "client_abandoned_terms::a_lost_grant_is_closed",
        "client_concurrency::calls_at_once_share_requests",
        "client_go_context::a_term_that_the_program_has_dropped_frees_the_lease",
        "client_go_fenced::a_replaced_holder_commits_nothing[*-before its write]",
        "client_go_jobs::tick_ids_and_wrong_declarations",
        "client_go_module::go_get_needs_no_replace_*",
        "client_grants::a_handover_waits_for_a_slow_block",
        "client_grants::a_killed_program_frees_the_lease_for_a_waiting_pod",
        "client_grants::after_leaving_the_pod_keeps_the_lease_for_a_while",
        "client_healing::a_failing_shard_moves_to_another_pod",
        "client_healing::a_shard_whose_earlier_work_hangs_*",
        "client_healing::a_panic_is_a_failure_of_its_shard",
        "client_java::a_bad_argument_fails_before_any_request",
        "client_java::a_setup_error_differs_from_a_bad_argument",
        "client_java_fenced::each_handle_writes_until_a_successor_begins",
        "client_java_maven::one_command_installs_both_release_packages",
        "client_java_once_per::the_ids_equal_those_of_the_other_clients",
        "client_lock_outcomes::the_hold_outlasts_a_process_that_dies_in_its_block",
        "client_locks::a_lock_excludes_other_pods_and_processes_until_it_is_left",
        "client_locks::the_lock_of_a_killed_process_is_freed",
        "client_native::a_wrong_call_fails_before_any_request",
        "client_node::a_bundled_program_gets_its_generation[esm]",
        "client_node::an_abort_ends_the_term",
        "client_node::require_and_import_give_the_same_objects",
        "client_node_fenced::a_session_that_a_successor_terminates_*[Pool-*]",
        "client_node_fenced::each_handle_commits_under_its_own_term",
        "client_once::each_tick_runs_once_in_two_pods_of_four_processes[3-*]",
        "client_once_by_key::a_lost_run_by_key_stays_connected_*",
        "client_once_by_key::keys_run_in_any_pod_at_once_and_each_id_runs_once",
        "client_once_by_key::stopped_work_is_recorded_only_if_it_calls_complete",
        "client_packages::the_readme_installs_*[*-From the release package]",
        "client_python_group::a_loss_cancels_asyncio_work",
        "client_schedule::a_failure_is_retried_and_its_text_is_stored",
        "client_schedule::another_replica_resumes_an_interrupted_firing[stop-*]",
        "client_schedule_fenced::*[python]",
        "client_schedule_protocol::only_the_given_options_are_sent_*",
        "client_shards::a_shard_writes_its_checkpoint_before_it_moves",
        "client_shedlock::a_late_timer_*",
        "client_shedlock::a_stall_before_the_try_*",
        "client_shedlock::a_running_task_makes_others_skip_until_it_ends",
        "client_shedlock::lock_at_least_for_outlasts_the_task_and_its_process",
        "client_shedlock::lock_at_most_for_unlocks_*",
        "client_shedlock_spring::tasks_keep_their_limits_through_faults[tenure]",
        "client_shedlock_suite::*[scenarios]",
        "client_shell::a_loop_goes_on_after_a_loss",
        "client_stalls::a_run_that_was_frozen_is_recorded",
        "client_terms::the_loop_waits_again_after_the_term_ends",
        "client_writes::the_program_raises_before_it_reads_and_fences_each_transaction",
        "client_writes::the_lock_program_loses_no_update_*[shedlock]",
    ),
    "compat:slow-sample": ("breaking_changes",),
    "charts:slow-sample": (
        "check::the_printed_commands_fix_accounts_and_permissions",
        "groups::a_group_pod_without_a_sidecar_is_refused",
        "groups::a_member_updates_its_records_and_its_runs",
        "groups::an_account_writes_only_what_is_listed",
        "groups::members_pass_the_policies_and_kubectl_does_not",
        "job_records::members_write_the_record_and_kubectl_does_not",
        "revocation::the_library_grants_and_revokes_a_group[helm4-a]",
    ),
    # Under the sanitizers.
    "integration:sample": (
        "configuration", "contention", "control", "desk", "exec", "exec_direct", "exec_lock",
        "exec_lock_once", "exec_once", "exec_schedule", "exec_shards", "garbage", "grants",
        "http_api", "lifecycle", "locks", "missed_runs", "passed_pidfds", "reports", "tls",
    ),
    # On real pods.
    "cluster:sample": ("billing", "front_page", "frozen_holder", "roll_out"),
    # For each older Kubernetes release.
    "cluster:installation": ("chart_upgrade", "front_page", "library_chart"),
    # The parts of `make soak`, each of which fits its time limit. Together they have every test.
    "cluster:soak-billing": ("billing", "expiring_tokens", "front_page", "frozen_holder", "images"),
    "cluster:soak-work": ("frozen_django", "killed_container", "shards"),
    "cluster:soak-outages": (
        "broken_pods", "by_hand", "elector", "library_chart", "outages", "renewed_credentials",
        "roll_out", "sidecar", "term_roll_out",
    ),
    "cluster:soak-workloads": (
        "chart_upgrade", "other_tools", "suspended_cronjob", "work_once", "workload_guides",
        "workloads_as_they_come",
    ),
    "cluster:soak-postgres": ("fence_job", "frozen_accounts::*[postgres*]"),
    "cluster:soak-mariadb": ("frozen_accounts::*[mariadb-*]",),
    "cluster:soak-mysql": ("frozen_accounts::*[mysql-*]",),
    "cluster:soak-ticks": ("fault_rounds::short_lived_pods_*",),
    "cluster:soak-runs": ("fault_rounds::runs_by_key_*",),
    "cluster:soak-shards": ("fault_rounds::all_shards_*",),
    "cluster:soak-schedules": ("schedules", "schedule_guide"),
}  # fmt: skip

# Tests that start before the others of their suite, in this order, so that no worker is left
# with one at the end. The reports in build/dev/reports have each test's time.
LONG = {
    "integration": (
        "http_api::every_answer_*", "drill_page", "exec_lock_tries", "missed_runs", "lock_guide",
        "recorded_output", "wait_release", "exec_once::a_run_that_cannot_be_recorded_*",
        "garbage::a_request_with_one_byte_changed", "grants::an_outage_*", "tls",
    ),
    "examples": (
        "client_shedlock_spring", "client_python_fenced", "client_python_fenced_asyncio",
        "client_python_frameworks", "client_java_maven", "clients::writes_with_the_generation_*",
        "nightly_billing",
    ),
    "charts": ("upgrade", "equivalence", "earlier_releases", "guides"),
    "fences": ("postgresql_drivers", "accounts", "accounts_dri*", "setups_postgresql"),
    "checks": ("workers",),
    "compat": ("breaking_changes::without_take_turns_*", "interface", "work_done"),
}  # fmt: skip

# The files of which CI runs no test, by suite and reason.
NOT_IN_CI = {
    ("cluster", "CI has time for few real pods; `make cluster-test` runs it"): (
        "broken_pods", "by_hand", "chart_upgrade", "elector", "expiring_tokens", "fault_rounds",
        "fence_job", "frozen_accounts", "frozen_django", "images", "killed_container",
        "library_chart", "other_tools", "outages", "renewed_credentials", "schedule_guide",
        "schedules", "shards", "sidecar", "suspended_cronjob", "term_roll_out", "work_once",
        "workload_guides", "workloads_as_they_come",
    ),
    ("charts", "it builds kube-state-metrics; `make charts` runs it"): (
        "missed_runs", "overdue_jobs",
    ),
    ("charts", "test_hazards.py covers the injectors in CI; `make charts` runs it"): (
        "check_injectors",
    ),
    ("compat", "it builds every release; `make compat` runs it"): (
        "exec_on_earlier_sidecars", "real_builds", "shared_lease",
    ),
    ("fences", "CI does not install this server; `make soak` runs it"): (
        "consul", "consul_locks", "dynamodb", "dynamodb_locks", "s3", "zookeeper",
        "zookeeper_locks",
    ),
    ("fences", "test_conformance.py covers this fence in CI; `make soak` runs the rest"): (
        "file", "mariadb", "mariadb_locks",
    ),
    ("fences", "it starts several servers; `make soak` runs it"): (
        "setups_frameworks", "setups_replicated",
    ),
    ("fences", "an example of a version check, not a fence; `make soak` runs it"): ("optimistic",),
    ("fuzz", "it needs a build by clang; `unit` replays its corpus"): ("fuzz",),
    ("model", "it checks the model, not the program; `make model` runs it"): ("model",),
}  # fmt: skip

# The start of each command in README.md, and the test that reads it there and runs it.
_FENCE = "fences", "postgresql_guide::the_readmes_fence_admits_only_the_command_under_the_lease"
_GROUP = "integration", "manual::the_readmes_schedule_lock_and_shards_run"
_CHART = "charts", "front_page::with_the_chart_the_pod_gets_one_sidecar_on_either_route"
_IMAGE = "readme", "commands::the_pushed_image_works_on_each_architecture"
_RUN = "readme", "commands::make_run_holds_a_lease_until_ctrl_c"
_JOB = "cluster", "front_page::one_command_guards_the_job_without_the_chart"
README = {
    "make run": _RUN,
    "curl http://127.0.0.1:7421/v1/generation": _RUN,
    "curl http://127.0.0.1:7422/readyz": _RUN,
    "make install": ("readme", "commands::make_install_fills_the_home_folder"),
    "make image": _IMAGE,
    "skopeo copy": _IMAGE,
    "tenure inject": ("charts", "front_page::tenure_inject_needs_no_chart"),
    "kubectl create job": _JOB,
    "kubectl wait": _JOB,
    "kubectl logs": _JOB,
    "helm install": _CHART,
    "tenure check": _CHART,
    "tenure fence postgres": _FENCE,
    "export PGUSER=billing_job": _FENCE,
    "tenure exec --fence postgres --test-fence": _FENCE,
    "tenure exec --fence postgres --": _FENCE,
    "tenure exec --lock billing --schedule": _GROUP,
    "tenure exec --lock export:123": _GROUP,
    "tenure exec --shards": _GROUP,
}


def matches(pattern: str, test: str) -> bool:
    """Whether `pattern` names the test with this pytest node id."""
    path, _, function = test.partition("::")
    name = f"{Path(path).stem.removeprefix('test_')}::{function.removeprefix('test_')}"
    return bool(re.fullmatch(re.escape(pattern).replace(r"\*", ".*") + r"(::.*|\[.*)?", name))


def includes(suite_and_part: str, test: str, thorough: bool) -> bool:
    part = suite_and_part.partition(":")[2]
    if part in ("", "quick", "thorough"):
        return not part or thorough == (part == "thorough")
    if part == "slow-sample" and not thorough:
        return False
    return any(matches(pattern, test) for pattern in SAMPLES[suite_and_part])


def split_slice(part: str) -> tuple[str, int, int]:
    """`fences@2of3` is every third test of `fences`, beginning with the second."""
    found = re.fullmatch(r"(.*)@(\d+)of(\d+)", part)
    return (found[1], int(found[2]), int(found[3])) if found else (part, 1, 1)


def suite_of(part: str) -> str:
    return split_slice(part)[0].partition(":")[0]


def chosen(part: str, tests: dict[str, bool]) -> set[str]:
    """The tests of a part. `tests` tells for each node id whether it is thorough."""
    whole, number, slices = split_slice(part)
    included = sorted(test for test in tests if includes(whole, test, tests[test]))
    return set(included[number - 1 :: slices])


def start_order(suite: str, test: str) -> int:
    patterns = LONG.get(suite, ())
    return next((at for at, one in enumerate(patterns) if matches(one, test)), len(patterns))


def _end_worker(*_: object) -> None:
    """As Ctrl-C does, so that fixtures are torn down; by force if that takes too long."""
    signal.signal(signal.SIGPWR, signal.SIG_IGN)
    subprocess.Popen(["sh", "-c", "sleep 10; kill -KILL 0"], stderr=subprocess.DEVNULL)
    raise KeyboardInterrupt


def pytest_configure(config: pytest.Config) -> None:
    # Where the kernel shares CPU time by session, all workers together would otherwise get as
    # much as one of the programs that they start and have to keep up with.
    if hasattr(config, "workerinput"):
        os.setsid()
        # A signal for the run's process group now misses this one, so it ends with its parent.
        signal.signal(signal.SIGPWR, _end_worker)
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGPWR)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", default="", help="SUITE:PART; the other tests are deselected")
    parser.addoption("--listing", help="writes {test: whether it is thorough} to this file")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    tests = {item.nodeid: bool(item.get_closest_marker("thorough")) for item in items}
    # Every xdist worker collects the same tests.
    if getattr(config, "workerinput", {}).get("workerid", "gw0") == "gw0":
        Path(config.getoption("listing")).write_text(json.dumps(tests), encoding="utf-8")
    part = config.getoption("part")
    kept = chosen(part, tests)
    config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in kept])
    items[:] = [item for item in items if item.nodeid in kept]
    items.sort(key=lambda item: start_order(suite_of(part), item.nodeid))
