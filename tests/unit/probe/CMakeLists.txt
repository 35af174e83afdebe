tenure_test(probe_test
  SOURCES probe_check_test.cc
  DEPS tenure::probe
  LABELS unit)
