tenure_library(cron
  SOURCES job_spec.cc schedule.cc
  DEPS tenure::base)
