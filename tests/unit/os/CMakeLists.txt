tenure_test(os_test
  SOURCES clock_test.cc program_test.cc signals_test.cc whole_file_test.cc
  DEPS tenure::os
  LABELS unit)
