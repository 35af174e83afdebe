#include "sidecar/check/surroundings.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/check/json_path.h"
#include "sidecar/http/json.h"

namespace tenure::check {

using http::TextMember;
using nlohmann::json;

void Surroundings::AddNeighbor(const std::string& kind, const json& object) {
  auto neighbor = workload::ReadNeighbor(kind, NodeOf(object));
  if (!neighbor) return;
  if (!neighbor->is_budget) {
    empty_[neighbor->name_space].push_back(
        {neighbors_.size(),
         At(object, {"spec", "publishNotReadyAddresses"}) == true});
  }
  neighbors_.push_back(*std::move(neighbor));
}

void Surroundings::AddPod(const json& pod) {
  const auto services =
      empty_.find(TextMember(At(pod, {"metadata"}), "namespace"));
  if (services == empty_.end()) return;
  const bool ready = std::ranges::any_of(
      Items(pod, {"status", "conditions"}), [](const json& one) {
        return TextMember(one, "type") == "Ready" &&
               TextMember(one, "status") == "True";
      });
  const json& labels = At(pod, {"metadata", "labels"});
  std::erase_if(services->second, [&](const Service& service) {
    return (ready || service.takes_unready) &&
           std::ranges::all_of(
               neighbors_[service.index].selector, [&](const auto& wanted) {
                 return http::Member(labels, wanted.first) == wanted.second;
               });
  });
}

std::vector<const workload::Neighbor*> Surroundings::EmptyServices(
    const std::string& name_space) const {
  std::vector<const workload::Neighbor*> all;
  const auto services = empty_.find(name_space);
  if (services == empty_.end()) return all;
  for (const Service& one : services->second) {
    all.push_back(&neighbors_[one.index]);
  }
  return all;
}

}  // namespace tenure::check
