tenure_library(status
  SOURCES error_json.cc holder_text.cc lease_status.cc
  DEPS tenure::authority
  PRIVATE_DEPS tenure::http)
