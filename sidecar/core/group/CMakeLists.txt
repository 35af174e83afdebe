tenure_library(group
  SOURCES agenda.cc earlier_runs.cc job_record.cc job_view.cc key_runs.cc member.cc names.cc
          outbox.cc records.cc view.cc view_feed.cc
          ownership/expiry.cc ownership/ownership.cc ownership/silence_notes.cc
          grants/blocker.cc grants/grant.cc grants/grants.cc grants/waiting_call.cc
          locks/holds.cc locks/locks.cc locks/tickets.cc
          runs/run_eviction.cc runs/run_grant.cc runs/runs.cc runs/shared_lease.cc
          runs/write_turns.cc
          jobs/job_attempts.cc jobs/job_edits.cc jobs/job_grant.cc jobs/job_log.cc
          jobs/job_rules.cc jobs/job_verdict.cc jobs/jobs.cc
          shards/shard_grants.cc shards/shard_health.cc shards/shard_moves.cc shards/shard_plan.cc
          shards/shards.cc shards/trial_tries.cc
  DEPS tenure::authority tenure::cron)
