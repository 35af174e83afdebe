// The SQL that `tenure fence --role` prints: a fence with a database account
// for each term. Its text is in the folders postgres/accounts and mysql, which
// the build embeds.
//
// Thread safety: pure functions.
#ifndef TENURE_FENCE_ACCOUNT_SQL_H_
#define TENURE_FENCE_ACCOUNT_SQL_H_

#include <string>
#include <string_view>
#include <vector>

namespace tenure::fence {

struct AccountFence {
  std::vector<std::string> leases;  // a key by its PostgresLockName
  std::string role;                 // has the write privileges
  std::string login;                // the standing account
  bool remove = false;
};

// A string constant whose meaning depends on no setting, and that does not
// contain the script's delimiter.
std::string MysqlLiteral(std::string_view text);

// A single DO statement, like PostgresFenceSql.
std::string PostgresAccountSql(const AccountFence& fence);

// A script for the programs mysql and mariadb.
std::string MysqlAccountSql(const AccountFence& fence);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_ACCOUNT_SQL_H_
