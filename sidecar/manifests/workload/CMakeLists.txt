tenure_library(workload
  SOURCES annotations.cc completions.cc cronjobs.cc find_hazards.cc hazard.cc kinds.cc needs.cc
          neighbors.cc pod_fields.cc pod_parts.cc ports.cc process.cc programs.cc request.cc
          run_ids.cc schedules.cc services.cc short_timeouts.cc side_effects.cc standbys.cc
          start_check.cc subject.cc trial_needs.cc trial_request.cc unguarded_work.cc
          wrapped_checks.cc
  ALONE "${CMAKE_CURRENT_BINARY_DIR}/embedded_parts.cc"
  DEPS tenure::config tenure::cron tenure::yaml)

file(READ pod_parts.yaml _pod_parts)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS pod_parts.yaml)
configure_file(embedded_parts.cc.in embedded_parts.cc @ONLY)
