tenure_test(report_test
  SOURCES attempts_write_test.cc documents_test.cc holder_tracker_test.cc
          label_tracker_test.cc
          pending_attempts_test.cc report_queue_test.cc rest_call_test.cc
          run_write_driver_test.cc ../kube/test_pki.cc ../kube/watch_server.cc
  DEPS tenure::report tenure_dep_cpprest OpenSSL::SSL
       nlohmann_json::nlohmann_json
  LABELS unit)
