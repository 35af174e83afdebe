#include "sidecar/admin/exited_pod.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

bool ContainersExited(const nlohmann::json& containers,
                      const nlohmann::json& statuses) {
  return containers.size() == statuses.size() &&
         std::ranges::all_of(statuses, [](const nlohmann::json& status) {
           const nlohmann::json& ended =
               http::Member(http::Member(status, "state"), "terminated");
           // The kubelet reports this for a container that it has lost.
           return ended.is_object() &&
                  http::TextMember(ended, "reason") != "ContainerStatusUnknown";
         });
}

}  // namespace

bool PodHasExited(std::string_view pod, std::string_view identity) {
  using http::Member;
  using http::TextMember;
  const nlohmann::json object = http::JsonOrNull(pod);
  const nlohmann::json& metadata = Member(object, "metadata");
  const nlohmann::json& spec = Member(object, "spec");
  const nlohmann::json& status = Member(object, "status");
  const std::string phase = TextMember(status, "phase");
  // The control plane fails the pods of a lost node without the kubelet's word.
  const bool presumed = std::ranges::any_of(
      Member(status, "conditions"), [](const nlohmann::json& condition) {
        return TextMember(condition, "reason") == "DeletionByPodGC";
      });
  return identity.starts_with(TextMember(metadata, "name") + "_" +
                              TextMember(metadata, "uid") + "_") &&
         (phase == "Succeeded" || phase == "Failed") && !presumed &&
         ContainersExited(Member(spec, "containers"),
                          Member(status, "containerStatuses")) &&
         ContainersExited(Member(spec, "initContainers"),
                          Member(status, "initContainerStatuses"));
}

}  // namespace tenure::admin
