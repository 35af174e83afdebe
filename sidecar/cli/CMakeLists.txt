tenure_library(cli
  SOURCES acquire_steps.cc admin_client.cc check_verb.cc cluster_survey.cc completion_verb.cc
          exec_verb.cc exited_pod.cc fence_verb.cc free_verb.cc group_listing.cc
          hand_over_verb.cc inject_verb.cc install_verb.cc lab_program.cc lease_list.cc list_verb.cc
          live_view.cc lock_list.cc locks_verb.cc nested_exec.cc offset_verb.cc output_format.cc
          release_verb.cc run_verb.cc sidecar_answer.cc status_summary.cc
          status_verbs.cc status_watch.cc table_export.cc test_fence.cc verbs.cc wait_verb.cc
          schedule_warnings.cc
          fence_preflight.cc
          runs/cronjob_verdict.cc runs/managed_fields.cc
          runs/guarded_cronjobs.cc runs/job_commands.cc runs/job_list.cc runs/job_store.cc
          runs/job_summary.cc runs/key_run_store.cc runs/lease_jobs.cc runs/overview.cc
          runs/namespace_jobs.cc runs/pod_names.cc runs/overview_text.cc runs/run_list.cc runs/runs_verb.cc
          runs/failure_history.cc runs/public_keys.cc
          runs/last_runs.cc runs/monitor_server.cc runs/monitor_verb.cc runs/overview_metrics.cc
  DEPS tenure::check tenure::config tenure::daemon tenure::exec tenure::http tenure::kube
       tenure::status
  PRIVATE_DEPS tenure::fence tenure::inject tenure::probe tenure::report tenure::yaml tenure_dep_asio
               tenure_dep_prometheus)

add_executable(tenure main.cc)
target_link_libraries(tenure PRIVATE tenure::cli tenure_no_plugins)
