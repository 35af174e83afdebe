tenure_library(cli
  SOURCES check_verb.cc completion_verb.cc exec_verb.cc fence_verb.cc free_verb.cc hand_over_verb.cc
          inject_verb.cc install_verb.cc lab_program.cc list_verb.cc live_view.cc locks_verb.cc
          monitor_verb.cc offset_verb.cc release_verb.cc run_verb.cc runs_verb.cc status_verbs.cc
          status_watch.cc table_export.cc verbs.cc wait_verb.cc
  DEPS tenure::admin tenure::config tenure::daemon tenure::exec tenure::steps
  PRIVATE_DEPS tenure::fence tenure::inject tenure::probe tenure::yaml tenure_dep_asio)

add_executable(tenure main.cc)
target_link_libraries(tenure PRIVATE tenure::cli tenure_no_plugins)
