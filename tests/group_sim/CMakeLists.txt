# The group's core is compiled once more, with the seeded bugs in it. They are
# switched off unless a test releases one.
get_target_property(_group tenure_group TENURE_SOURCES)
tenure_group(_group group ${_group}
  "${PROJECT_SOURCE_DIR}/sidecar/coordinator/member_store.cc")
tenure_group(_world world applications.cc checker.cc conditions.cc link.cc random_run.cc
  scheduled_replica.cc server.cc sidecar.cc world.cc ../sim/node_clock.cc)
add_library(tenure_group_sim STATIC ${_group} ${_world})
target_link_libraries(tenure_group_sim PUBLIC tenure_sim_model tenure_sim_core tenure::cron)
target_compile_definitions(tenure_group_sim PUBLIC TENURE_CANARIES)

tenure_test(group_sim_test SOURCES calm_test.cc checker_test.cc conditions_test.cc
  outcomes_test.cc random_test.cc schedule_faults_test.cc schedules_test.cc
  scripted_test.cc shard_faults_test.cc
  DEPS tenure_group_sim LABELS sim)
set_tests_properties(group_sim_test PROPERTIES TIMEOUT 86400)
foreach(_target tenure_group_sim group_sim_test)
  target_compile_options(${_target} PRIVATE -O1)
endforeach()
