#include "sidecar/exec/fence/postgres_sql.h"

#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {

// Defined by embedded_sql.cc.in.
extern const char kPostgresHeaderSql[];
extern const char kPostgresFunctionsSql[];
extern const char kPostgresLocksSql[];
extern const char kPostgresGuardSql[];
extern const char kPostgresStandaloneSql[];
extern const char kPostgresLoginSql[];
extern const char kPostgresRemoveSql[];

namespace {

// The parts of the DO statement around an installation or a removal.
constexpr char kPrologueSql[] = R"sql(  failed_at text;
  callers_timeout text := current_setting('lock_timeout');
BEGIN

-- Serializes concurrent installations.
PERFORM pg_advisory_xact_lock(hashtextextended('tenure', 0));
-- While this waits for a table, other sessions queue behind it.
IF callers_timeout = '0' THEN
  SET LOCAL lock_timeout = '3s';
END IF;

)sql";
constexpr char kEpilogueSql[] = R"sql(
PERFORM set_config('lock_timeout', callers_timeout, true);
EXCEPTION WHEN lock_not_available THEN
  GET STACKED DIAGNOSTICS failed_at = PG_EXCEPTION_CONTEXT;
  RAISE USING ERRCODE = 'lock_not_available',
    MESSAGE = 'the fence is unchanged, because an open transaction holds a lock that it needs',
    DETAIL = split_part(failed_at, E'\n', 1),
    HINT = 'Run this again when that transaction has ended, or set a longer lock_timeout.';
END $tenure$;
)sql";

}  // namespace

std::string PostgresArray(const std::vector<std::string>& texts) {
  std::vector<std::string> literals;
  literals.reserve(texts.size());
  for (const std::string& text : texts) {
    literals.push_back(PostgresLiteral(text));
  }
  return "ARRAY[" + Joined(literals) + "]::text[]";
}

std::string PostgresLiteral(std::string_view text) {
  std::string literal = "E'";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 || IsNameCharacter(c) ||
        std::string_view(" /\"").contains(c)) {
      literal += c;
    } else {
      literal += "\\x" + UpperHex({&c, 1});
    }
  }
  return literal + "'";
}

// Must match tenure.lock_name in postgres/lock_names.sql.
std::string PostgresLockName(std::string_view group, std::string_view key) {
  std::string name = std::string(group) + ":lock:";
  for (const char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= '!' && byte <= '~' && byte != '%') {
      name += c;
    } else {
      name += "%" + UpperHex({&c, 1});
    }
  }
  return name;
}

std::string PostgresShardName(std::string_view group, int shard, int shards) {
  return std::string(group) + ":shard:" + std::to_string(shard) + "-of-" +
         std::to_string(shards);
}

std::string PostgresFenceSql(const PostgresFence& fence) {
  std::string sql =
      "-- Printed by tenure fence postgres. One statement, safe to repeat.\n";
  sql += fence.remove
             ? "-- Removes the fence: the tables accept stale writers again.\n"
             : kPostgresHeaderSql;
  sql += "DO $tenure$\nDECLARE\n";
  const auto declare = [&](const std::string& name, const std::string& value) {
    sql += "  given_" + name + " := " + value + ";\n";
  };
  std::vector<std::string> guards = fence.leases;
  for (const std::string& group : fence.groups) guards.push_back(group + ":*");
  declare("leases text[]", PostgresArray(guards));
  declare("tables text[]", PostgresArray(fence.tables));
  if (fence.remove) {
    sql += std::string(kPrologueSql) + kPostgresRemoveSql;
  } else {
    declare("resources text[]", PostgresArray(fence.resources));
    declare("mode text", PostgresLiteral(fence.mode));
    sql += std::string(kPrologueSql) + kPostgresFunctionsSql + "\n" +
           kPostgresLocksSql + "\n" +
           (fence.tables.empty() ? kPostgresStandaloneSql : kPostgresGuardSql);
    if (fence.login_trigger) sql += std::string("\n") + kPostgresLoginSql;
  }
  return sql + kEpilogueSql;
}

}  // namespace tenure::fence
