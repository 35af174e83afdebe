tenure_library(exec
  SOURCES boot_timer.cc command.cc command_cgroup.cc command_run.cc
          descendants.cc ending.cc error_output.cc exec_run.cc guard.cc
          grant_link.cc grant_response.cc grant_waiter.cc grant_run.cc
          job_record.cc lock_run.cc shard_processes.cc shard_table.cc shards_run.cc
          run_outcome.cc shard_results.cc skip_pipe.cc supervisor.cc unlocker.cc
          own_children.cc own_sidecar.cc postgres_options.cc proc_folder.cc
          grpc_health.cc probe_check.cc probe_state.cc
          process_entry.cc
          shared_deadline.cc sidecar_talk.cc terminal.cc urgency.cc waiter.cc
          watchdog.cc watchdog_process.cc
  DEPS tenure::http tenure::status)
