tenure_library(daemon
  SOURCES access_choice.cc direct_sidecar.cc embedded_server.cc
          embedded_mark.cc
          group_runtime.cc new_lease_wait.cc open_files.cc report_lines.cc run_lines.cc
          sidecar_process.cc
          start_report.cc startup_memory.cc terminal.cc termination.cc
  ALONE build_info.cc
  DEPS tenure::config tenure::kube tenure::telemetry
  PRIVATE_DEPS tenure::exec tenure::report tenure::server tenure_dep_asio)

# Of the working tree when it was configured; a package sets it itself.
set(TENURE_REVISION "" CACHE STRING "Revision that tenure_build_info shows")
set(_revision "${TENURE_REVISION}")
if(NOT _revision)
  execute_process(
    COMMAND git rev-parse --short=12 HEAD
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    OUTPUT_VARIABLE _revision OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT _revision)
  set(_revision "unknown")
endif()
# Only this file, so that a commit rebuilds nothing else.
set_source_files_properties(build_info.cc TARGET_DIRECTORY tenure::daemon
  PROPERTIES COMPILE_DEFINITIONS
  "TENURE_VERSION=\"${PROJECT_VERSION}\";TENURE_REVISION=\"${_revision}\"")
