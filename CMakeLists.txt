cmake_minimum_required(VERSION 4.4)
project(tenure VERSION 0.7.0 LANGUAGES CXX)

option(TENURE_BUILD_TESTS "Build the tests" ON)
option(TENURE_STATIC "Link the libraries statically (make release)" OFF)
set(TENURE_DEPS_PREFIX "" CACHE PATH
    "Where `make deps` put the static libraries Debian does not ship")

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(TenureFlags)
include(TenureDependencies)
include(TenureLibrary)

# The folders that are compiled as one. Ninja starts them in this order, so the longest come
# first. The pure folders stay apart, because a check reads the symbols of their archives,
# and so does cron, which group needs. tenure-lab links neither `service` nor `commands`.
tenure_unit(service cluster report server telemetry daemon)
tenure_unit(commands fence probe steps workload inject check admin cli)
tenure_unit(network os yaml http status coordinator access kube)
tenure_unit(lab api_server drill planning verbs)
tenure_unit(process config exec)

add_subdirectory(sidecar)
add_subdirectory(lab)
# `make install` adds the kubectl plugin, manual pages and completions.
install(TARGETS tenure tenure-lab)
if(TENURE_BUILD_TESTS)
  enable_testing()
  add_subdirectory(tests)
else()
  add_subdirectory(tests/bench EXCLUDE_FROM_ALL)
endif()
