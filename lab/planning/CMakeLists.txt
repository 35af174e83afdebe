tenure_library(planning
  SOURCES lease_plan.cc plan_document.cc plan_picture.cc plan_text.cc
  DEPS tenure::authority
  PRIVATE_DEPS tenure::http)
