// `tenure fence`: prints the SQL that makes a database refuse stale writers.
#include <cstddef>
#include <cstdio>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/fence/account_sql.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"

namespace tenure::cli {
namespace {

constexpr std::size_t kLongestFenceName = 512;
constexpr std::size_t kLongestAccountFenceName = 253;  // as MySQL stores it

std::vector<config::FlagSpec> FenceFlags() {
  return {
      {"lease", 'l', "NAME",
       "The lease whose holder may write. For slots, repeat the flag "
       "or separate names with commas: a writer needs one of them. Leases that "
       "already guard a table stay.",
       ""},
      {"role", 0, "ROLE",
       "The database role that has the write privileges. Each term gets an "
       "account with this role, in place of triggers on tables.",
       ""},
      {"login", 0, "USER",
       "With --role: the job's standing account, which may begin a term and "
       "must not be able to write.",
       ""},
      {"group", 0, "NAME",
       "The group whose locks and shards are fenced. Each key and each "
       "shard has its own generation, and a writer needs one of them. Can be "
       "repeated, and combined with --lease. With --role: the group of --lock.",
       ""},
      {"lock", 0, "KEY",
       "With --role and one --group, in place of --lease: the key of a "
       "schedule or of a fixed lock, whose terms get accounts. Can be "
       "repeated.",
       ""},
      {"table", 0, "NAME",
       "A table whose every writer is checked by triggers, as TABLE or "
       "SCHEMA.TABLE, with its partitions and inheritance "
       "children. Repeat the flag for several.",
       ""},
      {"mode", 0, "MODE",
       "exclusive: refuse stale writers and writers without a generation. "
       "shared: refuse only stale writers, for tables that web requests write "
       "too. Each installation sets the mode, and warns if that changes it.",
       "exclusive", "exclusive|shared"},
      {"login-trigger", 0, "",
       "Also begin a term when its holder connects, for a job without the PG* "
       "variables, under `exec --no-require-fence`. Needs PostgreSQL 17 and a "
       "role that can create event triggers.",
       "false"},
      {"resource", 0, "NAME",
       "A resource of fence_pass that is to share the lease's generation, so "
       "that old and new writers fence each other. Can be repeated.",
       "the lease's name, if fence_pass is installed"},
      {"remove", 0, "",
       "Print the reverse: remove the lease or group from these tables, or "
       "without --table altogether; with --role, drop the terms' accounts. The "
       "fence's schema goes with the last one.",
       "false"},
  };
}

Result<std::vector<std::string>> FenceNames(const config::ParsedFlags& flags,
                                            const std::string& flag) {
  const auto given = flags.given.find(flag);
  if (given == flags.given.end()) return {};
  std::vector<std::string> names = given->second;
  if (flag == "lease") names = Split(Joined(names, ",") + ",", ',');
  for (const std::string& name : names) {
    if (name.empty()) {
      return config::Usage("--" + flag +
                           ": expected a name, found an empty one");
    }
    if (name.size() > kLongestFenceName ||
        OneLine(name, kLongestFenceName) != name) {
      return config::Usage("--" + flag +
                           ": expected at most 512 bytes of UTF-8 without "
                           "control characters, found \"" +
                           OneLine(name, 80) + "\"");
    }
    if (flag == "group" && !config::CheckNamespace(name)) {
      return config::Usage(
          "--group: expected at most 63 lower-case letters, digits and dashes, "
          "as in `tenure run --group`, found \"" +
          OneLine(name, 80) + "\"");
    }
  }
  return names;
}

Result<void> CheckFenceFlags(const config::ParsedFlags& flags,
                             const fence::PostgresFence& fence) {
  if (fence.leases.empty() && fence.groups.empty()) {
    return config::Usage(
        "--lease is missing; write tenure fence postgres --lease billing, or "
        "--group shop in place of --lease");
  }
  for (const std::string flag : {"mode", "login-trigger"}) {
    if (fence.tables.empty() && !fence.remove && flags.given.contains(flag)) {
      return config::Usage("--table is missing, which --" + flag + " needs");
    }
  }
  if (fence.mode != "exclusive" && fence.mode != "shared") {
    return config::Usage("--mode: expected exclusive or shared, found \"" +
                         OneLine(fence.mode, 40) + "\"");
  }
  if (!fence.resources.empty() &&
      (fence.leases.size() > 1 || !fence.groups.empty())) {
    return config::Usage(
        "--resource works with one lease only: generations of different leases "
        "are not comparable");
  }
  return {};
}

Result<fence::PostgresFence> ReadFence(const config::ParsedFlags& flags) {
  fence::PostgresFence fence;
  for (const auto& [flag, names] :
       {std::pair{"lease", &fence.leases}, std::pair{"group", &fence.groups},
        std::pair{"table", &fence.tables},
        std::pair{"resource", &fence.resources}}) {
    Result<std::vector<std::string>> read = FenceNames(flags, flag);
    if (!read) return std::unexpected(read.error());
    *names = *std::move(read);
  }
  fence.mode = config::FlagValue(flags, "mode", "exclusive");
  fence.login_trigger = config::FlagIsOn(flags, "login-trigger");
  fence.remove = config::FlagIsOn(flags, "remove");
  if (const auto ok = CheckFenceFlags(flags, fence); !ok) {
    return std::unexpected(ok.error());
  }
  return fence;
}

// The names that the keys of --lock have in the fence.
Result<std::vector<std::string>> AccountKeys(const config::ParsedFlags& flags) {
  const auto groups = FenceNames(flags, "group");
  if (!groups) return std::unexpected(groups.error());
  auto keys = FenceNames(flags, "lock");
  if (!keys) return keys;
  if (keys->empty() && !groups->empty()) {
    return config::Usage(
        "--group needs --lock KEY for an account for each term; for shards and "
        "keys that vary, use PostgreSQL's triggers, with --table");
  }
  if (!keys->empty() && groups->size() != 1) {
    return config::Usage("--lock needs one --group, that of the job's pods");
  }
  for (std::string& key : *keys) {
    key = fence::PostgresLockName(groups->front(), key);
    if (key.size() <= kLongestAccountFenceName) continue;
    return config::Usage(
        "--lock: expected at most 253 bytes in GROUP:lock:KEY, with the key "
        "percent-encoded, found " +
        std::to_string(key.size()) + "; use a shorter key");
  }
  return keys;
}

Result<fence::AccountFence> ReadAccountFence(const config::ParsedFlags& flags,
                                             const std::string& store) {
  const auto usage = [&](const std::string& flag, const char* problem) {
    return config::Usage(
        "--" + flag + problem + "; write tenure fence " + store +
        " --lease billing --role billing_writer --login billing_job, or "
        "--group shop --lock billing in place of --lease");
  };
  for (const std::string flag :
       {"table", "mode", "login-trigger", "resource"}) {
    if (!flags.given.contains(flag)) continue;
    return usage(flag,
                 " is for PostgreSQL's triggers, and does not work with an "
                 "account for each term");
  }
  const auto keys = AccountKeys(flags);
  if (!keys) return std::unexpected(keys.error());
  fence::AccountFence fence;
  fence.remove = config::FlagIsOn(flags, "remove");
  for (const std::string flag : {"lease", "role", "login"}) {
    Result<std::vector<std::string>> names = FenceNames(flags, flag);
    if (!names) return std::unexpected(names.error());
    const bool optional = (flag == "login" && fence.remove) ||
                          (flag == "lease" && !keys->empty());
    if (names->empty() && !optional) {
      return usage(flag, " is missing");
    }
    if (flag == "lease") {
      fence.leases = *std::move(names);
    } else if (names->size() > 1) {
      return config::Usage("--" + flag + ": expected one, found several");
    }
  }
  for (const std::string& lease : fence.leases) {
    if (const Result<void> ok = config::CheckLeaseName(lease); !ok) {
      return config::Usage("--lease: " + ok.error().message);
    }
  }
  fence.leases.insert(fence.leases.end(), keys->begin(), keys->end());
  fence.role = config::FlagValue(flags, "role", "");
  fence.login = config::FlagValue(flags, "login", "");
  if (fence.role == fence.login) {
    return usage("login",
                 " must differ from --role, because the standing account must "
                 "not be able to write");
  }
  return fence;
}

Result<std::string> FenceSql(const config::ParsedFlags& flags) {
  std::string store =
      flags.positionals.empty() ? "" : flags.positionals.front();
  if (store == "postgresql") store = "postgres";
  if (store != "postgres" && store != "mysql") {
    return config::Usage(
        "expected the store postgres or mysql, found " +
        (store.empty() ? "none" : "\"" + OneLine(store, 40) + "\"") +
        "; examples/fences has the fences of other stores");
  }
  if (store == "mysql" || flags.given.contains("role") ||
      flags.given.contains("login") || flags.given.contains("lock")) {
    const Result<fence::AccountFence> fence = ReadAccountFence(flags, store);
    if (!fence) return std::unexpected(fence.error());
    return store == "mysql" ? fence::MysqlAccountSql(*fence)
                            : fence::PostgresAccountSql(*fence);
  }
  const Result<fence::PostgresFence> fence = ReadFence(flags);
  if (!fence) return std::unexpected(fence.error());
  for (const std::string& lease : fence->leases) {
    if (fence->remove || config::CheckLeaseName(lease)) continue;
    config::PrintProblem("warning: no Lease can be named \"" + lease +
                         "\", so `tenure exec --fence` cannot write under it; "
                         "writers have to call tenure.pass");
  }
  return fence::PostgresFenceSql(*fence);
}

}  // namespace

int RunFence(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, FenceFlags(), &FenceHelp, 1);
  if (!flags) return flags.error();
  const Result<std::string> sql = FenceSql(*flags);
  if (!sql) return config::Refuse(sql.error().message, kExitUsage);
  std::fputs(sql->c_str(), stdout);
  return kExitOk;
}

config::VerbHelp FenceHelp() {
  return config::HelpText(
      "fence postgres|mysql --lease NAME|--group NAME [FLAGS]",
      "Prints SQL that makes a database refuse the writes of a replaced "
      "holder.\n"
      "Run it with psql or mysql; it is safe to repeat. This command connects "
      "to\n"
      "no database.\n"
      "\n"
      "For a client library's `fenced`, name only the lease or group. For an\n"
      "unchanged program under `tenure exec --fence`, add --role and --login:\n"
      "each term gets its own account, on PostgreSQL, MySQL or MariaDB. If it\n"
      "has shards or keys that vary, add --table: triggers check each write.\n",
      FenceFlags(),
      "  tenure fence postgres --group shop | psql -v ON_ERROR_STOP=1\n"
      "  tenure fence postgres --lease billing --role shop \\\n"
      "    --login billing_job | psql -v ON_ERROR_STOP=1\n"
      "  tenure fence mysql --group shop --lock billing \\\n"
      "    --role billing_writer --login billing_job | mysql\n");
}

}  // namespace tenure::cli
