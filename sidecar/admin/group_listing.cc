#include "sidecar/admin/group_listing.h"

#include <cstdint>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/group/api.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

// Kubernetes writes a count of 2000 as "2k".
std::int64_t CountIn(std::string_view quantity) {
  std::int64_t unit = 1;
  if (quantity.ends_with('k')) unit = 1000;
  if (quantity.ends_with('M')) unit = 1'000'000;
  if (unit > 1) quantity.remove_suffix(1);
  const std::optional<std::int32_t> number = ReadNumber<std::int32_t>(quantity);
  return number ? *number * unit : std::numeric_limits<std::int64_t>::max();
}

}  // namespace

bool IsJobLease(std::string_view name) {
  TakeUntil(&name, ".");
  return name.starts_with("job.");
}

Result<std::string> ReadGroupFlag(const config::ParsedFlags& flags) {
  std::string group = config::FlagValue(flags, "group", "");
  if (const Result<void> ok = config::CheckGroupName(group);
      !ok && flags.given.contains("group")) {
    return config::Usage("--group: " + ok.error().message);
  }
  return group;
}

Result<std::vector<ListedGroup>> ListGroups(const std::string& label,
                                            const std::string& name_space,
                                            const std::string& group,
                                            kube::ApiClient* api) {
  const std::string selector = label + (group.empty() ? "" : "=" + group);
  std::map<std::pair<std::string, std::string>, std::vector<group::Object>>
      found;
  const auto add = [&](const nlohmann::json& item) {
    const nlohmann::json& metadata = http::Member(item, "metadata");
    found[{http::TextMember(metadata, "namespace"),
           http::TextMember(http::Member(metadata, "labels"), label)}]
        .push_back(kube::DecodeGroupObject(http::JsonText(item)));
  };
  const Result<void> listed =
      api->List("Lease",
                kube::LeasesPath(name_space) +
                    "?labelSelector=" + PercentEncoded(selector),
                add);
  if (!listed) {
    const bool forbidden = listed.error().code == ErrorCode::kForbidden;
    return Fail(forbidden ? ErrorCode::kForbidden : ErrorCode::kUnavailable,
                listed.error().message);
  }
  std::vector<ListedGroup> groups;
  groups.reserve(found.size());
  for (auto& [where, leases] : found) {
    groups.push_back({where.first, where.second, std::move(leases)});
  }
  return groups;
}

std::vector<std::string> FullQuotaNotes(const std::string& name_space,
                                        kube::ApiClient* api) {
  constexpr char kLeases[] = "count/leases.coordination.k8s.io";
  std::vector<std::string> notes;
  const auto check = [&](const nlohmann::json& quota) {
    const nlohmann::json& metadata = http::Member(quota, "metadata");
    const nlohmann::json& status = http::Member(quota, "status");
    const std::string hard =
        http::TextMember(http::Member(status, "hard"), kLeases);
    const std::string used =
        http::TextMember(http::Member(status, "used"), kLeases);
    if (hard.empty() || used.empty() || CountIn(used) < CountIn(hard)) return;
    const std::string note =
        "the quota " + http::TextMember(metadata, "namespace") + "/" +
        http::TextMember(metadata, "name") + " is full, with " + used + " of " +
        hard + " Leases; raise it, or no lock, shard or member can be added";
    notes.push_back(OneLine(note, note.size()));
  };
  const std::string scope =
      name_space.empty() ? "" : "/namespaces/" + name_space;
  std::ignore =
      api->List("ResourceQuota", "/api/v1" + scope + "/resourcequotas", check);
  return notes;
}

}  // namespace tenure::admin
