tenure_library(check
  SOURCES api_documents.cc json_path.cc judge.cc obstacle.cc plain_workloads.cc pod_trial.cc
          report.cc shared_settings.cc surroundings.cc symptoms.cc workload.cc
  DEPS tenure::authority tenure::workload
  PRIVATE_DEPS tenure::config tenure::http tenure::inject)
