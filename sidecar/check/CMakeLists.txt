tenure_library(check
  SOURCES api_documents.cc judge.cc report.cc workload.cc
  DEPS tenure::workload
  PRIVATE_DEPS tenure::authority tenure::config tenure::http tenure::inject)
