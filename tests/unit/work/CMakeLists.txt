tenure_test(work_test
  SOURCES attempt_test.cc client_grant_test.cc
  DEPS tenure::work
  LABELS unit)
