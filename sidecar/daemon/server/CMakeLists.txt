tenure_library(server
  SOURCES answers.cc api_exchange.cc container_watch.cc decision.cc
          documents.cc grant_exchange.cc
          grant_parameters.cc local_server.cc loop_calls.cc reply_composer.cc
          group_grants.cc route_parameters.cc route_table.cc routes.cc run_watch.cc
          idle_holder_wait.cc term_grants.cc
  DEPS tenure::coordinator tenure::http tenure::status tenure::work)
