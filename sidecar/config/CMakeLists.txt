tenure_library(config
  SOURCES closest_name.cc completion.cc config_file.cc direct_setup.cc exec_flag_table.cc
          exec_settings.cc flag_parser.cc flag_rules.cc host_facts.cc job_flags.cc lease_name.cc
          lease_times.cc load_settings.cc output_format.cc retired_settings.cc run_identity.cc
          setting_table.cc setting_value.cc settings_text.cc sidecar_address.cc sidecar_answer.cc
          sidecar_setup.cc standard_output.cc unknown_variables.cc verb_flags.cc
  ALONE build_info.cc
  DEPS tenure::authority tenure::cron tenure::http tenure::os tenure::status
  PRIVATE_DEPS CLI11::CLI11 tenure::yaml)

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
set_source_files_properties(build_info.cc TARGET_DIRECTORY tenure::config
  PROPERTIES COMPILE_DEFINITIONS
  "TENURE_VERSION=\"${PROJECT_VERSION}\";TENURE_REVISION=\"${_revision}\"")
