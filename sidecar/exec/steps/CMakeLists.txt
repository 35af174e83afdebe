tenure_library(steps
  SOURCES acquire_steps.cc fence_preflight.cc nested_exec.cc schedule_warnings.cc test_fence.cc
  DEPS tenure::config
  PRIVATE_DEPS tenure::exec tenure::fence)
