# The server model alone, for the golden stories and the exhaustive ring.
add_library(tenure_sim_model STATIC api_server_model.cc)
target_link_libraries(tenure_sim_model PUBLIC tenure::flags)

# The world, and with it the production core, driver and guard, compiled once more so
# that they are optimized in every build: they are run here by the hour.
get_target_property(_base tenure_base TENURE_SOURCES)
get_target_property(_authority tenure_authority TENURE_SOURCES)
get_target_property(_work tenure_work TENURE_SOURCES)
set(_core ${_base} ${_authority} ${_work}
  "${PROJECT_SOURCE_DIR}/sidecar/daemon/coordinator/driver.cc"
  "${PROJECT_SOURCE_DIR}/sidecar/daemon/coordinator/snapshot_board.cc"
  "${PROJECT_SOURCE_DIR}/sidecar/exec/process/guard.cc")
add_library(tenure_sim_core STATIC)
tenure_sources(tenure_sim_core ${_core})
target_link_libraries(tenure_sim_core PUBLIC tenure::flags PRIVATE tenure_dep_base)
# Whoever links it says which core is in it.
find_package(Threads REQUIRED)
add_library(tenure_sim STATIC)
tenure_sources(tenure_sim
  api_service.cc api_watches.cc checkers_liveness.cc checkers_rate.cc checkers_time.cc
  checkers_work.cc checkers_writes.cc child.cc digest.cc fault_plan.cc foreign_elector.cc node.cc
  node_clock.cc odd_application.cc output_digest.cc ports.cc sweep.cc worker.cc world.cc
  world_cluster.cc world_conditions.cc world_people.cc world_traits.cc caller.cc run_ledger.cc)
# A fault kind that a switch does not name is another switch's.
get_target_property(_world tenure_sim SOURCES)
set_property(SOURCE ${_world} APPEND PROPERTY COMPILE_OPTIONS -Wno-switch-enum)
target_link_libraries(tenure_sim
  PUBLIC tenure_sim_model tenure::flags Threads::Threads)
function(tenure_sim_optimized)
  foreach(_target ${ARGV})
    target_compile_options(${_target} PRIVATE -O3)
    set_target_properties(${_target} PROPERTIES TENURE_BARE ON)
  endforeach()
endfunction()
tenure_sim_optimized(tenure_sim_model tenure_sim_core tenure_sim)

# The tests' own sources are not worth optimizing. But the linker keeps the first copy of an
# inline function, and unoptimized copies halve the speed of the whole program. Link
# options precede a program's objects, so the libraries' objects are passed there.
function(tenure_link_first program)
  foreach(_library ${ARGN})
    target_link_options(${program} PRIVATE $<TARGET_OBJECTS:${_library}>)
  endforeach()
endfunction()

tenure_test(sim_test
  SOURCES sim_test.cc conditions_test.cc demand_test.cc foreign_elector_test.cc liveness_test.cc
          request_rate_test.cc scheduled_work_test.cc shutdown_test.cc silent_watch_test.cc slow_admission_test.cc
          tuning_test.cc versions_test.cc runs_test.cc turns_test.cc outage_test.cc polling_test.cc
          asking_jobs_test.cc "${PROJECT_SOURCE_DIR}/sidecar/daemon/server/decision.cc"
  DEPS tenure_sim tenure_sim_core LABELS sim)
set_tests_properties(sim_test PROPERTIES TIMEOUT 86400)
tenure_link_first(sim_test tenure_sim tenure_sim_core tenure_sim_model)

add_library(tenure_rollout_sim STATIC)
tenure_sources(tenure_rollout_sim
  rollout/cluster.cc rollout/controller.cc rollout/history.cc rollout/pod.cc rollout/properties.cc
  rollout/program.cc rollout/sidecar.cc rollout/stage.cc rollout/twin.cc
  "${PROJECT_SOURCE_DIR}/sidecar/exec/lease/lease_trial.cc"
  "${PROJECT_SOURCE_DIR}/sidecar/exec/probe/probe_check.cc"
  "${PROJECT_SOURCE_DIR}/sidecar/exec/probe/probe_verdict.cc")
target_link_libraries(tenure_rollout_sim PUBLIC tenure_sim tenure_sim_core)
tenure_sim_optimized(tenure_rollout_sim)
tenure_test(rollout_test
  SOURCES rollout/events_test.cc rollout/histories_test.cc rollout/outages_test.cc
  DEPS tenure_rollout_sim LABELS sim)
set_tests_properties(rollout_test PROPERTIES TIMEOUT 86400)
tenure_link_first(rollout_test tenure_rollout_sim tenure_sim tenure_sim_core tenure_sim_model)

add_executable(sim_digests print_digests.cc)
target_link_libraries(sim_digests PRIVATE tenure_sim tenure_sim_core)
tenure_sim_optimized(sim_digests)

# And the core once more with the unsafe variants in it.
if(NOT TENURE_SANITIZE)
  add_library(tenure_canary_core STATIC)
  tenure_sources(tenure_canary_core ${_core})
  target_link_libraries(tenure_canary_core PUBLIC tenure::flags PRIVATE tenure_dep_base)
  target_compile_definitions(tenure_canary_core PUBLIC TENURE_CANARIES)
  tenure_sim_optimized(tenure_canary_core)
  tenure_test(canary_test SOURCES canary_test.cc silence_canary_test.cc
    DEPS tenure_sim tenure_canary_core LABELS canaries)
  tenure_link_first(canary_test tenure_canary_core tenure_sim tenure_sim_model)
endif()
