tenure_library(group
  SOURCES agenda.cc earlier_runs.cc expiry.cc grants.cc grant_queries.cc job_attempts.cc job_log.cc
          job_edits.cc job_record.cc job_rules.cc job_view.cc jobs.cc
          key_runs.cc member.cc
          names.cc outbox.cc record_creation.cc record_upkeep.cc records.cc run_eviction.cc
          runs.cc shard_health.cc shard_moves.cc shard_plan.cc shards.cc silence_notes.cc
          view.cc view_feed.cc write_turns.cc
  DEPS tenure::authority tenure::cron)
