tenure_test(authority_test
  SOURCES authority_snapshot_test.cc demand_of_jobs_test.cc demand_test.cc generation_test.cc
          lease_authority_activity_test.cc
          lease_authority_answers_test.cc lease_authority_test.cc
          lease_authority_clusters_test.cc
          lease_authority_control_test.cc lease_authority_need_test.cc
          lease_authority_notes_test.cc lease_authority_overtaken_test.cc
          lease_authority_old_writes_test.cc
          lease_authority_outcome_test.cc
          lease_authority_pacing_test.cc lease_authority_pause_test.cc
          lease_authority_refusals_test.cc
          lease_authority_run_test.cc lease_authority_slow_notes_test.cc
          lease_authority_spacing_test.cc lease_authority_suspension_test.cc
          lease_record_test.cc lease_set_test.cc observation_test.cc output_test.cc
          renewal_schedule_test.cc rollout_test.cc run_id_test.cc watch_health_test.cc
          first_format_test.cc last_run_test.cc regular_use_test.cc run_id_checks_test.cc
          lease_queue_test.cc lease_queue_release_test.cc lease_queue_slow_test.cc
          silence_test.cc work_registry_test.cc
          queue_text_test.cc lease_authority_turns_test.cc lease_kernel_test.cc
          revisions_text_test.cc trials_commands_test.cc trials_recovery_test.cc trials_test.cc
          holder_return_test.cc revision_memory_test.cc term_verdict_test.cc
  DEPS tenure::authority tenure_sim_model
  LABELS unit)
