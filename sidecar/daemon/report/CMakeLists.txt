set(_placement SOURCES)
if("undefined" IN_LIST TENURE_SANITIZE)
  set(_placement ALONE)  # for the option below
endif()
tenure_library(report
  SOURCES attempts_write.cc documents.cc holder_requests.cc holder_tracker.cc
          label_tracker.cc pending_attempts.cc report_queue.cc report_thread.cc reporter.cc
          run_observers.cc run_write_driver.cc
  ${_placement} rest_call.cc
  DEPS tenure::access tenure::coordinator tenure::kube tenure::status
  PRIVATE_DEPS tenure::os tenure_dep_asio tenure_dep_cpprest
               tenure::http)

# cpprestsdk makes streams whose type only its own library can name, and UBSan
# takes them for something else.
if("undefined" IN_LIST TENURE_SANITIZE)
  set_property(SOURCE rest_call.cc TARGET_DIRECTORY tenure::report APPEND PROPERTY
    COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
