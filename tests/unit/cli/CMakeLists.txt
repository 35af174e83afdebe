tenure_test(cli_test
  SOURCES exited_pod_test.cc lease_list_test.cc live_view_test.cc nested_exec_test.cc
          monitor_test.cc output_format_test.cc status_summary_test.cc verbs_test.cc
  DEPS tenure::cli tenure_dep_asio nlohmann_json::nlohmann_json
  LABELS unit)
