tenure_library(notices APART
  SOURCES documents.cc lease_news.cc notices.cc outbox.cc rest_call.cc
  DEPS tenure::access tenure::coordinator
  PRIVATE_DEPS tenure::os tenure_dep_asio tenure_dep_cpprest
               tenure::http)

# cpprestsdk makes streams whose type only its own library can name, and UBSan
# takes them for something else.
if("undefined" IN_LIST TENURE_SANITIZE)
  set_property(SOURCE rest_call.cc APPEND PROPERTY
    COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
