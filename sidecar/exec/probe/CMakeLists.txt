tenure_library(probe
  SOURCES command_probe.cc grpc_health.cc network_check.cc probe_check.cc
          probe_verdict.cc start_hook.cc
  DEPS tenure::config
  PRIVATE_DEPS tenure::exec tenure::http tenure_dep_asio)
