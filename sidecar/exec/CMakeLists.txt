tenure_library(exec
  SOURCES process/boot_timer.cc process/command.cc process/command_cgroup.cc process/command_run.cc
          process/descendants.cc process/error_output.cc process/executable.cc process/guard.cc
          process/hook_process.cc process/options.cc process/own_children.cc process/own_sidecar.cc
          process/probe_state.cc process/run_outcome.cc process/shared_deadline.cc
          process/supervisor.cc process/trial_files.cc process/urgency.cc process/wait_clock.cc
          process/watchdog.cc process/watchdog_process.cc group/grant_link.cc
          group/grant_response.cc group/grant_run.cc group/grant_waiter.cc group/lock_run.cc
          group/schedule_outcome.cc group/schedule_run.cc group/shard_processes.cc
          group/shard_results.cc group/shard_table.cc group/shard_trial.cc group/shards_run.cc
          group/skip_pipe.cc group/unlocker.cc lease/exec_run.cc lease/job_record.cc
          lease/lease_trial.cc lease/outcome_text.cc lease/sidecar_talk.cc lease/waiter.cc
  DEPS tenure::config tenure::cron tenure::http tenure::status tenure::work)
