tenure_test(daemon_test
  SOURCES access_choice_test.cc open_files_test.cc start_report_test.cc startup_memory_test.cc
          terminal_test.cc termination_test.cc
  DEPS tenure::daemon tenure_dep_asio
  LABELS unit)
