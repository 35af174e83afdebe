tenure_test(fence_test
  SOURCES postgres_options_test.cc postgres_sql_test.cc term_account_test.cc
  DEPS tenure::fence
  LABELS unit)
