tenure_test(status_test
  SOURCES attempts_test.cc error_json_test.cc lease_status_test.cc
  DEPS tenure::status nlohmann_json::nlohmann_json
  LABELS unit)
