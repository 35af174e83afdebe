// The SQL that `tenure fence postgres` prints. Its text is in the folder
// postgres, which the build embeds.
//
// Thread safety: pure functions.
#ifndef TENURE_FENCE_POSTGRES_SQL_H_
#define TENURE_FENCE_POSTGRES_SQL_H_

#include <string>
#include <string_view>
#include <vector>

namespace tenure::fence {

struct PostgresFence {
  std::vector<std::string> leases;
  std::vector<std::string> groups;
  std::vector<std::string> tables;
  std::vector<std::string> resources;  // of fence_pass
  std::string mode;
  bool login_trigger = false;
  bool remove = false;
};

// A string constant whose meaning depends on no server setting. It contains no
// character that ends a dollar quote or that a driver takes for a parameter.
// REQUIRES: `text` has no zero byte.
std::string PostgresLiteral(std::string_view text);
std::string PostgresArray(const std::vector<std::string>& texts);

// The names that the terms of a lock and of a shard have in place of a lease's:
// "shop:lock:export:123", "shop:shard:7-of-64". They are printable ASCII.
std::string PostgresLockName(std::string_view group, std::string_view key);
std::string PostgresShardName(std::string_view group, int shard, int shards);

// A single DO statement, which is atomic with or without a transaction around
// it, and which drivers can send as a prepared statement.
std::string PostgresFenceSql(const PostgresFence& fence);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_POSTGRES_SQL_H_
