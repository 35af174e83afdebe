tenure_library(exec
  SOURCES boot_timer.cc command.cc command_cgroup.cc command_run.cc descendants.cc ending.cc
          error_output.cc exec_run.cc grant_link.cc grant_response.cc grant_run.cc
          grant_waiter.cc guard.cc job_record.cc lock_run.cc options.cc own_children.cc
          own_sidecar.cc probe_state.cc proc_folder.cc process_entry.cc run_outcome.cc
          shard_processes.cc shard_results.cc shard_table.cc shards_run.cc shared_deadline.cc
          sidecar_talk.cc skip_pipe.cc supervisor.cc terminal.cc unlocker.cc urgency.cc
          wait_clock.cc waiter.cc watchdog.cc watchdog_process.cc
  DEPS tenure::config tenure::http tenure::status)
