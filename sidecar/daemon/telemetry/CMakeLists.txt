tenure_library(telemetry
  SOURCES board_gauges.cc line_writer.cc log_lines.cc metrics.cc
          process_stats.cc telemetry.cc
  DEPS tenure::coordinator
  PRIVATE_DEPS tenure::os tenure::status tenure_dep_prometheus tenure_dep_spdlog
               tenure::http)
