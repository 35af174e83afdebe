tenure_library(fence
  SOURCES account_sql.cc begin_mysql.cc begin_postgres.cc held_terms.cc mysql_connection.cc
          postgres_account.cc postgres_connection.cc postgres_options.cc postgres_sql.cc
          program_trial.cc term_account.cc
          account_checks.cc fence_report.cc takeover_trial.cc tested_mysql.cc tested_postgres.cc
  ALONE "${CMAKE_CURRENT_BINARY_DIR}/embedded_sql.cc"
  DEPS tenure::config
  PRIVATE_DEPS tenure::exec tenure_dep_database_clients OpenSSL::Crypto)

# The SQL of `tenure fence`. The text of postgres/terms.sql is in _sql_postgres_terms.
foreach(_name postgres/terms postgres/lock_names postgres/tables postgres/takeover postgres/locks
              postgres/replication postgres/replica_role postgres/guard postgres/login
              postgres/namespaces postgres/remove postgres/accounts/schema
              postgres/accounts/roles postgres/accounts/terms postgres/accounts/install
              postgres/accounts/remove mysql/preflight mysql/schema mysql/accounts
              mysql/terms mysql/problems mysql/install postgres/accounts/problems
              postgres/accounts/origin postgres/remaining postgres/header postgres/accounts/header
              postgres/accounts/variables postgres/accounts/data_risks
              postgres/accounts/diagnosis mysql/header mysql/remove postgres/install
              postgres/standalone postgres/accounts/secret)
  string(REPLACE "/" "_" _variable "${_name}")
  file(READ "${_name}.sql" _sql_${_variable})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${_name}.sql")
endforeach()
# problems.sql includes data_risks.sql.
string(CONFIGURE "${_sql_postgres_accounts_problems}" _sql_postgres_accounts_problems @ONLY)
configure_file(embedded_sql.cc.in embedded_sql.cc @ONLY)
