tenure_library(drill
  SOURCES child.cc contender.cc drill_rig.cc drill_run.cc
          event.cc late_requests.cc line_stream.cc opening.cc
          relay.cc report_html.cc report_text.cc scripts.cc
          server.cc sqlite_store.cc store_client.cc store_message.cc
          timeline.cc verdict.cc writer.cc
  DEPS tenure::exec
  PRIVATE_DEPS tenure_dep_asio tenure_dep_sqlite)
