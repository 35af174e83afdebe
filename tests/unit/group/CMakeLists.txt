tenure_test(group_test
  SOURCES expiry_test.cc grants_test.cc holds_test.cc job_rules_test.cc jobs_test.cc job_refusals_test.cc
          job_edits_test.cc job_late_results_test.cc job_log_test.cc job_losses_test.cc
          job_replicas_test.cc job_verdict_test.cc job_view_test.cc
          lost_locks_test.cc lost_runs_test.cc run_eviction_test.cc
          refusals_test.cc run_limits_test.cc member_scene.cc
          member_test.cc records_test.cc rollback_test.cc runs_test.cc shard_health_test.cc
          shard_plan_test.cc shards_test.cc silence_notes_test.cc stuck_records_test.cc
          shard_moves_test.cc view_test.cc shard_balancing_test.cc shard_grants_test.cc
          shard_revisions_test.cc shard_trials_test.cc
  DEPS tenure::group LABELS unit)
