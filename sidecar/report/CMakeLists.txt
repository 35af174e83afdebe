tenure_library(report
  SOURCES attempts_write.cc documents.cc holder_requests.cc holder_tracker.cc
          job_observer.cc job_times_write.cc
          pending_attempts.cc report_queue.cc report_thread.cc reporter.cc run_observers.cc
          run_times_write.cc run_write_driver.cc
  DEPS tenure::access tenure::coordinator tenure::kube tenure::status
  PRIVATE_DEPS tenure::os tenure_dep_asio tenure_dep_cpprest
               tenure::http)
# It is compiled alone, because of the option below.
target_sources(tenure_report PRIVATE rest_call.cc)

# cpprestsdk makes streams whose type only its own library can name, and UBSan
# takes them for something else.
if("undefined" IN_LIST TENURE_SANITIZE)
  set_property(SOURCE rest_call.cc APPEND PROPERTY
    COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
