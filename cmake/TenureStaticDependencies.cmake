# The release's libraries, static: Debian's
# archives where there are some, and what build_static_dependencies.sh built.
if(NOT TENURE_DEPS_PREFIX)
  execute_process(
    COMMAND "${CMAKE_CURRENT_LIST_DIR}/build_static_dependencies.sh"
            --print-prefix
    OUTPUT_VARIABLE TENURE_DEPS_PREFIX OUTPUT_STRIP_TRAILING_WHITESPACE
    COMMAND_ERROR_IS_FATAL ANY)
endif()
if(NOT EXISTS "${TENURE_DEPS_PREFIX}/complete")
  message(FATAL_ERROR "expected the static libraries in "
    "'${TENURE_DEPS_PREFIX}', found none; run `make deps` first")
endif()

# Points an imported target of Debian's at its archive.
function(tenure_link_archive target archive)
  get_target_property(_configurations ${target} IMPORTED_CONFIGURATIONS)
  foreach(_configuration IN LISTS _configurations)
    set_property(TARGET ${target} PROPERTY
      IMPORTED_LOCATION_${_configuration} "${archive}")
    set_property(TARGET ${target} PROPERTY IMPORTED_SONAME_${_configuration})
  endforeach()
  set_property(TARGET ${target} PROPERTY IMPORTED_LOCATION "${archive}")
endfunction()

foreach(_pair "OpenSSL::SSL=ssl" "OpenSSL::Crypto=crypto"
              "${TENURE_YAML_TARGET}=yaml-cpp" "SQLite3::SQLite3=sqlite3")
  string(REPLACE "=" ";" _pair "${_pair}")
  list(GET _pair 0 _target)
  list(GET _pair 1 _library)
  find_library(TENURE_ARCHIVE_${_library} "lib${_library}.a" REQUIRED)
  tenure_link_archive(${_target} "${TENURE_ARCHIVE_${_library}}")
endforeach()

# From Debian 13 on, libcrypto needs compression libraries.
find_package(PkgConfig REQUIRED)
pkg_check_modules(TENURE_CRYPTO REQUIRED QUIET libcrypto)
foreach(_library z zstd)
  if(_library IN_LIST TENURE_CRYPTO_STATIC_LIBRARIES)
    find_library(TENURE_ARCHIVE_${_library} "lib${_library}.a" REQUIRED)
    target_link_libraries(OpenSSL::Crypto INTERFACE "${TENURE_ARCHIVE_${_library}}")
  endif()
endforeach()

# Imported targets, not bare files: CMake then knows what must follow them.
add_library(tenure_archive_cpprest STATIC IMPORTED GLOBAL)
set_target_properties(tenure_archive_cpprest PROPERTIES
  IMPORTED_LOCATION "${TENURE_DEPS_PREFIX}/lib/libcpprest.a"
  INTERFACE_INCLUDE_DIRECTORIES "${TENURE_DEPS_PREFIX}/include")
target_link_libraries(tenure_archive_cpprest INTERFACE
  Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_compile_definitions(tenure_archive_cpprest INTERFACE
  CPPREST_EXCLUDE_WEBSOCKETS=1 CPPREST_FORCE_HTTP_CLIENT_ASIO
  CPPREST_FORCE_HTTP_LISTENER_ASIO CPPREST_NO_SSL_LEAK_SUPPRESS
  TENURE_CPPREST_PATCHED)  # cmake/patches
target_link_libraries(tenure_dep_cpprest INTERFACE tenure_archive_cpprest)

add_library(tenure_archive_prometheus STATIC IMPORTED GLOBAL)
set_target_properties(tenure_archive_prometheus PROPERTIES
  IMPORTED_LOCATION "${TENURE_DEPS_PREFIX}/lib/libprometheus-cpp-core.a"
  INTERFACE_INCLUDE_DIRECTORIES "${TENURE_DEPS_PREFIX}/include")
target_link_libraries(tenure_archive_prometheus INTERFACE Threads::Threads)
target_link_libraries(tenure_dep_prometheus INTERFACE
  tenure_archive_prometheus)

find_library(TENURE_ARCHIVE_z libz.a REQUIRED)
foreach(_library pq pgcommon_shlib pgport_shlib mariadbclient)
  add_library(tenure_archive_${_library} STATIC IMPORTED GLOBAL)
  set_target_properties(tenure_archive_${_library} PROPERTIES
    IMPORTED_LOCATION "${TENURE_DEPS_PREFIX}/lib/lib${_library}.a"
    INTERFACE_INCLUDE_DIRECTORIES "${TENURE_DEPS_PREFIX}/include")
endforeach()
target_link_libraries(tenure_archive_pq INTERFACE tenure_archive_pgcommon_shlib OpenSSL::SSL)
target_link_libraries(tenure_archive_pgcommon_shlib INTERFACE
  tenure_archive_pgport_shlib OpenSSL::Crypto)
target_link_libraries(tenure_archive_pgport_shlib INTERFACE OpenSSL::Crypto)
target_link_libraries(tenure_archive_mariadbclient INTERFACE
  OpenSSL::SSL OpenSSL::Crypto "${TENURE_ARCHIVE_z}")
target_include_directories(tenure_archive_mariadbclient INTERFACE
  "${TENURE_DEPS_PREFIX}/include/mariadb")
target_link_libraries(tenure_dep_database_clients INTERFACE
  tenure_archive_pq tenure_archive_mariadbclient)

# The program must start in any image, so it needs no loader and no library there.
# The sanitizers' run-times need the shared ones.
if(CMAKE_CROSSCOMPILING)
  # Debian's libc.a with its security updates, before the cross compiler's own.
  target_link_options(tenure_flags INTERFACE
    "-B${TENURE_DEPS_PREFIX}/debian/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}")
endif()
if(NOT TENURE_SANITIZE)
  set(CMAKE_CXX_LINK_OPTIONS_PIE -static-pie)
  # conda-forge's libstdc++ refers to these weakly. One that nothing else pulls in would be null.
  foreach(_name cond_broadcast cond_destroy cond_signal cond_wait create detach getspecific join
                key_create key_delete mutex_lock mutex_unlock once rwlock_rdlock rwlock_unlock
                rwlock_wrlock setspecific)
    target_link_options(tenure_flags INTERFACE "LINKER:--undefined=pthread_${_name}")
  endforeach()
  # For other architectures CMake would add the folder of the archives. glibc's start
  # of a static program allows no such path, and crashes.
  set(CMAKE_SKIP_RPATH ON)
  set_property(GLOBAL PROPERTY RULE_LAUNCH_LINK
    "${CMAKE_CURRENT_LIST_DIR}/link_static.sh")
endif()
