tenure_test(cron_test
  SOURCES expression_test.cc job_spec_test.cc schedule_properties_test.cc schedule_test.cc
          time_zone_test.cc
  DEPS tenure::cron
  LABELS unit)
