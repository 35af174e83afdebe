tenure_test(config_test
  SOURCES closest_name_test.cc config_file_test.cc exec_settings_test.cc
          flag_parser_test.cc host_facts_test.cc
          lease_name_test.cc load_settings_test.cc lease_times_test.cc setting_table_test.cc
          settings_text_test.cc sidecar_setup_test.cc unknown_variables_test.cc
  DEPS tenure::config
  LABELS unit)
