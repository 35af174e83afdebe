tenure_test(check_test
  SOURCES judge_test.cc symptoms_test.cc workload_test.cc
  DEPS tenure::check nlohmann_json::nlohmann_json
  LABELS unit)
