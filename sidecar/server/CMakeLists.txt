tenure_library(server
  SOURCES answers.cc api_exchange.cc documents.cc local_server.cc loop_calls.cc
          reply_composer.cc routes.cc
  DEPS tenure::coordinator tenure::http tenure::status)
