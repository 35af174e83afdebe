// `tenure fence`: prints the SQL that makes tables refuse stale writers.
#include <cstddef>
#include <cstdio>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/exit_code.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/fence/postgres_sql.h"

namespace tenure::cli {
namespace {

constexpr std::size_t kLongestFenceName = 512;

std::vector<config::FlagSpec> FenceFlags() {
  return {
      {"lease", 'l', "NAME",
       "The lease that guards the tables. For slots, repeat the flag "
       "or separate names with commas: a writer needs one of them. Leases that "
       "already guard a table stay.",
       ""},
      {"group", 0, "NAME",
       "The group whose locks and shards guard the tables. Each key and each "
       "shard has its own generation, and a writer needs one of them. Can be "
       "repeated, and combined with --lease.",
       ""},
      {"table", 0, "NAME",
       "A table, as TABLE or SCHEMA.TABLE, with its partitions and inheritance "
       "children. Repeat the flag for several.",
       ""},
      {"mode", 0, "MODE",
       "exclusive: refuse stale writers and writers without a generation. "
       "shared: refuse only stale writers, for tables that web requests write "
       "too.",
       "exclusive", "exclusive|shared"},
      {"login-trigger", 0, "",
       "Also begin a term when its holder connects, so that the image needs no "
       "psql. Needs PostgreSQL 17 and a role that can create event triggers.",
       "false"},
      {"resource", 0, "NAME",
       "A resource of fence_pass that is to share the lease's generation, so "
       "that old and new writers fence each other. Can be repeated.",
       "the lease's name, if fence_pass is installed"},
      {"remove", 0, "",
       "Print the reverse: remove the lease or group from these tables, or "
       "without --table from all. The schema tenure goes with the last one.",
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
  }
  return names;
}

Result<void> CheckFenceFlags(const fence::PostgresFence& fence) {
  const bool unnamed = fence.leases.empty() && fence.groups.empty();
  if (unnamed || (fence.tables.empty() && !fence.remove)) {
    return config::Usage(
        std::string(unnamed ? "--lease" : "--table") +
        " is missing; write tenure fence postgres --lease billing --table "
        "invoice, or --group shop in place of --lease");
  }
  for (const std::string& group : fence.groups) {
    if (!config::CheckNamespace(group)) {
      return config::Usage(
          "--group: expected at most 63 lower-case letters, digits and dashes, "
          "as in `tenure run --group`, found \"" +
          OneLine(group, 80) + "\"");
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
  const std::string store =
      flags.positionals.empty() ? "" : flags.positionals.front();
  if (store != "postgres") {
    return config::Usage(
        "expected the store postgres, found " +
        (store.empty() ? "none" : "\"" + OneLine(store, 40) + "\"") +
        "; examples/fences has the fences of other stores");
  }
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
  if (const auto ok = CheckFenceFlags(fence); !ok) {
    return std::unexpected(ok.error());
  }
  return fence;
}

}  // namespace

int RunFence(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, FenceFlags(), &FenceHelp, 1);
  if (!flags) return flags.error();
  const Result<fence::PostgresFence> fence = ReadFence(*flags);
  if (!fence) return config::Refuse(fence.error().message, kExitUsage);
  for (const std::string& lease : fence->leases) {
    if (fence->remove || config::CheckLeaseName(lease)) continue;
    config::PrintProblem("warning: no Lease can be named \"" + lease +
                         "\", so `tenure exec --fence` cannot write under it; "
                         "writers have to call tenure.pass");
  }
  std::fputs(fence::PostgresFenceSql(*fence).c_str(), stdout);
  return kExitOk;
}

config::VerbHelp FenceHelp() {
  return config::HelpText(
      "fence postgres --lease NAME|--group NAME --table NAME [FLAGS]",
      "Prints SQL that makes PostgreSQL tables refuse the writes of a "
      "replaced\n"
      "holder. Run it as the owner of the tables, with psql or as a "
      "migration.\n"
      "It is one statement, and safe to repeat. This command connects to no\n"
      "database.\n"
      "\n"
      "Then run the unchanged program with `tenure exec --fence postgres`.\n",
      FenceFlags(),
      "  tenure fence postgres --lease billing --table invoice |\n"
      "    psql -v ON_ERROR_STOP=1\n"
      "  tenure fence postgres --group shop --table export |\n"
      "    psql -v ON_ERROR_STOP=1\n");
}

}  // namespace tenure::cli
