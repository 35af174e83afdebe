tenure_library(work
  SOURCES attempt.cc client_grant.cc lease_view.cc run_rules.cc
  DEPS tenure::authority)
