# The package `tenure` for C++: find_package(tenure), or add_subdirectory of this
# folder, and then target_link_libraries(... tenure::client).
cmake_minimum_required(VERSION 4.4)
project(tenure_client VERSION 0.7.0 LANGUAGES CXX)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
find_package(Threads REQUIRED)

add_library(tenure_client
  src/control_socket.cc src/demand.cc src/grant.cc src/http_exchange.cc
  src/lock.cc src/once.cc src/shards.cc src/shared_query.cc src/sidecar.cc
  src/tenure.cc src/waiter.cc)
add_library(tenure::client ALIAS tenure_client)
set_target_properties(tenure_client PROPERTIES
  EXPORT_NAME client POSITION_INDEPENDENT_CODE ON CXX_SCAN_FOR_MODULES OFF)
target_compile_features(tenure_client PUBLIC cxx_std_23)
target_include_directories(tenure_client PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(tenure_client PUBLIC Threads::Threads)

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/tenure)
write_basic_package_version_file(tenure-config-version.cmake
  COMPATIBILITY SameMajorVersion)
install(TARGETS tenure_client EXPORT tenure-targets)
install(DIRECTORY include/tenure DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT tenure-targets NAMESPACE tenure:: DESTINATION ${package})
install(FILES tenure-config.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/tenure-config-version.cmake DESTINATION ${package})
