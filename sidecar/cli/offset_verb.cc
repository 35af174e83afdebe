// `tenure offset`: the --generation-offset that a group needs after a restore.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <iterator>
#include <string>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/group_listing.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/group/api.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cli {
namespace {

std::vector<config::FlagSpec> OffsetFlags() {
  std::vector<config::FlagSpec> flags{
      {"group", 0, "NAME", "The group. Required.", ""},
      {"token", 0, "N",
       "The highest generation of any of its locks and shards in your store. "
       "Required.",
       ""}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(config::TimeoutFlag("How long to wait for an answer.", "5s"));
  return flags;
}

// S16: no later record gets a lower generation, before the offset is added.
Result<std::int64_t> CurrentGeneration(admin::AdminClient* client) {
  const Result<std::string> body = kube::ResponseBody(
      "list leases",
      client->api().Send("GET",
                         kube::LeasesPath(client->name_space()) + "?limit=1"));
  if (!body) return Fail(ErrorCode::kUnavailable, body.error().message);
  const Result<group::Found> page = kube::DecodeGroupList(*body);
  if (!page) return Fail(ErrorCode::kUnavailable, page.error().message);
  return GenerationOfVersion(std::to_string(page->version));
}

// The highest offset with which a member can still grant.
std::int64_t OffsetInUse(const std::vector<admin::ListedGroup>& groups,
                         std::int64_t current) {
  std::int64_t highest = 0;
  for (const admin::ListedGroup& listed : groups) {
    for (const group::Object& lease : listed.leases) {
      const std::int64_t offset = lease.generation_offset.value_or(0);
      if (offset < kMaxGeneration - current)
        highest = std::max(highest, offset);
    }
  }
  return highest;
}

Result<std::int64_t> Offset(const std::string& group, std::int64_t token,
                            admin::AdminClient* client) {
  const Result<std::vector<admin::ListedGroup>> groups = admin::ListGroups(
      kube::kGroupLabel, client->name_space(), group, &client->api());
  if (!groups) return std::unexpected(groups.error());
  const Result<std::int64_t> current = CurrentGeneration(client);
  if (!current) return std::unexpected(current.error());
  // A lower offset than the one in use would make generations fall again.
  return std::max(token + 1 - *current, OffsetInUse(*groups, *current));
}

}  // namespace

int RunOffset(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, OffsetFlags(), &OffsetHelp, 0);
  if (!flags) return flags.error();
  const Result<Duration> limit = config::Timeout(*flags, "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  const Result<std::string> group = admin::ReadGroupFlag(*flags);
  if (!group) return config::Refuse(group.error().message, kExitUsage);
  if (group->empty() || !flags->given.contains("token")) {
    return config::Refuse(
        "expected --group NAME and --token N, the highest generation of the "
        "group in your store",
        kExitUsage);
  }
  const Result<std::int64_t> token =
      ParseFloor(config::FlagValue(*flags, "token", ""));
  if (!token) {
    return config::Refuse("--token: " + token.error().message, kExitUsage);
  }
  auto client = admin::AdminClient::Open(*flags, call.environment, *limit);
  if (!client) return client.error();
  const Result<std::int64_t> offset = Offset(*group, *token, &*client);
  if (!offset) {
    return config::Refuse(offset.error().message,
                          admin::CodeForError(offset.error()));
  }
  std::puts(std::to_string(*offset).c_str());
  return kExitOk;
}

config::VerbHelp OffsetHelp() {
  return config::HelpText(
      "offset --group NAME --token N [FLAGS]",
      "Prints the --generation-offset that all members of a group need after\n"
      "the cluster was restored or migrated: the lowest one with which every\n"
      "new lock and shard gets a generation above N. It is 0 if the cluster's\n"
      "resource versions are high enough, but never below a working offset\n"
      "that the group's records show. It needs a kubeconfig that may list\n"
      "Leases, and changes nothing.\n"
      "\n"
      "Exits with 0; 69 if the API server does not answer, 77 if it forbids\n"
      "it, 78 if there is no way to reach one, 64 for wrong usage.\n",
      OffsetFlags(),
      "  tenure offset -n billing --group shop --token 48211374\n");
}

}  // namespace tenure::cli
