tenure_library(cluster
  SOURCES access_choice.cc embedded_mark.cc embedded_server.cc
  DEPS tenure::access tenure::config)
