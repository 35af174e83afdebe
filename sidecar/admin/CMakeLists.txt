tenure_library(admin
  SOURCES admin_client.cc cluster_survey.cc exited_pod.cc group_listing.cc lease_list.cc
          lock_list.cc runs/cronjob_verdict.cc runs/failure_history.cc runs/guarded_cronjobs.cc
          runs/job_commands.cc runs/job_list.cc runs/job_store.cc runs/job_summary.cc
          runs/key_run_store.cc runs/last_runs.cc runs/lease_jobs.cc runs/managed_fields.cc
          runs/monitor_server.cc runs/namespace_jobs.cc runs/overview.cc runs/overview_metrics.cc
          runs/overview_text.cc runs/pod_names.cc runs/public_keys.cc runs/run_list.cc
  DEPS tenure::check tenure::cluster tenure::config tenure::kube
  PRIVATE_DEPS tenure::yaml tenure_dep_asio tenure_dep_prometheus)
