set(_core tenure_canary_core)
if(TENURE_SANITIZE OR TENURE_COVERAGE)
  set(_core tenure_sim_core)
endif()
tenure_test(exhaustive_test
  SOURCES kernel_digest.cc exhaustive_test.cc fingerprint_test.cc search.cc
          small_world.cc small_world_moves.cc small_world_rules.cc
          small_world_state.cc state_hash.cc
  DEPS tenure_sim_model ${_core}
  LABELS exhaustive)
# Its cost is what bounds its depth.
target_compile_options(exhaustive_test PRIVATE -O2)
get_target_property(_sources exhaustive_test SOURCES)
set_property(SOURCE ${_sources} APPEND PROPERTY COMPILE_OPTIONS -Wno-switch-enum)
set_tests_properties(exhaustive_test PROPERTIES TIMEOUT 86400)
