tenure_library(status
  SOURCES attempts.cc error_json.cc holder_text.cc lease_status.cc reason_text.cc rollout_text.cc
          status_summary.cc
  DEPS tenure::authority
  PRIVATE_DEPS tenure::http)
