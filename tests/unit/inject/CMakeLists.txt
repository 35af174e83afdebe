tenure_test(inject_test
  SOURCES accounts_test.cc completions_test.cc documents_test.cc hazard_review_test.cc
          inject_test.cc leader_test.cc marker_test.cc refusals_test.cc replicas_test.cc
          start_test.cc
  DEPS tenure::inject
  LABELS unit)
