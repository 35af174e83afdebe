tenure_test(exec_test
  SOURCES boot_timer_test.cc descendants_test.cc error_output_test.cc
          grant_response_test.cc grant_waiter_test.cc guard_test.cc job_record_test.cc
          own_children_test.cc own_sidecar_test.cc process_entry_test.cc run_outcome_test.cc
          schedule_outcome_test.cc
          shard_table_test.cc shard_trial_test.cc
          sidecar_talk_test.cc skip_if_held_test.cc urgency_test.cc
          waiter_test.cc watchdog_test.cc
  DEPS tenure::exec
  LABELS unit)
