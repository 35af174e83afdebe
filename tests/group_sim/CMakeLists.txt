# The group's core is compiled once more, with the seeded bugs in it. They are
# switched off unless a test releases one.
get_target_property(_group tenure_group TENURE_SOURCES)
add_library(tenure_group_sim STATIC)
tenure_sources(tenure_group_sim ${_group}
  "${PROJECT_SOURCE_DIR}/sidecar/daemon/coordinator/member_store.cc")
tenure_sources(tenure_group_sim applications.cc checker.cc conditions.cc link.cc random_run.cc
  output_digest.cc scheduled_replica.cc server.cc sidecar.cc world.cc ../sim/node_clock.cc)
tenure_sources(tenure_group_sim worker_pod.cc
  "${PROJECT_SOURCE_DIR}/sidecar/exec/group/shard_trial.cc")
# The library tenure::cron would bring tenure::base, which tenure_sim_core already contains.
target_sources(tenure_group_sim PRIVATE $<TARGET_OBJECTS:tenure_cron>)
target_link_libraries(tenure_group_sim
  PUBLIC tenure_sim_model tenure_sim_core PRIVATE tenure_dep_cctz)
target_compile_definitions(tenure_group_sim PUBLIC TENURE_CANARIES)
target_compile_options(tenure_group_sim PRIVATE -O1)

tenure_test(group_sim_test SOURCES calm_test.cc checker_test.cc conditions_test.cc
  kept_locks_test.cc outcomes_test.cc random_test.cc schedule_faults_test.cc schedules_test.cc
  scripted_test.cc shard_faults_test.cc shard_rollouts_test.cc
  DEPS tenure_group_sim LABELS sim)
set_tests_properties(group_sim_test PROPERTIES TIMEOUT 86400)
tenure_link_first(group_sim_test tenure_group_sim tenure_sim_core tenure_sim_model)
tenure_relabel_tests(group_sim_test "*/GroupCanary.*:*.EachSeededBugIsCaught" canaries)
