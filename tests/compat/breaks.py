"""The documented uses of the last release that this version breaks on purpose."""

import dataclasses
import fnmatch
from collections.abc import Mapping


@dataclasses.dataclass(frozen=True)
class Break:
    changelog: str  # words of its upgrade step, in the changelog's section of this version
    # Patterns of "SECTION: NAME" in the record's interface. Each must match a fact that changed.
    facts: tuple[str, ...] = ()
    # The upgrade step of a row of programs.py: a text of its files or command, and the
    # replacement. The edited program must do the recorded work, also with the release.
    edits: Mapping[str, tuple[str, str]] = dataclasses.field(default_factory=dict)
    # Tests that show the step working, as "FILE::NAME" below tests/. Needed without `edits`.
    tests: tuple[str, ...] = ()


def step(changelog: str, file: str, *names: str) -> Break:
    return Break(changelog, tests=tuple(f"{file}::{name}" for name in names))


REVISIONS = "integration/test_exec_revisions.py"
MANIFESTS = "compat/test_upgrade_steps.py"
REFUSAL = "test_the_step_ends_the_refusal"
BREAKS: list[Break] = [
    step("give it a liveness probe", REVISIONS,
         "test_a_stop_is_a_crash_only_after_the_liveness_probe_has_failed"),
    step("for a quicker fallback", REVISIONS,
         "test_a_revision_that_is_never_ready_is_stopped_after_the_timeout",
         "test_a_startup_probe_that_never_passes_ends_the_term_and_the_container"),
    step("as a blue-green pair does", "cluster/test_rollout_events.py", "test_meets_its_target"),
    step("to find a holder that is not ready", "unit/cli/lease_list_test.cc",
         "TheStateShowsATrialAFailureAndAnUnreadyLeader"),
    step("name it in `--stop-signal`", "integration/test_exec_truthful.py",
         "test_a_stop_signal_fails_the_run_and_ends_a_wait"),
    step("inject the Service with its workload", "charts/test_check_leaders.py",
         "test_one_replica_with_the_label_can_be_scaled_up"),
    step("remove its label `pod`", "charts/test_monitoring.py",
         "test_each_alert_fires_for_its_fault_and_none_for_a_roll_out"),
    step("roll this upgrade out with `--trial-timeout=0`", "group_sim/shard_rollouts_test.cc",
         "WorkersWithoutTrialsComeAndGo"),
    step("if a Service relies on that probe", MANIFESTS,
         "test_shard_workers_keep_their_probe_only_as_unready_standbys"),
    step("report unready work as a failure", "unit/server/group_grants_test.cc",
         "HoldsAndResultsReachTheGroup"),
    step("pass the printed `--own-account`", MANIFESTS, REFUSAL),
    step("follow step 2 above", MANIFESTS, REFUSAL,
         "test_the_last_releases_guides_need_only_the_steps_for_most_users"),
    step("first annotate its pod", "charts/test_application_token.py",
         "test_the_library_takes_no_stated_true_for_consent",
         "test_the_policy_withholds_the_token_of_a_wide_role"),
    step("use `pgrep -f` instead", "integration/test_exec_process_list.py",
         "test_a_search_for_a_dead_worker_fails"),
    step("give it a lease of its own", MANIFESTS, REFUSAL),
    step("write `'--lease=a,b'`", MANIFESTS, "test_a_repeated_flag_is_written_once"),
    step("for a faster takeover from a hung program", "integration/test_logged_remedies.py",
         "test_a_command_gets_the_lease_of_an_idle_holder"),
    step("use `Forbid` with", MANIFESTS, REFUSAL),
    step("set `--overdue-after` if", "unit/group/jobs_test.cc", "AChangedOverdueTimeIsStored"),
    step("pause the job for longer planned downtime", "integration/test_undone_schedules.py",
         "test_a_firing_without_a_pod_is_overdue_after_its_stored_time"),
    step("pass `UTC` to keep today's ticks", "examples/test_client_python_once_per.py",
         "test_the_ids_are_those_of_the_other_clients"),
    step("route and silence `TenureJobNotDone`", "charts/test_job_alerts.py",
         "test_each_problem_pages_or_warns_and_nothing_else_does"),
    step("to see every failure", "integration/test_monitor.py",
         "test_it_serves_the_times_of_leases_keys_and_schedules"),
    step("pass `--show-key` for each key", "integration/test_monitor.py",
         "test_other_keys_than_those_of_schedules_appear_only_by_prefix"),
    step("if Prometheus lacks the rules", "charts/test_runbooks.py",
         "test_monitoring_is_added_with_the_labels_that_prometheus_selects"),
    step("first set `PGPASSWORD`", "fences/test_accounts_keys.py",
         "test_a_job_without_a_password_is_refused_and_ends_no_term"),
    step("inject your original manifest again", "integration/test_start_hook.py",
         "test_other_pods_wait_only_for_the_socket"),
    step("in unit tests, pass a connection", "examples/test_client_python_fake.py",
         "test_fenced_takes_sqlite", "test_fenced_sends_nothing_to_a_mock"),
    step("a subtest that needs its parent's", "examples/test_client_go_contract.py",
         "test_the_fake_serves_subtests_and_parallel_tests"),
    step("for workers that inherit a handle", "compat/test_earlier_behaviours.py",
         "test_only_a_forked_worker_of_multiprocessing_keeps_the_lock"),
    step("delete them. Saved settings files", "unit/config/load_settings_test.cc",
         "RetiredSettingsThatChangeNothingAreIgnored"),
    Break("the annotation `tenure.dev/format`", facts=("*: member Lease *.tenure.dev/format",)),
]  # fmt: skip
# Keys in the settings files of any release. Such a file still opens, but loses their values.
RETIRED_SETTINGS = ("keepLostLocks", "busyUntilProof")


def covers(pattern: str, fact: str) -> bool:
    """Only * is special, because the names of JSON fields contain brackets."""
    return fnmatch.fnmatchcase(fact, pattern.replace("[", "[[]").replace("?", "[?]"))


def upgraded(program: str, text: str) -> str:
    for one in BREAKS:
        if program in one.edits:
            text = text.replace(*one.edits[program])
    return text
