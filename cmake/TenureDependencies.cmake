# Debian's packages, found where they are installed; nothing is downloaded.
# Each becomes one tenure_dep_<name> target; our headers include none of them.
if(CMAKE_CROSSCOMPILING)
  # Where build_static_dependencies.sh unpacked them for that architecture.
  list(PREPEND CMAKE_PREFIX_PATH "${TENURE_DEPS_PREFIX}/debian/usr")
endif()
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Boost 1.74 REQUIRED)  # headers only: Asio, Beast, Endian and Locale's UTF
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
find_package(yaml-cpp REQUIRED)
# yaml-cpp 0.8 renamed its target.
set(TENURE_YAML_TARGET yaml-cpp)
if(TARGET yaml-cpp::yaml-cpp)
  set(TENURE_YAML_TARGET yaml-cpp::yaml-cpp)
  if(NOT TARGET yaml-cpp)
    add_library(yaml-cpp ALIAS yaml-cpp::yaml-cpp)
  endif()
endif()

add_library(tenure_dep_asio INTERFACE)
target_link_libraries(tenure_dep_asio INTERFACE
  Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
# No macro that changes what Asio's inline functions do: cpprestsdk has copies of
# them, built without any, and the linker keeps one of each (NO_DEPRECATED makes
# asio_handler_allocate return null).

# Header-only, fmt included: Debian has no static archive of spdlog for the release.
# Its CMake package is installed only for this machine's architecture, so a cross
# build would not find it. The headers are the same for all.
find_path(TENURE_SPDLOG_HEADERS spdlog/spdlog.h REQUIRED)
add_library(tenure_dep_spdlog INTERFACE)
target_include_directories(tenure_dep_spdlog SYSTEM INTERFACE "${TENURE_SPDLOG_HEADERS}")
target_compile_definitions(tenure_dep_spdlog INTERFACE FMT_HEADER_ONLY SPDLOG_FMT_EXTERNAL)
target_link_libraries(tenure_dep_spdlog INTERFACE Threads::Threads)

# cctz, for time zones and RFC 3339. Debian has a static archive only of the copy in Abseil,
# which is also newer, and needs no other part of Abseil.
find_path(TENURE_CCTZ_HEADERS absl/time/internal/cctz/include/cctz/time_zone.h REQUIRED)
find_library(TENURE_CCTZ NAMES libabsl_time_zone.a absl_time_zone REQUIRED)
add_library(tenure_dep_cctz INTERFACE)
target_include_directories(tenure_dep_cctz SYSTEM INTERFACE "${TENURE_CCTZ_HEADERS}")
target_link_libraries(tenure_dep_cctz INTERFACE "${TENURE_CCTZ}")
# Debian 12's Abseil includes <ciso646>, which has a #warning.
target_compile_options(tenure_dep_cctz INTERFACE -Wno-cpp)

# For sidecar/support/base, which the simulations compile once more.
add_library(tenure_dep_base INTERFACE)
target_link_libraries(tenure_dep_base INTERFACE Boost::headers OpenSSL::Crypto tenure_dep_cctz)

add_library(tenure_dep_sqlite INTERFACE)
find_package(SQLite3 REQUIRED)
target_link_libraries(tenure_dep_sqlite INTERFACE SQLite3::SQLite3)

add_library(tenure_dep_cpprest INTERFACE)
add_library(tenure_dep_prometheus INTERFACE)
add_library(tenure_dep_database_clients INTERFACE)  # libpq and MariaDB Connector/C
if(TENURE_STATIC)
  include(TenureStaticDependencies)
else()
  find_package(cpprestsdk REQUIRED)
  target_link_libraries(tenure_dep_cpprest INTERFACE cpprestsdk::cpprest)
  find_package(prometheus-cpp REQUIRED)
  target_link_libraries(tenure_dep_prometheus INTERFACE prometheus-cpp::core)
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(TENURE_DATABASES REQUIRED IMPORTED_TARGET GLOBAL libpq libmariadb)
  target_link_libraries(tenure_dep_database_clients INTERFACE PkgConfig::TENURE_DATABASES)
endif()
