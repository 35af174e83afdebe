#include "sidecar/exec/fence/account_sql.h"

#include <algorithm>

#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

constexpr char kRemovalHeader[] =
    "-- Removes the fence: ends the current term's sessions, drops its "
    "account, and\n"
    "-- forgets the generation. The last removal also drops tenure_account.\n";

constexpr char kMysqlBackupRule[] =
    "SELECT 'Backups: restore without the DEFINER clauses that name the "
    "account of a term, and install the fence again.' AS note;\n";

}  // namespace

// Defined by embedded_sql.cc.in.
extern const char kPostgresAccountsSql[];
extern const char kPostgresAccountsHeaderSql[];
extern const char kPostgresAccountsVariablesSql[];
extern const char kPostgresAccountsRemoveSql[];
extern const char kMysqlSql[];
extern const char kMysqlHeaderSql[];
extern const char kMysqlRemoveSql[];

std::string MysqlLiteral(std::string_view text) {
  if (std::ranges::all_of(
          text, [](char c) { return IsNameCharacter(c) || c == ':'; })) {
    return "'" + std::string(text) + "'";
  }
  return "X'" + UpperHex(text) + "'";
}

std::string PostgresAccountSql(const AccountFence& fence) {
  return "-- Printed by tenure fence postgres. One statement, safe to "
         "repeat.\n" +
         std::string(fence.remove ? kRemovalHeader
                                  : kPostgresAccountsHeaderSql) +
         "DO $tenure$\nDECLARE\n"
         "  given_leases text[] := " +
         PostgresArray(fence.leases) +
         ";\n"
         "  given_role text := " +
         PostgresLiteral(fence.role) +
         ";\n"
         "  given_login text := " +
         PostgresLiteral(fence.login) + ";\n" + kPostgresAccountsVariablesSql +
         "BEGIN\n\n"
         "-- Serializes concurrent installations.\n"
         "PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));\n\n" +
         (fence.remove ? kPostgresAccountsRemoveSql : kPostgresAccountsSql) +
         "PERFORM set_config('role', callers_role, true);\nEND $tenure$;\n";
}

std::string MysqlAccountSql(const AccountFence& fence) {
  // A procedure keeps the SQL mode under which it was created.
  std::string sql =
      "-- Printed by tenure fence mysql. Safe to repeat.\n" +
      std::string(fence.remove ? kRemovalHeader : kMysqlHeaderSql) +
      "SET NAMES utf8mb4;\n"
      "SET @tenure_sql_mode = @@sql_mode;\n"
      "SET sql_mode = 'STRICT_ALL_TABLES';\n"
      "DELIMITER //\n\n" +
      (fence.remove ? kMysqlRemoveSql : kMysqlSql) + "\nDELIMITER ;\n";
  for (const std::string& lease : fence.leases) {
    const std::string names =
        MysqlLiteral(lease) + ", " + MysqlLiteral(fence.role);
    sql += fence.remove ? "CALL tenure_account.remove_fence(" + names + ");\n"
                        : "CALL tenure_account.install_fence(" + names + ", " +
                              MysqlLiteral(fence.login) + ");\n";
  }
  if (fence.remove) {
    sql +=
        "DROP PROCEDURE tenure_account.remove_fence;\n"
        "DROP VIEW tenure_account.foreign_object;\n"
        "SET @tenure_statement = IF(@tenure_unused, 'DROP DATABASE "
        "tenure_account', 'DO 0');\n"
        "PREPARE tenure_statement FROM @tenure_statement;\n"
        "EXECUTE tenure_statement;\n";
  } else {
    sql +=
        "DROP PROCEDURE tenure_account.install_fence;\n"
        "DROP PROCEDURE tenure_account.restore_definers;\n";
    sql += kMysqlBackupRule;
  }
  return sql + "SET sql_mode = @tenure_sql_mode;\n";
}

}  // namespace tenure::fence
