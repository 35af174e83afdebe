// `tenure locks`: the locks and shards of groups, from the API server.
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/group/api.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/clock.h"

namespace tenure::cli {
namespace {

std::vector<config::FlagSpec> LocksFlags() {
  std::vector<config::FlagSpec> flags{
      {"group", 0, "NAME", "Only this group.", "all groups"},
      {"all-namespaces", 'A', "", "The groups of all namespaces.", "false"}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(admin::EmbeddedFlag());
  flags.push_back(config::OutputFormatFlag());
  flags.push_back(config::TimeoutFlag("How long to wait for an answer.", "5s"));
  return flags;
}

}  // namespace

int RunLocks(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, LocksFlags(), &LocksHelp, 0);
  if (!flags) return flags.error();
  const Result<config::OutputFormat> format = config::ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  const Result<Duration> limit = config::Timeout(*flags, "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  const Result<std::string> group = admin::ReadGroupFlag(*flags);
  if (!group) return config::Refuse(group.error().message, kExitUsage);
  auto client = admin::AdminClient::Open(*flags, call.environment, *limit);
  if (!client) return client.error();
  const bool all = config::FlagIsOn(*flags, "all-namespaces");
  const std::string name_space = all ? "" : client->name_space();
  kube::ApiClient* const api = &client->api();
  Result<std::vector<admin::ListedGroup>> groups =
      admin::ListGroups(kube::kGroupLabel, name_space, *group, api);
  if (!groups) {
    return config::Refuse(groups.error().message,
                          admin::CodeForError(groups.error()));
  }
  // The records of jobs outlast all members.
  std::erase_if(*groups, [](const admin::ListedGroup& listed) {
    return std::ranges::all_of(listed.leases, &admin::IsJobLease,
                               &group::Object::name);
  });
  const WallTime now = os::ReadClocks().wall;
  if (*format != config::OutputFormat::kText) {
    std::fputs(
        config::DocumentText(admin::LocksJson(*groups, now), *format).c_str(),
        stdout);
    return kExitOk;
  }
  if (groups->empty()) {
    config::PrintProblem("no member of " +
                         (group->empty() ? "a group" : "group " + *group) +
                         (all ? " in any namespace"
                              : " in namespace " + client->name_space() +
                                    "; -A lists all namespaces") +
                         (config::FlagIsOn(*flags, "embedded")
                              ? ""
                              : "; " + std::string(admin::kEmbeddedNotListed)));
  } else {
    std::fputs(admin::LockTables(*groups, all, now).c_str(), stdout);
    std::fflush(stdout);
    for (const std::string& note : admin::GroupNotes(*groups, all, now)) {
      config::PrintProblem(note);
    }
  }
  for (const std::string& note : admin::FullQuotaNotes(name_space, api)) {
    config::PrintProblem(note);
  }
  return kExitOk;
}

config::VerbHelp LocksHelp() {
  return config::HelpText(
      "locks [FLAGS]",
      "Lists the members of groups, and their shards and locks: who holds\n"
      "each, for how long, and which other pods wait, in their order. It "
      "needs\n"
      "a kubeconfig that may list Leases, and no sidecar.\n"
      "\n"
      "A member is `silent` if it has not renewed for a lease duration by "
      "this\n"
      "machine's clock, and `gone` if its Lease is deleted. Live members free\n"
      "what it holds. `kept for` is the rest of --hold-at-least. A lock is\n"
      "`kept after a loss` until its caller leaves it. SHARDS is the\n"
      "number that a member holds, and the count that its worker asks for. A\n"
      "key with spaces, quotes or control characters is a JSON string.\n"
      "\n"
      "A lock is `ended` once its work is over and only its hold remains, and\n"
      "`expired` when the next caller may remove it. A `terminating` record "
      "was\n"
      "deleted, but a finalizer keeps it and blocks its key. `failing on` "
      "names\n"
      "the pods in which a shard's work keeps failing. A `stalled` shard\n"
      "still runs a minute after its stop. Notes on stderr report free, "
      "failing\n"
      "and stalled shards, a group without shard workers, members that\n"
      "differ in --generation-offset, and a full quota for Leases.\n"
      "\n"
      "Exits with 0; 69 if the API server does not answer, 77 if it forbids\n"
      "it, 78 if there is no way to reach one, 64 for wrong usage.\n",
      LocksFlags(),
      "  tenure locks -n billing --group shop\n"
      "  tenure locks -A -o json\n");
}

}  // namespace tenure::cli
