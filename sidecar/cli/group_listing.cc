#include "sidecar/cli/group_listing.h"

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/text.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/group/api.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/api_client.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/kube/lease_request.h"

namespace tenure::cli {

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

}  // namespace tenure::cli
