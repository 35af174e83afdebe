tenure_library(config
  SOURCES closest_name.cc completion.cc config_file.cc direct_setup.cc
          exec_flag_table.cc exec_settings.cc job_flags.cc run_identity.cc
          flag_parser.cc flag_rules.cc host_facts.cc lease_name.cc load_settings.cc
          lease_times.cc setting_table.cc setting_value.cc settings_text.cc
          sidecar_address.cc sidecar_setup.cc standard_output.cc unknown_variables.cc
          retired_settings.cc verb_flags.cc
  DEPS tenure::authority tenure::cron tenure::http tenure::os
  PRIVATE_DEPS CLI11::CLI11 tenure::yaml)
