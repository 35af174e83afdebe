tenure_library(fence
  SOURCES begin_term.cc postgres_options.cc postgres_sql.cc
  DEPS tenure::config
  PRIVATE_DEPS tenure::exec)

# The SQL of `tenure fence postgres`.
foreach(_name terms lock_names tables takeover locks replication
              replica_role guard login remove)
  file(READ "postgres/${_name}.sql" _sql_${_name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "postgres/${_name}.sql")
endforeach()
configure_file(embedded_sql.cc.in embedded_sql.cc @ONLY)
target_sources(tenure_fence PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/embedded_sql.cc")
