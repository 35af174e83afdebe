tenure_library(daemon
  SOURCES direct_sidecar.cc group_runtime.cc new_lease_wait.cc open_files.cc report_lines.cc
          run_lines.cc sidecar_process.cc start_report.cc startup_memory.cc terminal.cc
          termination.cc
  DEPS tenure::cluster tenure::config tenure::coordinator tenure::kube tenure::telemetry
  PRIVATE_DEPS tenure::report tenure::server tenure_dep_asio)
