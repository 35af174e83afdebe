tenure_library(coordinator
  SOURCES driver.cc group_loop.cc loop.cc member_store.cc snapshot_board.cc
  DEPS tenure::authority tenure::group
  PRIVATE_DEPS tenure::os tenure_dep_asio)
